import type { Uuid } from '../../../barrier/index.ts';
import { fromHex, hex } from '../../../lib/index.ts';
import { decodeRecord, encodeRecord, type MountRef } from '../../../vault/index.ts';
import { mountedKind } from '../../../vault/records/index.ts';
import type { StorageTransaction, StorageView } from '../../../vault/storage/index.ts';
import { type Leak, leakAt, leakRecords, putLeak, recordPathOf } from './leak.ts';

/** Digests that identify a leaked value. They are stored under the mount of the secret, so they are sealed like it. */
export interface LeakedValue {
  /** The key for these digests, which is used for nothing else. */
  readonly key: string;
  /** For each value, digests of the value and of its parts, because a URL may contain a password. */
  readonly digests: readonly (readonly string[])[];
  /** Set for a temporary credential, which ends with its lease. */
  readonly isLease?: true;
}

export function leakedValueOf(
  storage: StorageView,
  namespace: Uuid,
  leak: Leak,
): LeakedValue | undefined {
  const { area, path } = leakKey(namespace, leak) ?? {};
  const bytes = area && path && storage.get(area, path);
  return bytes && decodeRecord<LeakedValue>(bytes);
}

export function storeLeakedValue(
  storage: StorageTransaction,
  namespace: Uuid,
  leak: Leak,
  value: LeakedValue,
): void {
  const { area, path } = leakKey(namespace, leak) ?? {};
  if (area !== undefined && path !== undefined) storage.put(area, path, encodeRecord(value));
}

function leakKey(namespace: Uuid, { place, version }: Leak) {
  if (place === undefined) return undefined;
  const area = { namespace, mount: fromHex(place.mount), kind: mountedKind.leakedValue };
  return { area, path: [...place.path.split('/'), `v${version}`] };
}

export function deleteLeakedValue(storage: StorageTransaction, namespace: Uuid, leak: Leak): void {
  const { area, path } = leakKey(namespace, leak) ?? {};
  if (area !== undefined && path !== undefined) storage.delete(area, path);
}

interface SecretVersion {
  readonly mount: MountRef;
  readonly path: string;
  /** The leaked version; 0 if the secret has no versions. */
  readonly version: number;
}

/** Moves an open leak together with its secret, because the value is just as exposed at the new path. */
export function moveLeak(
  storage: StorageTransaction,
  from: SecretVersion,
  to: SecretVersion,
): void {
  const { namespace } = from.mount.area(0);
  const leak = leakAt(storage, namespace, { ...from, path: `${from.mount.path}/${from.path}` });
  if (leak === undefined || leak.endedAtMs > 0) return;
  const moved = {
    ...leak,
    path: `${to.mount.path}/${to.path}`,
    version: to.version,
    place: { mount: hex(to.mount.uuid), path: to.path },
  };
  const stored = leakedValueOf(storage, namespace, leak);
  leakRecords.delete(storage, namespace, recordPathOf(leak));
  deleteLeakedValue(storage, namespace, leak);
  putLeak(storage, namespace, moved);
  if (stored !== undefined) storeLeakedValue(storage, namespace, moved, stored);
}
