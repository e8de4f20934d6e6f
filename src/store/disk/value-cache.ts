import type { BudgetedCache } from '../../lib/index.ts';
import { KeyHash } from '../key-hash.ts';
import { ENTRY_BYTES, KeyTable } from '../key-table.ts';

/** The value of a key, unchanged from `revision` until now; `bytes` is undefined if the key is absent. */
export interface CachedValue {
  readonly revision: number;
  readonly bytes: Uint8Array | undefined;
}

/** The size of a block, whose values are forgotten together. */
const SLAB_BYTES_MAX = 1024 * 1024;
const SLABS_MIN = 16;
/** The share of the memory for the table that finds the values: one entry for 256 bytes. */
const TABLE_SHARE = ENTRY_BYTES / 256;
/** The header before each value: the four words of its key's hash, its capacity, and its length. */
const HEADER_BYTES = 24;
const NOTHING = -1;
/** The share of the newest blocks whose values are not moved when they are read. */
const YOUNG_SHARE = 3 / 4;
/** Values have some spare capacity, because a new value of a key usually has about the same length. */
const CAPACITY_STEP = 16;

/**
 * The newest values of the keys that were read most recently, so that a hot record is read from memory after it was
 * flushed to disk, even if it was written since. For each key, it holds the same as the tables, or nothing.
 *
 * Values are stored one after the other in large blocks of memory, which are used in rotation, so that a million of
 * them cost the garbage collector nothing.
 */
export class ValueCache implements BudgetedCache {
  readonly #hash: KeyHash;
  /** For each key the position of its value, and the revision. */
  #table: KeyTable;
  readonly #tableBytesMax: number;
  readonly #slabBytes: number;
  readonly #slabsMax: number;
  readonly #slabs: (Buffer | undefined)[] = [];
  /** How many bytes of each block are used. */
  readonly #ends: number[] = [];
  /** How many bytes of each block, and of all, belong to deleted keys. */
  #deleted = { byBlock: [] as number[], bytes: 0 };
  /** The running number of the current block. Positions are counted from it, so they never repeat. */
  #turn = 0;
  /** The running number of the oldest block that has values. */
  #oldest = 0;
  /** Whether blocks are being forgotten, so that values in use have to move. */
  #isFull = false;
  #used = 0;
  #writes = 0;
  #holdsAny = false;

  /** @param hash shared with the other tables that look up the same key, so that it is hashed once */
  constructor(bytesMax: number, hash = new KeyHash()) {
    this.#hash = hash;
    this.#tableBytesMax = bytesMax * TABLE_SHARE;
    this.#table = new KeyTable(this.#tableBytesMax);
    const bytes = bytesMax * (1 - TABLE_SHARE);
    this.#slabBytes = Math.min(SLAB_BYTES_MAX, Math.floor(bytes / SLABS_MIN));
    this.#slabsMax = this.#slabBytes === 0 ? 0 : Math.floor(bytes / this.#slabBytes);
  }

  /** A counter that increases with each write of any key. */
  get writes(): number {
    return this.#writes;
  }

  get bytes(): number {
    if (!this.#holdsAny) return 0;
    return this.#table.bytes + (this.#turn - this.#oldest + 1) * this.#slabBytes;
  }

  /** Frees the oldest block. */
  shrink(): void {
    if (this.#oldest === this.#turn) this.clear();
    else this.#slabs[this.#forgetOldest()] = undefined;
  }

  clear(): void {
    if (!this.#holdsAny) return;
    this.#table = new KeyTable(this.#tableBytesMax);
    this.#slabs.length = 0;
    this.#deleted = { byBlock: [], bytes: 0 };
    this.#oldest = this.#turn;
    this.#used = 0;
    this.#holdsAny = false;
    this.#isFull = false;
  }

  get(text: string): CachedValue | undefined {
    if (!this.#holdsAny) return undefined;
    this.#hash.takeText(text);
    if (!this.#table.find(this.#hash)) return undefined;
    const { first: position, second: revision } = this.#table;
    const bytes = this.#read(position);
    // A value that is still in use shortly before its block is reused moves to the newest block.
    const count = this.#turn - this.#oldest + 1;
    const isFull = this.#isFull || count === this.#slabsMax;
    const turns = this.#turn - Math.floor(position / this.#slabBytes);
    if (isFull && turns > count * YOUNG_SHARE) this.#append(revision, bytes);
    return { revision, bytes };
  }

  /**
   * Updates a key that is in the cache. Other keys are not added, because most written keys are never read again, on
   * followers none, and they would only displace those that are.
   */
  write(text: string, revision: number, bytes: Uint8Array | undefined): void {
    this.#writes++;
    if (!this.#holdsAny) return;
    this.#hash.takeText(text);
    if (!this.#table.find(this.#hash)) return;
    const { first: position } = this.#table;
    const { slab, at } = this.#at(position);
    const capacity = slab.readInt32LE(at + 16);
    if (bytes === undefined) this.#delete(position, capacity);
    else if (bytes.length > capacity) this.#append(revision, bytes);
    else {
      writeValue(slab, at, bytes);
      this.#table.set(this.#hash, position, revision);
    }
  }

  /** Caches a value that a view of `revision` has read. The key must not have been written since. */
  cacheRead(text: string, revision: number, bytes: Uint8Array | undefined): void {
    if (this.#slabsMax === 0) return;
    this.#hash.takeText(text);
    this.#append(revision, bytes);
  }

  /**
   * Forgets the last hashed key. The cache shrinks while half of it is deleted, because records that are read once
   * before their removal, such as expired tokens, would otherwise fill it to its limit.
   */
  #delete(position: number, capacity: number): void {
    this.#table.delete(this.#hash);
    const deleted = this.#deleted;
    const index = this.#indexOf(position);
    deleted.byBlock[index] = (deleted.byBlock[index] ?? 0) + HEADER_BYTES + capacity;
    deleted.bytes += HEADER_BYTES + capacity;
    const olderBlocks = this.#turn - this.#oldest;
    if (olderBlocks > 0 && 2 * deleted.bytes > (olderBlocks + 1) * this.#slabBytes) this.shrink();
  }

  /** Appends the value of the last hashed key after all others. */
  #append(revision: number, bytes: Uint8Array | undefined): void {
    const capacity = Math.ceil((bytes?.length ?? 0) / CAPACITY_STEP) * CAPACITY_STEP;
    const size = HEADER_BYTES + capacity;
    if (size * 2 > this.#slabBytes) {
      this.#table.delete(this.#hash);
      return;
    }
    if (this.#used + size > this.#slabBytes) this.#beginSlab();
    const at = this.#used;
    const position = this.#turn * this.#slabBytes + at;
    const { slab } = this.#at(position);
    const { a, b, c, d } = this.#hash;
    slab.writeInt32LE(a, at);
    slab.writeInt32LE(b, at + 4);
    slab.writeInt32LE(c, at + 8);
    slab.writeInt32LE(d, at + 12);
    slab.writeInt32LE(capacity, at + 16);
    writeValue(slab, at, bytes);
    this.#used += size;
    this.#holdsAny = true;
    this.#table.set(this.#hash, position, revision);
  }

  /** Continues in the next block. If all are in use, that is the oldest. */
  #beginSlab(): void {
    this.#ends[this.#turn % this.#slabsMax] = this.#used;
    this.#turn++;
    this.#used = 0;
    if (this.#turn - this.#oldest === this.#slabsMax) this.#forgetOldest();
  }

  /** Forgets everything in the oldest block. @returns its index */
  #forgetOldest(): number {
    const index = this.#oldest % this.#slabsMax;
    const first = this.#oldest++ * this.#slabBytes;
    this.#isFull = true;
    this.#deleted.bytes -= this.#deleted.byBlock[index] ?? 0;
    this.#deleted.byBlock[index] = 0;
    const { slab } = this.#at(first);
    const last = this.#ends[index] ?? 0;
    for (let at = 0; at < last; at += HEADER_BYTES + slab.readInt32LE(at + 16)) {
      const key = {
        a: slab.readInt32LE(at),
        b: slab.readInt32LE(at + 4),
        c: slab.readInt32LE(at + 8),
        d: slab.readInt32LE(at + 12),
      };
      // The key is removed only if its value has not moved to another block since.
      if (this.#table.find(key) && this.#table.first === first + at) this.#table.delete(key);
    }
    return index;
  }

  /** Copies a cached value, because its block will be overwritten. */
  #read(position: number): Buffer | undefined {
    const { slab, at } = this.#at(position);
    const length = slab.readInt32LE(at + 20);
    if (length === NOTHING) return undefined;
    const bytes = Buffer.allocUnsafe(length);
    slab.copy(bytes, 0, at + HEADER_BYTES, at + HEADER_BYTES + length);
    return bytes;
  }

  #indexOf(position: number): number {
    return Math.floor(position / this.#slabBytes) % this.#slabsMax;
  }

  #at(position: number): { readonly slab: Buffer; readonly at: number } {
    const number = this.#indexOf(position);
    this.#slabs[number] ??= Buffer.allocUnsafeSlow(this.#slabBytes);
    return { slab: this.#slabs[number], at: position % this.#slabBytes };
  }
}

/** Writes the length and the bytes of an entry that begins at `at`. */
function writeValue(slab: Buffer, at: number, bytes: Uint8Array | undefined): void {
  slab.writeInt32LE(bytes?.length ?? NOTHING, at + 20);
  if (bytes !== undefined) slab.set(bytes, at + HEADER_BYTES);
}
