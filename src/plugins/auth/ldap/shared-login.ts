import {
  isSameSecret,
  type MountRef,
  type ReadsMount,
  type StorageTransaction,
} from '../../../vault/index.ts';
import { ldapConfig } from './config.ts';

interface Password {
  readonly password: string;
}

/**
 * Used when the vault changes passwords in a directory, so that this method can still search the directory afterwards.
 */
export const ldapLogins = {
  type: 'ldap',
  read: (storage: ReadsMount['storage'], mount: MountRef) => ldapConfig.read({ storage, mount }),
  follow(
    storage: StorageTransaction,
    mount: MountRef,
    previous: Password,
    { login, next }: { readonly login: Password; readonly next?: Password },
  ): void {
    const config = ldapConfig.read({ storage, mount });
    if (config === undefined || !isSameSecret(config.bindpass, previous.password)) return;
    const isChanged = !isSameSecret(login.password, previous.password);
    const changed = {
      ...config,
      bindpass: login.password,
      writtenBindpass: config.writtenBindpass || (isChanged ? previous.password : ''),
      nextBindpass: next?.password ?? '',
    };
    ldapConfig.save({ storage, mount }, changed);
  },
};
