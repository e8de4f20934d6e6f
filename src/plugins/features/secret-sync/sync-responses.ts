import { equalBytes, fromHex } from '../../../lib/index.ts';
import { type MountRef, mountsOf } from '../../../vault/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import { connectionFields, credentialFields, HIDDEN } from './sync-messages.ts';
import { asShown } from './sync-outlets.ts';
import {
  type Association,
  type Destination,
  destinationAt,
  type SecretLocation,
  type SyncedSecret,
  type SyncRecord,
  type SyncStatus,
} from './sync-records.ts';
import type { Connection } from './sync-store.ts';
import type { Syncer } from './syncer.ts';

/** Returns a destination for a response, without its credentials. */
export function destinationResponseOf(destinationId: string, destination: Destination) {
  const [type = '', name = ''] = destinationId.split('/');
  const { secretNameTemplate, granularity, customTags, restoresCopies } = destination;
  const entries = Object.keys(connectionFields).map((field) => {
    const value = destination[field as keyof typeof connectionFields];
    return [field, credentialFields.has(field) && value !== '' ? HIDDEN : value];
  });
  return {
    type,
    name,
    connectionDetails: Object.fromEntries(entries) as Connection,
    options: { secretNameTemplate, granularity, customTags, restoresCopies },
    ending: destination.ending !== undefined,
    paused: destination.isPaused === true,
  };
}

interface Reader {
  readonly storage: StorageView;
  readonly nowMs: number;
  readonly copier: Pick<Syncer, 'engineOf'>;
}

/** The state of the copies of a secret, perhaps only of those in one destination. */
export async function syncStates(
  { copier, storage, nowMs }: Reader,
  location: SecretLocation,
  copies: SyncedSecret,
  only?: string,
) {
  const mount = await mountOf(storage, location);
  const copied = mount && copier.engineOf(mount);
  const versionFor = (consumer: string) => {
    const current = mount && copied?.current({ storage, mount, nowMs, consumer }, location.path);
    return current === 'changing' ? 0 : (current?.version ?? 0);
  };
  return Object.entries(copies)
    .filter(([destination]) => only === undefined || destination === only)
    .flatMap(([destination, association]) => {
      const currentVersion = versionFor(destination);
      const lagging = currentVersion > association.version;
      const shown = asShown(association, destinationAt(storage, location.namespace, destination));
      const states = associationStates(destination, shown, location, mount);
      return states.map((copy) => ({ ...copy, currentVersion, lagging }));
    });
}

function associationStates(
  destination: string,
  association: Association,
  { path }: SecretLocation,
  mount: MountRef | undefined,
) {
  const [storeType = '', storeName = ''] = destination.split('/');
  const { status, reason, version, updatedAtMs, naming } = association;
  const common = {
    accessor: mount?.accessor ?? naming.mountAccessor,
    mount: mount?.path ?? '',
    secretName: path,
    storeType,
    storeName,
    updatedAtMs,
  };
  const copies = Object.entries(association.copies);
  // Nothing was copied yet, or nothing is left.
  if (copies.length === 0) return [{ ...common, syncStatus: status, reason, version }];
  return copies.map(([copyName, copy]) => {
    const { key: subKey } = copy;
    const syncStatus = statusOf(copy, status);
    return {
      ...common,
      copyName,
      ...(subKey === undefined ? {} : { subKey }),
      syncStatus,
      reason: syncStatus === 'SYNCED' ? '' : reason,
      version: copy.revision === undefined ? 0 : copy.version,
    };
  });
}

function statusOf({ trouble, revision }: SyncRecord, all: SyncStatus): SyncStatus {
  if (all === 'PAUSED') return all;
  if (trouble === 'foreign') return 'CONFLICT';
  if (trouble !== undefined) return 'CHANGED_BY_OTHERS';
  const isOfOthers = all === 'CONFLICT' || all === 'CHANGED_BY_OTHERS';
  return isOfOthers && revision !== undefined ? 'SYNCED' : all;
}

export async function mountOf(
  storage: StorageView,
  { namespace, mountId }: SecretLocation,
): Promise<MountRef | undefined> {
  const id = fromHex(mountId);
  for await (const mount of mountsOf(storage, namespace))
    if (equalBytes(mount.uuid, id)) return mount;
  return undefined;
}
