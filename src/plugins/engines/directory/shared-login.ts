import { dnKey } from '../../../formats/ldap-names/index.ts';
import { invalidRequest } from '../../../lib/index.ts';
import {
  isSameSecret,
  type MountRef,
  mountsWithDeleted,
  type StorageView,
} from '../../../vault/index.ts';
import { type RotatingAccount, sharedLogin, wakeOf } from '../../account-rotation/index.ts';
import { type DirectoryAccess, directoryConfig, readRoot, writeRoot } from './config/config.ts';
import type { DirectoryLogins } from './directory-logins.ts';
import { isSameServer } from './same-account.ts';

/** Gives access to the logins with which the directory engine's own mounts log in. */
export const engineLogins: DirectoryLogins = {
  type: 'directory',
  read(storage, mount) {
    const config = directoryConfig.read({ storage, mount });
    const login = readRoot({ storage, mount })?.login;
    return config && login && { ...config, binddn: login.username, bindpass: login.password };
  },
  follow(storage, mount, previous, account) {
    const to = { storage, mount };
    const theirs = readRoot(to);
    if (theirs === undefined) return;
    // The logins are compared under the other mount's spelling of the account's name, which may differ.
    const named = (login: RotatingAccount['login']) => ({
      ...login,
      username: theirs.login.username,
    });
    const changed = sharedLogin(theirs, named(previous), {
      ...account,
      login: named(account.login),
    });
    if (changed !== undefined) writeRoot(to, changed, wakeOf(changed));
  },
};

/** Another mount that uses the same account. */
export interface SharingMount {
  readonly mount: MountRef & { readonly isDeleted?: true };
  readonly logins: DirectoryLogins;
}

/**
 * Mounts that a change of the vault's own password would lock out.
 * @throws StrongroomError `request.invalid` if it is unclear whether a mount uses the same account.
 */
export async function sharingMounts(
  storage: StorageView,
  at: { readonly namespace: Uint8Array; readonly mount: MountRef },
  { config, root: { login } }: DirectoryAccess,
  all: readonly DirectoryLogins[],
): Promise<readonly SharingMount[]> {
  const found: SharingMount[] = [];
  for (const logins of all) {
    for await (const mount of mountsWithDeleted(storage, at.namespace, logins.type)) {
      const theirs = logins.read(storage, mount);
      if (mount.accessor === at.mount.accessor || theirs === undefined) continue;
      if (!isSameSecret(theirs.bindpass, login.password) || !isSameServer(theirs, config)) continue;
      if (dnKey(theirs.binddn) === dnKey(login.username)) found.push({ mount, logins });
      // A mount with the same password is ambiguous if one has a distinguished name and the other a login name, because
      // both may be the same account.
      else if (!mount.isDeleted && theirs.binddn.includes('=') !== login.username.includes('='))
        throw invalidRequest(
          `Cannot change the password: ${mount.path} has the same one, and may be locked out. If it uses the same account, write the same binddn there as here; otherwise give it another password`,
        );
    }
  }
  return found;
}
