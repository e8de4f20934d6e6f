import { hex } from '../../lib/index.ts';
import { leftMounts } from '../mounts/left-mounts.ts';
import { mountedKind } from '../records/lease-record.ts';
import { type MountRef, mountRef, storedMounts } from '../records/mount-record.ts';
import { decodeRecord, encodeRecord, systemArea, systemKind } from '../records/record-areas.ts';
import { folderSegments } from '../storage/paths.ts';
import type { RecordArea, StorageTransaction, StorageView } from '../storage/storage.ts';

/** Shown as the reason why a lease hasn't ended. */
export const CANNOT_BE_READ =
  'Its record cannot be read: its credentials have to be removed by hand';

/**
 * A lease that must end but can't be read. Its record stays, because another node may have an intact copy. It is
 * deleted with its engine, or by force.
 */
interface LostLease {
  readonly path: readonly string[];
  /** The last path of the lease's removed engine. Absent while the engine exists, even if it was moved. */
  readonly removedFrom?: string;
}

export interface FoundLost {
  readonly note: readonly string[];
  readonly path: readonly string[];
  /** The current or last path of the lease's engine. */
  readonly mountPath: string;
  /** The engine's mount; absent if the engine was removed, together with the lease's record. */
  readonly mount?: MountRef;
}

type Lease = Pick<RecordArea, 'namespace' | 'mount'>;

/** Notes an unreadable lease. The note is always due, so that every leader finds it. */
export function noteLost(
  storage: StorageTransaction,
  { namespace, mount }: Lease,
  path: readonly string[],
  removedFrom?: string,
): void {
  const area = systemArea(namespace, systemKind.lostLease);
  const at = noteOf(mount, path);
  if (removedFrom === undefined && storage.has(area, at)) return;
  const note: LostLease = removedFrom === undefined ? { path } : { path, removedFrom };
  storage.put(area, at, encodeRecord(note), { expiresAtMs: 1 });
}

/** Deletes an unreadable lease and its note. */
export function dropLost(
  storage: StorageTransaction,
  mount: Pick<MountRef, 'area' | 'uuid'>,
  path: readonly string[],
): void {
  const lease = mount.area(mountedKind.lease);
  storage.delete(lease, path);
  storage.delete(mount.area(mountedKind.stuckLease), path);
  storage.delete(systemArea(lease.namespace, systemKind.lostLease), noteOf(mount.uuid, path));
}

export async function* lostLeases(
  storage: StorageView,
  namespace: Uint8Array,
): AsyncIterable<FoundLost> {
  let mounts: ReadonlyMap<string, MountRef> | undefined;
  const notes = systemArea(namespace, systemKind.lostLease);
  for await (const { path, value } of storage.walk(notes, [])) {
    mounts ??= await mountsOf(storage, namespace);
    yield found(path, value, mounts);
  }
}

/** Deletes the notes below a prefix whose engines were removed, because nothing else is left of their leases. */
export async function forgetLost(
  storage: StorageTransaction,
  namespace: Uint8Array,
  prefix: string,
): Promise<boolean> {
  const folder = folderSegments(prefix, 'prefix');
  let isAny = false;
  for await (const { note, mountPath, path, mount } of lostLeases(storage, namespace)) {
    const id = [...mountPath.split('/'), ...path];
    if (mount !== undefined || !folder.every((part, at) => id[at] === part)) continue;
    storage.delete(systemArea(namespace, systemKind.lostLease), note);
    isAny = true;
  }
  return isAny;
}

export async function findLost(
  storage: StorageView,
  namespace: Uint8Array,
  note: readonly string[],
): Promise<FoundLost | undefined> {
  const value = storage.get(systemArea(namespace, systemKind.lostLease), note);
  return value === undefined ? undefined : found(note, value, await mountsOf(storage, namespace));
}

function found(
  note: readonly string[],
  value: Uint8Array,
  mounts: ReadonlyMap<string, MountRef>,
): FoundLost {
  const { path, removedFrom } = decodeRecord<LostLease>(value);
  const mount = mounts.get(note[0] ?? '');
  // If the engine is being removed, a missing record doesn't prove that the lease has ended.
  return mount === undefined || removedFrom !== undefined
    ? { note, path, mountPath: removedFrom ?? '' }
    : { note, path, mountPath: mount.path, mount };
}

async function mountsOf(
  storage: StorageView,
  namespace: Uint8Array,
): Promise<ReadonlyMap<string, MountRef>> {
  const mounts = new Map<string, MountRef>();
  for await (const [record, path] of storedMounts.walk(storage, namespace))
    mounts.set(record.uuid, mountRef(namespace, path.join('/'), record));
  for await (const { mount, record } of leftMounts(storage, namespace))
    mounts.set(record.uuid, mount);
  return mounts;
}

/** The path of the note about a lost lease. It uses the last part of the lease's path, which is random and unique. */
function noteOf(mount: Uint8Array, path: readonly string[]): readonly string[] {
  return [hex(mount), path.at(-1) ?? ''];
}
