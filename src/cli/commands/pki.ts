import { utf8Bytes } from '../../lib/index.ts';
import type { messages, ResponseOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { trimSlashes } from '../input/secret-path.ts';
import { readTextFile } from '../input/secret-text.ts';
import { destinationOf } from '../output/destination.ts';
import { renderTable } from '../output/table.ts';
import { durationText, timeText } from '../output/times.ts';
import { writeTo } from '../output/write-file.ts';
import { printed } from '../vault-compat/flags.ts';
import { vaultForm, vaultOnly } from '../vault-compat/form.ts';
import { onDemand } from '../vault-compat/on-demand.ts';

const atMount = { '--mount <path>': flag.text('where the engine is mounted', { preset: 'pki' }) };
const role = { '<role>': 'the role to use' };
const certificateFlags = {
  ...atMount,
  '--ttl <duration>': flag.duration('TTL, such as 30d'),
  '--out <file>': 'write it to this file with its CA chain, replacing the file',
};
const issuerFlags = {
  ...printed,
  issuer_name: flag.text('the name of the new issuer'),
  type: flag.text('its key: a new, an existing or a managed one', {
    choices: ['internal', 'existing', 'kms'],
  }),
};

export const pkiCommands: CommandTable = {
  pki: { about: 'issue and revoke certificates, and see which ones expire soon' },
  'pki ending': {
    about: "list certificates that expire soon and weren't renewed, with their holders",
    flags: {
      '--mount <path>': 'where the engine is mounted; default: all PKI mounts',
      '--within <duration>': flag.duration('only those that expire within this time', {
        preset: '30d',
      }),
    },
    isDefault: true,
    run: listEnding,
  },
  'pki issue': {
    about: 'issue a certificate with a new private key',
    args: { ...role, '<name>': 'the common name, such as www.example.com' },
    flags: {
      ...certificateFlags,
      '--alt <name>': flag.list('another host name, e-mail or IP address; can be repeated'),
    },
    run: issue,
    vault: vaultForm({
      about: 'create a CA in one mount, signed by an issuer of another',
      args: ['<parent>', '<child-mount>', '[data...]'],
      flags: issuerFlags,
      run: onDemand('issue'),
    }),
  },
  'pki sign': {
    about: 'sign a certificate signing request (CSR)',
    args: { ...role, '<file>': 'the request (CSR) in PEM; "-" for standard input' },
    flags: certificateFlags,
    run: sign,
  },
  'pki revoke': {
    about: 'revoke a certificate',
    args: { '<serial>': 'its serial number, as "pki" shows it' },
    flags: atMount,
    operation: 'pki.revoke',
    request: (cli, serial) => ({ mount: mountOf(cli), serial }),
    print: (cli, response) => {
      cli.printDone('Revoked: the next CRL will list it', response);
      cli.warn(response);
    },
  },
  'pki reissue': vaultOnly({
    about: 'create a CA like an existing one, signed by an issuer',
    args: ['<parent>', '<template>', '<child-mount>', '[data...]'],
    flags: issuerFlags,
    run: onDemand('reissue'),
  }),
  'pki health-check': vaultOnly({
    about: 'check the health of a PKI mount',
    args: ['<mount>'],
    flags: {
      format: printed.format,
      list: flag.switch('only print the checks with their default settings'),
      'health-config': flag.text('a JSON file with other settings'),
      'default-disabled': flag.switch('run only the checks that this file enables'),
      'return-indicator': flag.text('the mildest finding that sets the exit status', {
        choices: ['default', 'informational', 'warning', 'critical', 'permission'],
      }),
    },
    modes: { list: [] },
    run: onDemand('checkHealth'),
  }),
  'pki verify-sign': vaultOnly({
    about: 'check whether one issuer has signed the certificate of another',
    args: ['<issuer>', '<issued>'],
    flags: { format: printed.format },
    run: onDemand('verifySign'),
  }),
  'pki list-intermediates': vaultOnly({
    about: 'list the CAs that an issuer has signed, in all PKI mounts or the given ones',
    args: ['<parent>', '[child...]'],
    flags: {
      format: printed.format,
      use_names: flag.switch('print the names of issuers instead of their ids'),
      subject_match: flag.switch('the CA must name the parent as its issuer; default: true'),
      key_id_match: flag.switch("it must name the parent's key; default: true"),
      direct_sign: flag.switch('it must be signed by that key; default: true'),
      indirect_sign: flag.switch('trust in the parent must extend to it; default: true'),
      path_match: flag.switch('its ca_chain must contain the parent'),
    },
    run: onDemand('listIntermediates'),
  }),
};

const mountOf = ({ options }: Cli) => trimSlashes(options.text('mount') ?? 'pki');

async function issue(cli: Cli, by: string, name: string): Promise<void> {
  const alt = cli.options.list('alt');
  const isAddress = (one: string) => /^[\d.]+$|:/.test(one);
  const request = {
    ...certificateRequest(cli, by),
    commonName: name,
    altNames: alt.filter((candidate) => !isAddress(candidate)),
    ipSans: alt.filter(isAddress),
  };
  await deliver(cli, await cli.makeKeys('pki.issue', request));
}

async function sign(cli: Cli, by: string, file: string): Promise<void> {
  const csr = readTextFile(file === '-' ? '/dev/stdin' : file);
  await deliver(cli, await cli.call('pki.sign', { ...certificateRequest(cli, by), csr }));
}

function certificateRequest(cli: Cli, by: string) {
  // Checks the output file before the request, so that no certificate is issued in vain.
  const out = cli.options.text('out');
  if (out !== undefined) destinationOf(out);
  const ttlMs = cli.options.number('ttl') ?? 0;
  // Roots are left out of the chain, because a program that trusts only the previous root would reject the new one
  // there.
  return { mount: mountOf(cli), role: by, ttlMs, removeRootsFromChain: true };
}

/** Prints the key, certificate and chain as PEM, or writes them to one file, which is replaced as a whole. */
async function deliver(cli: Cli, response: ResponseOf<'pki.issue'>): Promise<void> {
  const { privateKey, certificate, caChain, serial, endsAtMs } = response;
  const parts = [privateKey, certificate, ...caChain].filter(Boolean);
  const pem = `${parts.join('\n')}\n`;
  const ends = `certificate ${serial}, which expires at ${timeText(endsAtMs)}`;
  const out = cli.options.text('out');
  if (out === undefined) {
    cli.print({ document: response, table: () => pem });
    // The note goes to standard error, so that redirected output has only the certificate.
    if (cli.format === 'table') cli.io.err(`Issued ${ends}\n`);
  } else {
    await writeTo(cli.io, destinationOf(out), [utf8Bytes(pem)]);
    const { privateKey: _, ...withoutKey } = response;
    cli.printDone(`Wrote ${out}: ${ends}`, withoutKey);
  }
  cli.warn(response);
}

type Ending = messages.PkiEndingCertificate & { readonly mount: string };

async function listEnding(cli: Cli): Promise<void> {
  const withinMs = cli.options.number('within') ?? 0;
  const all: Ending[] = [];
  for (const mount of await mountsOf(cli)) {
    const issuers = await endingIssuers(cli, mount, Date.now() + withinMs);
    all.push(...issuers);
    for (let after = ''; ; ) {
      const { certificates, next } = await cli.call('pki.listEnding', { mount, withinMs, after });
      // Certificates of the mount's own authorities are left out here, because they are listed separately.
      const others = certificates.filter(({ serial }) =>
        issuers.every((issuer) => issuer.serial !== serial),
      );
      all.push(...others.map((certificate) => ({ mount, ...certificate })));
      if (next === '') break;
      after = next;
    }
  }
  all.sort((a, b) => a.endsAtMs - b.endsAtMs);
  cli.print({
    document: { certificates: all },
    table: () =>
      all.length === 0 ? `No certificate expires within ${durationText(withinMs)}.\n` : table(all),
  });
}

function table(all: readonly Ending[]): string {
  const rows = all.map(({ mount, names, endsAtMs, holder, role: by, serial }) => [
    names.join(', '),
    durationText(Math.max(0, endsAtMs - Date.now())),
    holder || 'n/a',
    by,
    `${mount}/`,
    serial,
  ]);
  return renderTable(['For', 'Expires in', 'Requested by', 'Role', 'Mount', 'Serial'], rows);
}

/** Lists the authorities that expire soon, because all their certificates expire with them. */
async function endingIssuers(cli: Cli, mount: string, untilMs: number): Promise<readonly Ending[]> {
  const { issuers } = await cli.call('pki.listIssuers', { mount });
  return issuers
    .filter((issuer) => issuer.endsAtMs <= untilMs)
    .map((issuer) => ({
      mount,
      names: [issuer.commonName],
      endsAtMs: issuer.endsAtMs,
      holder: 'this vault',
      role: 'issuer',
      serial: issuer.serial,
    }));
}

async function mountsOf(cli: Cli): Promise<readonly string[]> {
  if (cli.options.has('mount')) return [mountOf(cli)];
  const { secrets } = await cli.call('namespace.reachableMounts', {});
  const mounts = secrets.filter(({ type }) => type === 'pki').map(({ path }) => trimSlashes(path));
  if (mounts.length > 0) return mounts;
  throw usageError(
    'There is no PKI mount that you may use: create one with "strongroom secrets enable pki"',
  );
}
