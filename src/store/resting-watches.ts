import { latin1Text } from '../lib/index.ts';

/** The watches that wait for a change below their prefix. A write costs one lookup for each length of prefix. */
export class RestingWatches {
  readonly #byLength = new Map<number, Map<string, Set<() => void>>>();

  get isEmpty(): boolean {
    return this.#byLength.size === 0;
  }

  /** @param onEnd runs once, when the rest ends for any reason. @returns a function that ends it. */
  add(prefix: Uint8Array, onEnd: () => void): () => void {
    const text = latin1Text(prefix);
    const byPrefix = this.#byLength.get(prefix.length) ?? new Map<string, Set<() => void>>();
    const same = byPrefix.get(text) ?? new Set();
    const end = () => {
      if (!same.delete(end)) return;
      if (same.size === 0) byPrefix.delete(text);
      if (byPrefix.size === 0) this.#byLength.delete(prefix.length);
      onEnd();
    };
    this.#byLength.set(prefix.length, byPrefix.set(text, same.add(end)));
    return end;
  }

  wakeFor(key: Uint8Array): void {
    for (const [length, byPrefix] of this.#byLength)
      for (const end of byPrefix.get(latin1Text(key.subarray(0, length))) ?? []) end();
  }

  wakeAll(): void {
    for (const byPrefix of this.#byLength.values())
      for (const same of byPrefix.values()) for (const end of same) end();
  }
}
