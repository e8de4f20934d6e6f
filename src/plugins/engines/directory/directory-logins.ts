import { type ServerSettings } from '../../../outbound/ldap/index.ts';
import type { MountRef, StorageTransaction, StorageView } from '../../../vault/index.ts';
import type { RotatingAccount } from '../../account-rotation/index.ts';

/** Gives access to the logins of one type of mount that logs in to a directory with its own account. */
export interface DirectoryLogins {
  readonly type: string;
  read(
    storage: StorageView,
    mount: MountRef,
  ): (ServerSettings & { readonly binddn: string; readonly bindpass: string }) | undefined;
  /**
   * Updates a mount's stored login at each step of a rotation of its account. The pending password `next` may already
   * be valid.
   * @param previous the login before the change.
   */
  follow(
    storage: StorageTransaction,
    mount: MountRef,
    previous: RotatingAccount['login'],
    account: RotatingAccount,
  ): void;
}
