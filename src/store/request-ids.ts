import type { HashWords } from './key-table.ts';
import { SpentIds } from './spent-ids.ts';

const WORDS = 4;
const CAPACITY_MIN = 1024;

/**
 * Maps a request id to the revision at which it was applied, and to the block of the history with its record.
 *
 * A starting node adds 100,000 of them before it answers any request. So they are stored in a few long arrays, by a
 * 128-bit hash (see `KeyHash`), without any objects to create or to collect. Forgotten ids are still known as spent.
 */
export class RequestIds {
  readonly #spent: SpentIds;
  readonly #hash;
  /** The number of slots: always a power of two, and at least a third of them are free. */
  #capacity: number;
  #hashes: Int32Array;
  /** For each slot the revision, 0 if it is free; and the block. */
  #revisions: Float64Array;
  #blocks: Float64Array;
  #taken = 0;
  /** Revisions at or below this are forgotten. */
  #forgotten = 0;

  /** @param expected the number of ids that will be added soon */
  constructor(expected = 0, spent = new SpentIds()) {
    this.#spent = spent;
    this.#hash = spent.hash;
    this.#capacity = capacityFor(expected);
    this.#hashes = new Int32Array(WORDS * this.#capacity);
    this.#revisions = new Float64Array(this.#capacity);
    this.#blocks = new Float64Array(this.#capacity);
  }

  find(requestId: Uint8Array): { readonly revision: number; readonly block: number } | undefined {
    this.#hash.take(requestId);
    const at = this.#slotOf(this.#hash);
    const revision = this.#revisions[at] ?? 0;
    return revision > this.#forgotten ? { revision, block: this.#blocks[at] ?? 0 } : undefined;
  }

  set(requestId: Uint8Array, revision: number, block: number): void {
    if (this.#taken * 3 >= this.#capacity * 2) this.#resize();
    this.#hash.take(requestId);
    this.#put(this.#hash, revision, block);
  }

  /** Forgets the requests that were applied up to `revision`. */
  forget(revision: number): void {
    this.#forgotten = Math.max(this.#forgotten, revision);
  }

  /** Whether a request with this id is so old that `find` has forgotten it. */
  isSpent(requestId: Uint8Array): boolean {
    this.#hash.take(requestId);
    const revision = this.#revisions[this.#slotOf(this.#hash)] ?? 0;
    return revision === 0 ? this.#spent.has(this.#hash) : revision <= this.#forgotten;
  }

  /** Marks all ids as spent, because another instance replaces this one. */
  spendAll(): void {
    this.forget(Number.POSITIVE_INFINITY);
    this.#resize();
  }

  #put(hash: HashWords, revision: number, block: number): void {
    const at = this.#slotOf(hash);
    if (this.#revisions[at] === 0) this.#taken++;
    this.#hashes[at * WORDS] = hash.a;
    this.#hashes[at * WORDS + 1] = hash.b;
    this.#hashes[at * WORDS + 2] = hash.c;
    this.#hashes[at * WORDS + 3] = hash.d;
    this.#revisions[at] = revision;
    this.#blocks[at] = block;
  }

  /** The slot of the id, or the free one where it would go. */
  #slotOf({ a, b, c, d }: HashWords): number {
    const hashes = this.#hashes;
    for (let at = a & (this.#capacity - 1); ; at = (at + 1) & (this.#capacity - 1)) {
      if (this.#revisions[at] === 0) return at;
      const word = at * WORDS;
      if (hashes[word] !== a || hashes[word + 1] !== b) continue;
      if (hashes[word + 2] === c && hashes[word + 3] === d) return at;
    }
  }

  /** Moves the remembered ids into new arrays, and fills at most half of them. */
  #resize(): void {
    const [hashes, revisions, blocks] = [this.#hashes, this.#revisions, this.#blocks];
    let count = 0;
    for (let at = 0; at < revisions.length; at++) if (this.#counts(revisions, at)) count++;
    this.#capacity = capacityFor(count);
    this.#hashes = new Int32Array(WORDS * this.#capacity);
    this.#revisions = new Float64Array(this.#capacity);
    this.#blocks = new Float64Array(this.#capacity);
    this.#taken = 0;
    const hash = { a: 0, b: 0, c: 0, d: 0 };
    for (let at = 0; at < revisions.length; at++) {
      if (revisions[at] === 0) continue;
      hash.a = hashes[at * WORDS] ?? 0;
      hash.b = hashes[at * WORDS + 1] ?? 0;
      if (!this.#counts(revisions, at)) {
        this.#spent.add(hash);
        continue;
      }
      hash.c = hashes[at * WORDS + 2] ?? 0;
      hash.d = hashes[at * WORDS + 3] ?? 0;
      this.#put(hash, revisions[at] ?? 0, blocks[at] ?? 0);
    }
  }

  #counts(revisions: Float64Array, at: number): boolean {
    return (revisions[at] ?? 0) > this.#forgotten;
  }
}

function capacityFor(count: number): number {
  return Math.max(CAPACITY_MIN, 2 ** Math.ceil(Math.log2(2 * count)));
}
