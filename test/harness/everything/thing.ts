import type { Json, VaultApi } from './vault-api.ts';

/** A PostgreSQL server on which the vault may create and drop accounts. */
export interface Database {
  /** Host and port. */
  readonly address: string;
  /** The login that the vault gets. */
  readonly username: string;
  readonly password: string;
  /** Runs a statement as an administrator. */
  query(text: string): Promise<unknown>;
  accepts(login: { readonly username: string; readonly password: string }): Promise<boolean>;
}

/** One kind of thing in a vault, and how its clients use it. */
export interface Thing {
  readonly needsDatabase?: true;
  /** Creates it. @returns what its clients hold, as JSON. */
  fill(vault: VaultApi, database: Database): Promise<Json>;
  /** Uses it like its clients, and leaves it usable. @throws Error if they would notice a difference. */
  use(vault: VaultApi, held: Json, database: Database): Promise<void>;
}

/** The lifetime of everything that expires: 50 years, so that a stored snapshot stays usable. */
export const LONG = '438000h';
export const LASTING = { default_lease_ttl: LONG, max_lease_ttl: LONG };

export async function mount(vault: VaultApi, path: string, type: string, more: object = {}) {
  const at = path.startsWith('auth/') ? `sys/${path}` : `sys/mounts/${path}`;
  await vault.write(at, { type, config: LASTING, ...more });
}

export const base64 = (text: string): string => Buffer.from(text).toString('base64');
