import type { LogIndex } from './message.ts';

/**
 * Payload bytes that this leader appended and has not applied, because they wait for a majority, for its own disk, or
 * for its state. If only the majority counted, a leader with the slowest disk would accept more and more entries that
 * it has only in memory. The count is exact, so it returns to zero when everything is applied, and never refuses
 * proposals permanently (etcd raft a370b6f).
 */
export class UnappliedBytes {
  readonly #bytesMax: number;
  #batches: { readonly last: LogIndex; readonly bytes: number }[] = [];
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether a batch fits the limit. A larger one is accepted if nothing is outstanding, or it never could be. */
  hasCapacityFor(bytes: number): boolean {
    return this.#bytes === 0 || bytes === 0 || this.#bytes + bytes <= this.#bytesMax;
  }

  add(last: LogIndex, bytes: number): void {
    if (bytes === 0) return;
    this.#batches.push({ last, bytes });
    this.#bytes += bytes;
  }

  applied(index: LogIndex): void {
    let done = 0;
    for (const batch of this.#batches) {
      if (batch.last > index) break;
      done += 1;
      this.#bytes -= batch.bytes;
    }
    if (done > 0) this.#batches.splice(0, done);
  }

  clear(): void {
    this.#batches = [];
    this.#bytes = 0;
  }
}
