import { equalBytes, invalidRequest } from '../../../lib/index.ts';
import { isRestoredCopy, type MountRef, mountsOf, type StorageView } from '../../../vault/index.ts';
import { type Connection, connections } from './connections.ts';
import type { Databases } from './databases.ts';
import { roots } from './records.ts';
import { staticRoles } from './static-role-records.ts';

/**
 * Rejects an account whose password another static role already rotates, also through other connections and mounts,
 * because each change would lock out the readers of the other role.
 * @throws StrongroomError `request.invalid`
 */
export async function requireOnlyOne(
  databases: Databases,
  storage: StorageView,
  namespace: Uint8Array,
  usernames: ReadonlySet<string>,
  connection: Connection,
  isOwn?: (mount: MountRef, role: string, username: string) => boolean,
): Promise<void> {
  const isMeant = (username: string) => username !== '' && usernames.has(username);
  for await (const mount of mountsOf(storage, namespace, 'database')) {
    if (isRestoredCopy(storage, mount)) continue;
    const at = { storage, mount };
    const same = new Set<string>();
    for await (const [name, one] of connections.all(at)) {
      if (!databases.isSameServer(one, connection)) continue;
      same.add(name);
      const own = roots.read(at, one.id)?.login.username ?? '';
      if (isMeant(own))
        throw invalidRequest(
          `${JSON.stringify(own)} is the vault's own account in another connection to the same server`,
        );
    }
    for await (const [role, { dbName, username, otherUsername }] of staticRoles.all(at)) {
      const taken = [username, otherUsername].find(isMeant);
      // The message does not name the role, because the caller may have no right to see it.
      if (taken !== undefined && same.has(dbName) && !isOwn?.(mount, role, taken))
        throw invalidRequest(
          `the password of ${JSON.stringify(taken)} is already rotated by another static role, whose connection leads to the same server`,
        );
    }
  }
}

/** Applies `requireOnlyOne` to each static role of a mount, which may be deleted. */
export async function requireAccountsFree(
  databases: Databases,
  storage: StorageView,
  mount: MountRef,
): Promise<void> {
  const at = { storage, mount };
  for await (const [name, connection] of connections.all(at)) {
    const owners = new Map<string, string>();
    for await (const [role, { dbName, username, otherUsername }] of staticRoles.all(at))
      if (dbName === name) owners.set(username, role).set(otherUsername, role);
    const usernames = new Set(owners.keys());
    const isOwn = ({ uuid }: MountRef, role: string, username: string) =>
      equalBytes(uuid, mount.uuid) && owners.get(username) === role;
    if (usernames.size > 0)
      await requireOnlyOne(
        databases,
        storage,
        mount.area(0).namespace,
        usernames,
        connection,
        isOwn,
      );
  }
}
