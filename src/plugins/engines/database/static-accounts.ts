import type { Random } from '../../../lib/index.ts';
import type { ReadsMount, WriteContext } from '../../../vault/index.ts';
import {
  type Login,
  type ManagedAccount,
  type MountAccess,
  newLogins,
  nextRotationMs,
  type PasswordRotator,
  planOf,
  type RotatingAccount,
  type RotationOrder,
  storedAccount,
} from '../../account-rotation/index.ts';
import {
  type Connection,
  connections,
  isAllowed,
  notAllowed,
  requireConnection,
} from './connections.ts';
import { type Databases, noRoot } from './databases.ts';
import { passwordServer } from './password-server.ts';
import { DEFAULT_PASSWORD_POLICY } from './passwords.ts';
import { roots } from './records.ts';
import { type StaticRole, staticRoles } from './static-role-records.ts';

/** How long the previous password stays valid, if the server lets an account have two. */
const GRACE_MS = 600_000;
const TIMEOUT_MS = 15_000;

export interface StaticDeps {
  readonly databases: Databases;
  readonly rotator: PasswordRotator;
  readonly order: RotationOrder;
  readonly random: Random;
}

/** The connection of a static role, and the vault's own login there. */
export interface RoleAccess {
  readonly connection: Connection;
  readonly root: RotatingAccount;
}

/** @throws StrongroomError `request.invalid` */
export function accessOf(c: ReadsMount, name: string, role: StaticRole): RoleAccess {
  const connection = requireConnection(c, role.dbName);
  if (!isAllowed(connection.allowedRoles, name)) throw notAllowed(name);
  const root = roots.read(c, connection.id);
  if (root === undefined) throw noRoot(role.dbName);
  return { connection, root };
}

/** Describes how the password of a static role is rotated. @throws StrongroomError `request.invalid` */
export function managedAccount(
  { databases, random, order }: StaticDeps,
  at: MountAccess,
  name: string,
): ManagedAccount | undefined {
  const role = staticRoles.read(at, name);
  if (role === undefined) return undefined;
  const { mount, namespace } = at;
  const access = accessOf(at, name, role);
  const policy = role.credentialConfig['password_policy'] ?? access.connection.passwordPolicy;
  const fresh = newLogins({ namespace, random }, policy, DEFAULT_PASSWORD_POLICY);
  return {
    mount,
    key: name,
    canary: role,
    rotation: (reason) => ({
      ...storedAccount(staticRoles.accounts, mount, name),
      ...order.partIn({ mount, name }),
      graceMs: reason === 'leaked' ? 0 : Math.min(GRACE_MS, role.rotationPeriodMs / 2 || GRACE_MS),
      server: passwordServer(
        databases,
        { mount, name: role.dbName },
        access,
        role.rotationStatements,
      ),
      fresh: (storage, account) => ({
        ...fresh(storage, account),
        username: nextUsername(role, account.login),
      }),
      plan: (nowMs) => nextRotationMs(planOf(role), nowMs, nowMs),
      windowMs: role.rotationWindowMs,
    }),
  };
}

/** Of two accounts that take turns, returns the one that readers don't have now. */
function nextUsername(
  { username, otherUsername }: StaticRole,
  { username: current, password }: Login,
) {
  if (otherUsername === '' || password === '') return username;
  return current === username ? otherUsername : username;
}

/** Ends the previous password when its role is deleted, because no later rotation would do it. */
export function endPreviousPassword(
  { databases }: StaticDeps,
  c: WriteContext,
  name: string,
  role: StaticRole,
): void {
  const account = staticRoles.accounts.read(c, name);
  const connection = connections.read(c, role.dbName);
  const root = connection && roots.read(c, connection.id);
  if (account?.former === undefined || connection === undefined || root === undefined) return;
  const { former, login } = account;
  const at = { mount: c.mount, name: role.dbName };
  const server = passwordServer(databases, at, { connection, root }, role.rotationStatements);
  c.afterCommit(() => {
    server.dropPassword?.(former, login, AbortSignal.timeout(TIMEOUT_MS)).catch(() => {});
  });
}
