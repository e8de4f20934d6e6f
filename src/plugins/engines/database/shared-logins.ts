import { type Payload } from '../../../lib/index.ts';
import {
  CallerRights,
  exposureOf,
  isProtected,
  isRestoredCopy,
  mountsWithDeleted,
  type ProcedureContext,
  type StorageView,
} from '../../../vault/index.ts';
import {
  isSameLogin,
  type Login,
  type SharedLogin,
  sharedLogin,
  wakeOf,
} from '../../account-rotation/index.ts';
import { connectionCredentials, heldBy } from './connection-credentials.ts';
import { type Connection, connections, retiredConnections } from './connections.ts';
import type { Databases } from './databases.ts';
import { roots } from './records.ts';

type Target = Pick<Connection, 'plugin' | 'details'>;

/**
 * Connections that a change of the vault's own password would lock out, including deleted ones that still have logins.
 */
export async function sharingConnections(
  databases: Databases,
  storage: StorageView,
  namespace: Uint8Array,
  connection: Connection,
  login: Login,
): Promise<readonly SharedLogin[]> {
  const found: SharedLogin[] = [];
  const credentials = connectionCredentials(databases);
  const source = heldBy(databases, connection);
  for await (const mount of mountsWithDeleted(storage, namespace, 'database')) {
    const at = { storage, mount };
    const addIfSharing = (candidate: Connection, name?: string) => {
      // A restored copy has the ids of its original, and rotates nothing itself.
      const isItself = candidate.id === connection.id && !isRestoredCopy(storage, mount);
      if (isItself || !databases.isSameServer(candidate, connection)) return;
      if (!isSameLogin(roots.read(at, candidate.id)?.login, login)) return;
      found.push({
        path: name === undefined || mount.isDeleted ? undefined : `${mount.path}/config/${name}`,
        exposure(view) {
          const latest =
            name === undefined ? candidate : connections.read({ storage: view, mount }, name);
          return exposureOf(
            credentials,
            source,
            latest?.id === candidate.id ? heldBy(databases, latest) : {},
          );
        },
        follow(transaction, account) {
          const to = { storage: transaction, mount };
          const changed = sharedLogin(roots.read(to, candidate.id), login, account);
          if (changed !== undefined) roots.write(to, [candidate.id], changed, wakeOf(changed));
        },
      });
    };
    for await (const [name, candidate] of connections.all(at)) addIfSharing(candidate, name);
    for await (const candidate of retiredConnections(at)) addIfSharing(candidate);
  }
  return found;
}

/**
 * Completes a login with the password from another connection of this mount to the same servers, because only the
 * vault may know that password. The caller needs the right to change the other connection, and under the protection `sudo`.
 */
export async function withKnownPassword(
  databases: Databases,
  c: ProcedureContext,
  target: Target,
  login: Login,
  request: Payload,
): Promise<Login> {
  const { result } = await c.transact(async (storage) => {
    const at = { storage, mount: c.mount };
    const rights = new CallerRights(c);
    // With `sudo` on the new connection, this write or a later one could send the password anywhere.
    const needsSudo = isProtected(storage);
    const lenders = [];
    for await (const [name, connection] of connections.all(at)) {
      const theirs = roots.read(at, connection.id)?.login;
      const isIt =
        theirs?.username === login.username && hasAllServers(databases, connection, target);
      if (!isIt || !rights.may(`${c.mount.path}/config/${name}`, 'update', needsSudo)) continue;
      const root = { login: theirs };
      const wanted = heldBy(databases, target, root, request);
      lenders.push({ ...root, wanted, source: heldBy(databases, connection, root) });
    }
    const bound = connectionCredentials(databases);
    const lender = lenders.find((one) => !exposureOf(bound, one.source, one.wanted)) ?? lenders[0];
    if (lender) c.admitCredentials(lender.wanted, lender.source);
    return lender?.login ?? login;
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
