/** A process with much work has full collections more often than this, and needs no further ones. */
const PAUSE_MS = 60_000;
/** Before a process gives memory back again, it must have grown by this much. */
export const GROWN_BYTES_MIN = 4 * 1024 * 1024;
/** A collection takes as long as the heap is large, so a large process must have grown by more. */
const GROWN_SHARE = 1 / 32;

/**
 * Finds out when a process with little work needs a full collection. V8 waits long, because the heap of such a
 * process grows slowly. Meanwhile, each dead object may hold a block of buffers.
 */
export class GarbageWatch {
  #collectedAtMs = 0;
  /** The least memory since the last full collection, whose effect shows a little later. */
  #leastBytes = Number.POSITIVE_INFINITY;

  /** Call it after each full collection. */
  collected(atMs: number): void {
    this.#collectedAtMs = atMs;
    this.#leastBytes = Number.POSITIVE_INFINITY;
  }

  /** @param bytes the memory of the process now */
  isDue(atMs: number, bytes: number): boolean {
    this.#leastBytes = Math.min(this.#leastBytes, bytes);
    const grownMin = Math.max(GROWN_BYTES_MIN, this.#leastBytes * GROWN_SHARE);
    return atMs - this.#collectedAtMs >= PAUSE_MS && bytes >= this.#leastBytes + grownMin;
  }
}
