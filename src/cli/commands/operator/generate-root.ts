import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { printOnce } from '../../output/print-once.ts';
import { newDestination } from '../../output/write-file.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm } from '../../vault-compat/form.ts';
import { onDemand } from '../../vault-compat/on-demand.ts';
import { pgpKey } from '../../vault-compat/pgp-keys.ts';

/** Creates a root token with the root key, for a cluster that has lost its last root token. */
export const generateRootCommand: CommandTable = {
  'operator generate-root': {
    about: 'create a root token, with access to the HSM or enough key shares',
    flags: {
      '-c, --config <file>': 'configuration of a node whose HSM is reachable from this machine',
      '--shares-from <@file...>': 'key shares, one per file; prompted for by default',
      '--one-share [@file]': 'enter one share; the holder who enters the last one gets the token',
      '--ttl <duration>': flag.duration('TTL of the token; 0: valid until it is revoked', {
        preset: '1h',
      }),
      '--out <file>': 'write the token to a new file (mode 0600) as JSON instead',
    },
    run: generateRoot,
    vault: vaultForm({
      about: 'create a root token, with enough key shares',
      args: ['[share]'],
      flags: {
        ...printed,
        init: flag.switch('start an attempt'),
        status: flag.switch('show the progress'),
        cancel: flag.switch('cancel the attempt'),
        'generate-otp': flag.switch('generate a one-time password'),
        decode: flag.text('decode a token with its one-time password'),
        otp: flag.text('the one-time password'),
        'pgp-key': pgpKey,
        'recovery-token': flag.switch('a token for a server in recovery mode', {
          refused: 'Strongroom has no recovery mode: see "strongroom operator recover"',
        }),
        nonce: flag.text('the nonce of the attempt'),
      },
      modes: {
        init: ['otp', 'pgp-key'],
        status: [],
        cancel: ['nonce'],
        decode: ['otp'],
        'generate-otp': [],
        '': ['nonce'],
      },
      run: onDemand('generateRoot'),
    }),
  },
};

async function generateRoot(cli: Cli): Promise<void> {
  const out = cli.options.text('out');
  if (out !== undefined) newDestination(out);
  if (cli.options.has('one-share')) return await submitShare(cli, out);
  if (!cli.options.has('config') && (await isDualControlOn(cli)))
    return await submitShares(cli, out);
  const request = { ...(await proofOfRoot(cli)), ...lifeOf(cli) };
  await printOnce(cli, await cli.call('recovery.generateRoot', request), out);
}

/** A failure recurs with the next request, which reports it. */
function isDualControlOn(cli: Cli): Promise<boolean> {
  return cli.call('seal.getDualControl', {}).then(
    ({ enabled }) => enabled,
    () => false,
  );
}

/** Under dual control, the leader checks the shares itself, because the HSM alone could also prove the root key. */
async function submitShares(cli: Cli, out: string | undefined): Promise<void> {
  for await (const share of sharesOf(cli)) {
    const {
      sharesGiven: _,
      sharesNeeded: _needed,
      ...created
    } = await cli.call('recovery.giveShare', { share, ...lifeOf(cli) });
    if (created.rootToken !== '') return await printOnce(cli, created, out);
  }
  throw usageError(
    'Too few shares were entered. They count for 15 minutes, so other custodians can add theirs with --one-share',
  );
}

/** Opens the root key on this machine, with the HSM of `--config` or with shares, and answers a challenge with it. */
export async function proofOfRoot(cli: Cli) {
  const { holdRoot } = await import('../../../server/index.ts');
  const sealed = await cli.call('recovery.begin', {});
  using holder = await holdRoot(sealed, {
    configFile: cli.options.text('config'),
    askPin: (question) => cli.io.askHidden(question),
    shares: sharesOf(cli),
  });
  // Requests a new challenge, because the old one may have expired while people typed their shares.
  const { challenge } = await cli.call('recovery.begin', {});
  return { challenge, proof: holder.prove(challenge) };
}

/** Submits one share, so that holders need not meet. */
async function submitShare(cli: Cli, out: string | undefined): Promise<void> {
  const { io, options } = cli;
  const share = await readSecretText(io, options.text('one-share'), 'share');
  const response = await cli.call('recovery.giveShare', { share, ...lifeOf(cli) });
  const { sharesGiven, sharesNeeded, ...created } = response;
  if (created.rootToken !== '') return await printOnce(cli, created, out);
  cli.printDone(
    `${sharesGiven} of ${sharesNeeded} shares entered. The next holder runs the same command within 15 minutes; the last one gets the token.`,
    response,
  );
}

function lifeOf({ options }: Cli): { readonly ttlMs: number } {
  return { ttlMs: options.number('ttl') ?? 0 };
}

/** Reads the shares from `--shares-from`, or at the terminal one after another until there are enough. */
export async function* sharesOf({ io, options }: Cli): AsyncIterable<string> {
  const files = options.list('shares-from');
  for (const from of files) yield readSecretText(io, from, 'share');
  if (files.length > 0) return;
  for (let count = 1; ; count++) {
    const typed = await io.askHidden(`Share ${count}: `);
    if (typed === undefined) return;
    if (typed.trim() === '') throw usageError('No share was entered');
    yield typed.trim();
  }
}
