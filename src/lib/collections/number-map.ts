/** The initial number of slots. The number is always a power of two, and at least twice that of the entries. */
const SLOTS_MIN = 32;
/** The multiplier of Fibonacci hashing, which spreads evenly spaced keys over the slots (Knuth, 6.4). */
const GOLDEN = 0x9e3779b1;

/**
 * Objects by number, for entries that last as long as one request: a `Map` that leaves no garbage behind. After a
 * number of removals, V8 gives a `Map` a new table, and the old one keeps pointing to it. Once an old table has
 * outlived a full collection, minor collections treat all later tables as alive, with every request that was ever in
 * them, and copy them: an eighth of the cost of a read.
 */
export class NumberMap<T extends object> {
  #keys = new Float64Array(SLOTS_MIN);
  /** The value in each slot; undefined if it is free. An entry whose slot is taken goes into the next free one. */
  #values: (T | undefined)[] = emptySlots(SLOTS_MIN);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  has(key: number): boolean {
    return this.get(key) !== undefined;
  }

  get(key: number): T | undefined {
    return this.#values[this.#slotOf(key)];
  }

  set(key: number, value: T): void {
    const slot = this.#slotOf(key);
    const isNew = this.#values[slot] === undefined;
    this.#keys[slot] = key;
    this.#values[slot] = value;
    if (isNew && ++this.#size * 2 > this.#values.length) this.#grow();
  }

  delete(key: number): boolean {
    let free = this.#slotOf(key);
    if (this.#values[free] === undefined) return false;
    this.#size--;
    const last = this.#values.length - 1;
    // Entries that were displaced from this slot move up, because a look-up stops at the first gap.
    for (let at = (free + 1) & last; ; at = (at + 1) & last) {
      const value = this.#values[at];
      if (value === undefined) break;
      const other = this.#keys[at] ?? 0;
      const wayFromHome = (at - this.#homeOf(other)) & last;
      if (wayFromHome < ((at - free) & last)) continue;
      this.#keys[free] = other;
      this.#values[free] = value;
      free = at;
    }
    this.#values[free] = undefined;
    return true;
  }

  clear(): void {
    this.#keys = new Float64Array(SLOTS_MIN);
    this.#values = emptySlots(SLOTS_MIN);
    this.#size = 0;
  }

  /** Returns a copy of the entries, sorted by key. */
  entries(): readonly (readonly [number, T])[] {
    const found: [number, T][] = [];
    for (const [slot, value] of this.#values.entries())
      if (value !== undefined) found.push([this.#keys[slot] ?? 0, value]);
    return found.sort(([a], [b]) => a - b);
  }

  /** Returns the values, sorted by key. */
  values(): readonly T[] {
    return this.entries().map(([, value]) => value);
  }

  /** The slot that `key` is in, or would be in. */
  #slotOf(key: number): number {
    const last = this.#values.length - 1;
    let slot = this.#homeOf(key);
    while (this.#values[slot] !== undefined && this.#keys[slot] !== key) slot = (slot + 1) & last;
    return slot;
  }

  #homeOf(key: number): number {
    // Mixes both halves of a key that has more than 32 bits.
    const spread = Math.imul(key ^ (key / 2 ** 32), GOLDEN);
    return (spread ^ (spread >>> 16)) & (this.#values.length - 1);
  }

  #grow(): void {
    const before = this.entries();
    this.#keys = new Float64Array(this.#values.length * 2);
    this.#values = emptySlots(this.#keys.length);
    this.#size = 0;
    for (const [key, value] of before) this.set(key, value);
  }
}

function emptySlots(count: number): undefined[] {
  return Array.from({ length: count }, () => undefined);
}
