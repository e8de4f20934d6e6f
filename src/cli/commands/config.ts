import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';

const noPolicy = 'the rights depend on the settings: see docs/guides/operations/config-file.md';
const ofHistory = 'the rights depend on the setting: see docs/guides/operations/setting-history.md';
const args = { '<file>': 'YAML or JSON, as "config export" prints it' };

/** The commands for files need the declarations of all plug-ins, so they are loaded on demand. */
export const configCommands: CommandTable = {
  config: { about: 'manage settings as a file, and see or undo their changes' },
  'config export': {
    about: "print the namespace's settings as YAML, without defaults, generated ids or secrets",
    flags: {
      '--keys': 'also the configuration of keys and issuers, which applies only where they exist',
    },
    noPolicy,
    run: async (cli) => (await import('../settings-file/export-config.ts')).exportConfig(cli),
  },
  'config diff': {
    about: 'compare the settings with a file; exit status 3 if they differ',
    args,
    flags: { '--partial': 'ignore the settings that are not in the file' },
    noPolicy,
    run: async (cli, file: string) =>
      (await import('../settings-file/apply-config.ts')).diffConfig(cli, file),
  },
  'config apply': {
    about: 'show the changes that make the settings match a file, and apply them with --yes',
    args,
    flags: {
      '--yes': 'apply the plan',
      '--prune': 'also delete the settings that are not in the file, and mounts with their data',
      '--create-missing': 'create an empty secret or a KMIP CA where a new setting needs one',
      '--send-credentials <path>': flag.list(
        "write this setting's credentials again, also over rotated ones; can be repeated",
      ),
    },
    noPolicy,
    run: async (cli, file: string) =>
      (await import('../settings-file/apply-config.ts')).applyConfig(cli, file),
  },
  'config history': {
    about: 'show who changed which field of a setting, the latest change first',
    args: {
      '[path]':
        'a setting, such as auth/approle/role/web, or a folder; default: the whole namespace',
    },
    flags: { '--since <duration>': flag.duration('only changes of at most this age, such as 24h') },
    noPolicy: ofHistory,
    run: async (cli, path?: string) => (await import('./config-history.ts')).history(cli, path),
  },
  'config rollback': {
    about: 'write an earlier version of a setting again, after a preview',
    args: { '<path>': 'such as auth/approle/role/web' },
    flags: {
      '--version <number>': flag.count('the version to restore; default: the previous one'),
      '--dry-run': 'only show what would change',
      '--yes': "don't ask for confirmation",
    },
    noPolicy: ofHistory,
    run: async (cli, path: string) => (await import('./config-history.ts')).rollBack(cli, path),
  },
};
