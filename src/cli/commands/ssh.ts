import { utf8Bytes } from '../../lib/index.ts';
import type { ResponseOf } from '../../wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { parseDuration } from '../input/durations.ts';
import { collectList } from '../input/key-values.ts';
import { readTextFile } from '../input/secret-text.ts';
import { destinationOf } from '../output/destination.ts';
import { timeText } from '../output/times.ts';
import { writeTo } from '../output/write-file.ts';
import { bare } from './mounts.ts';

export const sshCommands: CommandTable = {
  ssh: { about: 'get certificates for OpenSSH' },
  'ssh sign': {
    about: 'get a certificate for a public key',
    args: {
      '<role>': 'the role that allows it',
      '<file>': 'the key, such as ~/.ssh/id_ed25519.pub',
    },
    flags: {
      '--mount <path>': { about: 'where the engine is mounted', preset: 'ssh' },
      '--for <name>': {
        about: "a user or host for the certificate; repeat it for more; default: the role's",
        parse: collectList,
      },
      '--host': 'it is for a host, not for a user',
      '--ttl <duration>': { about: 'lifetime, such as 8h', parse: parseDuration },
      '--out <file>': 'where to write it; default: beside the key, where ssh looks for it',
    },
    run: sign,
  },
};

async function sign(cli: Cli, role: string, file: string): Promise<void> {
  const { options } = cli;
  const publicKey = readTextFile(file === '-' ? '/dev/stdin' : file);
  const out = options.text('out') ?? (file === '-' ? '-' : certificateOf(file));
  // Checks the output file before the request, so that nothing is signed in vain.
  const to = destinationOf(out);
  const answer = await cli.call('ssh.sign', {
    mount: bare(options.text('mount') ?? 'ssh'),
    role,
    publicKey,
    validPrincipals: options.list('for').join(','),
    certType: options.flag('host') ? 'host' : 'user',
    ttlMs: options.number('ttl') ?? 0,
  });
  await writeTo(cli.io, to, [utf8Bytes(answer.signedKey)]);
  if (out !== '-') cli.printDone(certificateText(out, answer), answer);
  cli.warn(answer);
}

/** Returns the file name of a public key's certificate, such as "id_ed25519-cert.pub" for "id_ed25519.pub". */
function certificateOf(file: string): string {
  return `${file.replace(/\.pub$/, '')}-cert.pub`;
}

function certificateText(out: string, { principals, endsAtMs }: ResponseOf<'ssh.sign'>): string {
  const whom = principals.length === 0 ? 'anybody' : principals.join(', ');
  return `Wrote ${out}: it is for ${whom}, and ends at ${timeText(endsAtMs)}`;
}
