import { StrongroomError } from '../../../../lib/index.ts';
import {
  MountRecords,
  type MountRef,
  pathSegments,
  type RecordKind,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { kinds } from '../secret.ts';
import { decodeSecret, type StoredVersion } from '../secret-record.ts';

/** The mount and path of a secret, which may not exist yet. */
export interface SecretLocation {
  readonly mount: MountRef;
  readonly path: string;
}

/** Data that belongs to no secret: copied in advance, or left over after a move. */
interface Loose {
  /** The id of the request that copies the data. */
  readonly id: string;
  /** The storage numbers that contain the data. */
  readonly places: readonly number[];
}

const looseData = new MountRecords<Loose>(kinds.loose);

/** How long data that was copied in advance waits for the request's next transaction before it is deleted. */
const STAGED_MS = 3_600_000;
/** The most versions whose data is deleted together with their secret. More are deleted in the background. */
const DROPPED_AT_ONCE = 64;
/** A deadline in the past, so that the record is processed at once. */
const DUE = 1;

/** Records what is about to be copied, so that it is deleted if the secret is never created. */
export function noteStaged(
  storage: StorageTransaction,
  { mount, path }: SecretLocation,
  loose: Loose,
  nowMs: number,
): void {
  const segments = pathSegments(path, 'path');
  const before = looseData.read({ storage, mount }, ...segments)?.places ?? [];
  const places = [...new Set([...before, ...loose.places])];
  looseData.write({ storage, mount }, segments, { ...loose, places }, nowMs + STAGED_MS);
}

/** Ends the staging of copied data once it belongs to a secret. Staged data that the secret doesn't use is deleted. */
export function settleStaged(storage: StorageTransaction, { mount, path }: SecretLocation): void {
  const segments = pathSegments(path, 'path');
  const loose = looseData.read({ storage, mount }, ...segments);
  if (loose !== undefined) looseData.write({ storage, mount }, segments, loose, DUE);
}

/** Rejects a move or copy while another request stages data at its target. @throws StrongroomError `store.conflict` */
export function requireOwnStage(
  storage: StorageTransaction,
  { mount, path }: SecretLocation,
  id: string,
): void {
  if (looseData.read({ storage, mount }, ...pathSegments(path, 'path'))?.id === id) return;
  throw new StrongroomError(
    'store.conflict',
    'Cannot write to the target: another request is moving or copying a secret to the same path, retry',
  );
}

/** Deletes the data of a moved secret: at once, or in the background if it has many versions. */
export function leaveForLater(
  storage: StorageTransaction,
  { mount, path }: SecretLocation,
  versions: readonly StoredVersion[],
): void {
  const segments = pathSegments(path, 'path');
  for (const { place } of versions.slice(0, DROPPED_AT_ONCE))
    storage.delete(mount.area(kinds.data), [...segments, `v${place}`]);
  const left = versions.slice(DROPPED_AT_ONCE).map(({ place }) => place);
  if (left.length === 0) return;
  const before = looseData.read({ storage, mount }, ...segments)?.places ?? [];
  const places = [...new Set([...before, ...left])];
  looseData.write({ storage, mount }, segments, { id: '', places }, DUE);
}

/** Deletes leftover data, except for what belongs to a newer secret at the same path. */
export const looseKind: RecordKind = {
  number: kinds.loose,
  inRestore: 'data',
  async ended({ mount, transact }, path) {
    await transact((storage) => {
      const loose = looseData.read({ storage, mount }, ...path);
      if (loose === undefined) return;
      const { id, places } = loose;
      const record = storage.read(mount.area(kinds.metadata), path, decodeSecret);
      const used = new Set(record?.versions.map(({ place }) => place));
      for (const place of places.slice(0, DROPPED_AT_ONCE)) {
        if (!used.has(place)) storage.delete(mount.area(kinds.data), [...path, `v${place}`]);
      }
      const rest = places.slice(DROPPED_AT_ONCE);
      if (rest.length === 0) looseData.delete({ storage, mount }, ...path);
      else looseData.write({ storage, mount }, path, { id, places: rest }, DUE);
    });
  },
};
