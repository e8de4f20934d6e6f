import { ByteReader } from '../lib/index.ts';
import type { ByteQueue } from './byte-queue.ts';
import { decodeWrites, writesIn } from './codec/transaction-codec.ts';
import { settleWrites } from './settle-writes.ts';
import type { Revision } from './transaction.ts';
import type { WatchEvent } from './view.ts';

/** The approximate size of an event in addition to its key and value. */
export const EVENT_BYTES = 64;

/**
 * The changes of one applied transaction, for watchers. The events are created from the entry only when they are
 * needed, because most entries have no watchers, and a hundred thousand small objects that live for seconds would
 * dominate garbage collection.
 */
export class EntryEvents {
  readonly revision: number;
  readonly count: number;
  /** The encoded writes. Watchers need neither the reads nor the receipt. */
  #data: Uint8Array;
  /** Ordinals of the deletes that found no record, and so have no event; in order. */
  readonly #silent: readonly number[];
  #events: readonly WatchEvent[] | undefined;

  /** @param data the entry's data. It is referenced, with any memory that it shares, until `storeIn` is called. */
  constructor(
    revision: number,
    data: Uint8Array,
    shown: { readonly events: number; readonly silentDeletes: readonly number[] },
  ) {
    this.revision = revision;
    this.count = shown.events;
    this.#data = writesIn(data);
    this.#silent = shown.silentDeletes;
  }

  /** The approximate memory of the events, including the writes. */
  get bytes(): number {
    return EVENT_BYTES * this.count + this.#data.length;
  }

  /** Stores a copy of the data as the newest in `queue`. Once the queue releases it, the events must not be used. */
  storeIn(queue: ByteQueue): void {
    this.#data = queue.push(this.#data);
  }

  /** One event per key: first the deletes, then the puts. Keys deleted by ranges are not included. */
  get events(): readonly WatchEvent[] {
    this.#events ??= this.#recall();
    return this.#events;
  }

  #recall(): readonly WatchEvent[] {
    const revision = this.revision as Revision;
    const { deletes, puts } = settleWrites(decodeWrites(new ByteReader(this.#data)));
    const events: WatchEvent[] = [];
    let silent = 0;
    for (const [ordinal, { write }] of deletes.entries()) {
      if (this.#silent[silent] === ordinal) silent++;
      else events.push({ kind: 'delete', key: write.key, revision });
    }
    for (const { write } of puts) {
      events.push({ kind: 'put', key: write.key, value: write.value, revision });
    }
    return events;
  }
}
