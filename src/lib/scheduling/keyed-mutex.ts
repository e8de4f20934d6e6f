/** One holder per key at a time, in order of arrival. A key that nobody holds uses no memory. */
export class KeyedMutex {
  /** The queue of each key that is held. */
  readonly #waiting = new Map<string, (() => void)[] | undefined>();

  /** Runs `task` alone for `key`. Its result or error is passed on, and both release the key. */
  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const turn = this.acquire(key);
    if (turn !== undefined) await turn;
    try {
      return await task();
    } finally {
      this.release(key);
    }
  }

  /** Locks the key, which the caller must release. Returns a promise to await if somebody else holds it. */
  acquire(key: string): Promise<void> | undefined {
    if (!this.#waiting.has(key)) {
      this.#waiting.set(key, undefined);
      return undefined;
    }
    const waiting = this.#waiting.get(key) ?? [];
    this.#waiting.set(key, waiting);
    return new Promise((resolve) => waiting.push(resolve));
  }

  /** Releases the key. Only its holder may call this, and only once. */
  release(key: string): void {
    const next = this.#waiting.get(key)?.shift();
    if (next === undefined) this.#waiting.delete(key);
    else next();
  }
}
