import assert from 'node:assert/strict';
import type { VaultHttp } from '../../../src/client/vault-http/index.ts';
import type { Json, VaultApi } from '../everything/vault-api.ts';
import type { Servers } from './servers.ts';

export interface Site extends Servers {
  /** Connects to the vault with its root token, and these further options. */
  connect(options?: object): VaultHttp;
}

/** One kind of content in a vault, and how its clients use it. */
export interface Check {
  /** Creates it. @returns what its clients hold, as JSON. */
  fill(vault: VaultApi, site: Site): Promise<Json>;
  /** Uses it, also in ways that must be refused, and changes nothing that it has at other servers. */
  use(vault: VaultApi, held: Json, site: Site): Promise<void>;
  /** Revokes or rotates it at its server. */
  end?(vault: VaultApi, held: Json, site: Site): Promise<void>;
}

export type Checks = Readonly<Record<string, Check>>;

export async function requireRefused(vault: VaultApi, line: string, body?: object): Promise<void> {
  assert.ok((await vault.send(line, body)).status >= 400, `${line} is not refused`);
}

export async function renewLease(vault: VaultApi, { lease_id }: Json): Promise<void> {
  assert.ok((await vault.ask('POST sys/leases/renew', { lease_id })).lease_duration > 0);
}

export async function revokeLease(vault: VaultApi, { lease_id }: Json): Promise<void> {
  await vault.write('sys/leases/revoke', { lease_id, sync: true });
}

export async function tokenWith(vault: VaultApi, settings: object): Promise<string> {
  return (await vault.ask('POST auth/token/create', settings)).auth.client_token;
}
