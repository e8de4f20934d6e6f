/** The hash of a key, see `KeyHash`. */
export interface HashWords {
  readonly a: number;
  readonly b: number;
  readonly c: number;
  readonly d: number;
}

/** The size of one entry: three words of its key's hash, two numbers and two words. The hash's fourth word selects the shard. */
export const ENTRY_BYTES = 36;
/** The words of an entry. */
const MARKS = 5;
/** The number of adjacent slots in which a key can be. */
const WAYS = 8;
/** The number of shards. Each grows in a millisecond or two, while one table would stop the node for 100 ms. */
const SHARDS = 512;

/**
 * A hash table with two numbers and two 32-bit words for each key, without objects for the garbage collector. When it is
 * full, a new entry evicts an arbitrary one.
 */
export class KeyTable {
  readonly #shards: readonly Shard[];
  readonly entriesMax: number;
  /** The numbers of the last key that `find` found. */
  first = 0;
  second = 0;
  word = 0;
  size = 0;
  readonly #grown = { bytes: 0 };

  constructor(bytesMax: number) {
    const bucketsMax = Math.floor(bytesMax / (WAYS * ENTRY_BYTES));
    this.entriesMax = bucketsMax * WAYS;
    const shards = bucketsMax < SHARDS ? Math.min(1, bucketsMax) : SHARDS;
    this.#shards = Array.from(
      { length: shards },
      () => new Shard(bucketsMax / shards, this.#grown),
    );
  }

  /** The memory by which the table has grown. */
  get bytes(): number {
    return this.#grown.bytes;
  }

  /** Whether the table has no capacity at all. */
  get isNone(): boolean {
    return this.#shards.length === 0;
  }

  /** Looks a key up; if found, its numbers are in `first`, `second`, `word` and `size`. */
  find(key: HashWords): boolean {
    const shard = this.#shardOf(key);
    const at = shard?.find(key) ?? -1;
    if (shard === undefined || at < 0) return false;
    this.first = shard.firstAt(at);
    this.second = shard.secondAt(at);
    this.word = shard.wordAt(at);
    this.size = shard.sizeAt(at);
    return true;
  }

  /** Stores the numbers for a key. @param first must not be negative */
  set(key: HashWords, first: number, second: number, word = 0, size = 0): void {
    this.#shardOf(key)?.set(key, first, second, word, size);
  }

  /** Adds a missing entry if a slot is free. */
  add(key: HashWords, first: number, second: number, word = 0, size = 0): void {
    this.#shardOf(key)?.add(key, first, second, word, size);
  }

  delete(key: HashWords): void {
    this.#shardOf(key)?.delete(key);
  }

  #shardOf(key: HashWords): Shard | undefined {
    return this.#shards[key.d & (this.#shards.length - 1)];
  }
}

/** A hash table with a fixed number of slots per bucket. */
class Shard {
  readonly #bucketsMax: number;
  readonly #grown: { bytes: number };
  #buckets = 1;
  #count = 0;
  /** For each entry three words of its hash, and its own two. */
  #marks = new Int32Array(WAYS * MARKS);
  /** For each entry its first number plus one, 0 for an empty slot; then its second number. */
  #numbers = new Float64Array(WAYS * 2);

  /** @param grown counts the growth of all shards */
  constructor(bucketsMax: number, grown: { bytes: number }) {
    this.#grown = grown;
    this.#bucketsMax = bucketsMax;
  }

  /** Looks up a key in this shard. @returns the slot of the entry, -1 if there is none */
  find({ a, b, c }: HashWords): number {
    const marks = this.#marks;
    const first = (a & (this.#buckets - 1)) * WAYS;
    for (let at = first; at < first + WAYS; at++) {
      const mark = at * MARKS;
      if (marks[mark] !== a || marks[mark + 1] !== b || marks[mark + 2] !== c) continue;
      if (this.#numbers[at * 2] !== 0) return at;
    }
    return -1;
  }

  firstAt(at: number): number {
    return (this.#numbers[at * 2] ?? 0) - 1;
  }

  wordAt(at: number): number {
    return (this.#marks[at * MARKS + 3] ?? 0) >>> 0;
  }

  sizeAt(at: number): number {
    return this.#marks[at * MARKS + 4] ?? 0;
  }

  secondAt(at: number): number {
    return this.#numbers[at * 2 + 1] ?? 0;
  }

  set(key: HashWords, first: number, second: number, word: number, size: number): void {
    const found = this.find(key);
    this.#write(found < 0 ? this.#slotFor(key.a, key.c) : found, key, first, second, word, size);
  }

  add(key: HashWords, first: number, second: number, word: number, size: number): void {
    if (this.find(key) >= 0) return;
    this.#growWhenFull();
    const at = this.#freeSlot(key.a);
    if (at >= 0) this.#write(at, key, first, second, word, size);
  }

  delete(key: HashWords): void {
    const at = this.find(key);
    if (at < 0) return;
    this.#numbers[at * 2] = 0;
    this.#count -= 1;
  }

  #write(
    at: number,
    { a, b, c }: HashWords,
    first: number,
    second: number,
    word: number,
    size: number,
  ): void {
    this.#marks[at * MARKS] = a;
    this.#marks[at * MARKS + 1] = b;
    this.#marks[at * MARKS + 2] = c;
    this.#marks[at * MARKS + 3] = word;
    this.#marks[at * MARKS + 4] = size;
    this.#numbers[at * 2] = first + 1;
    this.#numbers[at * 2 + 1] = second;
  }

  /** Finds a slot for a new entry. @param chance selects the entry to replace if no slot is free */
  #slotFor(a: number, chance: number): number {
    this.#growWhenFull();
    const free = this.#freeSlot(a);
    return free < 0 ? (a & (this.#buckets - 1)) * WAYS + (chance & (WAYS - 1)) : free;
  }

  /** Takes a free slot in the key's bucket. @returns -1 if there is none */
  #freeSlot(a: number): number {
    const first = (a & (this.#buckets - 1)) * WAYS;
    for (let at = first; at < first + WAYS; at++) {
      if (this.#numbers[at * 2] !== 0) continue;
      this.#count += 1;
      return at;
    }
    return -1;
  }

  #growWhenFull(): void {
    const isFull = this.#count * 2 >= this.#buckets * WAYS;
    if (isFull && this.#buckets * 2 <= this.#bucketsMax) this.#grow();
  }

  #grow(): void {
    const [marks, numbers] = [this.#marks, this.#numbers];
    this.#grown.bytes += this.#buckets * WAYS * ENTRY_BYTES;
    this.#buckets *= 2;
    this.#count = 0;
    this.#marks = new Int32Array(this.#buckets * WAYS * MARKS);
    this.#numbers = new Float64Array(this.#buckets * WAYS * 2);
    for (let at = 0; at * 2 < numbers.length; at++) {
      if (numbers[at * 2] === 0) continue;
      const slot = this.#slotFor(marks[at * MARKS] ?? 0, marks[at * MARKS + 2] ?? 0);
      // Copies number by number, because `subarray` would allocate an object for each entry.
      for (let word = 0; word < MARKS; word++)
        this.#marks[slot * MARKS + word] = marks[at * MARKS + word] ?? 0;
      this.#numbers[slot * 2] = numbers[at * 2] ?? 0;
      this.#numbers[slot * 2 + 1] = numbers[at * 2 + 1] ?? 0;
    }
  }
}
