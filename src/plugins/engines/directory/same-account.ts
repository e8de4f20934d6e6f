import { dnKey } from '../../../formats/ldap-names/index.ts';
import { equalBytes, invalidRequest } from '../../../lib/index.ts';
import { directoriesOf } from '../../../outbound/ldap/index.ts';
import { isRestoredCopy, type MountRef, mountsOf, type StorageView } from '../../../vault/index.ts';
import { type DirectoryConfig, directoryConfig } from './config/config.ts';
import type { DirectoryLogins } from './directory-logins.ts';
import { isClaimed, type OwnedAccount } from './owners.ts';
import { kinds } from './records.ts';

/**
 * Rejects an account whose password is already changed at another mount, because each change would lock out the readers
 * of the other.
 * @param accounts with their distinguished names, if these are known.
 * @throws StrongroomError `request.invalid`
 */
export async function requireOnlyOne(
  storage: StorageView,
  { namespace, mount }: { readonly namespace: Uint8Array; readonly mount: MountRef },
  config: DirectoryConfig,
  accounts: readonly OwnedAccount[],
  logins: readonly DirectoryLogins[],
): Promise<void> {
  for (const known of logins) {
    for await (const other of mountsOf(storage, namespace, known.type)) {
      const theirs = known.read(storage, other);
      if (other.path === mount.path || theirs === undefined || theirs.binddn === '') continue;
      if (!isSameServer(theirs, config)) continue;
      const own = dnKey(theirs.binddn);
      const locked = accounts.find((account) =>
        [account.username, account.dn].some((name) => dnKey(name) === own),
      );
      if (locked !== undefined)
        throw invalidRequest(
          `${JSON.stringify(locked.username)} is the vault's own account at another mount: ${other.path} logs in with its password`,
        );
    }
  }
  for await (const other of mountsOf(storage, namespace, 'directory')) {
    const at = { storage, mount: other };
    const theirs = directoryConfig.read(at);
    if (other.path === mount.path || theirs === undefined || isRestoredCopy(storage, other))
      continue;
    if (!isSameServer(theirs, config)) continue;
    const isSameFolder = dnKey(theirs.userdn) === dnKey(config.userdn);
    for (const account of accounts) {
      const { username, dn } = account;
      // The message does not name the owner, because the caller may have no right to see it.
      if (isClaimed(at, isSameFolder ? account : { username: '', dn }))
        throw invalidRequest(
          `the password of ${JSON.stringify(username)} is already rotated by another mount for the same directory`,
        );
    }
  }
}

/** Rejects a returning mount if another one now rotates one of its accounts. @throws StrongroomError `request.invalid` */
export async function requireAccountsFree(storage: StorageView, mount: MountRef): Promise<void> {
  const config = directoryConfig.read({ storage, mount });
  if (config === undefined) return;
  for await (const other of mountsOf(storage, mount.area(0).namespace, 'directory')) {
    if (equalBytes(other.uuid, mount.uuid) || isRestoredCopy(storage, other)) continue;
    const theirs = directoryConfig.read({ storage, mount: other });
    if (theirs === undefined || !isSameServer(theirs, config)) continue;
    const folder = dnKey(theirs.userdn) === dnKey(config.userdn) ? [] : ['dn'];
    for await (const { path } of storage.walk(mount.area(kinds.owner), folder))
      if (storage.has(other.area(kinds.owner), path))
        throw invalidRequest(
          'the password of one of its accounts is already rotated by another mount for the same directory',
        );
  }
}

/** Whether two configurations lead to the same directory, judged only by their addresses. */
export function isSameServer(one: Pick<DirectoryConfig, 'url'>, other: typeof one): boolean {
  const servers = directoriesOf(one).map(({ server }) => server);
  return directoriesOf(other).some(({ server }) => servers.includes(server));
}
