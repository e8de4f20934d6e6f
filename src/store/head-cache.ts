import type { KeyHash } from './key-hash.ts';
import { type HashWords, KeyTable } from './key-table.ts';
import { checksumOf } from './record-sums.ts';

/** The fields of a data record that are needed to apply a transaction. */
export interface Head {
  /** 0 if there is no record. */
  readonly revision: number;
  readonly expiresAtMs: number | undefined;
  readonly checksum: number;
  /** The length of the record as it is stored. */
  readonly size: number;
}

export const ABSENT: Head = { revision: 0, expiresAtMs: undefined, checksum: 0, size: 0 };

/** @param bytes the record as it is stored. */
export function headOf(
  { revision, expiresAtMs }: Omit<Head, 'checksum' | 'size'>,
  bytes: Uint8Array,
): Head {
  return { revision, expiresAtMs, checksum: checksumOf(bytes), size: bytes.length };
}

/** The cache stops filling from a view once more keys than this have changed since the view was opened. */
const CHANGED_MAX = 1_000_000;

/**
 * The heads of data keys. Checking a transaction and replacing records need nothing else, so they rarely read the disk.
 * For each key, the cache holds the same as the tables, or nothing, so a hit and a miss have the same result.
 *
 * An entry takes 36 bytes, whatever the length of its key. Many entries are needed, because puts go through the ten
 * versions that a secret retains in turn, and a cache that holds most of them but not all would miss nearly always.
 */
export class HeadCache {
  readonly #hash: KeyHash;
  /** For each key its revision, its deadline or NaN, its checksum and its size. */
  readonly #table: KeyTable;
  /** Short hashes of the keys that changed since learning began. */
  #changed: Set<number> | undefined;

  constructor(bytesMax: number, hash: KeyHash) {
    this.#hash = hash;
    this.#table = new KeyTable(bytesMax);
  }

  /** An idle node retains this cache, because only a pass over the whole state would fill it again. */
  get bytes(): number {
    return this.#table.bytes;
  }

  /** Whether the heads of this many keys fit. */
  canHold(keys: number): boolean {
    return keys <= this.#table.entriesMax;
  }

  get(key: Uint8Array): Head | undefined {
    if (this.#table.isNone) return undefined;
    this.#hash.take(key);
    if (!this.#table.find(this.#hash)) return undefined;
    const { first: revision, second: deadline, word: checksum, size } = this.#table;
    if (revision === 0) return ABSENT;
    return { revision, expiresAtMs: Number.isNaN(deadline) ? undefined : deadline, checksum, size };
  }

  set(key: Uint8Array, head: Head): void {
    if (this.#table.isNone) return;
    this.#hash.take(key);
    this.#table.set(
      this.#hash,
      head.revision,
      head.expiresAtMs ?? Number.NaN,
      head.checksum,
      head.size,
    );
    this.#noteChange();
  }

  delete(key: Uint8Array): void {
    if (this.#table.isNone) return;
    this.#hash.take(key);
    this.#table.delete(this.#hash);
    this.#noteChange();
  }

  /** Starts tracking changed keys. Call it when opening the view from which the cache is filled. */
  beginLearning(): void {
    this.#changed = new Set();
  }

  endLearning(): void {
    this.#changed = undefined;
  }

  /**
   * Stores the head that the view has for a key, unless the key has changed since, because a missing entry may have
   * been deleted or evicted. It evicts no other entry.
   */
  learn(key: Uint8Array, head: Head): void {
    if (this.#changed === undefined) return;
    this.#hash.take(key);
    if (this.#changed.has(shortName(this.#hash))) return;
    this.#table.add(
      this.#hash,
      head.revision,
      head.expiresAtMs ?? Number.NaN,
      head.checksum,
      head.size,
    );
  }

  #noteChange(): void {
    if (this.#changed === undefined) return;
    this.#changed.add(shortName(this.#hash));
    if (this.#changed.size > CHANGED_MAX) this.#changed = undefined;
  }
}

/** A 53-bit hash of a key. If two keys collide, one of them may not be cached, which is harmless. */
function shortName({ a, b }: HashWords): number {
  return a * 2 ** 21 + (b >>> 11);
}
