import { type Cancellation, type Clock, sleep } from '../lib/index.ts';
import type { ScanPace } from './scan-pace.ts';

/** How long a scan works between two pauses. */
const SLICE_MS = 1;

/** Divides a scan that goes from record to record into steps, with the pauses that the node's load calls for. */
export class ScanSlices {
  readonly #scans: ScanPace;
  readonly #clock: Clock;
  readonly #signal: Cancellation;
  readonly #startMs: number;
  #sliceStartMs: number;
  #restedMs = 0;

  constructor(scans: ScanPace, clock: Clock, signal: Cancellation) {
    this.#scans = scans;
    this.#clock = clock;
    this.#signal = signal;
    this.#startMs = clock.monotonicMs();
    this.#sliceStartMs = this.#startMs;
  }

  get restedMs(): number {
    return this.#restedMs;
  }

  get workedMs(): number {
    return this.#clock.monotonicMs() - this.#startMs - this.#restedMs;
  }

  /** Call it between two records. @returns a pause if one is due, which rejects if the scan is cancelled. */
  pause(): Promise<void> | undefined {
    const nowMs = this.#clock.monotonicMs();
    return nowMs - this.#sliceStartMs < SLICE_MS ? undefined : this.#rest(nowMs);
  }

  async #rest(fromMs: number): Promise<void> {
    await sleep(this.#clock, this.#scans.restMs(fromMs - this.#sliceStartMs), this.#signal);
    this.#signal.throwIfAborted();
    this.#sliceStartMs = this.#clock.monotonicMs();
    this.#restedMs += this.#sliceStartMs - fromMs;
  }
}
