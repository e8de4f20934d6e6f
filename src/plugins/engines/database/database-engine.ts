import { SystemRandom } from '../../../lib/index.ts';
import type { Plugin } from '../../../vault/index.ts';
import { PasswordRotator, RotationOrder } from '../../account-rotation/index.ts';
import { ExternalPlugins } from '../../external/index.ts';
import type { PasswordEngineOptions } from '../password-engine-options.ts';
import { forLeases, mountSetup, recordKinds } from '../record-kinds.ts';
import { connections, describeConnection, retireConnection } from './connections.ts';
import { databaseForms } from './database-forms.ts';
import type { DatabaseKind } from './database-kind.ts';
import { Databases } from './databases.ts';
import { databaseImporters } from './importers.ts';
import { connectionItem, connectionRule, staticRoleItem, staticRoleRule } from './in-restore.ts';
import { loginLease } from './login-lease.ts';
import { issueLogin } from './logins.ts';
import { mongodb } from './mongodb/mongodb.ts';
import { legacyMysql, mysql } from './mysql/mysql.ts';
import { postgresql } from './postgresql/postgresql.ts';
import { putConnection } from './put-connection.ts';
import { kinds, lastServers } from './records.ts';
import { redis } from './redis/redis.ts';
import { resetOperations } from './reset.ts';
import { roleAddressOperations } from './role-address.ts';
import { roleOperations } from './roles.ts';
import { databaseRootRotation } from './root-login.ts';
import { requireAccountsFree } from './same-account.ts';
import { owners, staticRoles } from './static-role-records.ts';
import { databaseStaticRoles } from './static-roles.ts';

const defaultKinds: readonly DatabaseKind[] = [postgresql, mysql, legacyMysql, redis, mongodb];

/** Issues database logins that expire, and rotates the passwords of permanent ones. */
export function databaseEngine({
  databaseKinds = defaultKinds,
  random = new SystemRandom(),
  countRotation,
  order = new RotationOrder([staticRoles.ordered()]),
  external = new ExternalPlugins(),
}: PasswordEngineOptions & {
  readonly databaseKinds?: readonly DatabaseKind[];
  readonly external?: ExternalPlugins;
} = {}): Plugin {
  const databases = new Databases(databaseKinds, external);
  const rotator = new PasswordRotator(countRotation);
  const root = databaseRootRotation(databases, rotator, random);
  const { operations, jobs, inventory, inForce, watching } = databaseStaticRoles({
    databases,
    rotator,
    random,
    order,
  });
  return {
    kind: 'secrets',
    type: 'database',
    requireUndeletable: (storage, mount) => requireAccountsFree(databases, storage, mount),
    databasePlugins: databaseKinds.flatMap((kind) => kind.plugins),
    about: 'Dynamic database credentials, and password rotation for static roles.',
    forms: databaseForms,
    records: recordKinds(
      kinds,
      {
        root: root.job,
        ...jobs,
        connection: {
          inRestore: { mirror: connectionRule(databases) },
          items: [connectionItem],
          inMerge: 'if-missing',
        },
        role: mountSetup,
        staticRole: {
          inRestore: { mirror: staticRoleRule(databases) },
          items: [staticRoleItem(databases)],
          inMerge: 'if-missing',
        },
        accountOwner: { partOf: kinds.staticRole },
        order: { partOf: kinds.staticRole },
        lastServer: { partOf: kinds.staticRole },
        login: forLeases,
        retired: forLeases,
        statements: forLeases,
      },
      {
        all: [
          'connection',
          'root',
          'role',
          'account',
          'accountOwner',
          'login',
          'statements',
          'order',
          'trial',
          'lastServer',
        ],
        archive: ['staticRole'],
      },
    ),
    errors: {
      'database.not-found': { grpc: 'NOT_FOUND', http: 404, retry: 'never' },
      'database.rotation-under-way': { grpc: 'FAILED_PRECONDITION', http: 409, retry: 'never' },
    },
    // Accounts are stored under the names of their roles, so the whole mount can be watched.
    watching: { ...watching, recordPath: undefined },
    inventory,
    inForce,
    importers: databaseImporters(databases),
    leases: { login: loginLease(databases) },
    actions: ['rotateRoot', 'sweep', 'reset', 'reload', 'login', 'rotateRole', 'takeBackRole'],
    operations: [
      putConnection(databases),
      ...connections.others({
        describe: (connection, c) =>
          describeConnection(databases.kindOf(connection.plugin), connection, c),
        delete:
          'Deletes a connection; its existing credentials are revoked when their leases expire',
        dropped: async (c, name, connection) => {
          await retireConnection(c, name, connection);
          if (await owners.isAny(c, name))
            lastServers.write(c, [name], {
              id: connection.id,
              endpoints: databases.endpointsOf(connection),
            });
          c.afterCommit(() => databases.drop(c.mount, connection));
        },
      }),
      root.operation,
      ...resetOperations(databases),
      ...roleOperations(),
      issueLogin(databases, random),
      ...operations,
      ...roleAddressOperations(databases),
    ],
  };
}
