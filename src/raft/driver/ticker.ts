import type { Clock, Timer } from '../../lib/index.ts';

/**
 * Produces ticks at a steady pace, one at a time. While ticks would have no effect, it skips a number of them and
 * reports only the next one, so that an idle node can sleep.
 */
export class Ticker {
  readonly #clock: Clock;
  readonly #soon: (callback: () => void) => void;
  readonly #tickMs: number;
  readonly #onTick: () => void;
  #timer: Timer | undefined;
  /** Skipped ticks before the next reported one that were not counted yet. */
  #quietTicks = 0;
  /** When the last tick happened, reported or counted. */
  #tickedAtMs = 0;
  /** The timer has fired, and the tick will be reported in this turn of the loop or the next. */
  #isDue = false;

  constructor(options: {
    readonly clock: Clock;
    /** Runs a callback in a later turn of the event loop, after pending input was read. */
    readonly soon: (callback: () => void) => void;
    readonly tickMs: number;
    /** Called at each reported tick. It must call `arm` for the next one. */
    readonly onTick: () => void;
  }) {
    this.#clock = options.clock;
    this.#soon = options.soon;
    this.#tickMs = options.tickMs;
    this.#onTick = options.onTick;
  }

  get quietTicks(): number {
    return this.#quietTicks;
  }

  /** Sets the timer for the next reported tick, after `quietTicks` skipped ones. */
  arm(quietTicks = 0): void {
    this.#quietTicks = quietTicks;
    this.#tickedAtMs = this.#clock.monotonicMs();
    this.#wait((quietTicks + 1) * this.#tickMs);
  }

  /**
   * Returns the number of skipped ticks that have passed by now, and counts each of them once. Call this before
   * starting to count ticks for a new event.
   */
  takePassed(): number {
    if (this.#quietTicks === 0) return 0;
    const passedMs = this.#clock.monotonicMs() - this.#tickedAtMs;
    const passed = Math.min(this.#quietTicks, Math.floor(passedMs / this.#tickMs));
    this.#quietTicks -= passed;
    this.#tickedAtMs += passed * this.#tickMs;
    return passed;
  }

  /** Returns the remaining skipped ticks when a tick is reported, because they were before it. */
  takeQuiet(): number {
    const quiet = this.#quietTicks;
    this.#quietTicks = 0;
    return quiet;
  }

  /** Reports every tick again. @returns the number of skipped ticks that have passed. */
  hurry(): number {
    const passed = this.takePassed();
    if (this.#quietTicks === 0 || this.#isDue) return passed;
    this.#quietTicks = 0;
    this.#timer?.cancel();
    const sinceMs = this.#clock.monotonicMs() - this.#tickedAtMs;
    this.#wait(Math.max(0, this.#tickMs - sinceMs));
    return passed;
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /**
   * Sets the timer for the next tick. Timers run before sockets are read, so the tick is deferred: after a stall,
   * waiting heartbeats are handled first, and a late tick counts once (etcd #9939).
   */
  #wait(ms: number): void {
    this.#isDue = false;
    this.#timer = this.#clock.after(ms, () => {
      this.#isDue = true;
      this.#soon(this.#onTick);
    });
  }
}
