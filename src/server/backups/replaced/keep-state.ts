import { systemKey } from '../../../barrier/index.ts';
import { type Clock, hasCode, hex, type Random, rethrowUnless } from '../../../lib/index.ts';
import { SEAL_WRAP_RECORD } from '../../../seal/index.ts';
import type { Revision, Store, StoredEntry } from '../../../store/index.ts';
import { type GoingBack, isForRetries, KEYRING_RECORD } from '../../../vault/index.ts';
import { systemRange } from '../../cluster/records/system-records.ts';
import { batchesOf, type Put } from '../restore/restore-batches.ts';
import { isWithin, retainedRanges } from '../restore/retained-records.ts';
import { putOf, recordsOf } from '../restore/stored-records.ts';
import { applyTo } from '../snapshots/staged-state.ts';
import {
  type KeyDeps,
  type ReplacedState,
  type ReplacedStates,
  rootOf,
} from './replaced-states.ts';
import { COPIES_MAX, STATE_RANGES, type StateCopy } from './state-copy.ts';

/** More states are kept only while the cluster lacks something of them. */
const SPARE_STATES_MAX = 3;
const RECORD_OVERHEAD_BYTES = 32;
/** Retained records that also describe the content. */
const DESCRIBING = ['format/', SEAL_WRAP_RECORD].map(systemRange);

export interface KeepDeps extends KeyDeps {
  readonly replaced: ReplacedStates;
  readonly goingBack: GoingBack;
  /** @throws StrongroomError `store.disk-full` if the voters have no space for this much restored data. */
  readonly requireSpace?: (bytes: number) => void;
  readonly clock: Clock;
  readonly random: Random;
}

/** Plans a copy of the present state, and writes nothing. @returns the reason if there can be none. */
export async function planCopy(
  { store, replaced, requireSpace, clock, random }: KeepDeps,
  wanted: Pick<ReplacedState, 'waitingMs' | 'carriesForward'>,
  snapshotBytes: number,
): Promise<ReplacedState | string> {
  const used = new Set(replaced.list().map(({ slot }) => slot));
  let slot = 0;
  while (used.has(slot)) slot++;
  if (slot >= COPIES_MAX)
    return `${COPIES_MAX} earlier ones hold something that the cluster lacks ("strongroom operator snapshot replaced")`;
  let bytes = 0;
  try {
    for await (const { key, value } of contentOf(store))
      bytes += key.length + value.length + RECORD_OVERHEAD_BYTES;
    requireSpace?.(snapshotBytes + bytes);
  } catch (error) {
    if (hasCode(error, 'store.corrupt')) return "the leader's disk is damaged";
    if (!hasCode(error, 'store.disk-full')) throw error;
    return `a voter has no space for its ${Math.ceil(bytes / 1024 ** 2)} MiB`;
  }
  return {
    ...wanted,
    id: hex(random.bytes(8)),
    slot,
    bytes,
    key: hex(random.bytes(32)),
    phase: 'copying',
    replacedAtMs: clock.wallMs(),
    revision: 0,
    restoredRevision: 0,
    losses: 'unknown',
  };
}

/** Whether every voter has space for this much restored data. */
export function hasSpace({ requireSpace }: KeepDeps, bytes: number): boolean {
  try {
    requireSpace?.(bytes);
    return true;
  } catch (error) {
    rethrowUnless(error, ['store.disk-full']);
    return false;
  }
}

/** The writes that copy the present state. Call it behind the fence. */
export async function* copiedRecords(
  { store, replaced, keyring }: KeepDeps,
  state: ReplacedState,
): AsyncGenerator<Put> {
  const copy = replaced.copyOf(state);
  const root = rootOf(state);
  using _key = root.key;
  const value = keyring.sealedForCopy(root);
  yield copy.put({ key: systemKey(KEYRING_RECORD), value, revision: 1 as Revision });
  for await (const record of contentOf(store)) yield copy.put(record);
}

/** The older states that a copy of the present one makes unnecessary. */
export async function supersededStates(deps: KeepDeps): Promise<readonly string[]> {
  const kept = deps.replaced.list().filter(({ phase }) => phase === 'kept');
  const ids: string[] = [];
  for (const state of kept.slice(0, 1 - SPARE_STATES_MAX))
    if (!(await mayHaveLosses(deps, state))) ids.push(state.id);
  return ids;
}

/** Writes the records of a copy whose revisions are wanted into a staged store. */
export async function stageCopy(
  copy: StateCopy,
  staged: Store,
  isWanted: (revision: number) => boolean,
): Promise<void> {
  async function* wanted() {
    for (const range of STATE_RANGES)
      for await (const record of recordsOf(copy, range))
        if (isWanted(record.revision)) yield putOf(record);
  }
  for await (const writes of batchesOf(wanted())) await applyTo(staged, { reads: [], writes });
}

async function mayHaveLosses({ replaced, goingBack, clock }: KeepDeps, state: ReplacedState) {
  try {
    for await (const _ of replaced.losses(state, { goingBack, nowMs: clock.wallMs() })) return true;
    return false;
  } catch (error) {
    rethrowUnless(error, [
      'barrier.tampered',
      'barrier.wrong-key',
      'barrier.no-namespace-key',
      'seal.wrap-unavailable',
      'store.corrupt',
    ]);
    return true;
  }
}

/** The records that a restore replaces. */
async function* contentOf(store: Store): AsyncGenerator<StoredEntry> {
  const retained = retainedRanges();
  for (const range of STATE_RANGES)
    for await (const record of recordsOf(store, range)) {
      const { key } = record;
      if (isWithin(retained, key) ? isWithin(DESCRIBING, key) : !isForRetries(key)) yield record;
    }
}
