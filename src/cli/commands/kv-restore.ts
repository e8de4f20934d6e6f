import { StrongroomError, utf8Text } from '../../lib/index.ts';
import type { messages, RequestOf } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { folderPath } from '../input/secret-path.ts';
import { readShares } from '../input/secret-text.ts';
import { renderTable, textOf } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { resolveTarget } from '../requests/target.ts';
import { mountFlag } from './kv-path.ts';
import { SOURCE, snapshotAt, snapshotTools } from './operator/snapshot.ts';
import { openingFlags } from './restore.ts';

export const kvRestoreCommand: CommandTable = {
  'kv restore': {
    about: 'write secrets from a backup as new versions, even over rotated values',
    args: { '<path>': 'MOUNT/PATH, or MOUNT/FOLDER/ for everything in it' },
    flags: {
      '--from <file>': flag.text(SOURCE, { isRequired: true }),
      ...mountFlag,
      '--version <number>': flag.count(
        'a version other than the one that was current in the backup',
      ),
      '--yes': "don't ask for confirmation",
      '--show-values': 'show the values, if you may read them',
      '--revive-destroyed': 'include what has been destroyed since then',
      ...openingFlags,
    },
    run: restore,
  },
};

/** A restored secret, with its value as text. */
type RestoredSecret = Omit<messages.ClusterRestoredSecret, 'data'> & { readonly data?: string };

const words: Readonly<Record<string, string>> = {
  same: 'the same',
  changed: 'different',
  deleted: 'deleted',
  missing: 'nothing',
  damaged: 'damaged',
  destroyed: 'destroyed',
  hidden: 'not shown',
};

async function restore(cli: Cli, path: string): Promise<number> {
  const { io, options } = cli;
  const isConfirmed = options.flag('yes');
  const previewed = isConfirmed ? [] : await pass(cli, path, false);
  if (!isConfirmed) {
    const changes = previewed.filter(
      ({ state, reason }) => state !== 'same' && state !== 'gone' && reason === '',
    );
    if (changes.length === 0) return print(cli, previewed);
    const preview = tableOf(previewed);
    const answer = io.isTerminal
      ? await io.ask(`${preview}Restore ${changes.length} as new versions? (yes/no) `)
      : undefined;
    if (answer === undefined) {
      print(cli, previewed);
      io.err('Nothing was changed: add --yes to restore them\n');
      return exitStatus.ok;
    }
    if (!/^\s*y(?:es)?\s*$/i.test(answer)) return exitStatus.ok;
  }
  return print(cli, await pass(cli, path, true));
}

/** Sends the snapshot to the cluster once, to preview the secrets in it or to restore them. */
async function pass(cli: Cli, path: string, write: boolean): Promise<RestoredSecret[]> {
  const { io, options } = cli;
  const { namespace, ...target } = resolveTarget(io, options);
  // The right to restore belongs to the root namespace, wherever the secrets are.
  await using client = await io.connect({ ...target, namespace: '' });
  const restoreStep = (payload: RequestOf<'cluster.restoreSecrets'>) =>
    client.call('cluster.restoreSecrets', payload, { signal: io.signal });
  // Checks the right before a large file is read.
  await restoreStep({ step: 'ask' });
  const { searchSnapshot, takeSecretsBack } = await snapshotTools();
  const from = options.text('from') ?? '';
  if (from === '-' && !options.flag('yes'))
    throw usageError('Cannot read standard input twice: add --yes, or use a file');
  const shares = await readShares(io, options.list('shares-from'));
  await using snapshot = await searchSnapshot(snapshotAt(io, from));
  const isFirstPass = !write || options.flag('yes');
  if (isFirstPass) cli.warn({ warnings: [...snapshot.warnings] });
  const request = {
    ...folderPath(path, options.text('mount')),
    namespace,
    shares,
    foreign: options.flag('foreign'),
    version: options.number('version') ?? 0,
    show: options.flag('show-values'),
    reviveDestroyed: options.flag('revive-destroyed'),
    write,
  };
  const secrets: messages.ClusterRestoredSecret[] = [];
  try {
    for await (const some of takeSecretsBack(snapshot, request, restoreStep)) secrets.push(...some);
  } catch (error) {
    if (secrets.some(({ written }) => written > 0)) {
      print(cli, secrets.map(legible));
      io.err('The restore stopped after these secrets: run the command again\n');
    }
    throw error;
  }
  if (secrets.length > 0) return secrets.map(legible);
  throw new StrongroomError(
    'kv.not-found',
    `Cannot find ${path} in the snapshot of ${timeText(snapshot.takenAtMs)}: a folder must end with "/"`,
  );
}

function legible(secret: messages.ClusterRestoredSecret): RestoredSecret {
  const { data, ...rest } = secret;
  return data === undefined ? rest : { ...rest, data: utf8Text(data) };
}

function print(cli: Cli, secrets: readonly RestoredSecret[]): number {
  cli.print({ document: { secrets }, table: () => tableOf(secrets) });
  for (const secret of secrets) cli.warn(secret, secret.path);
  return secrets.some(({ reason }) => reason !== '') ? exitStatus.server : exitStatus.ok;
}

function tableOf(secrets: readonly RestoredSecret[]): string {
  const hasValues = secrets.some(({ data }) => data !== undefined);
  return renderTable(
    ['Path', 'Version', 'Written at', 'There now', 'Result', ...(hasValues ? ['Value'] : [])],
    secrets.map((secret) => [
      secret.path,
      textOf(secret.version),
      timeText(secret.createdAtMs),
      words[secret.state] ?? '',
      resultOf(secret),
      ...(hasValues ? [textOf(secret.data)] : []),
    ]),
  );
}

function resultOf({ state, written, reason }: RestoredSecret): string {
  if (reason !== '') return reason;
  if (state === 'gone') return 'not in the snapshot: already deleted then';
  return written > 0 ? `version ${written}` : '';
}
