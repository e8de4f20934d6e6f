import {
  type Cancellation,
  type Deferred,
  deferred,
  memoryBudget,
  StrongroomError,
} from '../../lib/index.ts';
import type { Entry, LogIndex } from '../../raft/index.ts';
import { raceAbort } from '../shared-round.ts';
import type { EntrySource } from './entry-source.ts';

const BYTES_MAX = 32 * 1024 * 1024;
const ENTRY_OVERHEAD_BYTES = 100;
const BATCH_ENTRIES = 512;
const SLACK = 4096;

/** The last entries that this replica received, for other replicas that follow it. */
export class RecentEntries implements EntrySource {
  /** Entries before `#first` are dropped, and removed from time to time. */
  #entries: (Entry | undefined)[] = [];
  #first = 0;
  #bytes = 0;
  /** The index of the first available entry, or of the next one. */
  #firstIndex: number;
  #changed: Deferred<void> = deferred();

  constructor(applied: number) {
    this.#firstIndex = applied + 1;
  }

  get commitIndex(): number {
    return this.#firstIndex + this.#count - 1;
  }

  push(entries: readonly Entry[]): void {
    for (const entry of entries) {
      this.#entries.push(entry);
      this.#bytes += entry.data.length + ENTRY_OVERHEAD_BYTES;
    }
    const bytesMax = memoryBudget.scaled(BYTES_MAX);
    while (this.#bytes > bytesMax && this.#count > 0) {
      const dropped = this.#entries[this.#first];
      this.#bytes -= (dropped?.data.length ?? 0) + ENTRY_OVERHEAD_BYTES;
      this.#entries[this.#first++] = undefined;
      this.#firstIndex++;
    }
    if (this.#first > SLACK) {
      this.#entries.splice(0, this.#first);
      this.#first = 0;
    }
    this.#wake();
  }

  /** Drops all entries, because a snapshot was installed and they do not connect to it. */
  reset(applied: number): void {
    this.#entries = [];
    this.#first = 0;
    this.#bytes = 0;
    this.#firstIndex = applied + 1;
    this.#wake();
  }

  async *committedEntries(from: LogIndex, signal: Cancellation): AsyncGenerator<readonly Entry[]> {
    let next: number = from;
    while (!signal.aborted) {
      const changed = this.#changed.promise;
      if (next < this.#firstIndex) {
        throw new StrongroomError(
          'store.compacted',
          `Cannot feed from entry ${next}: this replica has entries from ${this.#firstIndex} on`,
        );
      }
      const at = this.#first + (next - this.#firstIndex);
      const batch = this.#entries
        .slice(at, at + BATCH_ENTRIES)
        .filter((entry) => entry !== undefined);
      if (batch.length > 0) {
        next += batch.length;
        yield batch;
      } else {
        await raceAbort(changed, signal).catch((error: unknown) => {
          if (!signal.aborted) throw error;
        });
      }
    }
  }

  get #count(): number {
    return this.#entries.length - this.#first;
  }

  #wake(): void {
    const { resolve } = this.#changed;
    this.#changed = deferred();
    resolve();
  }
}
