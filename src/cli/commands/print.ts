import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { printValue } from '../output/print-value.ts';
import { resolveTarget, storedToken } from '../requests/target.ts';
import { vaultForm } from '../vault-compat/form.ts';
import { vaultToken } from '../vault-compat/token-file.ts';

export const printCommands: CommandTable = {
  print: { about: 'print what commands use by default' },
  'print token': {
    about: 'print the current token, from STRONGROOM_TOKEN or "strongroom login"',
    run: async ({ io, options }) => {
      const token = resolveTarget(io, options).token ?? storedToken(io);
      if (token === undefined || token === '') {
        throw usageError(
          'Cannot print a token: there is none; set STRONGROOM_TOKEN or run "strongroom login -"',
        );
      }
      printValue(io, token);
    },
    isLocal: true,
    vault: vaultForm({
      about: 'print the token that commands use',
      // Never the token of `strongroom`, because scripts send this one to `VAULT_ADDR`.
      run: async (c) => c.out.line(vaultToken(c.io) ?? ''),
    }),
  },
};
