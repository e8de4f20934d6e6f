/**
 * Fills a vault with one of everything, and uses each credential as its clients would. Both work with any server that
 * has Vault's HTTP API, so they show what survives a move from one vault to another.
 */
import { details } from './details.ts';
import { engines } from './engines.ts';
import { logins } from './logins.ts';
import type { Database } from './thing.ts';
import type { Json, VaultApi } from './vault-api.ts';

export type { Database } from './thing.ts';
export { VaultApi } from './vault-api.ts';

/** What clients hold, by the name of the check. It can be stored as JSON. */
export type Credentials = Readonly<Record<string, Json>>;

export const things = { ...engines, ...logins, ...details };

/** Fills an empty vault. @param vault with a root token. @param database without it, there is no database engine. */
export async function fillEverything(vault: VaultApi, database?: Database): Promise<Credentials> {
  const held: Record<string, Json> = {};
  for (const [name, thing] of Object.entries(things))
    if (database !== undefined || thing.needsDatabase === undefined)
      held[name] = (await thing.fill(vault, database as Database)) ?? {};
  return held;
}

/**
 * Uses each credential. A one-time code is accepted once, so wait 30 seconds before using the same vault again.
 * @param vault with a root token.
 * @returns the error of each check that failed, by its name.
 */
export async function useEverything(
  vault: VaultApi,
  credentials: Credentials,
  database?: Database,
): Promise<Record<string, string>> {
  const failures: Record<string, string> = {};
  for (const [name, held] of Object.entries(credentials)) {
    try {
      const thing = things[name];
      if (thing === undefined) throw new Error('There is no such check');
      if (thing.needsDatabase && database === undefined) throw new Error('It needs a database');
      await thing.use(vault, held, database as Database);
    } catch (error) {
      failures[name] = String(error);
    }
  }
  return failures;
}

/** The credentials that can be used without a database server. */
export function withoutDatabase(credentials: Credentials): Credentials {
  return Object.fromEntries(
    Object.entries(credentials).filter(([name]) => !things[name]?.needsDatabase),
  );
}
