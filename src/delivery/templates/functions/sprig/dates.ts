import {
  type Functions,
  GoTime,
  goFunction,
  goTime,
  printed,
  type Value,
} from '../../../../formats/go-template/index.ts';
import { durationOf, durationText, roundedDuration } from './durations.ts';

const DAY = '2006-01-02';

/** Sprig's date functions. All times are in UTC, whatever time zone the machine has. */
export function sprigDates(nowMs: () => number): Functions {
  const momentOf = (value: Value) => {
    if (value instanceof GoTime) return value.atMs;
    return typeof value === 'bigint' ? Number(value) * 1_000 : nowMs();
  };
  const inZone = goFunction(['text', 'value', 'text'], (layout, value, zone) => {
    requireUtc(zone);
    return goTime(momentOf(value), layout);
  });
  const modified = goFunction(['text', 'value'], (text, value) => {
    const change = durationOf(text);
    if (change === undefined) throw new TypeError('the duration must be written like "-1h30m"');
    return new GoTime(momentOf(value) + change);
  });
  return {
    now: goFunction([], () => new GoTime(nowMs())),
    date: goFunction(['text', 'value'], (layout, value) => goTime(momentOf(value), layout)),
    date_in_zone: inZone,
    dateInZone: inZone,
    date_modify: modified,
    dateModify: modified,
    must_date_modify: modified,
    mustDateModify: modified,
    htmlDate: goFunction(['value'], (value) => goTime(momentOf(value), DAY)),
    htmlDateInZone: goFunction(['value', 'text'], (value, zone) => {
      requireUtc(zone);
      return goTime(momentOf(value), DAY);
    }),
    unixEpoch: goFunction(['value'], (value) => String(Math.floor(momentOf(value) / 1_000))),
    ago: goFunction(['value'], (value) =>
      durationText(Math.round((nowMs() - momentOf(value)) / 1_000)),
    ),
    duration: goFunction(['value'], (value) => {
      const seconds = wholeOf(value);
      if (Math.abs(seconds) > 2 ** 63 / 1e9) throw new RangeError('the duration is too long');
      return durationText(seconds);
    }),
    durationRound: goFunction(['value'], (value) => {
      if (value instanceof GoTime) return roundedDuration(nowMs() - value.atMs);
      if (typeof value === 'string') return roundedDuration(durationOf(value) ?? 0);
      return roundedDuration(wholeOf(value) / 1e6);
    }),
  };
}

/** Only a decimal whole number counts as a duration, and everything else as 0. */
function wholeOf(value: Value): number {
  return /^[-+]?\d+$/.test(printed(value)) ? Number(printed(value)) : 0;
}

function requireUtc(zone: string): void {
  if (!['', 'UTC', 'GMT', 'Local'].includes(zone)) throw new TypeError('only UTC is supported');
}
