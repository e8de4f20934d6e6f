import type { InForce, ReadsMount } from '../vault/index.ts';
import type { Login } from './account-server.ts';
import type { PasswordTrial } from './canary/password-trials.ts';
import type { RotatingAccount } from './rotating-account.ts';

/** Finds the passwords of accounts that may still be valid, to check whether a leaked one is harmless. */
export function accountsInForce(parts: {
  /** The folders of passwords and of roles: "static-creds" and "static-roles". */
  readonly folders: readonly string[];
  find(
    at: ReadsMount,
    role: string,
  ): { readonly account: RotatingAccount; readonly trial: PasswordTrial | undefined } | undefined;
}): InForce {
  return (at, path) => {
    const folder = parts.folders.find((one) => path.startsWith(`${one}/`));
    if (folder === undefined) return undefined;
    const found = parts.find(at, path.slice(folder.length + 1));
    if (found === undefined) return { current: [], version: 0, sinceMs: 0 };
    const { account, trial } = found;
    return {
      current: named(account.login),
      previous: [account.former, account.other, trial?.former].flatMap(named),
      version: account.rotatedAtMs,
      sinceMs: account.rotatedAtMs,
    };
  };
}

function named(login: Login | undefined): readonly (readonly [string, string])[] {
  return login === undefined || login.password === '' ? [] : [['password', login.password]];
}
