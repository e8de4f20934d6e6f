import { type Clock, restMsFor } from '../lib/index.ts';

/** A node is busy if more requests and log entries than this arrive in a second. */
const BUSY_PER_SECOND = 50;
/** The shortest time over which arrivals are counted. */
const WINDOW_MS = 100;
/** The share of a core that a scan takes. */
const SHARE = { quiet: 1 / 4, busy: 1 / 30 } as const;
/** The most work in one step of a scan. A step that took longer was waiting for its turn, which costs nothing. */
const WORK_MS_MAX = 5;

/**
 * Sets the pauses of background scans that read the whole state. A scan of ten million secrets runs for many minutes,
 * and each of its steps delays the requests that arrive meanwhile. So scans are slow on a busy node.
 */
export class ScanPace {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #arrivals = 0;
  #sinceMs: number;
  #isBusy = false;
  #sharedUntilMs = 0;

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
    this.#sinceMs = clock.monotonicMs();
  }

  /** Counts requests or log entries. */
  arrived(count: number): void {
    this.#arrivals += count;
  }

  get isBusy(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs >= WINDOW_MS) {
      this.#isBusy = this.#arrivals * 1000 > BUSY_PER_SECOND * (nowMs - this.#sinceMs);
      this.#arrivals = 0;
      this.#sinceMs = nowMs;
    }
    return this.#isBusy;
  }

  /** The pause after a step of a scan that nobody waits for. */
  restMs(stepMs: number, workMsMax = WORK_MS_MAX): number {
    const urgentMs = urgentRestMs(stepMs);
    if (!this.isBusy) return urgentMs;
    return Math.max(urgentMs, restMsFor(Math.min(stepMs, workMsMax), SHARE.busy));
  }

  /** Like `restMs`, for scans that run at the same time after a start. They alternate, so together they take the share of one. */
  sharedRestMs(stepMs: number): number {
    const nowMs = this.#clock.monotonicMs();
    const endMs = Math.max(nowMs, this.#sharedUntilMs + Math.min(stepMs, WORK_MS_MAX));
    this.#sharedUntilMs = endMs + this.restMs(stepMs);
    return this.#sharedUntilMs - nowMs;
  }
}

/** The pause after a step of a scan whose result is needed soon, however busy the node is. */
export function urgentRestMs(stepMs: number): number {
  return restMsFor(stepMs, SHARE.quiet);
}
