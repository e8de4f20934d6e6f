import { DAY_MS, goDuration, sumOfUnitsMs } from '../../../../lib/index.ts';

/** Go's syntax, which has no days, and allows ".5s". */
const PART = /(?:\d+\.?\d*|\.\d+)(?:ns|us|µs|ms|s|m|h)/g;
const STEPS: readonly (readonly [ms: number, unit: string])[] = [
  [365 * DAY_MS, 'y'],
  [30 * DAY_MS, 'mo'],
  [DAY_MS, 'd'],
  [3_600_000, 'h'],
  [60_000, 'm'],
  [1_000, 's'],
];

/** Parses "1h30m" to milliseconds; undefined if it is invalid. */
export function durationOf(text: string): number | undefined {
  const plain = text.replace(/^[-+]/, '');
  if (plain === '0') return 0;
  if (plain === '' || plain.replace(PART, '') !== '') return undefined;
  const sum = sumOfUnitsMs(plain);
  return text.startsWith('-') ? -sum : sum;
}

/** Formats a duration like Go: "1h2m3s". */
export function durationText(seconds: number): string {
  const sign = seconds < 0 ? '-' : '';
  return sign + goDuration(Math.abs(Math.trunc(seconds)) * 1_000);
}

/** Formats a duration in its largest unit: "3d". */
export function roundedDuration(ms: number): string {
  const size = Math.abs(ms);
  const [unit, name] = STEPS.find(([one]) => size > one) ?? [1, ''];
  return name === '' ? '0s' : `${Math.floor(size / unit)}${name}`;
}
