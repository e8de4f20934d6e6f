import type { CommandTable } from '../command-table.ts';
import { usageError } from '../errors/usage.ts';
import { type VaultForm, vaultForm } from '../vault-compat/form.ts';

const SHARES =
  'a namespace is unsealed whenever the vault is: use "namespace lock" to block access';

/** Commands of Vault or OpenBao that this server does not support, with the reason. */
const ABSENT: Readonly<Record<string, string>> = {
  'auth help':
    '"vault path-help auth/PATH" shows the fields of a method, and docs/guides/access/logins.md how to log in',
  debug: '"strongroom status", "top" and "operator members" show the state of the nodes',
  events: '"strongroom watch" reports changes of secrets',
  hcp: "it only connects to HashiCorp's cloud",
  'namespace delete-sealed': SHARES,
  'namespace seal': SHARES,
  'namespace seal-status': SHARES,
  'namespace unseal': SHARES,
  'operator diagnose': '"strongroom status" shows why a node is unhealthy',
  'operator migrate':
    'other storage backends cannot be read: docs/guides/migration/import-over-api.md describes how to import their data',
  'operator raft join': 'a node joins with a token: see "strongroom operator members join-token"',
  'operator utilization': 'there is no licence to report on; "vault operator usage" counts clients',
  'operator validate-config': '"vault server -config=FILE" reports problems before it starts',
  'plugin reload-status': 'only the leader runs plug-ins, so there are no other nodes to wait for',
  'plugin runtime': 'plug-ins run in a sandbox of the node, and not in containers',
  transform: 'there is no transform engine',
};

export const unsupportedCommands: CommandTable = Object.fromEntries(
  Object.entries(ABSENT).map(([name, why]) => [name, { vault: unsupported(name, why) }]),
);

function unsupported(name: string, why: string): VaultForm {
  return vaultForm({
    about: `not supported: ${why}`,
    args: ['[data...]'],
    isAbsent: true,
    run: () => Promise.reject(usageError(`"vault ${name}" is not supported: ${why}`)),
  });
}
