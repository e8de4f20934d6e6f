import {
  copyChange,
  decodePair,
  describeChange,
  describedAs,
  type Label,
  type RecordAddress,
  type RestoreRule,
  recordIn,
} from '../../../vault/index.ts';
import type { AccountUse } from '../../account-rotation/index.ts';
import { type Connection, connections, retireConnection } from './connections.ts';
import { kinds } from './records.ts';
import { owners, type StaticRole, staticRoles } from './static-role-records.ts';

const CONNECTION: Label = ['database connection', 'config/{name}'];

/** The settings of a connection go back. But one with another id has its own password and leases, which need it. */
export const connectionRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<Connection>(pair);
    const [name = ''] = pair.path;
    if (source === undefined || source.id === target?.id) return undefined;
    if (target === undefined) return copyChange(pair, CONNECTION);
    if (!pair.isSourceLater && recordIn(pair.target, kinds.retired, [source.id])) return undefined;
    return {
      ...describeChange(CONNECTION, pair.path, 'replaced'),
      async carry(c) {
        if (!pair.isSourceLater)
          return await c.write(kinds.retired, [source.id], { ...source, name });
        await retireConnection(c, name, target);
        await c.copy(pair.kind, pair.path);
      },
    };
  },
};

/** A deleted role comes back, unless another one has taken over its account: they would lock each other out. */
export const staticRoleRule: RestoreRule = {
  compare(pair) {
    const { source, target } = decodePair<StaticRole>(pair);
    if (source !== undefined || target === undefined || !pair.isSourceLater) return undefined;
    if (!ownerRecords(target).some(({ path }) => owners.read(pair.source, ...path)))
      return undefined;
    return copyChange(pair, ['static role', 'static-roles/{name}'], (_, path) => [
      ...[kinds.account, kinds.trial, kinds.order].map((kind) => ({ kind, path })),
      ...ownerRecords(target),
    ]);
  },
};

export const rootUse: AccountUse = {
  async describe(c, id) {
    let name = recordIn<{ readonly name: string }>(c, kinds.retired, [id])?.name ?? id;
    for await (const [one, connection] of connections.all(c)) if (connection.id === id) name = one;
    return describedAs(['root password of the connection', 'config/{name}'], [name]);
  },
  repair: (mount, { policyPath }) => `strongroom write ${mount}/${policyPath} password=-`,
};

export const staticUse: AccountUse = {
  describe: (_, name) =>
    describedAs(['password of the static role', 'static-roles/{name}'], [name]),
  repair: (mount, { name }) => `strongroom write ${mount}/rotate-role/${name}`,
  address(c, name) {
    const role = staticRoles.read(c, name);
    return JSON.stringify(
      role && [connections.read(c, role.dbName)?.id, role.username, role.otherUsername],
    );
  },
  settings(c, name) {
    const role = staticRoles.read(c, name);
    const own = [kinds.staticRole, kinds.trial].map((kind) => ({ kind, path: [name] }));
    return role === undefined ? [] : [...own, ...ownerRecords(role)];
  },
};

function ownerRecords({ dbName, username, otherUsername }: StaticRole): RecordAddress[] {
  return [username, otherUsername]
    .filter(Boolean)
    .map((one) => ({ kind: kinds.accountOwner, path: [dbName, one] }));
}
