import type { Location } from '../../barrier/index.ts';
import { equalBytes, hex } from '../../lib/index.ts';
import { closedEgress } from '../egress/egress.ts';
import type { Plugin, RecordKind } from '../plugin/plugin.ts';
import { waitingItem } from '../records/deleted-item.ts';
import { mountedKind } from '../records/lease-record.ts';
import { withManagedKeys } from '../records/managed-keys.ts';
import { type MountRef, mountRef, storedMounts } from '../records/mount-record.ts';
import type { StorageView } from '../storage/storage.ts';
import { SYSTEM_MOUNT } from '../storage/system-record.ts';
import { findLeftMount } from './left-mounts.ts';

/** The mount that a record belongs to, and what its plug-in declares about its kind. */
export interface FoundKind {
  readonly mount: MountRef;
  readonly kind: RecordKind;
  /** The kind's name in logs and metrics, such as "token.token". */
  readonly name: string;
}

/**
 * Finds the mount of a record, and the declaration of its kind.
 * @returns undefined if records of this kind don't expire, or if the mount is gone.
 */
export async function findKind(
  storage: StorageView,
  plugins: readonly Plugin[],
  { namespace, mount, kind }: Location,
): Promise<FoundKind | undefined> {
  const system = plugins.filter((plugin) => plugin.kind === 'system');
  if (equalBytes(mount, SYSTEM_MOUNT)) return kindOf(system, kind, systemMount(namespace));
  for await (const [record, path] of storedMounts.walk(storage, namespace)) {
    const found = mountRef(namespace, path.join('/'), record);
    if (!equalBytes(found.uuid, mount)) continue;
    const own = plugins.filter((plugin) => plugin.kind !== 'system' && plugin.type === record.type);
    // The vault stores its own records in mounts, too. Engines don't use their numbers.
    return kindOf(isOfMounts(kind) ? system : own, kind, withManagedKeys(found, own));
  }
  // An engine that was removed may still have leases, and the credentials for revoking them.
  const deleted = waitingItem(storage, namespace, 'mount', hex(mount));
  const left = deleted
    ? mountRef(namespace, deleted.path, deleted.mount)
    : findLeftMount(storage, namespace, mount);
  const own = plugins.filter((plugin) => plugin.kind !== 'system' && plugin.type === left?.type);
  return left && kindOf(isOfMounts(kind) ? system : own, kind, withManagedKeys(left, own));
}

function kindOf(
  plugins: readonly Plugin[],
  number: number,
  mount: MountRef,
): FoundKind | undefined {
  for (const { type, records = {} } of plugins) {
    for (const [name, kind] of Object.entries(records))
      if (kind.number === number && kind.ended !== undefined)
        return { mount, kind, name: `${type}.${name}` };
  }
  return undefined;
}

export function isOfMounts(kind: number): boolean {
  return Object.values<number>(mountedKind).includes(kind);
}

/** The location of the vault's own records, which isn't a mount that someone created. */
export function systemMount(namespace: Uint8Array): MountRef {
  return {
    uuid: SYSTEM_MOUNT,
    path: '',
    type: 'system',
    options: {},
    egress: closedEgress.of(namespace),
    area: (kind) => ({ namespace, mount: SYSTEM_MOUNT, kind }),
  };
}
