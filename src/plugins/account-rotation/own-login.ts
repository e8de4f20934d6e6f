import { createHash } from 'node:crypto';
import { hasCode } from '../../lib/index.ts';
import { isSameSecret } from '../../vault/index.ts';
import type { Login } from './account-server.ts';
import type { RotatingAccount } from './rotating-account.ts';

/**
 * Chooses which login the vault stores for itself when a server's configuration is written. The writer may know an
 * older password than the vault.
 * @param login the credentials that were found to be valid.
 * @param seen the stored account before that check.
 * @param stored the stored account now.
 */
export function ownLogin(
  login: Login,
  seen: RotatingAccount | undefined,
  stored: RotatingAccount | undefined,
): RotatingAccount {
  const replaced = { login, rotatedAtMs: 0, dueAtMs: 0 };
  if (stored?.login.username !== login.username) return replaced;
  const hasChanged = stored.rotatedAtMs !== (seen?.rotatedAtMs ?? 0);
  if (hasChanged || isSameSecret(stored.login.password, login.password)) return stored;
  // The pending password of an interrupted rotation is retained, because the server may have accepted it.
  return stored.next === undefined ? replaced : { ...replaced, next: stored.next };
}

/** The login to store, which works or could not be checked, with warnings for the caller. */
interface CheckedLogin {
  readonly login: Login;
  readonly warnings: readonly string[];
}

/**
 * Returns the requested login if it works, or else the one that the vault has rotated to. Tools such as Terraform write
 * the initial password again.
 * @param check returns warnings.
 * @throws the error of `check` if neither works.
 */
export async function workingLogin(
  check: (login: Login) => Promise<readonly string[] | void>,
  { username, password }: Login,
  stored: RotatingAccount | undefined,
): Promise<CheckedLogin> {
  const wanted = { username, password };
  try {
    return { login: wanted, warnings: (await check(wanted)) ?? [] };
  } catch (error) {
    const own = (stored?.rotatedAtMs ?? 0) > 0 ? stored?.login : undefined;
    if (own?.username !== username || isSameSecret(own.password, password)) throw error;
    const works = await check(own).then(
      () => true,
      () => false,
    );
    if (!works) throw error;
    const warning = 'The supplied password is no longer valid, so the vault keeps the rotated one';
    return { login: own, warnings: [warning] };
  }
}

/**
 * Chooses the login for a configuration that is written without a connection test. The vault replaces its own rotated
 * password only if that is invalid, because nobody else knows it.
 * @param testLogin throws if a login is invalid; the error's cause is `account.server-unreachable` if that is unknown.
 */
export async function unlessOwnWorks(
  testLogin: (login: Login) => Promise<unknown>,
  wanted: Login,
  stored: RotatingAccount | undefined,
): Promise<CheckedLogin> {
  const own = stored?.login;
  const isSame = own?.username !== wanted.username || isSameSecret(own.password, wanted.password);
  if (isSame || stored?.rotatedAtMs === 0) return { login: wanted, warnings: [] };
  try {
    await testLogin(own);
  } catch (error) {
    const isUnknown = [error, (error as Error).cause].some((cause) =>
      hasCode(cause, 'account.server-unreachable'),
    );
    if (!isUnknown) return { login: wanted, warnings: [] };
  }
  return {
    login: own,
    warnings: ['The vault has since rotated the password, and keeps the rotated one'],
  };
}

/**
 * Identifies the passwords with which a cached connection was opened. The time of the rotation wouldn't do, because two
 * rotations can have the same one, and a late request can open a connection with the previous password.
 */
export function loginVersion({ login, next }: RotatingAccount): string {
  return createHash('sha256')
    .update(JSON.stringify([login, next]))
    .digest('base64');
}

export function isSameLogin(one: Login | undefined, other: Login): boolean {
  return one?.username === other.username && isSameSecret(one.password, other.password);
}

/**
 * Updates another configuration that uses the same account, because a password change would lock it out.
 * @param theirs its stored account.
 * @param previous the login before the change.
 * @returns its account from now on; undefined if nothing changes for it.
 */
export function sharedLogin(
  theirs: RotatingAccount | undefined,
  previous: Login,
  { login, rotatedAtMs }: RotatingAccount,
): RotatingAccount | undefined {
  const isTheirs = theirs !== undefined && isSameLogin(theirs.login, previous);
  return isTheirs && !isSameLogin(login, previous) ? { ...theirs, login, rotatedAtMs } : undefined;
}
