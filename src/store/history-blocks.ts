import {
  BLOCK_REVISIONS,
  type HistoryEntry,
  openHistoryBlock,
  sealHistoryBlock,
  withExpiredReceipt,
  withoutChange,
} from './codec/history-block.ts';
import { historyKey, numberIn } from './disk/key-spaces.ts';

/** A block of this size accepts no more entries. */
const BLOCK_BYTES = 64 * 1024;
/** How many blocks are rewritten while applying one entry, so that applying does not take long. */
const PAST_AT_ONCE = 8;

/** A block in the form of a database record. */
export interface SealedBlock {
  readonly diskKey: Buffer;
  readonly bytes: Uint8Array;
}

interface Block {
  /** The revision of the block's first entry, which identifies the block. */
  readonly first: number;
  readonly entries: HistoryEntry[];
  bytes: number;
}

/**
 * The records of transactions that are not on the disk yet: many in one block, and each block is one record of the
 * database. A separate record for each transaction, written and later removed, would cost as much as the transaction's
 * own writes. No result depends on which revisions share a block.
 */
export class HistoryBlocks {
  #open: Block | undefined;
  /** Blocks that the tables do not contain yet. */
  readonly #changed = new Map<number, Block>();
  #changedBytes = 0;
  /** Stored blocks that still list their changed keys, oldest first. They are rewritten without them later. */
  readonly #keyed = new Map<number, Block>();

  /** The most bytes that `settle` would return. */
  get changedBytes(): number {
    return this.#changedBytes;
  }

  /** Adds a transaction to the open block. @returns the revision that identifies the block */
  add(entry: HistoryEntry): number {
    let block = this.#open;
    if (block === undefined || !takes(block, entry.revision)) {
      block = { first: entry.revision, entries: [], bytes: 0 };
      this.#open = block;
    }
    const bytes = entry.encoded.length;
    this.#changedBytes += this.#changed.has(block.first) ? bytes : block.bytes + bytes;
    block.entries.push(entry);
    block.bytes += bytes;
    this.#changed.set(block.first, block);
    this.#keyed.delete(block.first);
    return block.first;
  }

  /**
   * Restores a stored block that lists keys. Call it for each such block, in order. The last one accepts further
   * entries if it has capacity.
   */
  resume(first: number, entries: readonly HistoryEntry[]): void {
    const bytes = entries.reduce((sum, { encoded }) => sum + encoded.length, 0);
    this.#open = { first, entries: [...entries], bytes };
    this.#keyed.set(first, this.#open);
  }

  /** Removes a block. @returns the key of the removed block */
  drop(first: number): Buffer {
    if (this.#open?.first === first) this.#open = undefined;
    this.#changed.delete(first);
    this.#keyed.delete(first);
    return historyKey(first);
  }

  /** The encoded record of `revision` in a block. `read` fetches the block from the disk if it is not in memory. */
  find(
    block: number,
    revision: number,
    read: (diskKey: Buffer) => Uint8Array | undefined,
  ): Uint8Array | undefined {
    const diskKey = historyKey(block);
    const bytes = this.#changed.has(block) ? undefined : read(diskKey);
    const entries =
      this.#changed.get(block)?.entries ?? (bytes === undefined ? [] : openBlock(diskKey, bytes));
    return entries.find((entry) => entry.revision === revision)?.encoded;
  }

  /** Empties the receipts up to a revision in a settled block. @returns the block, if it has changed */
  expireReceipts(
    first: number,
    upTo: number,
    read: (diskKey: Buffer) => Uint8Array | undefined,
  ): SealedBlock | undefined {
    const expire = (entry: HistoryEntry) =>
      entry.revision <= upTo ? withExpiredReceipt(entry) : entry;
    // A block in memory is written again later.
    const held = this.#open?.first === first ? this.#open : this.#keyed.get(first);
    held?.entries.splice(0, held.entries.length, ...held.entries.map(expire));
    const diskKey = historyKey(first);
    const bytes = read(diskKey);
    const stored = bytes === undefined ? [] : openBlock(diskKey, bytes);
    const expired = stored.map(expire);
    if (expired.every((entry, at) => entry === stored[at])) return undefined;
    return { diskKey, bytes: sealHistoryBlock(diskKey, expired) };
  }

  /** The blocks that changed since the last call, as records. */
  settle(): readonly SealedBlock[] {
    const settled = Array.from(this.#changed.values(), (block) => {
      const diskKey = historyKey(block.first);
      this.#keyed.set(block.first, block);
      return { diskKey, bytes: sealHistoryBlock(diskKey, block.entries) };
    });
    this.#changed.clear();
    this.#changedBytes = 0;
    return settled;
  }

  /**
   * Like `settle`, but returns the blocks whose keys no range read needs any more, without those keys. A starting node
   * reads all blocks, and keys are most of their size. Each call returns only a few.
   */
  settlePast(changeFloor: number): SealedBlock[] {
    const settled: SealedBlock[] = [];
    for (const blocks of [this.#keyed, this.#changed]) {
      for (const [first, { entries, bytes }] of blocks) {
        if (!isPast(first, changeFloor) || settled.length === PAST_AT_ONCE) break;
        const diskKey = historyKey(first);
        settled.push({ diskKey, bytes: sealPastBlock(diskKey, entries) });
        blocks.delete(first);
        if (blocks === this.#changed) this.#changedBytes -= bytes;
      }
    }
    return settled;
  }
}

/**
 * The record as every node would write it at `changeFloor`. This makes nodes comparable, because one may have written
 * the block before its keys became unnecessary, and another one afterwards.
 *
 * @throws StrongroomError `store.corrupt`
 */
export function sealedAt(changeFloor: number, diskKey: Buffer, bytes: Uint8Array): Uint8Array {
  const entries = openBlock(diskKey, bytes);
  return isPast(numberIn(diskKey), changeFloor) ? sealPastBlock(diskKey, entries) : bytes;
}

export function openBlock(diskKey: Uint8Array, bytes: Uint8Array) {
  return openHistoryBlock(diskKey, numberIn(diskKey), bytes);
}

/** Whether no range read needs a key in this block, or in entries that it may still accept. */
export function isPast(first: number, changeFloor: number): boolean {
  return (Math.floor(first / BLOCK_REVISIONS) + 1) * BLOCK_REVISIONS - 1 <= changeFloor;
}

/** Encodes an old block without its changed keys, which are most of its size. */
function sealPastBlock(diskKey: Buffer, entries: readonly HistoryEntry[]): Uint8Array {
  const stored = entries.map(({ revision, encoded }) => {
    return { revision, encoded: withoutChange(encoded) };
  });
  return sealHistoryBlock(diskKey, stored);
}

function takes(block: Block, revision: number): boolean {
  const isNear =
    Math.floor(block.first / BLOCK_REVISIONS) === Math.floor(revision / BLOCK_REVISIONS);
  return isNear && block.bytes < BLOCK_BYTES;
}
