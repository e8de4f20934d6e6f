import { invalidRequest } from '../../../../lib/index.ts';
import { pathSegments, type StorageTransaction } from '../../../../vault/index.ts';
import { moveLeak } from '../../../features/index.ts';
import { requireOpen, SECRET } from '../../kv1/plain-secret.ts';
import {
  completeMoveOrCopy,
  type MoveOrCopy,
  type MoveOrCopyAction,
  requireValueAtTarget,
} from '../guarded/move-copy-rights.ts';
import { moveOrCopyOwnLinks, moveSource } from '../links/move-copy-links.ts';
import { rotations } from '../rotation/rotation-records.ts';
import { isDeleted, kinds, Secret, secretNotFound, versionOf } from '../secret.ts';
import { writeVersion } from '../write-version.ts';
import { alreadyThere } from './move-copy-secret.ts';
import { leaveForLater, type SecretLocation } from './staging.ts';

/** Whether one of the mounts has no versions. Then only the current value is moved or copied. */
export function isOfValueAlone(from: SecretLocation, to: SecretLocation): boolean {
  return !isVersioned(from) || !isVersioned(to);
}

function isVersioned({ mount }: SecretLocation): boolean {
  return mount.type === 'kv';
}

/**
 * Moves or copies a secret from or to a mount without versions, in one transaction.
 * @throws StrongroomError `kv.not-found`, `kv.already-there`, `request.invalid` if a move would lose something
 */
export function moveOrCopyValue(storage: StorageTransaction, task: MoveOrCopy): void {
  const { how, from, to, nowMs } = task;
  if (isVersioned(from)) {
    moveOrCopyOwnLinks(storage, task);
    if (how === 'move') moveSource(storage, task);
  }
  const data = isVersioned(from) ? currentOf(storage, from, how, nowMs) : plainOf(storage, from);
  try {
    // This comes first, so that an existing target isn't recorded as written. A refusal discards the transaction.
    put(storage, to, data, nowMs);
    requireValueAtTarget(task, { data });
    completeMoveOrCopy(task);
  } finally {
    data.fill(0);
  }
  if (how !== 'move') return;
  const versionAt = (location: SecretLocation) =>
    isVersioned(location)
      ? new Secret(storage, location.mount, location.path).requireRecord().currentVersion
      : 0;
  moveLeak(storage, { ...from, version: versionAt(from) }, { ...to, version: versionAt(to) });
  remove(storage, from);
}

function plainOf(storage: StorageTransaction, { mount, path }: SecretLocation): Uint8Array {
  const data = storage.get(mount.area(SECRET), pathSegments(path, 'path'));
  if (data === undefined) throw secretNotFound();
  return data;
}

/** The current data of a versioned secret. */
function currentOf(
  storage: StorageTransaction,
  from: SecretLocation,
  how: MoveOrCopyAction,
  nowMs: number,
): Uint8Array {
  const secret = new Secret(storage, from.mount, from.path);
  const record = secret.requireRecord();
  const version = versionOf(record, record.currentVersion);
  const data =
    version === undefined || isDeleted(version, nowMs) ? undefined : secret.data(version);
  if (data === undefined) throw secretNotFound();
  const isPlain =
    record.versions.length === 1 &&
    Object.keys(record.customMetadata).length === 0 &&
    rotations.read({ storage, mount: from.mount }, from.path) === undefined;
  if (how === 'copy' || isPlain) return data;
  data.fill(0);
  throw invalidRequest(
    'Cannot move the secret: it has older versions, metadata or a rotation, which the destination cannot store; copy it, and delete it when they are not needed',
  );
}

function put(
  storage: StorageTransaction,
  to: SecretLocation,
  data: Uint8Array,
  nowMs: number,
): void {
  const { mount, path } = to;
  if (isVersioned(to)) {
    if (new Secret(storage, mount, path).isThere()) throw alreadyThere();
    writeVersion({ storage, nowMs, mount }, path, data, 0);
    return;
  }
  requireOpen(storage, mount);
  const segments = pathSegments(path, 'path');
  if (storage.has(mount.area(SECRET), segments)) throw alreadyThere();
  storage.put(mount.area(SECRET), segments, data);
}

function remove(storage: StorageTransaction, from: SecretLocation): void {
  const { mount, path } = from;
  if (!isVersioned(from)) {
    requireOpen(storage, mount);
    storage.delete(mount.area(SECRET), pathSegments(path, 'path'));
    return;
  }
  const secret = new Secret(storage, mount, path);
  const { versions } = secret.requireRecord();
  storage.delete(mount.area(kinds.metadata), secret.metadataPath);
  leaveForLater(storage, from, versions);
}
