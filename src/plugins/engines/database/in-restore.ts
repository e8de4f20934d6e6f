import {
  type CarryContext,
  copyChange,
  DAMAGED,
  decodePair,
  decodeRecord,
  describeChange,
  describedAs,
  HeldBack,
  type Item,
  type Label,
  type MirrorRule,
  type MountState,
  mountedKind,
  mountsOf,
  namespaceOf,
  type RecordAddress,
  type RecordPair,
  type RestoreRule,
  recordIn,
  settingItem,
  unlessProvedDamaged,
} from '../../../vault/index.ts';
import type { AccountUse } from '../../account-rotation/index.ts';
import { type Connection, connections, retireConnection } from './connections.ts';
import { type Databases } from './databases.ts';
import type { LoginLease } from './login-lease.ts';
import { kinds, lastServers, roots } from './records.ts';
import { owners, type StaticRole, staticRoles } from './static-role-records.ts';

const CONNECTION: Label = ['database connection', 'config/{name}'];
const STATIC_ROLE: Label = ['static role', 'static-roles/{name}'];

export const connectionItem = settingItem<Connection>(CONNECTION, {
  widenedBy: { version: 'anything', allowedRoles: 'growth' },
  // The password follows the address. A deleted connection keeps it for its leases.
  parts: ({ id }, _, source) => (id === source?.id ? [{ kind: kinds.root, path: [id] }] : []),
  // A password that was rotated after the restore exists nowhere else.
  async isNeeded(pair) {
    const { source, target } = decodePair<Connection>(pair);
    if (target === undefined || source?.id === target.id) return false;
    return !(await pair.isSourceLaterAt({ kind: kinds.root, path: [target.id] }));
  },
  replacing: (c, { source, target }, name) =>
    source?.id !== target.id && retireConnection(c, name, target),
});

export const staticRoleItem = (databases: Databases): Item => ({
  ...settingItem(STATIC_ROLE, { isOnlyDeletion: true, accountsOf: ownerRecords, parts: partsOf }),
  serverOf: (c, value) => connectionOf(c, value)?.id,
  sharesServer(one, other, value) {
    const [first, second] = [one, other].map((c) => connectionOf(c, value));
    if (first === undefined || second === undefined) return false;
    return databases.isSameServer(first, second) || undefined;
  },
  hadOtherServer(source, target, value) {
    const { dbName } = decodeRecord<StaticRole>(value);
    return hadOtherServer(databases, source, dbName, connections.read(target, dbName));
  },
  serverKinds: [kinds.connection, kinds.root],
});

function connectionOf(c: MountState, role: Uint8Array): Connection | undefined {
  return connections.read(c, decodeRecord<StaticRole>(role).dbName);
}

/** Whether a state's connection of this name was deleted, and had another server than `wanted`. If that is unreadable, it may have. */
function hadOtherServer(databases: Databases, c: MountState, name: string, wanted?: Connection) {
  if (wanted === undefined || c.storage.has(c.mount.area(kinds.connection), [name])) return false;
  const last = unlessProvedDamaged(() => lastServers.read(c, name));
  if (last === undefined || last === DAMAGED) return last === DAMAGED;
  return last.id !== wanted.id && !databases.leadsTo(wanted, last.endpoints);
}

/** @throws HeldBack if a deleted connection has a static role that may not return to the source's server. */
async function requireRolesMayReturn(c: CarryContext, pair: RecordPair): Promise<void> {
  for await (const [{ role }, path] of owners.walk(c, ...pair.path)) {
    const paths = [`${c.mount.path}/static-roles/${role}`];
    const isNewer = owners.read(pair.source, ...path)?.role !== role;
    if (isNewer || !pair.followsMoves)
      throw new HeldBack({ reason: isNewer ? 'used' : 'elsewhere', paths });
  }
}

/** A connection with another id has its own password and leases, which need it. */
export const connectionRule = (databases: Databases): MirrorRule => ({
  isNeededBy: (pair, newer) =>
    connectionIdOf(pair.source, newer) === decodePair<Connection>(pair).source?.id,
  async compare(pair) {
    const { source, target } = decodePair<Connection>(pair);
    const [name = ''] = pair.path;
    if (source === undefined) return target && (await movedAndDeleted(databases, pair, target));
    if (source.id === target?.id) return undefined;
    if (target === undefined)
      return {
        ...copyChange(pair, CONNECTION),
        async carry(c) {
          // In a whole restore, `DependentSettings` removes the newer static roles first.
          if (pair.onlyAdds && hadOtherServer(databases, c, name, source))
            await requireRolesMayReturn(c, pair);
          await c.copy(pair.kind, pair.path);
        },
      };
    if (await mayReplace(pair, target)) return replacement(pair, target);
    if (recordIn(pair.target, kinds.retired, [source.id])) return undefined;
    return {
      ...describeChange(CONNECTION, pair.path, 'replaced'),
      carry: (c) => c.write(kinds.retired, [source.id], { ...source, name }),
    };
  },
});

/** A connection is not replaced if it or its root password was changed after the restore. */
async function mayReplace(pair: RecordPair, { id }: Connection): Promise<boolean> {
  if (!pair.isSourceLater) return false;
  if (await pair.isSourceLaterAt({ kind: kinds.root, path: [id] })) return true;
  const [known, present] = [pair.source, pair.target].map((c) =>
    unlessProvedDamaged(() => roots.read(c, id)?.login.password),
  );
  return known === present;
}

function replacement(pair: RecordPair, target: Connection) {
  return {
    ...describeChange(CONNECTION, pair.path, 'replaced'),
    async carry(c: CarryContext) {
      await retireConnection(c, pair.path[0] ?? '', target);
      for (const kind of [pair.kind, kinds.lastServer]) await c.copy(kind, pair.path);
    },
  };
}

/** A connection that was moved and then deleted is removed first, so that it never gets the other server's passwords. */
async function movedAndDeleted(databases: Databases, pair: RecordPair, target: Connection) {
  const [name = ''] = pair.path;
  const hasMoved =
    !pair.onlyAdds &&
    hadOtherServer(databases, pair.source, name, target) &&
    (await owners.isAny(pair.source, name)) &&
    (await mayReplace(pair, target));
  return hasMoved ? replacement(pair, target) : undefined;
}

/** A deleted role never comes back if another one has taken over its account, because they would lock each other out. */
export const staticRoleRule = (databases: Databases): RestoreRule => ({
  async compare(pair) {
    const { source, target } = decodePair<StaticRole>(pair);
    if (source !== undefined || target === undefined || !pair.isSourceLater) return undefined;
    for await (const { at, name } of toSameServer(
      databases,
      pair.source,
      connections.read(pair.target, target.dbName),
    ))
      if (ownerRecords({ ...target, dbName: name }).some(({ path }) => owners.read(at, ...path)))
        return copyChange(pair, STATIC_ROLE, partsOf);
    return undefined;
  },
});

export const rootUse = (databases: Databases): AccountUse => ({
  isNeededBy: ({ source, path: [id] }, newer) => connectionIdOf(source, newer) === id,
  async successor({ source, target, path: [id = ''] }, username) {
    let previous = recordIn<Connection>(target, kinds.retired, [id]);
    for await (const [, one] of connections.all(target)) if (one.id === id) previous = one;
    for await (const { at, connection } of toSameServer(databases, source, previous)) {
      const root = roots.read(at, connection.id);
      // Passwords are not copied between mounts, because write access to one would then expose those of another.
      if (root?.login.username === username && at.mount.path === source.mount.path) return root;
    }
    return undefined;
  },
  async describe(c, id) {
    let name = recordIn<{ readonly name: string }>(c, kinds.retired, [id])?.name ?? id;
    for await (const [one, connection] of connections.all(c)) if (connection.id === id) name = one;
    return describedAs(['root password of the connection', 'config/{name}'], [name]);
  },
  repair: (mount, { policyPath }) => `strongroom write ${mount}/${policyPath} password=-`,
});

export const staticUse: AccountUse = {
  roleOf: (_, path) => ({ kind: kinds.staticRole, path }),
  describe: (_, name) =>
    describedAs(['password of the static role', 'static-roles/{name}'], [name]),
  repair: (mount, { name }) => `strongroom write ${mount}/rotate-role/${name}`,
  address(c, name) {
    const role = staticRoles.read(c, name);
    if (role === undefined) return JSON.stringify(role);
    const { dbName, username, otherUsername } = role;
    const last = unlessProvedDamaged(() => lastServers.read(c, dbName)?.id);
    return JSON.stringify([connections.read(c, dbName)?.id, last, username, otherUsername]);
  },
  settings(c, name) {
    const role = staticRoles.read(c, name);
    const own = [kinds.staticRole, kinds.trial].map((kind) => ({ kind, path: [name] }));
    return role === undefined ? [] : [...own, ...ownerRecords(role)];
  },
  displaced({ source, target, onlyAdds, path: [name = ''] }) {
    const role = staticRoles.read(source, name);
    if (role === undefined) return [];
    const last = { kind: kinds.lastServer, path: [role.dbName] };
    const hasLast = !onlyAdds && source.storage.has(source.mount.area(last.kind), last.path);
    const others = ownerRecords(role).flatMap(({ path }) => {
      const other = owners.read(target, ...path)?.role ?? name;
      if (other === name) return [];
      const later = staticRoles.read(source, other);
      return [{ kind: kinds.staticRole, path: [other] }, ...(later ? partsOf(later, [other]) : [])];
    });
    return hasLast ? [last, ...others] : others;
  },
};

/** The id of the connection that a record belongs to. */
function connectionIdOf(c: MountState, { kind, path }: RecordAddress): string | undefined {
  const [key = ''] = path;
  if (kind === kinds.root) return key;
  if (kind === mountedKind.lease)
    return recordIn<{ readonly data?: LoginLease }>(c, kind, path)?.data?.connectionId;
  const name = kind === kinds.connection ? key : staticRoles.read(c, key)?.dbName;
  return name && connections.read(c, name)?.id;
}

/** The connections of a namespace that lead to the same server as another one. */
async function* toSameServer(databases: Databases, c: MountState, other: Connection | undefined) {
  if (other === undefined) return;
  for await (const mount of mountsOf(c.storage, namespaceOf(c), 'database')) {
    const at = { storage: c.storage, mount };
    for await (const [name, connection] of connections.all(at))
      if (connection.id === other.id || databases.isSameServer(connection, other))
        yield { at, name, connection };
  }
}

function partsOf(role: StaticRole, path: readonly string[]): RecordAddress[] {
  const own = [kinds.account, kinds.trial, kinds.order].map((kind) => ({ kind, path }));
  return [...own, ...ownerRecords(role)];
}

function ownerRecords({ dbName, username, otherUsername }: StaticRole): RecordAddress[] {
  return [username, otherUsername]
    .filter(Boolean)
    .map((one) => ({ kind: kinds.accountOwner, path: [dbName, one] }));
}
