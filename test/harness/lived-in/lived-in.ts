/** Fills HashiCorp Vault like one that has been in use for years, and uses each credential there or after a move. */
import { PLUGIN_FILE } from '../../../chaos/index.ts';
import { things } from '../everything/everything.ts';
import { postgresAt } from '../everything/postgres-at.ts';
import { type Json, VaultApi } from '../everything/vault-api.ts';
import { accounts } from './accounts.ts';
import type { Check, Checks, Site } from './check.ts';
import { habits } from './habits.ts';
import { logins } from './logins.ts';

/** Vault has no namespaces, and `accounts` has these engines with real servers. */
const OMITTED = /namespace|^settings of engines/;

const common = Object.entries(things)
  .filter(([name]) => !OMITTED.test(name))
  .map(([name, thing]): [string, Check] => [
    name,
    {
      fill: (vault, site) => thing.fill(vault, postgresAt(site.postgres)),
      use: (vault, held, site) => thing.use(vault, held, postgresAt(site.postgres)),
    },
  ]);
const checks: Checks = { ...Object.fromEntries(common), ...logins, ...accounts, ...habits };

export async function registerPlugins(site: Site, sha256: string): Promise<void> {
  using http = site.connect();
  for (const [kind, name] of Object.entries({ secret: 'notes', auth: 'words', database: 'erp' }))
    await new VaultApi(http).write(`sys/plugins/catalog/${kind}/${name}`, {
      sha256,
      command: PLUGIN_FILE,
      args: [kind],
      ...(kind === 'secret' && { version: 'v1.2.0' }),
    });
}

/**
 * Runs one step of every check.
 * @param held what clients hold, by the name of the check; `fill` adds to it.
 * @returns the error of each check that failed, by its name.
 */
export async function runChecks(
  step: keyof Check,
  site: Site,
  held: Record<string, Json>,
): Promise<Record<string, string>> {
  using http = site.connect();
  const vault = new VaultApi(http);
  const failures: Record<string, string> = {};
  for (const [name, check] of Object.entries(checks)) {
    try {
      if (step === 'fill') held[name] = await check.fill(vault, site);
      else await check[step]?.(vault, held[name], site);
    } catch (error) {
      failures[name] = String(error);
    }
  }
  return failures;
}
