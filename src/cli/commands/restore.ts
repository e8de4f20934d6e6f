import { existsSync } from 'node:fs';
import type { Cli } from '../cli.ts';
import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { renderTable } from '../output/table.ts';
import { timeText } from '../output/times.ts';
import { SOURCE, snapshotAt } from './operator/snapshot.ts';

/** The flags that let the leader decrypt a backup. */
export const openingFlags = {
  '--foreign': 'accept a snapshot of another cluster that the leader can decrypt',
  '--shares-from <@file...>': 'key shares from the time of the backup, one per file',
};
export const versionFlag = {
  '--version <number>': flag.count('a version other than the one that was current in the backup'),
};
const destroyed = { '--revive-destroyed': 'include KV versions that were destroyed since then' };
const revoked = {
  '--revive-revoked': 'with --as: include what the original has revoked since then',
};
const ofMounts = {
  ...destroyed,
  ...revoked,
  '--same-server': 'skip what would give a static role a server with another address',
};

export const restoreCommands: CommandTable = {
  restore: { about: 'restore one secret, key, setting, mount or namespace from a backup' },
  ...command('mount', 'a secrets engine', 'its path', ofMounts),
  ...command('auth', 'an auth method', 'its path below auth/', revoked),
  ...command('namespace', 'a namespace and those inside it', 'its path', ofMounts),
  ...command('key', 'a key of an engine', 'MOUNT/NAME, or its path in policies', revoked),
  ...command('secret', 'KV secrets, except rotated values', 'MOUNT/PATH, or MOUNT/FOLDER/', {
    ...destroyed,
    ...versionFlag,
  }),
  ...command('policy', 'a policy', 'its name'),
  ...command('setting', 'a role, user, group or other setting', 'the path at which it is read', {
    '--revive-revoked': 'let a deleted user return with their old password',
  }),
  'restore sources': {
    about: 'list the replaced states and backups that the cluster can read itself',
    async run(cli: Cli) {
      const { restoreSources } = await import('../backups/restore-item.ts');
      const document = await restoreSources(cli);
      const rows = document.sources.map(({ name, takenAtMs, kind, isVerified }) => [
        `cluster:${name}`,
        timeText(takenAtMs),
        isVerified ? `verified ${kind}` : kind,
      ]);
      cli.print({ document, table: () => renderTable(['Source', 'Taken at', 'Kind'], rows) });
      cli.warn(document);
    },
  },
  'restore release': {
    about: 'let a restored copy of a mount rotate passwords, once its original is gone',
    args: { '<path>': 'the path of the copy' },
    async run(cli: Cli, path: string) {
      cli.printDone(
        `Released ${path}`,
        await cli.call('restore.release', { path: path.replace(/\/$/, '') }),
      );
    },
  },
  'restore release-cluster': {
    about: 'take over rotations, revocations and syncs from a restored cluster that is gone',
    async run(cli: Cli) {
      cli.printDone('Released the cluster', await cli.makeKeys('restore.releaseCluster', {}));
    },
  },
};

/** The name of one of the cluster's own sources, or else the content of a file. */
export function sourceOf({ io }: Cli, typed: string): string | AsyncIterable<Uint8Array> {
  const stored = existsSync(typed) ? undefined : /^cluster:(.+)/.exec(typed)?.[1];
  return stored ?? snapshotAt(io, typed);
}

function command(kind: string, what: string, name: string, flags = {}): CommandTable {
  return {
    [`restore ${kind}`]: {
      about: `restore ${what}`,
      args: { '<name>': name },
      flags: {
        '--from <file>': flag.text(`cluster:NAME of "restore sources", ${SOURCE}`, {
          isRequired: true,
        }),
        ...(kind !== 'setting' && {
          '--as <name>': 'restore it beside the original, under this name',
        }),
        '--yes': 'restore it; without this, only show what would change',
        ...flags,
        ...openingFlags,
      },
      async run(cli: Cli, from: string) {
        const { restoreItem } = await import('../backups/restore-item.ts');
        return restoreItem(cli, { kind, from }, sourceOf(cli, cli.options.text('from') ?? ''));
      },
    },
  };
}
