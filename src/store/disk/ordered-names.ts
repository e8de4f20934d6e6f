import { partitionPoint } from '../../lib/index.ts';

/** Names added since the last sort are searched one by one, up to this share of all. */
const UNORDERED_SHARE = 1 / 8;
const UNORDERED_MIN = 512;

/** The number of names sorted at a time, which takes some milliseconds. */
const ORDERED_AT_ONCE = 4_096;

/**
 * Sorts names by code units. A hundred thousand take a fifth of a second, so it yields after each step, and the caller
 * can let other work run in between.
 */
export function* inOrder(names: readonly string[]): Generator<void, string[]> {
  const runs: string[][] = [];
  for (let at = 0; at < names.length; at += ORDERED_AT_ONCE) {
    if (at > 0) yield;
    runs.push(names.slice(at, at + ORDERED_AT_ONCE).sort());
  }
  for (;;) {
    const [one = [], two] = runs.splice(0, 2);
    if (two === undefined) return one;
    yield;
    // The built-in sort merges sorted runs, which takes only one comparison per name.
    runs.push(one.concat(two).sort());
  }
}

/** A growing set of names that can be read by range. */
export class OrderedNames {
  /** All names. The first `#orderedCount` are sorted. */
  readonly #names: string[];
  #orderedCount: number;

  /** @param names sorted; the caller must not use the array afterwards. */
  constructor(names: string[]) {
    this.#names = names;
    this.#orderedCount = names.length;
  }

  /** Adds a name, which must not be in the set yet. */
  add(name: string): void {
    this.#names.push(name);
  }

  /** The names in `[start, end)`, by code units; unordered. */
  between(start: string, end: string): readonly string[] {
    const unordered = this.#names.length - this.#orderedCount;
    if (unordered > Math.max(UNORDERED_MIN, this.#orderedCount * UNORDERED_SHARE)) this.#order();
    const found = this.#names.slice(this.#firstFrom(start), this.#firstFrom(end));
    for (let at = this.#orderedCount; at < this.#names.length; at++) {
      const name = this.#names[at];
      if (name !== undefined && name >= start && name < end) found.push(name);
    }
    return found;
  }

  /** Sorts all names. This is fast, because most are sorted already. */
  #order(): void {
    this.#names.sort();
    this.#orderedCount = this.#names.length;
  }

  /** The index of the first sorted name that is not below `bound`. */
  #firstFrom(bound: string): number {
    return partitionPoint(0, this.#orderedCount, (at) => (this.#names[at] ?? '') < bound);
  }
}
