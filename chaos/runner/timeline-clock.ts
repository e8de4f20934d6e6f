import { type Clock, sleep } from '../../src/lib/index.ts';

/** The time of a timeline. It stands still while the run waits, so that later faults keep their planned distance. */
export class TimelineClock {
  readonly #clock: Clock;
  readonly #waits = new Set<Promise<unknown>>();
  #zeroMs: number;
  #pausedAtMs = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#zeroMs = clock.monotonicMs();
  }

  async pauseFor<Result>(wait: Promise<Result>): Promise<Result> {
    if (this.#waits.size === 0) this.#pausedAtMs = this.#clock.monotonicMs();
    this.#waits.add(wait);
    try {
      return await wait;
    } finally {
      this.#waits.delete(wait);
      if (this.#waits.size === 0) this.#zeroMs += this.#clock.monotonicMs() - this.#pausedAtMs;
    }
  }

  async until(atMs: number, signal: AbortSignal): Promise<void> {
    for (let zeroMs: number | undefined; zeroMs !== this.#zeroMs && !signal.aborted; ) {
      zeroMs = this.#zeroMs;
      await sleep(this.#clock, zeroMs + atMs - this.#clock.monotonicMs(), signal);
      while (this.#waits.size > 0) await Promise.allSettled(this.#waits);
    }
  }
}
