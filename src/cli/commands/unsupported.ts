import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { vaultOnly } from '../vault/form.ts';

const SHARES = 'a namespace is open as long as the vault is: "namespace lock" stops serving it';
const PLUGINS = 'engines and auth methods come with the server, and none is added';

/** Commands of Vault or OpenBao that this server does not support, with the reason. */
const ABSENT: Readonly<Record<string, string>> = {
  'auth help':
    '"vault path-help auth/PATH" shows the fields of a method, and docs/logins.md how to log in',
  debug: '"strongroom status", "top" and "operator members" show the state of the nodes',
  'namespace delete-sealed': SHARES,
  'namespace seal': SHARES,
  'namespace seal-status': SHARES,
  'namespace unseal': SHARES,
  'operator diagnose': '"strongroom status" shows why a node does not serve',
  'operator migrate':
    'data of another storage cannot be read: docs/from-vault.md describes how to import it',
  'operator raft join': 'a node joins with a token: see "strongroom operator members join-token"',
  'operator validate-config': '"vault server -config=FILE" says what is wrong before it starts',
  plugin: PLUGINS,
};

export const unsupportedCommands: CommandTable = Object.fromEntries(
  Object.entries(ABSENT).map(([name, why]) => [
    name,
    vaultOnly({
      about: `not here: ${why}`,
      args: ['[data...]'],
      isAbsent: true,
      run: () => Promise.reject(usageError(`There is no "vault ${name}" here: ${why}`)),
    }),
  ]),
);
