import { StrongroomError, utf8Text } from '../../lib/index.ts';
import type { messages } from '../../lib/wire/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { exitStatus } from '../errors/exit-status.ts';
import { usageError } from '../errors/usage.ts';
import { flag } from '../input/flag.ts';
import { isYes } from '../input/is-yes.ts';
import { folderPath } from '../input/secret-path.ts';
import { readShares } from '../input/secret-text.ts';
import { renderTable, textOf } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { mountFlag } from './kv-path.ts';
import { SOURCE, snapshotAt } from './operator/snapshot.ts';
import { openingFlags, versionFlag } from './restore.ts';

export const kvRestoreCommand: CommandTable = {
  'kv restore': {
    about: 'write secrets from a backup as new versions, even over rotated values',
    args: { '<path>': 'MOUNT/PATH, or MOUNT/FOLDER/ for everything in it' },
    flags: {
      '--from <file>': flag.text(SOURCE, { isRequired: true }),
      ...mountFlag,
      ...versionFlag,
      '--yes': "don't ask for confirmation",
      '--show-values': 'show the values, if you may read them',
      '--revive-destroyed': 'include what has been destroyed since then',
      ...openingFlags,
    },
    run: restore,
  },
};

/** A restored secret, with its value as text. */
type RestoredSecret = Omit<messages.RestoredSecret, 'data'> & { readonly data?: string };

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
    if (!isYes(answer)) return exitStatus.ok;
  }
  return print(cli, await pass(cli, path, true));
}

/** Sends the snapshot to the cluster once, to preview the secrets in it or to restore them. */
async function pass(cli: Cli, path: string, write: boolean): Promise<RestoredSecret[]> {
  const { io, options } = cli;
  const { restoreKvSecrets } = await import('../backups/restore-item.ts');
  const from = options.text('from') ?? '';
  if (from === '-' && !options.flag('yes'))
    throw usageError('Cannot read standard input twice: add --yes, or use a file');
  const shares = await readShares(io, options.list('shares-from'));
  const opening = { shares, foreign: options.flag('foreign') };
  const wanted = {
    ...folderPath(path, options.text('mount')),
    version: options.number('version') ?? 0,
    show: options.flag('show-values'),
    reviveDestroyed: options.flag('revive-destroyed'),
    write,
  };
  const secrets: messages.RestoredSecret[] = [];
  const backup = await restoreKvSecrets(cli, snapshotAt(io, from), opening, wanted, (some) =>
    secrets.push(...some),
  ).catch((error: unknown) => {
    if (secrets.some(({ written }) => written > 0)) {
      print(cli, secrets.map(legible));
      io.err('The restore stopped after these secrets: run the command again\n');
    }
    throw error;
  });
  const isFirstPass = !write || options.flag('yes');
  if (isFirstPass) cli.warn(backup);
  if (secrets.length > 0) return secrets.map(legible);
  throw new StrongroomError(
    'kv.not-found',
    `Cannot find ${path} in the snapshot of ${timeText(backup.takenAtMs)}: a folder must end with "/"`,
  );
}

function legible(secret: messages.RestoredSecret): RestoredSecret {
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
