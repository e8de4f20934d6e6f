import type { CommandTable, StrongroomRow } from '../command-table.ts';
import { flag } from '../input/flag.ts';
import { mountFlag } from './kv-path.ts';

const pathArg = { '<path>': 'MOUNT/PATH, such as secret/shop/dev/app; a folder ends with "/"' };

const exportRow: StrongroomRow = {
  about: 'write a secret or a folder as a file; --format env, shell, json or yaml',
  args: pathArg,
  flags: {
    ...mountFlag,
    '--out <file>': 'write it to a new file (mode 0600), whose name can choose the format',
    '--force': 'replace that file if it exists',
    '--skip-unreadable': 'leave out the secrets that you may not read, and name them',
  },
  variables: true,
  run: async (cli, path) => (await import('../secret-files/export-file.ts')).exportFile(cli, path),
};

/** Secrets as `.env`, JSON and YAML files. */
export const kvFileCommands: CommandTable = {
  'kv import': {
    about: 'merge a .env, JSON or YAML file into a secret or a folder, with a preview',
    args: { ...pathArg, '<file>': 'the file, or "-" for standard input' },
    flags: {
      ...mountFlag,
      '--dry-run': 'only show which fields would change',
      '--replace': "also remove the fields that the file doesn't have",
      '--cas <version>': flag.count(
        'only import if this is the current version, as --dry-run showed',
      ),
      '--file-format <format>': flag.text("if the file's name and first line don't show it", {
        choices: ['env', 'json', 'yaml'],
      }),
      '--yes': "don't ask before values are replaced or removed",
    },
    run: async (cli, path, file) =>
      (await import('../secret-files/import-file.ts')).importFile(cli, path, file),
  },
  'kv export': exportRow,
};

export const exportCommand: CommandTable = {
  export: {
    ...exportRow,
    about: 'take data out of this cluster; with only a path, the same as "kv export"',
  },
};
