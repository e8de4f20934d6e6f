/**
 * A mount that came from another vault's snapshot is on hold until the cut-over. That vault still rotates and revokes
 * the same accounts, so this one must not. The hold is a replicated record that is read in the transaction before each
 * such step, so it holds after a failover, and doesn't depend on a clock.
 *
 * A cluster that has restored another cluster's snapshot is on hold as a whole, for the same reason. That is one record,
 * so it also covers the mounts that the restore could not write to, such as seal-wrapped ones without their HSM.
 */
import { hex, StrongroomError, sha256 } from '../../lib/index.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { type LeaseRecord, mountedKind } from './lease-record.ts';
import type { MountRef } from './mount-record.ts';
import { decodeRecord, encodeRecord, ROOT_NAMESPACE } from './record-areas.ts';

type Mount = Pick<MountRef, 'area'>;

/** In place of an old vault's id: the mount is a copy from a backup, whose original manages the accounts. */
export const RESTORED_COPY = 'restored-copy';

export const RELEASE_CLUSTER = 'strongroom restore release-cluster';

const HOLD = ['hold'];
const CLOSED = ['closed'];
const CLUSTER_AREA = { namespace: ROOT_NAMESPACE, mount: SYSTEM_MOUNT, kind: mountedKind.hold };
const CLUSTER = ['cluster'];
const POSTPONED = 'postponed';

export interface ClusterHold {
  /** Leases that were issued earlier belong to the other cluster. */
  readonly sinceMs: number;
  /** The hold has ended, but not all postponed records are due again. */
  readonly isEnding?: boolean;
}

export function isHeld(storage: Pick<StorageView, 'get'>, mount: Mount): boolean {
  return heldFor(storage, mount) !== undefined || isClusterHeld(storage);
}

export function isClusterHeld(storage: Pick<StorageView, 'get'>): boolean {
  const hold = clusterHold(storage);
  return hold !== undefined && hold.isEnding !== true;
}

/** A damaged record counts as a hold that covers every lease. */
export function clusterHold(storage: Pick<StorageView, 'get'>): ClusterHold | undefined {
  const bytes = unlessDamaged(() => storage.get(CLUSTER_AREA, CLUSTER));
  if (bytes === DAMAGED) return { sinceMs: Number.MAX_SAFE_INTEGER };
  return bytes && decodeRecord<ClusterHold>(bytes);
}

export function setClusterHold(storage: StorageTransaction, hold: ClusterHold | undefined): void {
  if (hold === undefined) storage.delete(CLUSTER_AREA, CLUSTER);
  else storage.put(CLUSTER_AREA, CLUSTER, encodeRecord(hold));
}

/** Whether another vault or cluster has issued a lease, and so revokes it while its mount is on hold. */
export function isForeignLease(storage: Pick<StorageView, 'get'>, lease: LeaseRecord): boolean {
  return lease.isImported === true || lease.issuedAtMs < (clusterHold(storage)?.sinceMs ?? 0);
}

export function isRestoredCopy(storage: Pick<StorageView, 'get'>, mount: Mount): boolean {
  return heldFor(storage, mount) === RESTORED_COPY;
}

/** The old vault's id of a mount that has a hold of its own. */
export function heldFor(storage: Pick<StorageView, 'get'>, mount: Mount): string | undefined {
  const bytes = storage.get(mount.area(mountedKind.hold), HOLD);
  return bytes && decodeRecord<{ readonly oldId: string }>(bytes).oldId;
}

/** @throws StrongroomError `import.on-hold` */
export function requireNotHeld(storage: Pick<StorageView, 'get'>, mount: Mount): void {
  if (isClusterHeld(storage))
    throw new StrongroomError(
      'import.on-hold',
      `Cannot change or revoke credentials at another server: this cluster was restored from another one, which may still manage them. If that one is gone, run "${RELEASE_CLUSTER}"`,
    );
  if (heldFor(storage, mount) === undefined) return;
  throw new StrongroomError(
    'import.on-hold',
    isRestoredCopy(storage, mount)
      ? 'Cannot change credentials at another server: this mount is a restored copy. If no other mount manages them, run "strongroom restore release"'
      : 'Cannot change or revoke credentials at another server: the old vault manages them until "strongroom import cut-over"',
  );
}

/** @param isNew an import has just created the mount. The hold remembers that, also when it is begun again. */
export function beginHold(
  storage: StorageTransaction,
  mount: Mount,
  oldId: string,
  isNew = false,
): void {
  const area = mount.area(mountedKind.hold);
  const isCreated = isNew || isCreationNoted(storage, area);
  storage.put(area, HOLD, encodeRecord({ oldId, ...(isCreated && { isCreated }) }));
}

/** False for a mount that an earlier release has imported, and after the cut-over. */
export function isCreationNoted(
  storage: Pick<StorageView, 'get'>,
  mount: Omit<RecordArea, 'kind'>,
): boolean {
  const bytes = storage.get({ ...mount, kind: mountedKind.hold }, HOLD);
  return (
    bytes !== undefined && decodeRecord<{ readonly isCreated?: true }>(bytes).isCreated === true
  );
}

export function endHold(storage: StorageTransaction, mount: Mount): void {
  storage.delete(mount.area(mountedKind.hold), HOLD);
}

/** Whether an imported auth method still lacks something that may restrict its logins. The cut-over doesn't change that. */
export function areLoginsClosed(storage: Pick<StorageView, 'get'>, mount: Mount): boolean {
  return storage.get(mount.area(mountedKind.hold), CLOSED) !== undefined;
}

export function setLoginsClosed(
  storage: StorageTransaction,
  mount: Mount,
  isClosed: boolean,
): void {
  if (isClosed) storage.put(mount.area(mountedKind.hold), CLOSED, encodeRecord({}));
  else storage.delete(mount.area(mountedKind.hold), CLOSED);
}

interface Postponed {
  readonly kind: number;
  readonly path: readonly string[];
  readonly digest: string;
}

/** Removes the deadline of a record that is due, and notes it for the cut-over or the undelete of its mount. */
export function postpone(
  storage: StorageTransaction,
  mount: Mount,
  { kind, path }: Omit<Postponed, 'digest'>,
  value: Uint8Array,
): void {
  const note: Postponed = { kind, path, digest: hex(sha256(value)) };
  storage.put(mount.area(kind), path, value);
  storage.put(mount.area(mountedKind.hold), notePath(kind, path), encodeRecord(note));
}

/** Whether a record lacks its deadline only because it was postponed. */
export function isPostponed(
  storage: Pick<StorageView, 'get'>,
  area: RecordArea,
  path: readonly string[],
  value: Uint8Array,
): boolean {
  const notes = { ...area, kind: mountedKind.hold };
  const note = unlessDamaged(() => storage.get(notes, notePath(area.kind, path)));
  if (note === DAMAGED) return true;
  return note !== undefined && decodeRecord<Postponed>(note).digest === hex(sha256(value));
}

function notePath(kind: number, path: readonly string[]): readonly string[] {
  return [POSTPONED, hex(sha256(encodeRecord([kind, path])))];
}

/** Makes up to `limit` postponed records due again. @returns whether there may be more. */
export async function resumePostponed(
  storage: StorageTransaction,
  mount: Mount,
  limit: number,
): Promise<boolean> {
  const area = mount.area(mountedKind.hold);
  let count = 0;
  for await (const note of storage.walk(area, [POSTPONED])) {
    const { kind, path, digest } = decodeRecord<Postponed>(note.value);
    const value = storage.get(mount.area(kind), path);
    // A record that was changed since has its own deadline.
    if (value !== undefined && hex(sha256(value)) === digest)
      storage.put(mount.area(kind), path, value, { expiresAtMs: 1 });
    storage.delete(area, note.path);
    if (++count === limit) return true;
  }
  return false;
}
