import type { Clock } from '../../../lib/index.ts';

/** The longest work in one turn of the event loop, plus one task. It is well below a heartbeat interval. */
const TURN_MS = 10;

/**
 * Spreads requests that become ready together over several turns of the event loop, in order of arrival. Thousands of
 * reads may wait for one confirmed index. In a single turn they could take seconds, and the leader would miss its
 * heartbeats and be replaced.
 */
export class TurnBudget {
  readonly #clock: Clock;
  readonly #countMax: number;
  readonly #waiting: (() => void)[] = [];
  #next = 0;
  #startedAtMs: number | undefined;
  #count = 0;

  /** @param countMax how many may enter in one turn. It limits requests that do their work later, unseen by the clock. */
  constructor(clock: Clock, countMax = Number.POSITIVE_INFINITY) {
    this.#clock = clock;
    this.#countMax = countMax;
  }

  /**
   * Waits if this turn of the event loop has worked long enough.
   * @returns undefined if the request may go on now; otherwise a promise to await first.
   */
  enter(): Promise<void> | undefined {
    const now = this.#clock.monotonicMs();
    if (this.#startedAtMs === undefined) {
      this.#startedAtMs = now;
      setImmediate(() => void this.#turn());
    }
    const isNext = this.#next === this.#waiting.length;
    if (isNext && now - this.#startedAtMs < TURN_MS && this.#count++ < this.#countMax)
      return undefined;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  async #turn(): Promise<void> {
    this.#count = 0;
    if (this.#next === this.#waiting.length) {
      this.#startedAtMs = undefined;
      return;
    }
    const startedAtMs = this.#clock.monotonicMs();
    this.#startedAtMs = startedAtMs;
    while (this.#next < this.#waiting.length && this.#count++ < this.#countMax) {
      this.#waiting[this.#next++]?.();
      // The next request runs before this continues.
      await Promise.resolve();
      if (this.#clock.monotonicMs() - startedAtMs >= TURN_MS) break;
    }
    this.#waiting.splice(0, this.#next);
    this.#next = 0;
    setImmediate(() => void this.#turn());
  }
}
