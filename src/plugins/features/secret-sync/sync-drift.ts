import type { StorageView } from '../../../vault/storage/index.ts';
import { asShown } from './sync-outlets.ts';
import { destinationAt, type SecretLocation, syncsOf } from './sync-records.ts';

/** Compares the copies of a secret with its current version. */
export function syncDrift(
  storage: Pick<StorageView, 'get'>,
  location: SecretLocation,
  currentVersion: number,
) {
  return Object.entries(syncsOf(storage, location)).map(([destination, association]) => {
    const { version, status } = association;
    const shown = asShown(association, destinationAt(storage, location.namespace, destination));
    const lagging = status !== 'SYNCED' || version < currentVersion;
    return { destination, version, lagging, syncStatus: shown.status };
  });
}
