import { decodeData, encodeDataOf, encodeRange, type KeyRange } from './codec/records.ts';
import { dataKey, dataText, expiryKey, tombstoneKey } from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { Tables } from './disk/tables.ts';
import type { FolderCounts } from './folder-counts.ts';
import type { GroupSizes } from './group-sizes.ts';
import { ABSENT, type Head, type HeadCache, headOf } from './head-cache.ts';
import type { History } from './history.ts';
import type { KnownKeys } from './known-keys.ts';
import type { RangeDeletes } from './range-deletes.ts';
import { checksumOf } from './record-sums.ts';
import { type Put, type Rewrap, settleWrites } from './settle-writes.ts';
import type { StateReference } from './state-reference.ts';
import type { Revision, Transaction, TransactionResult } from './transaction.ts';

/** The state that transactions are applied to. */
export interface ApplyState {
  readonly tables: Tables;
  readonly history: History;
  readonly rangeDeletes: RangeDeletes;
  readonly heads: HeadCache;
  readonly counts: FolderCounts;
  readonly sizes: GroupSizes;
  readonly knownKeys: KnownKeys;
  readonly reference: StateReference;
}

export interface Applied {
  readonly result: TransactionResult;
  /** The number of events for watchers (see `EntryEvents`). */
  readonly events: number;
  /** The ordinals of the deletes that caused no event, because there was no record. */
  readonly silentDeletes: readonly number[];
  readonly keys: readonly Uint8Array[];
  readonly ranges: readonly KeyRange[];
  /** The previous revision of each written key, for the digest. */
  readonly before: readonly number[];
  /** The change in the number of data records. */
  readonly recordsAdded: number;
}

const NONE: readonly number[] = [];
const NO_BYTES = new Uint8Array();

/** The effects of a transaction that changed nothing. */
export const NOTHING: Omit<Applied, 'result'> = {
  events: 0,
  silentDeletes: NONE,
  keys: [],
  ranges: [],
  before: [],
  recordsAdded: 0,
};

/**
 * Applies one transaction at log index `revision`: a pure function of the state and the entry.
 *
 * The returned and stored bytes are views into the entry, which is never changed.
 *
 * For a known request id, it returns the first result again. Otherwise every read must still be valid; then all writes
 * are applied in order, so the last write of a key wins.
 */
export function applyTransaction(state: ApplyState, tx: Transaction, revision: number): Applied {
  const previous = tx.requestId && state.history.revisionOf(tx.requestId);
  if (tx.requestId !== undefined && previous !== undefined) {
    return unchanged(replayed(state, tx.requestId, previous));
  }
  const conflict = findConflict(state, tx);
  if (conflict !== undefined) return unchanged({ kind: 'conflict', key: conflict });
  const { puts, deletes, ranges, rewraps } = settleWrites(tx.writes);
  const keys: Uint8Array[] = [];
  const before: number[] = [];
  let recordsAdded = 0;
  let silentDeletes: number[] | undefined;
  for (const { text, write } of deletes) {
    const { key } = write;
    keys.push(key);
    const was = replace(state, text, key, revision, undefined);
    before.push(was.revision);
    recordsAdded -= was.present ? 1 : 0;
    if (was.revision === 0) (silentDeletes ??= []).push(keys.length - 1);
  }
  for (const { text, write } of puts) {
    const { key } = write;
    keys.push(key);
    const was = replace(state, text, key, revision, write);
    before.push(was.revision);
    recordsAdded += was.present ? 0 : 1;
  }
  for (const { text, write } of rewraps) before.push(rewrap(state, text, write, revision));
  for (const [ordinal, range] of ranges.entries()) {
    const diskKey = tombstoneKey(revision, ordinal);
    state.tables.put(keyText(diskKey), revision, encodeRange(diskKey, range));
  }
  remember(state, tx, revision, keys, ranges);
  return {
    before,
    recordsAdded,
    events: keys.length - (silentDeletes?.length ?? 0),
    silentDeletes: silentDeletes ?? NONE,
    keys,
    ranges,
    result: {
      kind: 'committed',
      revision: revision as Revision,
      replayed: false,
      receipt: tx.receipt,
    },
  };
}

/** The head of the record under `key`, hidden or not: from memory if possible, otherwise from the disk. */
function findHead(state: ApplyState, key: Uint8Array, text?: string): Head {
  const known = state.heads.get(key);
  if (known !== undefined) return known;
  if (!state.knownKeys.mayHold(key)) return ABSENT;
  const bytes = state.tables.get(text ?? dataText(key));
  const head = bytes === undefined ? ABSENT : headOf(decodeData(dataKey(key), bytes), bytes);
  state.heads.set(key, head);
  return head;
}

/** The revision of a record as readers see it; 0 if it is absent. */
function visibleRevision(state: ApplyState, { revision }: Head, key: Uint8Array): number {
  return state.rangeDeletes.tombstones.hides(key, revision) ? 0 : revision;
}

function findConflict(state: ApplyState, tx: Transaction): Uint8Array | undefined {
  for (const read of tx.reads) {
    const head = findHead(state, read.key);
    if (visibleRevision(state, head, read.key) !== read.revision) return read.key;
  }
  for (const read of tx.rangeReads ?? []) {
    const key = state.history.changedSince(read, read.revision);
    if (key !== undefined) return key;
  }
  return undefined;
}

/** Puts or deletes one record and its entry in the expiry index. */
function replace(
  state: ApplyState,
  text: string,
  key: Uint8Array,
  revision: number,
  put: Put | undefined,
): { readonly present: boolean; readonly revision: number } {
  const { tables, heads, reference } = state;
  const previous = findHead(state, key, text);
  const present = previous !== ABSENT;
  const deadline = previous.expiresAtMs;
  if (deadline !== undefined) tables.put(keyText(expiryKey(deadline, key)), revision, undefined);
  if (put !== undefined) {
    const { value, expiresAtMs } = put;
    const record = { revision: revision as Revision, expiresAtMs, value };
    const bytes = encodeDataOf(key, record);
    const head = headOf(record, bytes);
    tables.put(text, revision, bytes);
    heads.set(key, head);
    reference.records.add(key, head.checksum - previous.checksum);
    state.sizes.replace(key, previous.size, head.size);
    if (!present) {
      state.knownKeys.add(key);
      state.counts.add(key, 1);
    }
    if (expiresAtMs !== undefined) {
      tables.put(keyText(expiryKey(expiresAtMs, key)), revision, NO_BYTES);
    }
  } else if (present) {
    tables.put(text, revision, undefined);
    heads.delete(key);
    reference.records.add(key, -previous.checksum);
    state.sizes.replace(key, previous.size, 0);
    state.counts.add(key, -1);
  }
  return { present, revision: visibleRevision(state, previous, key) };
}

/** Replaces the bytes, but not the revision and deadline. @returns that revision, 0 if the record is absent */
function rewrap(state: ApplyState, text: string, write: Rewrap, revision: number): number {
  const bytes = state.tables.get(text);
  if (bytes === undefined) return 0;
  const previous = decodeData(dataKey(write.key), bytes);
  if (state.rangeDeletes.tombstones.hides(write.key, previous.revision)) return 0;
  const rewrapped = encodeDataOf(write.key, { ...previous, value: write.value });
  const head = headOf(previous, rewrapped);
  state.reference.records.add(write.key, head.checksum - checksumOf(bytes));
  state.sizes.replace(write.key, bytes.length, head.size);
  state.tables.put(text, revision, rewrapped);
  state.heads.set(write.key, head);
  return previous.revision;
}

function remember(
  state: ApplyState,
  tx: Transaction,
  revision: number,
  keys: readonly Uint8Array[],
  ranges: readonly KeyRange[],
): void {
  if (tx.requestId === undefined && keys.length === 0 && ranges.length === 0) return;
  const requestId = tx.requestId ?? NO_BYTES;
  state.history.add(revision, { requestId, receipt: tx.receipt, keys, ranges });
}

function replayed(state: ApplyState, requestId: Uint8Array, previous: number): TransactionResult {
  return {
    kind: 'committed',
    revision: previous as Revision,
    replayed: true,
    receipt: state.history.receiptOf(requestId, (diskKey) => state.tables.get(keyText(diskKey))),
  };
}

function unchanged(result: TransactionResult): Applied {
  return { ...NOTHING, result };
}
