/**
 * Counts the time that leaders have run, so that a clock with a wrong year purges nothing.
 *
 * A node adds its monotonic time since it first saw the stored count. That much time has really passed, whoever led
 * meanwhile, so a replaced leader or a lost disk can only make the count too low. Each restore begins a new era, and
 * each cluster has its own, so items that come from a snapshot or another cluster wait again.
 */
import { type Clock, hex, type Random } from '../../lib/index.ts';
import type { Store } from '../../store/index.ts';
import type { Wait } from '../records/deleted-item.ts';
import { SingleRecord } from '../records/single-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import type { StorageTransaction, StorageView } from '../storage/storage.ts';
import { RESTORED_RECORD, systemKey } from '../storage/system-record.ts';

const STORED_EVERY_MS = 10 * 60_000;
const ERA_BYTES = 8;

interface Count {
  readonly era: string;
  /** The revision of the restore after which the era began; 0: none. */
  readonly restoredAt: number;
  readonly ms: number;
  /** No item waits beyond this count, so an idle cluster stops writing. */
  readonly untilMs: number;
}

const stored = new SingleRecord<Count>('running-time');

export class RunningTime {
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #random: Random;
  #seen: { readonly count: Count; readonly atMs: number } | undefined;

  constructor(store: Store, clock: Clock, random: Random) {
    this.#store = store;
    this.#clock = clock;
    this.#random = random;
  }

  begin(storage: StorageTransaction, waitingMs: number): Wait {
    const count = this.#read(storage) ?? this.#newEra();
    const ms = this.#present(count);
    const endMs = ms + waitingMs;
    // Most deletions only read the count, so they don't conflict with each other.
    if (endMs > count.untilMs || ms - count.ms > waitingMs) {
      const untilMs = Math.max(count.untilMs, endMs + STORED_EVERY_MS);
      this.#write(storage, { ...count, ms, untilMs });
    }
    const purgeAtMs = this.#clock.wallMs() + waitingMs;
    return { waitingMs, purgeAtMs, runningEnd: { era: count.era, ms: endMs } };
  }

  /** The rest of a wait; undefined if it began in another era. */
  leftMs(storage: StorageView, { runningEnd }: Wait): number | undefined {
    const count = this.#read(storage);
    return count?.era === runningEnd.era ? runningEnd.ms - this.#present(count) : undefined;
  }

  /** Stores the count if that is due. The leader calls it regularly. */
  advance(storage: StorageTransaction): void {
    const count = this.#read(storage);
    if (count === undefined || count.ms >= count.untilMs) return;
    const ms = this.#present(count);
    if (ms - count.ms >= STORED_EVERY_MS) this.#write(storage, { ...count, ms });
  }

  #present(count: Count): number {
    const nowMs = this.#clock.monotonicMs();
    if (this.#seen?.count.era !== count.era || this.#seen.count.ms !== count.ms)
      this.#seen = { count, atMs: nowMs };
    return count.ms + Math.floor(nowMs - this.#seen.atMs);
  }

  #read(storage: StorageView): Count | undefined {
    const count = unlessDamaged(() => stored.read(storage));
    if (count === undefined || count === DAMAGED) return undefined;
    return count.restoredAt === this.#restoredAt() ? count : undefined;
  }

  #write(storage: StorageTransaction, count: Count): void {
    stored.put(storage, count);
    this.#seen = { count, atMs: this.#clock.monotonicMs() };
  }

  #newEra(): Count {
    const era = hex(this.#random.bytes(ERA_BYTES));
    return { era, restoredAt: this.#restoredAt(), ms: 0, untilMs: 0 };
  }

  #restoredAt(): number {
    using view = this.#store.view();
    return view.get(systemKey(RESTORED_RECORD))?.revision ?? 0;
  }
}
