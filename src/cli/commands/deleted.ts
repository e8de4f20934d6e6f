import { exactDurationText } from '../../lib/index.ts';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { printItems } from '../output/print-items.ts';
import { safeForTerminal } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { deletedItems } from '../requests/deleted-items.ts';

const ITEM = 'an id from "deleted list", or the old path, such as transit or transit/keys/cards';

export const deletedCommands: CommandTable = {
  undo: {
    about: 'show what happened to a path, or what somebody has changed, and undo it',
    args: { '[path]': 'a secret, key, policy, setting, mount or namespace; a folder ends in "/"' },
    flags: {
      '--by <entity>': 'only the changes of this person or program, by name or id',
      '--since <time>': 'all changes since a date, or a duration before now, such as 2h',
      '--from <backup>': 'use this backup, as in "restore"',
      '--revive-destroyed': 'also take KV versions that were destroyed from a backup',
      '--yes': 'undo it; without this, only show the way back',
    },
    noPolicy: 'the rights depend on what has happened to the path',
    run: async (cli, path) => (await import('../undo/undo.ts')).undo(cli, path),
  },
  deleted: {
    about: 'bring back deleted engines, auth methods, namespaces, keys, roles and groups',
  },
  'deleted list': {
    about: "list the namespace's deleted items, the latest first",
    flags: { '--settings': 'also list roles and groups, which a terminal always shows' },
    run: list,
  },
  'deleted undelete': {
    about: 'bring back a deleted item; its tokens and leases stay revoked',
    args: { '<item>': ITEM },
    flags: { '--as <name>': 'another path for a mount, or another name for a namespace or key' },
    noPolicy: 'the rights depend on the item: see docs/reference/permissions.md#deleted-items',
    async run(cli, item: string) {
      const response = await cli.call('deleted.undelete', {
        item,
        as: cli.options.text('as') ?? '',
      });
      cli.printDone(`Undeleted ${safeForTerminal(response.path)}`, response);
      cli.warn(response);
    },
  },
  'deleted purge': {
    about: 'destroy deleted items now',
    args: { '<item...>': ITEM },
    noPolicy: 'the rights depend on the item: see docs/reference/permissions.md#deleted-items',
    refusal: () =>
      'Cannot purge without --yes: afterwards, only a backup has the items and their keys',
    operation: 'deleted.purge',
    request: (_, ...items) => ({ items }),
    done: () => 'Purged',
  },
  'deleted waiting-time': {
    about: 'show or set how long deletions wait in this cluster',
    flags: {
      '--set <duration>': flag.duration('for later deletions, such as 7d; 0s: they are final'),
    },
    run: waitingTime,
  },
};

async function list(cli: Cli): Promise<void> {
  const settings = cli.options.flag('settings') || (cli.io.isTerminal && cli.format === 'table');
  const response = { items: await deletedItems(cli, '', settings) };
  printItems<typeof response, 'items'>(
    'items',
    {
      Path: 'path',
      Type: 'description',
      Deleted: ({ deletedAtMs }) => timeText(deletedAtMs),
      Purge: ({ purgeAtMs, needsConsent }) =>
        needsConsent ? 'only with consent' : timeText(purgeAtMs),
      Id: 'id',
    },
    'None.\n',
  )(cli, response);
  // The hint is always the same, because a count would reveal deletions to people who may not see them.
  if (cli.io.isTerminal) cli.io.err('Items at paths for which you have no permission are hidden\n');
}

async function waitingTime(cli: Cli): Promise<void> {
  const waitingTimeMs = cli.options.number('set');
  const response =
    waitingTimeMs === undefined
      ? { ...(await cli.call('deleted.getConfig', {})), warnings: [] }
      : await cli.call('deleted.putConfig', { waitingTimeMs });
  cli.printDone(
    response.waitingTimeMs === 0
      ? 'Deletions are final'
      : `Deletions wait for ${exactDurationText(response.waitingTimeMs)}`,
    response,
  );
  cli.warn(response);
}
