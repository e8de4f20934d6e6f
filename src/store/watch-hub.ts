import {
  type BudgetedCache,
  type Cancellation,
  type Clock,
  type Deferred,
  deferred,
  partitionPoint,
  StrongroomError,
} from '../lib/index.ts';
import { ByteQueue } from './byte-queue.ts';
import { EntryEvents, EVENT_BYTES } from './entry-events.ts';
import { RestingWatches } from './resting-watches.ts';
import type { Revision } from './transaction.ts';
import type { WatchEvent, WatchNeeds } from './view.ts';

export interface WatchWindow {
  readonly revisions: number;
  readonly bytes: number;
  /** How often a watch without events reports its progress. */
  readonly progressMs: number;
}

export const watchWindow: WatchWindow = {
  revisions: 20_000,
  bytes: 64 * 1024 * 1024,
  progressMs: 1000,
};

/** The newest changes stay if memory is short or the node is idle, so that an interrupted watch can continue. */
const RETAINED_BYTES_MIN = 2 * 1024 * 1024;
/** Revisions searched per turn of the event loop. */
const SCAN_SLICE = 1000;
/** A batch ends after the revision with which it reaches this many events. */
const BATCH_EVENTS = 256;

/** The changes of one revision. */
interface Moment {
  readonly revision: number;
  readonly bytes: number;
  /** The revision's events; undefined while the keys of a range delete are still being listed. */
  readonly events: readonly WatchEvent[] | undefined;
}

/** A running watch, or one that will be resumed. */
interface Reader {
  /** The last revision whose changes were all reported. */
  shown: number;
  readonly signal: Cancellation;
}

/**
 * The recent changes, for watchers. Watchers read this shared list at their own pace and have no queues of their own.
 * One that falls behind the window gets an error. The budget for caches only takes changes that no reader needs.
 */
export class WatchHub implements BudgetedCache {
  readonly #window: WatchWindow;
  readonly #clock: Clock;
  /** The changes by revision. Those before `#first` are dropped, and removed from time to time. */
  #moments: (Moment | undefined)[] = [];
  #first = 0;
  #bytes = 0;
  /** Holds the writes of the revisions that are stored as `EntryEvents`. */
  #data = new ByteQueue();
  /** Changes at or before this revision are no longer available. */
  #floor: number;
  #revision: number;
  readonly #readers = new Set<Reader>();
  readonly #resting = new RestingWatches();
  #changed: Deferred<void> = deferred();

  constructor(window: WatchWindow, clock: Clock, revision: number) {
    this.#window = window;
    this.#clock = clock;
    this.#floor = revision;
    this.#revision = revision;
  }

  get bytes(): number {
    return this.#bytes;
  }

  shrink(): void {
    this.#releaseTo(this.#bytes * 0.9);
  }

  clear(): void {
    this.#releaseTo(0);
  }

  /** See `Store.holdChanges`. */
  hold(after: () => number, signal: Cancellation): void {
    this.#readers.add({
      get shown() {
        return after();
      },
      signal,
    });
  }

  /** Adds the changes of one revision. */
  add(shown: EntryEvents): void {
    if (shown.count === 0) return;
    shown.storeIn(this.#data);
    this.#push(shown);
  }

  /** Announces that `fill` will add the changes of this revision. */
  expect(revision: number): void {
    this.#push({ revision, bytes: 0, events: undefined });
  }

  fill(revision: number, events: readonly WatchEvent[]): void {
    const at = this.#find(revision);
    const moment = this.#moments[at];
    if (moment?.revision !== revision || moment.events !== undefined) return;
    const bytes = sizeOf(events);
    this.#moments[at] = { revision, bytes, events };
    this.#bytes += bytes;
    this.#trim();
    this.#wake();
  }

  /** Forgets the changes up to `revision`. Watchers that have not seen them must list again. */
  forget(revision: number): void {
    while (this.#first < this.#moments.length) {
      const moment = this.#moments[this.#first];
      if (moment === undefined || moment.revision > revision) break;
      this.#drop(moment);
    }
    this.#floor = Math.max(this.#floor, revision);
    this.#wake();
  }

  /** Wakes the watchers, because everything up to `revision` was added. */
  advance(revision: number): void {
    if (!this.#resting.isEmpty) this.#wakeAffected(revision);
    this.#revision = revision;
    this.#wake();
  }

  /** Forgets everything. Watchers behind `revision` must list again. */
  reset(revision: number): void {
    this.#resting.wakeAll();
    this.#moments = [];
    this.#first = 0;
    this.#bytes = 0;
    this.#data = new ByteQueue();
    this.#floor = revision;
    this.advance(revision);
  }

  /** Streams the changes below a prefix. @throws StrongroomError `store.compacted` if the reader is behind. */
  async *watch(
    prefix: Uint8Array,
    from: Revision,
    signal: Cancellation,
    needs: WatchNeeds = {},
  ): AsyncGenerator<readonly WatchEvent[]> {
    const reader = { shown: from - 1, signal };
    this.#readers.add(reader);
    try {
      yield* this.#follow(prefix, reader, needs);
    } finally {
      this.#readers.delete(reader);
    }
  }

  async *#follow(
    prefix: Uint8Array,
    reader: Reader,
    { isMeant, quietMs, nextTurn }: WatchNeeds,
  ): AsyncGenerator<readonly WatchEvent[]> {
    const { signal } = reader;
    const from = reader.shown + 1;
    let reportedAtMs = Number.NEGATIVE_INFINITY;
    let reported = -1;
    const beganAtMs = this.#clock.monotonicMs();
    while (!signal.aborted) {
      const changed = this.#changed.promise;
      const { events, upTo } = this.#read(prefix, reader.shown, isMeant);
      const shown = Math.max(reader.shown, upTo);
      reader.shown = shown;
      if (events.length > 0) {
        yield events;
        reportedAtMs = this.#clock.monotonicMs();
        reported = events.at(-1)?.revision ?? shown;
        if (nextTurn !== undefined) await nextTurn();
        continue;
      }
      if (!this.#caughtUp(shown)) {
        await new Promise((resolve) => setImmediate(resolve));
        continue;
      }
      const nowMs = this.#clock.monotonicMs();
      const hasAdvanced = shown > reported && shown >= from;
      let restMs: number | undefined;
      if (hasAdvanced) restMs = reportedAtMs + this.#window.progressMs - nowMs;
      else if (quietMs !== undefined) restMs = Math.max(reportedAtMs, beganAtMs) + quietMs - nowMs;
      if (restMs !== undefined && restMs <= 0) {
        reportedAtMs = nowMs;
        reported = shown;
        yield [{ kind: 'progress', revision: shown as Revision }];
        continue;
      }
      // The next report of progress is due anyway, so until then only changes below the prefix matter.
      if (hasAdvanced && shown === this.#revision) await this.#rest(prefix, reader, restMs);
      else await this.#wait(changed, restMs, signal);
      if (nextTurn !== undefined) await nextTurn();
    }
  }

  /** The matching events after revision `shown`: whole revisions only. */
  #read(
    prefix: Uint8Array,
    shown: number,
    isMatch: WatchNeeds['isMeant'],
  ): { events: readonly WatchEvent[]; upTo: number } {
    if (shown < this.#floor) {
      throw new StrongroomError(
        'store.compacted',
        `Cannot watch from revision ${shown + 1}: changes up to ${this.#floor} are no longer available. List again and watch from there`,
        { details: { floor: this.#floor } },
      );
    }
    const events: WatchEvent[] = [];
    const start = this.#find(shown + 1);
    for (let at = start; at < this.#moments.length; at++) {
      const moment = this.#moments[at];
      if (moment?.events === undefined) return { events, upTo: (moment?.revision ?? 1) - 1 };
      if (moment.revision > this.#revision) break;
      for (const event of moment.events)
        if (matches(event, prefix, isMatch)) events.push(copyOf(event));
      if (events.length >= BATCH_EVENTS || at - start >= SCAN_SLICE) {
        return { events, upTo: moment.revision };
      }
    }
    return { events, upTo: this.#revision };
  }

  /** Whether nothing more can be read now: everything was reported, or a range delete is still being listed. */
  #caughtUp(shown: number): boolean {
    if (shown >= this.#revision) return true;
    const next = this.#moments[this.#find(shown + 1)];
    return next !== undefined && next.events === undefined;
  }

  async #wait(
    changed: Promise<void>,
    timeoutMs: number | undefined,
    signal: Cancellation,
  ): Promise<void> {
    const woken = deferred<void>();
    const wake = (): void => woken.resolve();
    const timer = timeoutMs === undefined ? undefined : this.#clock.after(timeoutMs, wake);
    signal.addEventListener('abort', wake, { once: true });
    void changed.then(wake);
    await woken.promise;
    timer?.cancel();
    signal.removeEventListener('abort', wake);
  }

  /** Like `wait`, but writes elsewhere cost this reader nothing. It skips the revisions that have passed it by. */
  async #rest(prefix: Uint8Array, reader: Reader, timeoutMs: number | undefined): Promise<void> {
    const affected = deferred<void>();
    const leave = this.#resting.add(prefix, () => {
      reader.shown = this.#revision;
      affected.resolve();
    });
    await this.#wait(affected.promise, timeoutMs, reader.signal);
    leave();
  }

  /** Wakes the resting watches that may have an event after the current revision, up to `revision`. */
  #wakeAffected(revision: number): void {
    if (this.#floor > this.#revision) this.#resting.wakeAll();
    for (let at = this.#find(this.#revision + 1); at < this.#moments.length; at++) {
      const moment = this.#moments[at];
      if (moment === undefined || moment.revision > revision) return;
      if (moment.events === undefined) this.#resting.wakeAll();
      for (const event of moment.events ?? [])
        if (event.kind !== 'progress') this.#resting.wakeFor(event.key);
    }
  }

  #wake(): void {
    const { resolve } = this.#changed;
    this.#changed = deferred();
    resolve();
  }

  /** Index of the first moment at or after `revision`. */
  #find(revision: number): number {
    const moments = this.#moments;
    const isBefore = (at: number) => (moments[at]?.revision ?? 0) < revision;
    return partitionPoint(this.#first, moments.length, isBefore);
  }

  #push(moment: Moment): void {
    this.#moments.push(moment);
    this.#bytes += moment.bytes;
    this.#trim();
  }

  #trim(): void {
    while (this.#moments.length - this.#first > 0) {
      const moment = this.#moments[this.#first];
      if (moment === undefined) break;
      const few = this.#moments.length - this.#first <= this.#window.revisions;
      if (few && this.#bytes <= this.#window.bytes) break;
      this.#drop(moment);
    }
    if (this.#first > this.#window.revisions) {
      this.#moments.splice(0, this.#first);
      this.#first = 0;
    }
  }

  #releaseTo(bytes: number): void {
    let upTo = this.#revision;
    for (const reader of this.#readers) {
      // A cancelled watch may never be resumed to remove itself.
      if (reader.signal.aborted) this.#readers.delete(reader);
      // A reader that has fallen behind the window has no use for the rest.
      else if (reader.shown >= this.#floor) upTo = Math.min(upTo, reader.shown);
    }
    for (;;) {
      const moment = this.#moments[this.#first];
      if (moment === undefined || moment.revision > upTo) return;
      if (this.#bytes <= bytes || this.#bytes - moment.bytes < RETAINED_BYTES_MIN) return;
      this.#drop(moment);
    }
  }

  #drop(moment: Moment): void {
    this.#floor = moment.revision;
    this.#bytes -= moment.bytes;
    this.#moments[this.#first++] = undefined;
    if (moment instanceof EntryEvents) this.#data.shift();
  }
}

function matches(event: WatchEvent, prefix: Uint8Array, isMatch: WatchNeeds['isMeant']): boolean {
  if (event.kind === 'progress') return false;
  const { key } = event;
  return (
    key.length >= prefix.length &&
    Buffer.compare(key.subarray(0, prefix.length), prefix) === 0 &&
    (isMatch === undefined || isMatch(key))
  );
}

/** Copies the event, because a reader may hold it for longer than the window does. */
function copyOf(event: WatchEvent): WatchEvent {
  if (event.kind === 'progress') return event;
  const key = new Uint8Array(event.key);
  return event.kind === 'put'
    ? { kind: 'put', key, value: new Uint8Array(event.value), revision: event.revision }
    : { kind: 'delete', key, revision: event.revision };
}

function sizeOf(events: readonly WatchEvent[]): number {
  let bytes = 0;
  for (const event of events) {
    bytes += EVENT_BYTES;
    if (event.kind !== 'progress') bytes += event.key.length;
    if (event.kind === 'put') bytes += event.value.length;
  }
  return bytes;
}
