import type { Transact } from '../background-jobs/transact.ts';
import { clusterHold, heldFor, resumePostponed, setClusterHold } from '../records/hold.ts';
import type { MountRef } from '../records/mount-record.ts';
import type { StorageAccess } from '../storage/storage-access.ts';
import { stateMounts } from './state-mounts.ts';

const RECORDS_AT_ONCE = 500;

/**
 * Ends the cluster's hold, and makes the postponed records due again, also if the hold's record was deleted as damaged.
 * That record goes last, so the alert lasts until an interrupted release is repeated.
 */
export async function releaseClusterHold(
  storage: StorageAccess,
  transact: Transact,
): Promise<void> {
  await transact((tx) => {
    const hold = clusterHold(tx);
    if (hold !== undefined) setClusterHold(tx, { ...hold, isEnding: true });
  });
  for (const mount of await mountsWithoutOwnHold(storage))
    while (await transact((tx) => resumePostponed(tx, mount, RECORDS_AT_ONCE)));
  await transact((tx) => setClusterHold(tx, undefined));
}

/** Includes deleted mounts, because their leases are still revoked. */
async function mountsWithoutOwnHold(storage: StorageAccess): Promise<readonly MountRef[]> {
  using view = storage.view();
  const found: MountRef[] = [];
  for await (const { mount } of stateMounts(view))
    if (heldFor(view, mount) === undefined) found.push(mount);
  return found;
}
