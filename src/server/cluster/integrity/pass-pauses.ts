import { type Cancellation, type Clock, sleep } from '../../../lib/index.ts';
import type { ScanPace } from '../../../store/index.ts';

/** How long a pass slows down in favour of requests if other work waits for its result. */
export const SHORT_YIELD_MS = 300_000;

interface PassLimits {
  /** The most records that a pass over the state reads in one second. */
  readonly recordsPerSecondMax: number;
  /** How long a pass slows down in favour of requests. Afterwards it doesn't, so that it ends before the next begins. */
  readonly yieldsForMs: number;
  /** The first pass also slows down on a quiet node, because other scans run beside it. */
  readonly isFirst?: boolean;
}

/** Returns the function that a pass over the whole state awaits after each page, with its number of records. */
export function passPauses(
  { clock, scans }: { readonly clock: Clock; readonly scans: ScanPace },
  { recordsPerSecondMax, yieldsForMs, isFirst = false }: PassLimits,
  signal: Cancellation,
): (records: number) => Promise<void> {
  const startMs = clock.monotonicMs();
  let [pageStartMs, dueMs] = [startMs, startMs];
  return async (records) => {
    const nowMs = clock.monotonicMs();
    dueMs = Math.max(dueMs, pageStartMs) + (records / recordsPerSecondMax) * 1000;
    const yields = (isFirst || scans.isBusy) && nowMs - startMs < yieldsForMs;
    const restMs = yields ? scans.sharedRestMs(nowMs - pageStartMs) : 0;
    const pauseMs = Math.max(dueMs - nowMs, restMs);
    if (pauseMs > 1) await sleep(clock, pauseMs, signal);
    pageStartMs = clock.monotonicMs();
  };
}
