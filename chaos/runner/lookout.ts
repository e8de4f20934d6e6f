import { type Clock, sleep } from '../../src/lib/index.ts';
import { type Finding, look, type Probe } from '../evidence/evidence.ts';
import type { Sighting } from './record.ts';

const PAUSE_MS = { first: 50, max: 1_000 };
const DEADLINE_POLL_MS = 250;

/** Repeats a probe in the background until it sees its evidence. */
export class Lookout implements Disposable {
  readonly #clock: Clock;
  readonly #now: () => number;
  readonly #over = new AbortController();
  #sighting: Sighting | undefined;
  #last: Finding = { seen: false, what: 'the cluster did not respond in time' };

  constructor(clock: Clock, now: () => number) {
    this.#clock = clock;
    this.#now = now;
  }

  get sighting(): Sighting | undefined {
    return this.#sighting;
  }

  start(probe: Probe, onSighting?: () => void): void {
    void this.#repeat(probe, onSighting);
  }

  /**
   * Waits for the evidence, but never for a probe that hangs, because a heal may be due.
   * @param deadline is called again and again, because other faults can postpone it.
   */
  async until(deadline: () => number, signal: AbortSignal): Promise<Sighting> {
    const ended = AbortSignal.any([signal, this.#over.signal]);
    while (!ended.aborted) {
      const leftMs = Math.ceil(deadline() - this.#now());
      if (leftMs <= 0) break;
      await sleep(this.#clock, Math.min(leftMs, DEADLINE_POLL_MS), ended);
    }
    return this.#sighting ?? { ...this.#last, at: this.#now() };
  }

  [Symbol.dispose](): void {
    this.#over.abort();
  }

  async #repeat(probe: Probe, onSighting?: () => void): Promise<void> {
    const { signal } = this.#over;
    for (let ms = PAUSE_MS.first; !signal.aborted; ms = Math.min(PAUSE_MS.max, ms * 1.5)) {
      this.#last = await look(probe);
      if (this.#last.seen) {
        this.#sighting = { ...this.#last, at: this.#now() };
        this.#over.abort();
        onSighting?.();
      }
      await sleep(this.#clock, ms, signal);
    }
  }
}
