import { invalidRequest } from '../../../lib/index.ts';
import type { MountRef, ReadsMount } from '../../../vault/index.ts';
import { hasCanary, staticRoleSupport } from '../../account-rotation/index.ts';
import { checkCredential } from './credential.ts';
import type { Databases } from './databases.ts';
import { staticUse } from './in-restore.ts';
import { requireOnlyOne } from './same-account.ts';
import { checkNames, placeholderWarnings } from './statements.ts';
import {
  accessOf,
  endPreviousPassword,
  managedAccount,
  type RoleAccess,
  type StaticDeps,
} from './static-accounts.ts';
import { owners, requireFree, type StaticRole, staticRoles } from './static-role-records.ts';

const WARNINGS_TIMEOUT_MS = 10_000;
const CHECK_TIMEOUT_MS = 15_000;
const ONE_ATTEMPT =
  'The previous password of the account still works. The vault tries once to revoke it: if the database is down now, change the password there';

/** The static roles of databases. A role has one account, or two that take turns. */
export function databaseStaticRoles(deps: StaticDeps) {
  const { databases } = deps;
  return staticRoleSupport({
    ...deps,
    roles: staticRoles,
    help: {
      delete: 'Deletes a static role; the account keeps its last password',
      rotate: 'Rotates the password of a static role now',
      endsFormer:
        'The old password has leaked: revoke it now, even if it would normally keep working for a while',
    },
    use: staticUse,
    unknownRole: { read: () => 'unknown role', rotate: () => 'no static role found for role name' },
    skipImportRotation: {
      type: 'bool',
      about:
        'Keep the password of a new role until the first scheduled rotation; then also set `password`',
    },
    loginFields: {
      username: { type: 'string', about: 'The account' },
      password: { type: 'string', sensitive: true, about: 'Its password' },
    } as const,
    loginResponse: (_, { login }) => login,
    hasTwoAccounts: (role) => role.otherUsername !== '',
    refusalHint: (role) =>
      role.rotationStatements.length > 0
        ? 'check that rotation_statements change this account'
        : undefined,
    warnings: (role) => placeholderWarnings('rotation_statements', role.rotationStatements),
    account: (at, name) => managedAccount(deps, at, name),
    check: (_, { settings, before }, isScheduled): StaticRole =>
      check(settings, before, isScheduled),
    async prepare(c, { name, settings: role, before }, skipsRotation) {
      const { mount } = c;
      const { result: access } = await c.transact((storage) =>
        accessOf({ storage, mount }, name, role),
      );
      await requireTwoPasswords(databases, mount, role, access);
      if (before === undefined)
        await c.transact(async (storage) => {
          requireUnclaimed({ storage, mount }, name, role);
          await requireOnlyOne(
            databases,
            storage,
            c.namespace.uuid,
            new Set([role.username, role.otherUsername]),
            access.connection,
          );
        });
      return { role, rotatesNow: !skipsRotation };
    },
    claim(at, name, role) {
      requireFree(at, 'static role', name);
      requireUnclaimed(at, name, role);
      for (const username of usernamesOf(role))
        owners.write(at, [role.dbName, username], { role: name });
    },
    release(at, role) {
      for (const username of usernamesOf(role)) owners.delete(at, role.dbName, username);
    },
    // Warns about a server that would lose the new password, because applications could not log in after a restart.
    async warningsAfterCreation(c, name, role) {
      const { mount } = c;
      try {
        const { result } = await c.transact((storage) => accessOf({ storage, mount }, name, role));
        const signal = AbortSignal.timeout(WARNINGS_TIMEOUT_MS);
        return await databases.use(
          { mount, name: role.dbName },
          result.connection,
          result.root,
          async (database) => (await database.restartWarnings?.(signal)) ?? [],
        );
      } catch {
        // A failed check gives no warnings, because the role was created successfully anyway.
        return [];
      }
    },
    deleteWarnings: (at, name) =>
      staticRoles.accounts.read(at, name)?.former === undefined ? [] : [ONE_ATTEMPT],
    beforeDelete: (c, name, role) => endPreviousPassword(deps, c, name, role),
  });
}

function usernamesOf({ username, otherUsername }: StaticRole): readonly string[] {
  return [username, otherUsername].filter((candidate) => candidate !== '');
}

/** @throws StrongroomError `request.invalid` */
function check(
  settings: StaticRole,
  before: StaticRole | undefined,
  isScheduled: boolean,
): StaticRole {
  const role = checkCredential(settings);
  if (role.dbName === '') throw invalidRequest('database name is required');
  if (role.username === '')
    throw invalidRequest('username is a required field to create a static account');
  if (before !== undefined && before.username !== role.username)
    throw invalidRequest('cannot update static account username');
  if (before !== undefined && before.dbName !== role.dbName)
    throw invalidRequest(
      'the connection of a static role cannot change: delete the role, and create it again',
    );
  if (role.otherUsername === role.username)
    throw invalidRequest('other_username must differ from username');
  if (!isScheduled)
    throw invalidRequest(
      'one of rotation_schedule or rotation_period must be provided to create a static account',
    );
  checkNames(role.rotationStatements);
  return role;
}

/**
 * Rejects an account that the vault itself or another static role uses, because each rotation would lock the other out.
 * @throws StrongroomError `request.invalid`
 */
function requireUnclaimed(c: ReadsMount, name: string, role: StaticRole): void {
  const { root } = accessOf(c, name, role);
  for (const username of usernamesOf(role)) {
    if (username === root.login.username)
      throw invalidRequest(
        `${JSON.stringify(username)} is the vault's own account: rotate-root changes its password`,
      );
    const owner = owners.read(c, role.dbName, username)?.role;
    if (owner !== undefined && owner !== name)
      throw invalidRequest(
        `the password of ${JSON.stringify(username)} is already rotated by static role ${JSON.stringify(owner)}`,
      );
  }
}

/** Rejects a canary unless the account can have two valid passwords. @throws StrongroomError `request.invalid` */
async function requireTwoPasswords(
  databases: Databases,
  mount: MountRef,
  role: StaticRole,
  { connection, root }: RoleAccess,
): Promise<void> {
  if (!hasCanary(role) || role.otherUsername !== '') return;
  const signal = AbortSignal.timeout(CHECK_TIMEOUT_MS);
  const hasStatements = role.rotationStatements.length > 0;
  const supportsTwo =
    !hasStatements &&
    (await databases.use(
      { mount, name: role.dbName },
      connection,
      root,
      async (database) => (await database.keepsFormer?.(signal)) ?? false,
    ));
  if (supportsTwo) return;
  const why = hasStatements
    ? 'with rotation_statements the previous one may not stay valid'
    : 'an account of this database has only one';
  throw invalidRequest(
    `canary needs two passwords that work at the same time, and ${why}: set a second account with the same permissions in other_username`,
  );
}
