import {
  CallerRights,
  isRestoredCopy,
  type MountRef,
  mountsWithDeleted,
  type ProcedureContext,
  type StorageTransaction,
  type StorageView,
} from '../../../vault/index.ts';
import {
  isSameLogin,
  type Login,
  type RotatingAccount,
  sharedLogin,
  wakeOf,
} from '../../account-rotation/index.ts';
import { type Connection, connections, retiredConnections } from './connections.ts';
import type { Databases } from './databases.ts';
import { roots } from './records.ts';

/** Another connection with the same account. One server often has many databases but a single administrator. */
export interface SharingConnection {
  readonly mount: MountRef;
  readonly id: string;
}

/**
 * Connections that a change of the vault's own password would lock out, including deleted ones that still have logins.
 */
export async function sharingConnections(
  databases: Databases,
  storage: StorageView,
  namespace: Uint8Array,
  connection: Connection,
  login: Login,
): Promise<readonly SharingConnection[]> {
  const found: SharingConnection[] = [];
  for await (const mount of mountsWithDeleted(storage, namespace, 'database')) {
    const at = { storage, mount };
    const addIfSharing = (candidate: Connection) => {
      // A restored copy has the ids of its original, and rotates nothing itself.
      const isItself = candidate.id === connection.id && !isRestoredCopy(storage, mount);
      if (isItself || !databases.isSameServer(candidate, connection)) return;
      if (isSameLogin(roots.read(at, candidate.id)?.login, login))
        found.push({ mount, id: candidate.id });
    };
    for await (const [, candidate] of connections.all(at)) addIfSharing(candidate);
    for await (const candidate of retiredConnections(at)) addIfSharing(candidate);
  }
  return found;
}

/**
 * Completes a login with the password from another connection of this mount to the same server, because only the vault
 * may know that password. The caller needs the right to change the other connection.
 */
export async function withKnownPassword(
  databases: Databases,
  c: ProcedureContext,
  target: Pick<Connection, 'plugin' | 'details'>,
  login: Login,
): Promise<Login> {
  const { result } = await c.transact(async (storage) => {
    const at = { storage, mount: c.mount };
    const rights = new CallerRights(c);
    for await (const [name, connection] of connections.all(at)) {
      const theirs = roots.read(at, connection.id)?.login;
      const isIt =
        theirs?.username === login.username && databases.isSameServer(connection, target);
      if (isIt && rights.may(`${c.mount.path}/config/${name}`, 'update')) return theirs;
    }
    return login;
  });
  return result;
}

/** Writes a new password to all connections that used the previous one. */
export function shareLogin(
  storage: StorageTransaction,
  sharing: readonly SharingConnection[],
  previous: Login,
  account: RotatingAccount,
): void {
  for (const { mount, id } of sharing) {
    const changed = sharedLogin(roots.read({ storage, mount }, id), previous, account);
    if (changed !== undefined) roots.write({ storage, mount }, [id], changed, wakeOf(changed));
  }
}
