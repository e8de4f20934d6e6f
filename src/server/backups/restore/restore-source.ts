import { createHash, type Hash } from 'node:crypto';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { asAbortSignal, StrongroomError } from '../../../lib/index.ts';
import { decodeLayout, LAYOUT_RECORD } from '../../../seal/index.ts';
import type { Store } from '../../../store/index.ts';
import type { CompareOptions } from '../../../vault/index.ts';
import { requireRestorable } from '../../cluster/upgrades/formats-in-use.ts';
import { migrateStaged } from '../../migration/earlier-states.ts';
import { stageCopy } from '../replaced/keep-state.ts';
import { digestOf, type ReplacedState, rootOf } from '../replaced/replaced-states.ts';
import { unarchived } from '../snapshots/snapshot-archive.ts';
import {
  applyTo,
  readerOf,
  type StagedState,
  stageSnapshot,
  stageState,
} from '../snapshots/staged-state.ts';
import { type Lineage, lineageOf, type PastRestore, sharedHistory } from './lineage.ts';
import type { RestoreDeps, RestoreFacts, RestoreRequest } from './restore-request.ts';

const SNAPSHOT_BYTES_MAX = 1024 ** 4;

/** The staged state that a restore brings back: a snapshot, or a state that an earlier restore has replaced. */
export interface RestoreSource extends StagedState {
  readonly facts: Pick<RestoreFacts, 'sha256' | 'replacedState' | 'ofCluster' | 'takenAt'>;
  readonly bytes: number;
  readonly takenAtMs: number;
  readonly origin: Pick<PastRestore, 'from' | 'ofCluster'>;
  /** The revision that a staged record had before the state was migrated. */
  readonly revisionOf: (staged: number) => number;
  /** Whether the present state descends from one that had the staged record with this revision. */
  readonly isShared: (revision: number) => boolean;
  /** What kept states know about the earlier restores. */
  readonly hints: Pick<CompareOptions, 'sourceHadKey' | 'isRevived'>;
  /** Whether a credential comes back although the present state lacks it. */
  readonly isReturning: (key: Uint8Array) => boolean;
  /** See `ForeignSeals.takeOver`. */
  takeOver(): Promise<ReadonlyMap<string, Uint8Array>>;
}

/** @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed`, `store.disk-full` */
export async function stageFile(
  deps: RestoreDeps,
  file: AsyncIterable<Uint8Array>,
  request: RestoreRequest,
): Promise<RestoreSource> {
  const { clusterId: own, foreignSeals } = deps;
  const arrived = { bytes: 0, digest: request.permit && createHash('sha256') };
  const chunks = Readable.from(bounded(unarchived(file), deps, arrived), {
    signal: asAbortSignal(request.signal),
  });
  const staged = await stageSnapshot(chunks, {
    ...stageOf(deps),
    clusterId: own,
    foreign: request.foreign,
    authenticate(header, store) {
      requireRestorable(readerOf(store), readerOf(deps.store));
      return foreignSeals.authenticate(header, store, request);
    },
  });
  const { store, header } = staged;
  const { clusterId } = header;
  const ofCluster = clusterId === own ? undefined : clusterId;
  try {
    for (const warning of staged.warnings) request.onWarning?.(warning);
    const target = { lineage: lineageOf(store), ofCluster };
    const from = store.revision;
    const open = () => foreignSeals.open({ clusterId, header, read: readerOf(store) }, request);
    const revisionOf = await migrateStaged(store, open, applyTo);
    return {
      ...staged,
      facts: {
        sha256: arrived.digest?.digest('hex') ?? '',
        ofCluster: clusterId,
        takenAt: new Date(header.takenAtMs).toUTCString(),
      },
      bytes: arrived.bytes,
      takenAtMs: header.takenAtMs,
      origin: { from, ofCluster },
      revisionOf,
      isShared: sharedHistory({ lineage: presentLineage(deps) }, target),
      hints:
        ofCluster === undefined ? { sourceHadKey: keyHistory(deps, from, target.lineage) } : {},
      isReturning: () => false,
      takeOver() {
        const isOfPresentRoot = clusterId === own && rootIdOf(store) === rootIdOf(deps.store);
        return foreignSeals.takeOver({ store, clusterId, isOfPresentRoot }, request.shares);
      },
    };
  } catch (error) {
    await staged[Symbol.asyncDispose]();
    throw error;
  }
}

/** @throws StrongroomError `cluster.change-refused`, `store.disk-full` */
export async function stageReplaced(deps: RestoreDeps, id: string): Promise<RestoreSource> {
  const { replaced, clusterId, foreignSeals } = deps;
  const state = replaced.require(id);
  deps.requireSpace?.(state.bytes);
  const copy = replaced.copyOf(state);
  const isShared = sharedHistory({ lineage: presentLineage(deps) }, { lineage: lineageOf(copy) });
  let sharedUpTo = 0;
  let revisionOf = (revision: number) => revision;
  // Staged records get new revisions, so the shared ones are written first.
  const staged = await stageState(stageOf(deps), async (store) => {
    await stageCopy(copy, store, isShared);
    sharedUpTo = store.revision;
    await stageCopy(copy, store, (revision) => !isShared(revision));
    revisionOf = await migrateStaged(store, () => replaced.open(state), applyTo);
  });
  return {
    ...staged,
    facts: {
      replacedState: id,
      ofCluster: clusterId,
      takenAt: new Date(state.replacedAtMs).toUTCString(),
    },
    bytes: state.bytes,
    takenAtMs: state.replacedAtMs,
    origin: { from: state.revision },
    revisionOf,
    isShared: (revision) => revision <= sharedUpTo,
    hints: {
      sourceHadKey: keyHistory(deps, state.revision, lineageOf(copy)),
      isRevived: revivedBy(deps, state),
    },
    isReturning: (key) => copy.wasEnded(key),
    takeOver() {
      // A purge may have begun while the copy was read.
      const root = rootOf(replaced.require(id));
      return foreignSeals.takeOver({ ...staged, clusterId, isOfPresentRoot: false, root }, []);
    },
  };
}

/**
 * Revisions cannot tell whether a restore has carried a key or lost it, but the marks of its replaced state can.
 * @param revision that of the staged state.
 * @param staged its restores. Their marks are outdated, because a key that it has was recovered since.
 */
function keyHistory(
  deps: RestoreDeps,
  revision: number,
  staged: Lineage,
): CompareOptions['sourceHadKey'] {
  const kept = deps.replaced.list();
  const states = presentLineage(deps)
    .filter(({ ended }) => !staged.some((one) => one.ended === ended))
    .map(({ ended }) => kept.find((one) => one.restoredRevision === ended));
  const latest = states.at(-1);
  const hadAll = latest && latest.losses !== 'unknown' && descends(deps, latest, revision);
  return (fingerprints) => {
    const isLost = states.some((state) => state && fingerprints.some(markedIn(deps, state, 'key')));
    return isLost ? false : hadAll || undefined;
  };
}

/** Only a state that descends from the snapshot has removed on purpose what the restore brought back. */
function revivedBy(deps: RestoreDeps, state: ReplacedState): CompareOptions['isRevived'] {
  const restore = presentLineage(deps).find(({ ended }) => ended === state.restoredRevision);
  if (!restore || restore.ofCluster || !descends(deps, state, restore.from)) return undefined;
  // Using a key may write its record again, so its material counts too.
  return (revision, fingerprints) =>
    revision <= restore.ended ||
    (fingerprints.length > 0 && fingerprints.every(markedIn(deps, state, 'revocation')));
}

function descends({ replaced }: RestoreDeps, state: ReplacedState, from: number): boolean {
  const lineage = lineageOf(replaced.copyOf(state));
  return sharedHistory({ lineage, revision: state.revision }, { lineage: [] })(from);
}

/** Whether the restore has lost a key or its removal, and nobody has carried that forward since. */
function markedIn({ replaced }: RestoreDeps, state: ReplacedState, meaning: 'key' | 'revocation') {
  const isOpen = state.losses === 'marked' || state.losses === 'unknown';
  return (fingerprint: string) =>
    isOpen && replaced.copyOf(state).wasLost(digestOf(state, meaning, fingerprint));
}

function stageOf({ folder, clock }: RestoreDeps) {
  return { directory: join(folder, 'restore'), clock };
}

/** An interrupted restore may have erased the record, so its copy comes first. */
function presentLineage({ replaced, store }: RestoreDeps): Lineage {
  const copied = replaced.list().find(({ phase }) => phase === 'copied');
  return lineageOf(copied === undefined ? store : replaced.copyOf(copied));
}

/** The id of the root that this state's keyring is sealed under. */
function rootIdOf(store: Store): string | undefined {
  const layout = readerOf(store)(LAYOUT_RECORD);
  return layout && decodeLayout(layout).rootId;
}

async function* bounded(
  chunks: AsyncIterable<Uint8Array>,
  { requireSpace }: RestoreDeps,
  arrived: { bytes: number; readonly digest: Hash | undefined },
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    arrived.bytes += chunk.length;
    // Space is checked while the file arrives, because its size is not known before, and it must not fill the disk.
    requireSpace?.(arrived.bytes);
    if (arrived.bytes > SNAPSHOT_BYTES_MAX) {
      throw new StrongroomError('request.too-large', 'Cannot restore a snapshot of over 1 TiB');
    }
    arrived.digest?.update(chunk);
    yield chunk;
  }
}
