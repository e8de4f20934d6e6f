import type { Clock } from '../time/clock.ts';

/** The longest pause, because a step may have included a time in which the whole machine was suspended. */
const REST_MS_MAX = 1_000;

/** The pause after a step of background work that may take this share of a core. */
export function restMsFor(stepMs: number, share: number): number {
  return Math.min(stepMs / share - stepMs, REST_MS_MAX);
}

/** Divides long work into steps with pauses between them, so that it doesn't delay requests. */
export class Pacer {
  /** The totals of the finished steps and pauses. */
  workedMs = 0;
  restedMs = 0;
  readonly #clock: Clock;
  readonly #stepMs: number;
  readonly #rest: (stepMs: number) => Promise<void>;
  #sinceMs: number;

  constructor(clock: Clock, stepMs: number, rest: (stepMs: number) => Promise<void>) {
    this.#clock = clock;
    this.#stepMs = stepMs;
    this.#rest = rest;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Call it wherever the work can be interrupted. @returns a pause if one is due. */
  pause(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    const stepMs = nowMs - this.#sinceMs;
    if (stepMs < this.#stepMs) return undefined;
    this.workedMs += stepMs;
    return this.#rest(stepMs).then(() => {
      this.#sinceMs = this.#clock.monotonicMs();
      this.restedMs += this.#sinceMs - nowMs;
    });
  }

  /** Paces the production of items. The time that their consumer takes does not count as work. */
  async *over<Item>(items: AsyncIterable<Item>): AsyncGenerator<Item> {
    for await (const item of items) {
      await this.pause();
      const fromMs = this.#clock.monotonicMs();
      yield item;
      this.#sinceMs += this.#clock.monotonicMs() - fromMs;
    }
  }
}
