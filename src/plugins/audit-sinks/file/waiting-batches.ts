import { type Deferred, deferred } from '../../../lib/index.ts';

/** The size at which a batch is full; further records go into the next write. */
const BATCH_CHARACTERS_MAX = 4 * 1024 * 1024;

export interface WaitingRecord {
  readonly type: string;
  readonly members: readonly string[];
}

/** Records that are written together, or rejected together, so they share one promise. */
export interface Batch {
  readonly records: readonly WaitingRecord[];
  readonly written: Deferred<void>;
}

interface OpenBatch extends Batch {
  readonly records: WaitingRecord[];
  characters: number;
}

/** Records that wait for the disk, in order. */
export class WaitingBatches {
  #batches: OpenBatch[] = [];
  #records = 0;

  get size(): number {
    return this.#records;
  }

  add(record: WaitingRecord, characters: number): Promise<void> {
    let batch = this.#batches.at(-1);
    if (batch === undefined || batch.characters >= BATCH_CHARACTERS_MAX) {
      batch = { records: [], written: deferred(), characters: 0 };
      this.#batches.push(batch);
    }
    batch.records.push(record);
    batch.characters += characters;
    this.#records++;
    return batch.written.promise;
  }

  /** Removes the oldest batch, which accepts no more records then. */
  take(): Batch | undefined {
    const batch = this.#batches.shift();
    this.#records -= batch?.records.length ?? 0;
    return batch;
  }

  takeAll(): readonly Batch[] {
    const batches = this.#batches;
    this.#batches = [];
    this.#records = 0;
    return batches;
  }
}
