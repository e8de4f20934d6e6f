import type { CommandTable } from '../command-table.ts';
import { vaultForm } from '../vault/form.ts';
import { listAt, paged, pageOf } from '../vault/paths.ts';

export const scanCommand: CommandTable = {
  scan: {
    about: 'find leaked secrets in files, a Git history, a log or staged changes',
    isLocal: true,
    args: { '[paths...]': 'files and folders; "-" for standard input; without any, this folder' },
    flags: {
      '--staged': 'only what the next commit adds',
      '--history': 'what all commits of the repository have added',
      '--range <commits>': 'only what these commits added, such as main..HEAD',
      '--stored': 'also ask the vault which texts are its secrets; it sees none that are not',
      '--answer': 'change or revoke at once what is found and still in use',
      '--config <file>': 'rules and allow lists of your own (.gitleaks.toml)',
      '--baseline <file>': 'what is known already (.strongroom-scan.json)',
      '--write-baseline <file>': 'from now on count all that is found as known',
      '--sarif <file>': 'write a report for your code host; "-" for standard output',
      '--show-secrets': 'print whole secrets, not only their first letters',
    },
    run: async (cli, ...paths) => (await import('../scan/scan.ts')).scan(cli, paths),
    vault: vaultForm({
      isLocal: false,
      about: 'list the names below a path and in its folders',
      args: ['<path>'],
      flags: paged,
      run: (c, path) => listAt(c, path, { ...pageOf(c), how: 'scan' }),
    }),
  },
};
