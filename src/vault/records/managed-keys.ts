import type { Cancellation } from '../../lib/index.ts';
import type { StorageView } from '../storage/storage.ts';
import type { ManagedKey } from './managed-key.ts';
import type { MountRef } from './mount-record.ts';

/** Private keys that are created and used only in an HSM, for engines that sign with them. */
export interface ManagedKeys {
  /**
   * Finds a managed key. The HSM isn't contacted before `sign` and `decrypt`.
   * @param named its name or its id.
   * @param signal cancels with the request that uses the key.
   * @throws StrongroomError `hsm.key-not-found`; `hsm.key-not-allowed` if this mount may not use it.
   */
  find(
    storage: Pick<StorageView, 'get'>,
    mount: MountRef,
    named: string,
    signal?: Cancellation,
  ): ManagedKey;
}

/** Adds access to the managed keys to a mount, if its engine declares any. */
export function withManagedKeys(
  mount: MountRef,
  engines: readonly { readonly type: string; readonly managedKeys?: ManagedKeys }[],
): MountRef {
  const keys = engines.find(({ type }) => type === mount.type)?.managedKeys;
  if (keys === undefined) return mount;
  return {
    ...mount,
    managedKey(this: MountRef, storage, named, signal) {
      return keys.find(storage, this, named, signal);
    },
  };
}
