import type { Uuid } from '../../../barrier/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { applicationRecords } from '../openid-provider/provider-records.ts';
import { tokenRoles } from './issuer-records.ts';

/** A role or application whose tokens are signed with a key. */
export interface KeyUser {
  readonly kind: 'roles' | 'clients';
  readonly name: string;
  /** Lifetime of the tokens that the role or application gets. */
  readonly ttlMs: number;
}

export async function usersOfKey(
  storage: StorageView,
  namespace: Uuid,
  key: string,
): Promise<readonly KeyUser[]> {
  const users: KeyUser[] = [];
  for await (const [{ key: own, ttlMs }, path] of tokenRoles.walk(storage, namespace))
    if (own === key) users.push({ kind: 'roles', name: path.join('/'), ttlMs });
  for await (const [{ key: own, idTokenTtlMs }, path] of applicationRecords.walk(
    storage,
    namespace,
  ))
    if (own === key) users.push({ kind: 'clients', name: path.join('/'), ttlMs: idTokenTtlMs });
  return users;
}
