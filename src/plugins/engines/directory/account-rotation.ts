import { accountKey } from '../../../formats/ldap-names/index.ts';
import { isSameSecret, type MountRef } from '../../../vault/index.ts';
import {
  type Login,
  type ManagedAccount,
  type MountAccess,
  newLogins,
  nextRotationMs,
  planOf,
  type RotationOf,
  type RotationPlan,
  storedAccount,
} from '../../account-rotation/index.ts';
import { type DirectoryAccess, defaultPasswordPolicy, requireAccess } from './config/config.ts';
import type { Parts } from './deps.ts';
import { ownerOf } from './owners.ts';
import { passwordServer } from './password-server.ts';
import { accounts } from './records.ts';
import type { AccountRef, Directory } from './server/directory.ts';
import { unreachableIfLockedOut } from './server/failures.ts';
import { staticRoles } from './static/static-role-records.ts';

/** How long the previous password stays valid after a scheduled change, if the directory supports two. */
const GRACE_MS = 300_000;

/** An entry of the directory whose password the vault rotates. */
interface DirectoryAccount {
  readonly namespace: Uint8Array;
  readonly mount: MountRef;
  readonly access: DirectoryAccess;
  readonly entry: AccountRef;
  /** The account's static role; undefined in a library, whose accounts are rotated when added or returned. */
  readonly role?: { readonly name: string; readonly plan: RotationPlan } | undefined;
}

/** Describes how the password of a static role or a library's account is rotated. @throws StrongroomError `request.invalid` */
export function managedAccount(
  parts: Parts,
  at: MountAccess,
  key: string,
): ManagedAccount | undefined {
  const account = accounts.read(at, key);
  const owner = ownerOf(at, key);
  if (account === undefined || owner === undefined) return undefined;
  const role = owner.kind === 'static role' ? staticRoles.read(at, owner.name) : undefined;
  const { mount, namespace } = at;
  const managed: DirectoryAccount = {
    namespace,
    mount,
    access: requireAccess(at),
    entry: { username: account.login.username, dn: role?.dn ?? '' },
    role: role && { name: owner.name, plan: planOf(role) },
  };
  return {
    mount,
    key,
    canary: role,
    rotation: (reason) => rotationOf(parts, managed, reason === 'scheduled' && role !== undefined),
  };
}

/**
 * Describes how the password of a directory entry is rotated.
 * @param hasGracePeriod the previous password stays valid for a while, if the directory supports that.
 */
export function rotationOf(parts: Parts, at: DirectoryAccount, hasGracePeriod = false): RotationOf {
  const { mount, access, entry, role } = at;
  const { config } = access;
  const plan = role?.plan;
  const record = storedAccount(accounts, mount, accountKey(entry.username));
  // If the directory rejects the vault's own login, it counts as unreachable, because that says nothing about this
  // account's password.
  const use = <T>(work: (directory: Directory) => Promise<T>) =>
    unreachableIfLockedOut(parts.directories.use(mount, access, work));
  const periodMs = plan?.periodMs || Number.MAX_SAFE_INTEGER;
  const graceMs = hasGracePeriod && config.schema !== 'racf' ? Math.min(GRACE_MS, periodMs / 2) : 0;
  let current = '';
  return {
    ...record,
    graceMs,
    server: {
      ...passwordServer({
        // Adds a second password only if it is new and the current one is known.
        setPassword({ password }, signal) {
          const isAdded = graceMs > 0 && current !== '' && !isSameSecret(password, current);
          return use((directory) => directory.setPassword(entry, password, isAdded, signal));
        },
        tryLogin: ({ password }, signal) =>
          use((directory) => directory.tryLogin(entry, password, signal)),
      }),
      ...(graceMs === 0
        ? {}
        : {
            dropPassword: (previous: Login, { password }: Login, signal: AbortSignal) =>
              use(async (directory) => {
                // Nothing is left to do if the previous password is refused, because a directory with one password per
                // account has already removed it.
                if ((await directory.tryLogin(entry, previous.password, signal)) === 'refused')
                  return;
                await directory.setPassword(entry, password, false, signal);
              }),
          }),
    },
    read(storage) {
      const account = record.read(storage);
      current = account?.login.password ?? '';
      return account;
    },
    fresh: newLogins(
      { namespace: at.namespace, random: parts.random },
      config.passwordPolicy,
      defaultPasswordPolicy(config),
    ),
    plan: (nowMs) => (plan === undefined ? 0 : nextRotationMs(plan, nowMs, nowMs)),
    windowMs: plan?.windowMs ?? 0,
    ...(role === undefined ? {} : parts.order.partIn({ mount, name: role.name })),
  };
}
