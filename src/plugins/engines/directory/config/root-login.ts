import { directoryCredentials, serverTrustOf } from '../../../../outbound/ldap/index.ts';
import type { StorageView } from '../../../../vault/index.ts';
import { exposureOf } from '../../../../vault/index.ts';
import { type MountAccess, type RootLogin, rootRotation } from '../../../account-rotation/index.ts';
import { mountField } from '../../common-fields.ts';
import type { Parts } from '../deps.ts';
import { rootUse } from '../in-restore.ts';
import { passwordServer } from '../password-server.ts';
import type { Directory } from '../server/directory.ts';
import { unreachableIfLockedOut } from '../server/failures.ts';
import { sharingMounts } from '../shared-login.ts';
import {
  CONFIG_KEY,
  type DirectoryAccess,
  defaultPasswordPolicy,
  directoryConfig,
  readRoot,
  requireAccess,
  rootPlanOf,
  roots,
} from './config.ts';

/** Rotates the password of the vault's own account in the directory. */
export function directoryRootRotation(parts: Parts) {
  return rootRotation({
    use: rootUse,
    ...parts,
    engine: 'directory',
    summary: "Rotates the password of the vault's own account, so that only the vault knows it",
    pathTemplate: '{mount}/rotate-root',
    request: { mount: mountField },
    roots,
    requested: (at) => rootLogin(parts, at, requireAccess(at)),
    async due(at) {
      const config = directoryConfig.read(at);
      const root = readRoot(at);
      return config && root && (await rootLogin(parts, at, { config, root }));
    },
  });
}

async function rootLogin(
  { directories, logins }: Parts,
  at: MountAccess & { readonly storage: StorageView },
  access: DirectoryAccess,
): Promise<RootLogin> {
  const { mount } = at;
  const { config, root } = access;
  const sharing = await sharingMounts(at.storage, at, access, logins);
  // The connection may be lost after the change. The previous password then fails, so the error must not make the
  // vault discard the new one.
  const use = <T>(work: (directory: Directory) => Promise<T>) =>
    unreachableIfLockedOut(directories.use(mount, access, work));
  // A login name such as vault@shop.example is no distinguished name, so its entry has to be looked up first.
  const entryOf = (username: string) => ({ username, dn: username.includes('=') ? username : '' });
  return {
    key: CONFIG_KEY,
    server: passwordServer({
      setPassword: ({ username, password }, signal) =>
        use((directory) => directory.setPassword(entryOf(username), password, false, signal)),
      // Logs in with the name itself, because the previous password may not work any more for looking up its entry.
      tryLogin: ({ username, password }, signal) =>
        use((directory) => directory.tryLogin({ username, dn: username }, password, signal)),
    }),
    plan: rootPlanOf(config),
    passwordPolicy: config.passwordPolicy,
    defaultPolicy: defaultPasswordPolicy(config),
    sharing: sharing.map((other) => ({
      path: other.mount.isDeleted ? undefined : other.mount.path,
      exposure(storage) {
        const settings = other.logins.read(storage, other.mount);
        return (
          settings &&
          exposureOf(directoryCredentials, serverTrustOf(config), serverTrustOf(settings))
        );
      },
      follow: (storage, account) => other.logins.follow(storage, other.mount, root.login, account),
    })),
    disconnect: () => directories.drop(mount),
  };
}
