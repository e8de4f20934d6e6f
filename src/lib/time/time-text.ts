import { exactDurationText } from './duration.ts';

/** The latest time that a date can represent. */
const DATE_MS_MAX = 8.64e15;

/** Formats milliseconds since the epoch. 0 means "never set". */
export function timeText(ms: unknown): string {
  if (typeof ms !== 'number' || ms <= 0) return 'n/a';
  return ms > DATE_MS_MAX ? `${ms} ms after 1970` : new Date(ms).toISOString();
}

/** Formats a duration in its two largest units: `1h30m`, `12s`, `250ms`. */
export function durationText(ms: number): string {
  return exactDurationText(ms, 2);
}
