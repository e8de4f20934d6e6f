import { equalBytes, type Payload, StrongroomError, utf8Bytes } from '../../../../lib/index.ts';
import type { StorageTransaction } from '../../../../vault/index.ts';
import { moveLeak, moveSyncs } from '../../../features/index.ts';
import {
  completeMoveOrCopy,
  type MoveOrCopy,
  mayCompare,
  recordForTarget,
  requireValueAtTarget,
} from '../guarded/move-copy-rights.ts';
import { moveOrCopyOwnLinks, moveSource } from '../links/move-copy-links.ts';
import { rotations } from '../rotation/rotation-records.ts';
import { kinds, Secret, writeRecord } from '../secret.ts';
import type { SecretRecord, StoredVersion } from '../secret-record.ts';
import { decodeContent } from '../version-content.ts';
import {
  leaveForLater,
  noteStaged,
  requireOwnStage,
  type SecretLocation,
  settleStaged,
} from './staging.ts';

/** The most bytes that one transaction of a move or copy writes, with encrypted names. The hard limit is 4 MiB. */
const COST_MAX = 3 * 1024 * 1024;
const NAME_OVERHEAD = 64;

type Transact = <T>(
  run: (storage: StorageTransaction) => T,
  options?: { readonly answer: (result: T) => Payload },
) => Promise<{ readonly result: T }>;

interface MoveOrCopyRequest extends MoveOrCopy {
  /** The request's id, which distinguishes concurrent requests with the same target. */
  readonly id: string;
  /** Moves the secret's rotation. @throws StrongroomError if the caller may not set a rotation there. */
  readonly moveRotation: (storage: StorageTransaction) => void;
}

/**
 * Moves or copies a secret with its versions and metadata. It appears at the new path and disappears from the old one
 * in a single transaction. Data that is too large for it is copied before, and stays invisible until then.
 *
 * @returns whether versions were left out.
 * @throws StrongroomError `auth.permission-denied`, `kv.not-found`, `kv.already-there`
 */
export async function moveOrCopySecret(
  request: MoveOrCopyRequest,
  transact: Transact,
  answer?: () => Payload,
): Promise<boolean> {
  const staged = new Set<string>();
  for (;;) {
    try {
      const work = (storage: StorageTransaction) => finish(storage, request, staged);
      return (await transact(work, answer && { answer })).result;
    } catch (error) {
      if (!(error instanceof TooMuchAtOnce)) throw error;
    }
    const { result } = await transact((storage) => stage(storage, request, staged));
    for (const version of result) staged.add(version);
  }
}

/** Signals that a secret is too large for one transaction, so that some of its data has to be copied first. */
class TooMuchAtOnce extends Error {}

function finish(
  storage: StorageTransaction,
  request: MoveOrCopyRequest,
  staged: ReadonlySet<string>,
): boolean {
  const { from, to, how, id } = request;
  const source = new Secret(storage, from.mount, from.path);
  const target = new Secret(storage, to.mount, to.path);
  const stored = source.requireRecord();
  const record = recordForTarget(request, stored);
  if (target.isThere()) {
    if (how !== 'copy' || !mayCompare(request, record) || !isCopy(target, source, record))
      throw alreadyThere();
    // The target already is this copy, so the request is a retry and succeeds.
    completeMoveOrCopy(request, record);
    return record !== stored;
  }
  if (record.versions.every(({ destroyed }) => destroyed))
    requireValueAtTarget(request, { data: utf8Bytes('{}') });
  if (staged.size > 0) requireOwnStage(storage, to, id);
  const missing = record.versions.filter(
    (candidate) => !isStaged(target, storage, to, candidate, staged),
  );
  const rest = stageWithin(storage, request, missing);
  if (rest.length < missing.length) throw new TooMuchAtOnce();
  moveOrCopyOwnLinks(storage, request);
  writeRecord(storage, to.mount, target, {
    ...record,
    isSource: how === 'move' && moveSource(storage, request),
    change: record.currentVersion === 0 ? 'metadata' : 'put',
    changedVersions: [record.currentVersion],
  });
  if (staged.size > 0) settleStaged(storage, to);
  if (how === 'move' && rotations.read({ storage, mount: from.mount }, from.path) !== undefined)
    request.moveRotation(storage);
  // This follows all other refusals, so that a skipped secret is not recorded as read or written.
  completeMoveOrCopy(request, record);
  if (how === 'copy') return record !== stored;
  const version = record.currentVersion;
  moveLeak(storage, { ...from, version }, { ...to, version });
  moveSyncs(storage, from, to);
  storage.delete(from.mount.area(kinds.metadata), source.metadataPath);
  leaveForLater(storage, from, record.versions);
  return false;
}

/** Copies data to the new path, where it is still invisible. @returns the copied versions. */
function stage(
  storage: StorageTransaction,
  request: MoveOrCopyRequest,
  staged: ReadonlySet<string>,
): readonly string[] {
  const { from, to } = request;
  const record = recordForTarget(
    request,
    new Secret(storage, from.mount, from.path).requireRecord(),
  );
  const target = new Secret(storage, to.mount, to.path);
  if (target.isThere()) throw alreadyThere();
  noteStaged(
    storage,
    to,
    { id: request.id, places: record.versions.map(({ place }) => place) },
    request.nowMs,
  );
  const missing = record.versions.filter(
    (version) => !isStaged(target, storage, to, version, staged),
  );
  return stageWithin(storage, request, missing).map(nameOf);
}

/** Encrypts data for its new path, as much as fits into one transaction. @returns the copied versions. */
function stageWithin(
  storage: StorageTransaction,
  request: MoveOrCopyRequest,
  versions: readonly StoredVersion[],
): readonly StoredVersion[] {
  const { from, to } = request;
  const source = new Secret(storage, from.mount, from.path);
  const target = new Secret(storage, to.mount, to.path);
  const namesCost = 2 * (sealedBytes(source.metadataPath) + sealedBytes(target.metadataPath));
  let cost = 0;
  const done: StoredVersion[] = [];
  for (const version of versions) {
    const data = version.destroyed ? undefined : source.encoded(version);
    cost += (data?.length ?? 0) + namesCost;
    if (cost > COST_MAX && done.length > 0) {
      data?.fill(0);
      return done;
    }
    if (data !== undefined) {
      requireValueAtTarget(request, decodeContent(data));
      storage.put(to.mount.area(kinds.data), target.dataPath(version), data);
      data.fill(0);
    }
    done.push(version);
  }
  return done;
}

/** Whether a version's data is at the target. It is lost if another secret was created and deleted there. */
function isStaged(
  target: Secret<StorageTransaction>,
  storage: StorageTransaction,
  to: SecretLocation,
  version: StoredVersion,
  staged: ReadonlySet<string>,
): boolean {
  if (!staged.has(nameOf(version))) return false;
  return version.destroyed || storage.has(to.mount.area(kinds.data), target.dataPath(version));
}

/** Identifies a version's data by its version and storage number together, because a storage number can be reused. */
function nameOf({ version, place }: StoredVersion): string {
  return `${version}:${place}`;
}

function isCopy(
  target: Secret<StorageTransaction>,
  source: Secret<StorageTransaction>,
  record: SecretRecord,
): boolean {
  const comparable = (secret: SecretRecord) =>
    JSON.stringify({ ...secret, change: '', changedVersions: [], isSource: undefined });
  if (comparable(target.requireRecord()) !== comparable(record)) return false;
  return record.versions.every((version) => {
    if (version.destroyed) return true;
    const [there, here] = [target.encoded(version), source.encoded(version)];
    return there === undefined || here === undefined ? there === here : equalBytes(there, here);
  });
}

function sealedBytes(path: readonly string[]): number {
  return path.reduce(
    (sum, segment) => sum + utf8Bytes(segment).length + NAME_OVERHEAD,
    NAME_OVERHEAD,
  );
}

export function alreadyThere(): StrongroomError {
  return new StrongroomError(
    'kv.already-there',
    'Cannot write to the target: a secret already exists there; choose another name, or promote to it',
  );
}
