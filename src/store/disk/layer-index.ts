import type { HashWords } from '../key-table.ts';

/** The share of used slots at which their number is doubled. */
const LOAD_MAX = 1 / 2;
const SLOTS_MIN = 64;
const WORDS = 4;

/**
 * Maps the hash of a key to a position (open addressing with linear probing; Knuth, volume 3, 6.4). Entries are never
 * removed, and it needs no object for each key. Two keys collide only if all 128 bits are equal, see `KeyHash`.
 */
export class LayerIndex {
  /** The number of a key plus one, 0 for a free slot. */
  #slots = new Int32Array(SLOTS_MIN);
  /** The four hash words of each key, indexed by the key's number. */
  #words = new Int32Array(SLOTS_MIN * LOAD_MAX * WORDS);
  #positions = new Float64Array(SLOTS_MIN * LOAD_MAX);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Looks up a key by its hash. @returns the number of the key, -1 if it is missing */
  find({ a, b, c, d }: HashWords): number {
    const [slots, words] = [this.#slots, this.#words];
    const mask = slots.length - 1;
    for (let slot = a & mask; ; slot = (slot + 1) & mask) {
      const number = (slots[slot] ?? 0) - 1;
      if (number < 0) return -1;
      const at = number * WORDS;
      if (words[at] !== a || words[at + 1] !== b) continue;
      if (words[at + 2] === c && words[at + 3] === d) return number;
    }
  }

  positionAt(number: number): number {
    return this.#positions[number] ?? 0;
  }

  move(number: number, position: number): void {
    this.#positions[number] = position;
  }

  /** Adds a key that is not in the index yet. */
  add({ a, b, c, d }: HashWords, position: number): void {
    if (this.#count === this.#positions.length) this.#grow();
    const number = this.#count++;
    this.#words.set([a, b, c, d], number * WORDS);
    this.#positions[number] = position;
    this.#take(a, number);
  }

  /** The positions, in the order in which their keys were added. */
  positions(): Float64Array {
    return this.#positions.subarray(0, this.#count);
  }

  #take(a: number, number: number): void {
    const mask = this.#slots.length - 1;
    let slot = a & mask;
    while (this.#slots[slot] !== 0) slot = (slot + 1) & mask;
    this.#slots[slot] = number + 1;
  }

  #grow(): void {
    const [words, positions] = [this.#words, this.#positions];
    this.#slots = new Int32Array(this.#slots.length * 2);
    this.#words = new Int32Array(words.length * 2);
    this.#words.set(words);
    this.#positions = new Float64Array(positions.length * 2);
    this.#positions.set(positions);
    for (let number = 0; number < this.#count; number++)
      this.#take(words[number * WORDS] ?? 0, number);
  }
}
