import { DAY_MS } from '../../../src/lib/time/duration.ts';

const MINUTE_MS = 60_000;
const HOUR_MS = 3_600_000;
const LENGTHS_MS = [
  ...[1, 5, 15].map((count) => count * MINUTE_MS),
  ...[1, 4, 12].map((count) => count * HOUR_MS),
  DAY_MS,
];
const PERIODS_MAX = 64;

export interface Period {
  readonly startMs: number;
  count: number;
  failed: number;
}

/** Counts events in consecutive periods of a round length, from the first event to the last. */
export function countByPeriod(
  events: readonly { readonly timeMs: number; readonly error: string }[],
): { readonly lengthMs: number; readonly periods: readonly Period[] } {
  const startMs = events.reduce((ms, { timeMs }) => Math.min(ms, timeMs), events[0]?.timeMs ?? 0);
  const endMs = events.reduce((ms, { timeMs }) => Math.max(ms, timeMs), startMs);
  const shortestMs = (endMs - startMs) / PERIODS_MAX;
  const lengthMs =
    LENGTHS_MS.find((ms) => ms >= shortestMs) ?? Math.ceil(shortestMs / DAY_MS) * DAY_MS;
  const length = Math.max(1, Math.ceil((endMs - startMs) / lengthMs));
  const periods = Array.from({ length }, (_, at) => ({
    startMs: startMs + at * lengthMs,
    count: 0,
    failed: 0,
  }));
  for (const { timeMs, error } of events) {
    const period = periods[Math.min(length - 1, Math.floor((timeMs - startMs) / lengthMs))];
    if (period === undefined) continue;
    period.count++;
    if (error !== '') period.failed++;
  }
  return { lengthMs, periods };
}
