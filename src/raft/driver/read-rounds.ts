import {
  type Cancellation,
  type Clock,
  type Deferred,
  deferred,
  NumberMap,
  type StrongroomError,
} from '../../lib/index.ts';
import type { LogIndex, RaftCore, ReadState } from '../core/index.ts';
import { noLeader, overloaded, readAborted } from './failures.ts';
import { RoundTrip } from './round-trip.ts';

interface Reader {
  readonly outcome: Deferred<LogIndex>;
  /** The last tick that this reader outlasts. */
  readonly lastTick: number;
  readonly signal: Cancellation | undefined;
}

interface Round {
  readonly beganAtMs: number;
  readers: readonly Reader[];
}

/** The most rounds in progress at once, so that the next one need not wait for the last. */
const ROUNDS_MAX = 4;
/** The same far from the leader or the majority. Callers space their requests, so that these cover a round trip. */
const DISTANT_ROUNDS_MAX = 128;
/**
 * A round costs each voter the same, however many readers share it. So if the processor is the limit, all readers that
 * arrive during a round share the next one. They wait no longer than this, because the network may be slow, or the
 * round lost.
 */
const SHARING_MS = 20;

/**
 * Callers that need a read index. All that arrived since the last round share the next one. Each round has its own
 * number, even if it repeats one that failed (etcd #20418).
 */
export class ReadRounds {
  readonly #clock: Clock;
  readonly #timeoutTicks: number;
  readonly #readersMax: number;
  readonly #rounds = new NumberMap<Round>();
  readonly #trip = new RoundTrip();
  #waiting: Reader[] = [];
  #readers = 0;
  #context = 0;
  #ticks = 0;
  /** No leader was known at the last attempt, so wait for a tick before the next one. */
  #paused = false;
  #isBusy = false;
  /** Monotonic time at which the latest round began. */
  #beganAtMs = 0;

  /** @param timeoutTicks counted like an election's, so that a stall of this process fails no read by itself. */
  constructor(clock: Clock, timeoutTicks: number, readersMax: number) {
    this.#clock = clock;
    this.#timeoutTicks = timeoutTicks;
    this.#readersMax = readersMax;
  }

  add(signal: Cancellation | undefined): Promise<LogIndex> {
    if (this.#readers >= this.#readersMax) return Promise.reject(overloaded());
    if (signal?.aborted === true) return Promise.reject(readAborted(signal));
    const reader: Reader = {
      outcome: deferred(),
      lastTick: this.#ticks + this.#timeoutTicks,
      signal,
    };
    if (signal !== undefined) {
      const onAbort = () => reader.outcome.reject(readAborted(signal));
      signal.addEventListener('abort', onAbort, { once: true });
      const off = () => signal.removeEventListener('abort', onAbort);
      reader.outcome.promise.then(off, off);
    }
    this.#readers += 1;
    this.#waiting.push(reader);
    return reader.outcome.promise;
  }

  get hasReaders(): boolean {
    return this.#readers > 0;
  }

  /** Whether `flush` would start a round. */
  get isDue(): boolean {
    if (this.#paused || this.#waiting.length === 0) return false;
    if (this.#rounds.size >= (this.#trip.isDistant ? DISTANT_ROUNDS_MAX : ROUNDS_MAX)) return false;
    if (!this.#isBusy || this.#rounds.size === 0) return true;
    return this.#clock.monotonicMs() - this.#beganAtMs >= SHARING_MS;
  }

  /** Starts a round for the waiting readers, if one is due. @param isBusy whether the processor is the limit. */
  flush(core: RaftCore, isBusy = false): void {
    this.#isBusy = isBusy;
    if (!this.isDue) return;
    this.#beganAtMs = this.#clock.monotonicMs();
    this.#context += 1;
    this.#rounds.set(this.#context, { beganAtMs: this.#beganAtMs, readers: this.#waiting });
    this.#waiting = [];
    core.readIndex(this.#context);
  }

  confirmed(reads: readonly ReadState[]): void {
    for (const { context, index } of reads) {
      const round = this.#rounds.get(context);
      if (round === undefined) continue;
      const { beganAtMs, readers } = round;
      this.#trip.observe(this.#clock.monotonicMs() - beganAtMs);
      this.#rounds.delete(context);
      this.#readers -= readers.length;
      for (const reader of readers) reader.outcome.resolve(index);
    }
  }

  /** Puts the readers of failed rounds back into the queue. */
  failed(contexts: readonly number[]): void {
    for (const context of contexts) {
      const readers = this.#rounds.get(context)?.readers;
      if (readers === undefined) continue;
      this.#rounds.delete(context);
      this.#waiting.push(...readers);
      this.#paused = true;
    }
  }

  /**
   * @param isCutOff this node cannot confirm reads for now, so all waiting readers fail and can try another node
   * @returns whether a round may start now.
   */
  tick(isCutOff: boolean): boolean {
    this.#paused = false;
    if (isCutOff) this.#endAll(() => noLeader('answer a linearizable read'));
    this.#ticks += 1;
    this.#waiting = this.#expireReaders(this.#waiting);
    for (const [context, round] of this.#rounds.entries()) {
      round.readers = this.#expireReaders(round.readers);
      if (round.readers.length === 0) this.#rounds.delete(context);
    }
    return this.#waiting.length > 0;
  }

  stop(error: () => StrongroomError): void {
    this.#endAll(error);
  }

  #endAll(error: () => StrongroomError): void {
    for (const { readers } of [{ readers: this.#waiting }, ...this.#rounds.values()]) {
      for (const reader of readers) reader.outcome.reject(error());
    }
    this.#waiting = [];
    this.#rounds.clear();
    this.#readers = 0;
  }

  #expireReaders(readers: readonly Reader[]): Reader[] {
    const stored: Reader[] = [];
    for (const reader of readers) {
      if (reader.signal?.aborted === true) this.#readers -= 1;
      else if (reader.lastTick >= this.#ticks) stored.push(reader);
      else {
        this.#readers -= 1;
        reader.outcome.reject(noLeader('answer a linearizable read'));
      }
    }
    return stored;
  }
}
