import type { Cli } from '../../cli.ts';
import type { CommandTable } from '../../command-table.ts';
import { exitStatus } from '../../errors/exit-status.ts';
import { usageError } from '../../errors/usage.ts';
import { flag } from '../../input/flag.ts';
import { readSecretText } from '../../input/secret-text.ts';
import { printOnce } from '../../output/print-once.ts';
import { newDestination } from '../../output/write-file.ts';
import { resolveTarget } from '../../requests/target.ts';
import { printed } from '../../vault-compat/flags.ts';
import { vaultForm } from '../../vault-compat/form.ts';
import { pgpKey, pgpKeys } from '../../vault-compat/pgp-keys.ts';
import { vaultInit, vaultUnseal } from '../../vault-compat/seal.ts';
import { printSealStatus } from '../status.ts';
import { explainBoxes, holderFlag, sharingOf } from './holders.ts';
import { withControlKey } from './own-node.ts';

export const sealCommands: CommandTable = {
  'operator init': {
    about: 'initialise a new vault; shows the root token and the key shares once',
    flags: {
      '-n, --key-shares <count>': flag.count('number of key shares of a shamir slot'),
      '-t, --key-threshold <count>': flag.count('number of shares needed to unseal'),
      ...holderFlag,
      '--dual-control': "require the holders' consent to changes of keys and members",
      '--out <file>': 'write them to a new file (mode 0600) as JSON instead',
      '--cluster-file <file>':
        'also apply its settings, admit its members, and revoke the root token; needs --out',
      '--status': 'only check whether it is initialised (exit status 0) or not (2)',
      '-c, --config <file>':
        'configuration of the node on this machine, to complete an interrupted initialisation',
    },
    run: (cli) => withControlKey(cli, init),
    vault: vaultForm({
      flags: {
        format: printed.format,
        status: flag.switch('only check whether the vault is initialised (exit status 2: not yet)'),
        'key-shares': flag.count('the number of key shares; default: 5', { short: 'n' }),
        'key-threshold': flag.count('the number of shares needed to unseal; default: 3', {
          short: 't',
        }),
        'recovery-shares': flag.count(
          'the number of recovery shares, for a vault that an HSM unseals',
        ),
        'recovery-threshold': flag.count('the number of recovery shares needed'),
        'pgp-keys': pgpKeys,
        'recovery-pgp-keys': pgpKeys,
        'root-token-pgp-key': pgpKey,
      },
      modes: { status: [] },
      run: vaultInit,
    }),
  },
  'operator seal': {
    about: 'seal all nodes; they stay sealed until you unseal them, also after a restart',
    operation: 'seal.seal',
    print: printSealStatus,
    vault: vaultForm({
      about: 'seal the server; it refuses all requests until it is unsealed',
      request: () => ['PUT', 'sys/seal'],
      done: () => 'Success! Vault is sealed.',
      failure: 'sealing',
    }),
  },
  'operator unseal': {
    about: 'enter one key share, or undo "operator seal"',
    args: { '[share]': '"-" (standard input) or @FILE; prompted for if omitted' },
    flags: {
      '--auto': 'undo "operator seal"; the HSM unseals the nodes',
      '--reset': 'discard the shares entered so far, and start again with yours',
      '-c, --config <file>':
        'configuration of the node on this machine; --auto then needs no token',
    },
    run: (cli, from) => withControlKey(cli, (own) => unseal(own, from)),
    vault: vaultForm({
      about: 'enter one key share; prompted for if omitted',
      flags: {
        ...printed,
        reset: flag.switch('discard the shares entered so far'),
        migrate: flag.switch('migrate to another seal', {
          refused: 'change the seal with "strongroom operator slot"',
        }),
      },
      run: vaultUnseal,
      failure: 'unsealing',
    }),
  },
};

async function init(cli: Cli): Promise<number> {
  const { options } = cli;
  if (options.flag('status')) return initStatus(cli);
  const out = options.text('out');
  const clusterFile = options.text('cluster-file');
  if (clusterFile !== undefined) return initFromFile(cli, clusterFile, out);
  if (out !== undefined) newDestination(out);
  const response = await cli.makeKeys('seal.init', {
    ...(await sharingOf(cli)),
    ...(options.flag('dual-control') ? { dualControl: true } : {}),
  });
  await printOnce(cli, response, out);
  explainBoxes(cli, response.boxes);
  return exitStatus.ok;
}

async function initFromFile(cli: Cli, path: string, out: string | undefined): Promise<number> {
  const { io, options } = cli;
  if (out === undefined)
    throw usageError('--cluster-file needs --out, where the root token is until it is revoked');
  if (['key-shares', 'key-threshold', 'holder', 'dual-control'].some((name) => options.has(name)))
    throw usageError('--cluster-file is for a cluster without custodians: hold a ceremony instead');
  const { readClusterFile } = await import('../../founding/founding.ts');
  const { foundCluster } = await import('../../founding/found-cluster.ts');
  const target = { ...resolveTarget(io, options), namespace: '' };
  const founded = await foundCluster(cli, readClusterFile(path), out, (token) =>
    io.connect({ ...target, token }),
  );
  cli.printDone(
    founded
      ? 'The cluster is founded.'
      : 'Nothing was changed, because the cluster is already initialised.',
    { founded },
  );
  return exitStatus.ok;
}

async function initStatus(cli: Cli): Promise<number> {
  const { initialized } = await cli.call('seal.status', {});
  const isInitialized = initialized === true;
  cli.printDone(isInitialized ? 'Initialized' : 'Not initialized', { initialized: isInitialized });
  return isInitialized ? exitStatus.ok : exitStatus.server;
}

/** An accepted share is a success, even if more are needed. */
async function unseal(cli: Cli, from?: string): Promise<void> {
  const { io, options } = cli;
  const [auto, reset] = [options.flag('auto'), options.flag('reset')];
  if (auto && from !== undefined) throw usageError('Cannot use a share with --auto');
  const isBare = auto || (reset && from === undefined);
  const share = isBare ? '' : await readSecretText(io, from, 'share');
  printSealStatus(cli, await cli.call('seal.unseal', { share, reset, auto }));
}
