import { ByteSlab, ByteWriter, partitionPoint } from '../lib/index.ts';
import {
  decodeHistory,
  encodeHistory,
  type HistoryRecord,
  requestIdsIn,
  withoutChange,
} from './codec/history-block.ts';
import type { KeyRange } from './codec/records.ts';
import { keySpaces, numberIn, wholeKeySpace } from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import { HistoryBlocks, isPast, openBlock, type SealedBlock } from './history-blocks.ts';
import type { HistoryLimits } from './limits.ts';
import type { HistorySum } from './record-sums.ts';
import { RequestIds } from './request-ids.ts';
import type { SpentIds } from './spent-ids.ts';

/** The changes of one transaction. */
interface Change {
  readonly revision: number;
  readonly encoded: Uint8Array;
  /** The total size of the keys and ranges in it. */
  readonly bytes: number;
}

/** A block that still contains at least one relevant transaction. */
interface StoredBlock {
  readonly block: number;
  /** The revisions of the first and the last relevant transaction. */
  readonly first: number;
  last: number;
  isLeaving: boolean;
}

/** The size of the memory blocks that changes share. */
const BLOCK_BYTES = 64 * 1024;

/** The history is loaded in large pages, because a starting node reads nothing else meanwhile. */
const PAGE = { pageSize: 256, pageBytes: 1024 * 1024, readsAhead: true };

/** Dropped entries at the front of a list are removed when there are this many. */
const SLACK = 4096;

/**
 * The recent transactions: which request ids were applied, and which keys changed at which revision. The entries alone
 * determine its content, so it decides identically on every node. Only the receipts expire by each node's own clock,
 * because no result and no digest depends on them.
 */
export class History {
  readonly #limits: HistoryLimits;
  readonly #blocks = new HistoryBlocks();
  readonly #ids: RequestIds;
  readonly #retained: StoredBlock[] = [];
  #firstRetained = 0;
  readonly #changes: (Change | undefined)[] = [];
  #firstChange = 0;
  #changeBytes = 0;
  #changeFloor = 0;
  /** The receipts up to this revision are empty. */
  #expiredUpTo = 0;
  readonly #writer = new ByteWriter();
  /** Memory for the changes, which are released in the order in which they were added. */
  readonly #slab = new ByteSlab(BLOCK_BYTES);

  private constructor(limits: HistoryLimits, index: number, spent: SpentIds) {
    this.#limits = limits;
    this.#ids = new RequestIds(Math.min(index, limits.requestRevisions), spent);
  }

  /** Restores the history that the previous process had at entry `index`. */
  static async load(
    limits: HistoryLimits,
    view: PhysicalView,
    { index, changeFloor }: { readonly index: number; readonly changeFloor: number },
    spent: SpentIds,
    sum: HistorySum,
  ): Promise<History> {
    const history = new History(limits, index, spent);
    history.#changeFloor = changeFloor;
    const oldest = index - limits.requestRevisions;
    history.#ids.forget(oldest);
    for await (const page of view.pages({ ...wholeKeySpace(keySpaces.history), ...PAGE })) {
      for (const { key, bytes } of page) {
        if (isPast(numberIn(key), changeFloor)) history.#restorePastBlock(key, bytes, oldest);
        else history.#restoreBlock(key, bytes, oldest);
        sum.set(keyText(key), bytes);
      }
    }
    return history;
  }

  /** Restores a block. If its first entries are already forgotten, only the others count. */
  #restoreBlock(diskKey: Buffer, bytes: Uint8Array, oldest: number): void {
    const block = numberIn(diskKey);
    const copies = openBlock(diskKey, bytes).map(({ revision, encoded, record }) => {
      const copy = this.#copy(encoded);
      if (revision > oldest) {
        this.#note(block, revision, record.requestId);
        if (revision > this.#changeFloor) this.#retainChange(revision, record, copy);
      }
      return { revision, encoded: copy };
    });
    this.#blocks.resume(block, copies);
  }

  /** Restores a block without keys, which nearly all blocks are. Only the request ids are needed. */
  #restorePastBlock(diskKey: Buffer, bytes: Uint8Array, oldest: number): void {
    const block = numberIn(diskKey);
    const hasChange = requestIdsIn(diskKey, block, bytes, (revision, requestId) => {
      if (revision > oldest) this.#note(block, revision, requestId);
    });
    if (!hasChange) return;
    const stored = openBlock(diskKey, bytes).map(({ revision, encoded }) => ({
      revision,
      encoded: this.#copy(withoutChange(encoded)),
    }));
    this.#blocks.resume(block, stored);
  }

  /** Range reads at revisions below this one conflict. */
  get changeFloor(): number {
    return this.#changeFloor;
  }

  /** The revision of an earlier transaction with this id. */
  revisionOf(requestId: Uint8Array): number | undefined {
    return this.#ids.find(requestId)?.revision;
  }

  /** Whether a request with this id was applied so long ago that its result is forgotten. */
  hasForgotten(requestId: Uint8Array): boolean {
    return this.#ids.isSpent(requestId);
  }

  /** Marks all request ids as spent, because the history that replaces this one may not reach as far back. */
  leave(): void {
    this.#ids.spendAll();
  }

  /** The receipt of the transaction with this id; `read` reads from the tables. */
  receiptOf(
    requestId: Uint8Array,
    read: (diskKey: Buffer) => Uint8Array | undefined,
  ): Uint8Array | undefined {
    const found = this.#ids.find(requestId);
    const encoded = found && this.#blocks.find(found.block, found.revision, read);
    return encoded && decodeHistory(encoded).receipt?.slice();
  }

  /**
   * Empties the receipts up to a revision in the next block, which must be settled. Their request ids stay.
   * @returns the records to write; undefined if no block is left.
   */
  expireReceipts(
    upTo: number,
    read: (diskKey: Buffer) => Uint8Array | undefined,
  ): readonly SealedBlock[] | undefined {
    const retained = this.#retained;
    const isExpired = (at: number) => (retained[at]?.last ?? 0) <= this.#expiredUpTo;
    const next = retained[partitionPoint(this.#firstRetained, retained.length, isExpired)];
    if (next === undefined || this.#expiredUpTo >= upTo) return undefined;
    const changed = this.#blocks.expireReceipts(next.block, upTo, read);
    this.#expiredUpTo = Math.min(upTo, next.last);
    return changed === undefined ? [] : [changed];
  }

  /** Returns a key in `range` that changed after `revision`, or the range's start if `revision` is too old to know. */
  changedSince(range: KeyRange, revision: number): Uint8Array | undefined {
    if (revision < this.#changeFloor) return range.start;
    for (let at = this.#changes.length - 1; at >= this.#firstChange; at--) {
      const change = this.#changes[at];
      if (change === undefined || change.revision <= revision) return undefined;
      const key = touched(decodeHistory(change.encoded), range);
      if (key !== undefined) return key;
    }
    return undefined;
  }

  /** The transactions after `revision`, the newest first; undefined if it is too old to know. */
  changesSince(revision: number): readonly HistoryRecord[] | undefined {
    if (revision < this.#changeFloor) return undefined;
    const found: HistoryRecord[] = [];
    for (let at = this.#changes.length - 1; at >= this.#firstChange; at--) {
      const change = this.#changes[at];
      if (change === undefined || change.revision <= revision) break;
      found.push(decodeHistory(change.encoded));
    }
    return found;
  }

  /** Stores an encoded copy, which is decoded only when a range read needs the changes. */
  add(revision: number, record: HistoryRecord): void {
    const encoded = this.#copy(encodeHistory(record, this.#writer));
    this.#note(this.#blocks.add({ revision, encoded }), revision, record.requestId);
    this.#retainChange(revision, record, encoded);
  }

  /** The most bytes that `settle` would return. */
  get unsettledBytes(): number {
    return this.#blocks.changedBytes;
  }

  /** Records for the tables: everything that was added and is not in them yet. */
  settle(): readonly SealedBlock[] {
    return this.#blocks.settle();
  }

  #note(block: number, revision: number, requestId: Uint8Array): void {
    if (requestId.length > 0) this.#ids.set(requestId, revision, block);
    const last = this.#retained.at(-1);
    if (last?.block === block) last.last = revision;
    else this.#retained.push({ block, first: revision, last: revision, isLeaving: false });
  }

  #retainChange(revision: number, { keys, ranges }: HistoryRecord, encoded: Uint8Array): void {
    let bytes = 0;
    for (const key of keys) bytes += key.length;
    for (const range of ranges) bytes += range.start.length + range.end.length;
    this.#changeBytes += bytes;
    this.#changes.push({ revision, encoded, bytes });
  }

  /** Copies the record, because the original shares a buffer with short-lived data and would keep all of it alive. */
  #copy(encoded: Uint8Array): Uint8Array {
    const copy = this.#slab.take(encoded.length);
    copy.set(encoded);
    return copy;
  }

  /**
   * Forgets transactions that are too old at entry `index`.
   *
   * @param onLeaving called for each block before the first of its request ids is forgotten.
   * @returns records to write, or to delete if they have no bytes
   */
  forget(
    index: number,
    onLeaving?: (block: number) => void,
  ): readonly { readonly diskKey: Buffer; readonly bytes?: Uint8Array }[] {
    this.#forgetChanges(index);
    const changed: { readonly diskKey: Buffer; readonly bytes?: Uint8Array }[] =
      this.#blocks.settlePast(this.#changeFloor);
    const oldest = index - this.#limits.requestRevisions;
    for (; this.#firstRetained < this.#retained.length; this.#firstRetained++) {
      const stored = this.#retained[this.#firstRetained];
      if (stored === undefined || stored.first > oldest) break;
      if (!stored.isLeaving) onLeaving?.(stored.block);
      stored.isLeaving = true;
      if (stored.last > oldest) break;
      changed.push({ diskKey: this.#blocks.drop(stored.block) });
    }
    this.#ids.forget(oldest);
    this.#firstRetained -= cutOff(this.#retained, this.#firstRetained);
    return changed;
  }

  #forgetChanges(index: number): void {
    const oldest = index - this.#limits.changeRevisions;
    for (; this.#firstChange < this.#changes.length; this.#firstChange++) {
      const change = this.#changes[this.#firstChange];
      if (change === undefined) break;
      const tooMany = this.#changeBytes > this.#limits.changeBytes;
      if (change.revision > oldest && !tooMany) break;
      this.#changeBytes -= change.bytes;
      this.#changes[this.#firstChange] = undefined;
      this.#changeFloor = Math.max(this.#changeFloor, change.revision);
    }
    this.#changeFloor = Math.max(this.#changeFloor, oldest, 0);
    this.#firstChange -= cutOff(this.#changes, this.#firstChange);
  }
}

/** Removes the dropped items of a list in place, which avoids two copies. Returns their number. */
function cutOff(list: unknown[], dropped: number): number {
  if (dropped <= SLACK) return 0;
  list.splice(0, dropped);
  return dropped;
}

/** Whether a key is in the range: start inclusive, end exclusive. */
export function inRange(key: Uint8Array, range: KeyRange): boolean {
  return Buffer.compare(key, range.start) >= 0 && Buffer.compare(key, range.end) < 0;
}

function touched(change: HistoryRecord, range: KeyRange): Uint8Array | undefined {
  const key = change.keys.find((candidate) => inRange(candidate, range));
  if (key !== undefined) return key;
  const other = change.ranges.find(
    ({ start, end }) =>
      Buffer.compare(start, range.end) < 0 &&
      Buffer.compare(range.start, end) < 0 &&
      Buffer.compare(start, end) < 0,
  );
  return other?.start;
}
