import { type CachePart, memoryBudget } from './memory-budget.ts';

/**
 * A cache of recently used entries, in two generations. When the young generation has filled half of the cache, it
 * becomes the old one, and a hit in the old one moves the entry to the young. So an entry survives at least `sizeMax` /
 * 2 other entries after its last use, and a hit costs one look-up (an exact order of use would cost a deletion and an
 * insertion).
 */
export class RecentCache<K, V> {
  readonly #halfSize: number;
  readonly #entryBytes: number;
  #young = new Map<K, V>();
  #old = new Map<K, V>();

  /**
   * @param budget makes the cache share the process's budget, which may empty it at any time. Leave it out if entries
   *   limit somebody, such as counts of failed logins.
   */
  constructor({
    sizeMax,
    budget,
  }: {
    readonly sizeMax: number;
    readonly budget?: { readonly part: CachePart; readonly entryBytes: number };
  }) {
    this.#halfSize = sizeMax / 2;
    this.#entryBytes = budget?.entryBytes ?? 0;
    if (budget !== undefined) memoryBudget.add(budget.part, this);
  }

  get bytes(): number {
    return (this.#young.size + this.#old.size) * this.#entryBytes;
  }

  get(key: K): V | undefined {
    const value = this.#young.get(key);
    if (value !== undefined) return value;
    const older = this.#old.get(key);
    if (older !== undefined) this.set(key, older);
    return older;
  }

  set(key: K, value: V): void {
    this.#young.set(key, value);
    if (this.#young.size > this.#halfSize) this.age();
  }

  /** Forgets entries that were not used since the last call. @returns whether any are left. */
  age(): boolean {
    this.#old = this.#young;
    this.#young = new Map();
    return this.#old.size > 0;
  }

  /** Forgets the oldest generation that has entries. */
  shrink(): void {
    if (this.#old.size === 0) this.age();
    this.age();
  }

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }
}
