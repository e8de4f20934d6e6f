import type { Clock } from '../time/clock.ts';
import { sleep } from '../time/sleep.ts';
import type { Cancellation } from './cancellation.ts';

export interface PaceLimit {
  readonly perSecondMax: number;
  /** Unused capacity accumulates for this long, and may then be used at once. */
  readonly savedMs: number;
}

/** An upper bound of requests per second from all callers together, so that a server that recovers is not flooded. */
export class RequestPace {
  readonly #gapMs: number;
  readonly #savedMs: number;
  readonly #clock: Clock;
  /** The monotonic time at which the next request may be sent. */
  #nextMs = Number.NEGATIVE_INFINITY;

  constructor({ perSecondMax, savedMs }: PaceLimit, clock: Clock) {
    this.#gapMs = 1_000 / perSecondMax;
    // The current request uses one interval of the saved time.
    this.#savedMs = Math.max(0, savedMs - this.#gapMs);
    this.#clock = clock;
  }

  /** Resolves when the next request may be sent, or when `signal` is aborted. */
  async turn(signal?: Cancellation): Promise<void> {
    const nowMs = this.#clock.monotonicMs();
    const atMs = Math.max(this.#nextMs, nowMs - this.#savedMs);
    this.#nextMs = atMs + this.#gapMs;
    // A timer cannot wait for less than 1 ms. If a request is sent slightly early, the next ones wait longer.
    if (atMs - nowMs >= 1) await sleep(this.#clock, atMs - nowMs, signal);
  }
}
