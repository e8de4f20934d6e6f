import { invalidRequest } from '../../../lib/index.ts';
import { type MountRef, mountsOf, type StorageView } from '../../../vault/index.ts';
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
): Promise<void> {
  const isMeant = (username: string) => username !== '' && usernames.has(username);
  for await (const mount of mountsOf(storage, namespace, 'database')) {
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
    for await (const [, { dbName, username, otherUsername }] of staticRoles.all(at)) {
      const taken = [username, otherUsername].find(isMeant);
      // The message does not name the role, because the caller may have no right to see it.
      if (taken !== undefined && same.has(dbName))
        throw invalidRequest(
          `the password of ${JSON.stringify(taken)} is already rotated by another static role, whose connection leads to the same server`,
        );
    }
  }
}

/** Applies `requireOnlyOne` to each static role of a deleted mount. */
export async function requireAccountsFree(
  databases: Databases,
  storage: StorageView,
  mount: MountRef,
): Promise<void> {
  const at = { storage, mount };
  for await (const [name, connection] of connections.all(at)) {
    const usernames = new Set<string>();
    for await (const [, { dbName, username, otherUsername }] of staticRoles.all(at))
      if (dbName === name) usernames.add(username).add(otherUsername);
    if (usernames.size > 0)
      await requireOnlyOne(databases, storage, mount.area(0).namespace, usernames, connection);
  }
}
