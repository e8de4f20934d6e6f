import { DAY_MS } from '../../../src/lib/time/duration.ts';

/** Time units, each with the shortest duration that uses it: "90 days" says more than "3 months". */
const UNITS = [
  ['year', 365 * DAY_MS, 730 * DAY_MS],
  ['month', 30 * DAY_MS, 100 * DAY_MS],
  ['day', DAY_MS, DAY_MS],
  ['hour', 3_600_000, 3_600_000],
  ['minute', 60_000, 60_000],
] as const;
/** Rounding tolerance, because a time that was just computed is a few seconds short of "90 days". */
const SHORT_MS = 30_000;

const relative = new Intl.RelativeTimeFormat('en', { numeric: 'auto' });
const exact = new Intl.DateTimeFormat('en-GB', { dateStyle: 'medium', timeStyle: 'short' });

/** A time relative to now, such as "3 days ago". The tooltip has the exact time. */
export function When({ ms }: { readonly ms: number }) {
  const date = new Date(ms);
  return (
    <time dateTime={date.toISOString()} title={exactly(ms)}>
      {fromNow(ms)}
    </time>
  );
}

export function fromNow(ms: number): string {
  const away = ms - Date.now();
  const length = Math.abs(away) + (away > 0 ? SHORT_MS : 0);
  for (const [unit, unitMs, fromMs] of UNITS)
    if (length >= fromMs)
      return relative.format(Math.sign(away) * Math.floor(length / unitMs), unit);
  return away > 0 ? 'in less than a minute' : 'just now';
}

export function exactly(ms: number): string {
  return exact.format(new Date(ms));
}

/** A duration, such as "30 days" or "2 hours". */
export function lengthOf(ms: number): string {
  for (const [unit, unitMs, fromMs] of UNITS) {
    const count = Math.round(ms / unitMs);
    if (ms >= fromMs) return `${count} ${unit}${count === 1 ? '' : 's'}`;
  }
  return `${Math.max(1, Math.round(ms / 1000))} seconds`;
}
