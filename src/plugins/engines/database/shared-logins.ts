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

type Target = Pick<Connection, 'plugin' | 'details'>;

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
 * Completes a login with the password from another connection of this mount to the same servers, because only the
 * vault may know that password. The caller needs the right to change the other connection.
 */
export async function withKnownPassword(
  databases: Databases,
  c: ProcedureContext,
  target: Target,
  login: Login,
): Promise<Login> {
  const { result } = await c.transact(async (storage) => {
    const at = { storage, mount: c.mount };
    const rights = new CallerRights(c);
    for await (const [name, connection] of connections.all(at)) {
      const theirs = roots.read(at, connection.id)?.login;
      const isIt =
        theirs?.username === login.username && hasAllServers(databases, connection, target);
      if (isIt && rights.may(`${c.mount.path}/config/${name}`, 'update')) return theirs;
    }
    return login;
  });
  return result;
}

/** One server in common is not enough, because a driver sends the password to each server that it tries. */
function hasAllServers(databases: Databases, source: Target, target: Target): boolean {
  const serversOf = ({ plugin, details }: Target) => {
    const kind = databases.kindOf(plugin);
    // With `mongodb+srv`, the same name stands for other hosts.
    const protocol = kind.clientSettings?.(details).kind ?? plugin;
    return kind.endpoints(details).map((endpoint) => `${protocol} ${endpoint}`);
  };
  const known = new Set(serversOf(source));
  const wanted = serversOf(target);
  return wanted.length > 0 && wanted.every((server) => known.has(server));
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
