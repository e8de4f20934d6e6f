import type { CommandTable } from '../command-table.ts';
import { flag } from '../input/flag.ts';

const noPolicy = 'the rights depend on the settings: see docs/guides/operations/config-file.md';
const args = { '<file>': 'YAML or JSON, as "config export" prints it' };

/** These commands need the declarations of all plug-ins, so they are loaded on demand. */
export const configFileCommands: CommandTable = {
  'config export': {
    about: "print the namespace's settings as YAML, without defaults, generated ids or secrets",
    noPolicy,
    run: async (cli) => (await import('../config-file/export-config.ts')).exportConfig(cli),
  },
  'config diff': {
    about: 'compare the settings with a file; exit status 3 if they differ',
    args,
    flags: { '--partial': 'ignore the settings that are not in the file' },
    noPolicy,
    run: async (cli, file: string) =>
      (await import('../config-file/apply-config.ts')).diffConfig(cli, file),
  },
  'config apply': {
    about: 'show the changes that make the settings match a file, and apply them with --yes',
    args,
    flags: {
      '--yes': 'apply the plan',
      '--prune': 'also delete the settings that are not in the file, and mounts with their data',
      '--send-credentials <path>': flag.list(
        "write this setting's credentials again, also over rotated ones; can be repeated",
      ),
    },
    noPolicy,
    run: async (cli, file: string) =>
      (await import('../config-file/apply-config.ts')).applyConfig(cli, file),
  },
};
