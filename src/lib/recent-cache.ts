/**
 * A cache of recently used entries, in two generations. When the young generation has filled half of the cache, it
 * becomes the old one, and a hit in the old one moves the entry to the young. So an entry survives at least `sizeMax` /
 * 2 other entries after its last use, and a hit costs one look-up (an exact order of use would cost a deletion and an
 * insertion).
 */
export class RecentCache<K, V> {
  readonly #halfSize: number;
  #young = new Map<K, V>();
  #old = new Map<K, V>();

  constructor({ sizeMax }: { readonly sizeMax: number }) {
    this.#halfSize = sizeMax / 2;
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

  clear(): void {
    this.#young.clear();
    this.#old.clear();
  }
}
