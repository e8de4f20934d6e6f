import type { Uuid } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import { type MountRef, mountsWithDeleted, type Outlet } from '../../../vault/index.ts';
import type { StorageView } from '../../../vault/storage/index.ts';
import {
  type Association,
  copiedIn,
  type Destination,
  destinationAt,
  destinationsIn,
  putAssociation,
  putDestination,
  syncsOf,
} from './sync-records.ts';

/** The destinations and associations of a namespace. Those that are being deleted send nothing. */
export async function* syncOutlets(storage: StorageView, namespace: Uuid): AsyncIterable<Outlet> {
  for await (const [target, { setUpBy, isPaused, ending }] of destinationsIn(storage, namespace)) {
    if (ending !== undefined) continue;
    yield {
      kind: 'sync-destination',
      target,
      setUpBy,
      isPaused,
      pause(tx) {
        const stored = destinationAt(tx, namespace, target);
        if (stored !== undefined)
          putDestination(tx, namespace, target, { ...stored, isPaused: true });
      },
    };
  }
  const mounts = new Map<string, MountRef>();
  for await (const mount of mountsWithDeleted(storage, namespace))
    mounts.set(hex(mount.uuid), mount);
  for await (const { location, copies } of copiedIn(storage, namespace)) {
    const mount = mounts.get(location.mountId);
    for (const [target, { setUpBy, isPaused, ending }] of Object.entries(copies)) {
      if (mount === undefined || ending !== undefined) continue;
      yield {
        kind: 'sync',
        secret: { mount, path: location.path },
        target,
        setUpBy,
        isPaused,
        pause(tx) {
          const stored = syncsOf(tx, location)[target];
          if (stored !== undefined)
            putAssociation(tx, location, target, { ...stored, isPaused: true });
        },
      };
    }
  }
}

/** Why nothing is sent for an association; undefined if it runs. Its copies can always be deleted. */
export function whyPaused(
  association: Association,
  destination: Destination | undefined,
): string | undefined {
  if ((destination?.ending ?? association.ending) !== undefined) return undefined;
  if (destination?.isPaused === true)
    return 'The person who set up the destination was offboarded. Check who can read it, and write it with resume=true';
  if (association.isPaused === true)
    return 'The person who set up this sync was offboarded. Check who can read the destination, and set the association with resume=true';
  return undefined;
}

/** An association with the status that people see. */
export function asShown(
  association: Association,
  destination: Destination | undefined,
): Association {
  const reason = whyPaused(association, destination);
  return reason === undefined ? association : { ...association, status: 'PAUSED', reason };
}
