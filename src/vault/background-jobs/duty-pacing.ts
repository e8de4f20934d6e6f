import type { Clock } from '../../lib/index.ts';

/** Replicating and applying a transaction costs this node about twice as much as preparing it. */
const WHOLE_COST = 3;
/** Weight of the last measurement in the moving average of the node's load. */
const WEIGHT = 0.2;
/** Longest work in one turn of the event loop. A request takes several turns, and may be delayed in each. */
const TURN_MS = 0.25;
/** Pause in work that isn't urgent. Most requests finish before the next part starts. */
const BETWEEN_MS = 2;

/** How much a background job slows down in favour of requests. */
export interface Throttling {
  /** On a busy node, the job pauses for up to this many times as long as it worked. */
  readonly restMax: number;
  /** Longest pause. A measured time may be long only because the work waited for something, which costs little. */
  readonly pauseMsMax: number;
  /** Share of the pause that remains when the job is late, from 1 to 0. Without this, it might never catch up. */
  readonly leftAt: (lateMs: number) => number;
}

/** Throttling for expired records whose removal may have an effect outside the vault. */
export const promptly: Throttling = {
  restMax: 30,
  pauseMsMax: 100,
  leftAt: (lateMs) => Math.max(0, 1 - lateMs / (10 * 60_000)),
};

/** Throttling for expired records that only take up space. The pause halves every 30 s that they are late. */
export const patiently: Throttling = {
  restMax: 100,
  pauseMsMax: 300,
  leftAt: (lateMs) => 2 ** (-lateMs / 30_000),
};

/** How long this node's event loop was busy and idle, in milliseconds. */
export interface LoopTime {
  readonly active: number;
  readonly idle: number;
}

/**
 * Slows down the removal of expired records in favour of requests. Nobody waits for it, because expired records are
 * refused immediately anyway.
 */
export class Pace {
  readonly #clock: Clock;
  /** The monotonic time at which the current pause ends. */
  #restsUntilMs = 0;
  #lateMs = 0;
  readonly #throttling: Throttling;
  readonly #loop: () => LoopTime;
  #before: LoopTime;
  /** Recent share of this node's time that other work took. */
  #othersShare = 0;
  /** Monotonic time at which the work in this turn of the event loop began; undefined before the first part. */
  #turnFromMs: number | undefined;
  #isTurnOver = false;

  constructor(
    clock: Clock,
    throttling: Throttling,
    loop: () => LoopTime = () => performance.eventLoopUtilization(),
  ) {
    this.#clock = clock;
    this.#throttling = throttling;
    this.#loop = loop;
    this.#before = loop();
  }

  /** Sets how long the oldest unfinished record has been due. */
  isLate(ms: number): void {
    this.#lateMs = ms;
  }

  /** Resolves when the pause is over. */
  async turn(): Promise<void> {
    for (;;) {
      const leftMs = this.#restsUntilMs - this.#clock.monotonicMs();
      if (leftMs <= 0) return;
      await new Promise<void>((resolve) => this.#clock.after(leftMs, resolve));
    }
  }

  /** Await this between the parts of a job, so that one turn of the event loop never delays requests for long. */
  async goOn(): Promise<void> {
    while (this.#hasWorkedEnough()) await new Promise((resolve) => setImmediate(resolve));
  }

  /** Like `goOn`, but with longer pauses, for a search that may have any number of parts. */
  async goOnSlowly(): Promise<void> {
    while (this.#hasWorkedEnough())
      // Uses a real timer, so that the event loop gets time even if deadlines use another clock.
      await new Promise((resolve) => setTimeout(resolve, BETWEEN_MS));
  }

  /** Like `goOn`, for many jobs that start together. Each waits until the previous ones did their first part. */
  begin(): Promise<void> {
    return new Promise((resolve) => {
      // Node runs all promise callbacks of one `setImmediate` before it calls the next.
      const check = () => {
        if (this.#hasWorkedEnough()) setImmediate(check);
        else resolve();
      };
      setImmediate(check);
    });
  }

  #hasWorkedEnough(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (this.#turnFromMs === undefined) {
      // Each turn does at least one part, however busy the node is. Otherwise, the job might never continue.
      this.#turnFromMs = nowMs;
      return false;
    }
    if (!this.#isTurnOver && nowMs - this.#turnFromMs >= TURN_MS) {
      this.#isTurnOver = true;
      // The callback runs first in the next turn, before those of waiting jobs.
      setImmediate(() => {
        this.#isTurnOver = false;
        this.#turnFromMs = undefined;
      });
    }
    return this.#isTurnOver;
  }

  /** Lengthens the next pause by the time that it took to prepare a transaction. */
  took(ms: number): void {
    const costMs = ms * WHOLE_COST;
    const now = this.#loop();
    const active = now.active - this.#before.active;
    const idle = now.idle - this.#before.idle;
    this.#before = now;
    const share = Math.max(0, active - costMs) / Math.max(1, active + idle);
    this.#othersShare += (Math.min(1, share) - this.#othersShare) * WEIGHT;
    const { restMax, pauseMsMax, leftAt } = this.#throttling;
    const rest = 1 + (restMax - 1) * this.#othersShare * leftAt(this.#lateMs);
    const fromMs = Math.max(this.#clock.monotonicMs(), this.#restsUntilMs);
    this.#restsUntilMs = fromMs + Math.min(pauseMsMax, costMs * rest);
  }
}
