export const DAY_MS = 86_400_000;

const UNIT_MS: Readonly<Record<string, number>> = {
  ns: 1e-6,
  us: 1e-3,
  // Go prints microseconds with either the micro sign or the Greek mu.
  µs: 1e-3,
  μs: 1e-3,
  ms: 1,
  s: 1_000,
  m: 60_000,
  h: 3_600_000,
  d: DAY_MS,
};
// The two letters for "micro" are escaped, because V8 would store the whole bundle with two bytes for each character.
const UNIT = String.raw`ns|us|\u00b5s|\u03bcs|ms|s|m|h|d`;
const WHOLE = new RegExp(String.raw`^(?:\d{1,12}(?:\.\d{1,9})?(?:${UNIT}))+$`);
const PART = new RegExp(String.raw`([\d.]+)(${UNIT})`, 'g');

/**
 * Reads a duration as Vault writes it: `90`, `90s`, `1h30m`, `0s5us` or `7d`. A bare number is seconds.
 *
 * @returns whole milliseconds, or undefined for any other text.
 */
export function durationMs(text: string): number | undefined {
  if (/^\d{1,12}$/.test(text)) return Number(text) * 1_000;
  if (!WHOLE.test(text)) return undefined;
  const ms = sumOfUnitsMs(text);
  // A short duration must not be rounded to 0, because 0 often means "unlimited".
  return ms > 0 ? Math.max(1, Math.round(ms)) : 0;
}

/** Adds up the parts of a text such as `1h30m`, without rounding. The caller has checked its syntax. */
export function sumOfUnitsMs(text: string): number {
  let ms = 0;
  for (const [, amount, unit = ''] of text.matchAll(PART))
    ms += Number(amount) * (UNIT_MS[unit] ?? 0);
  return ms;
}

/** Formats a configured duration to the millisecond: `3h25m19s`. */
export function exactDurationText(ms: number, unitsMax = Number.POSITIVE_INFINITY): string {
  const parts: string[] = [];
  let rest = Math.round(ms);
  for (const unit of ['d', 'h', 'm', 's', 'ms']) {
    const size = UNIT_MS[unit] ?? 1;
    const count = Math.floor(rest / size);
    if (count === 0) continue;
    parts.push(`${count}${unit}`);
    rest -= count * size;
    if (parts.length === unitsMax) break;
  }
  return parts.length === 0 ? '0s' : parts.join('');
}

/** Formats seconds as Vault shows its settings: "768h", "1h30m", "45s". */
export function vaultDuration(seconds: number): string {
  const parts = [
    [Math.floor(seconds / 3600), 'h'],
    [Math.floor((seconds % 3600) / 60), 'm'],
    [seconds % 60, 's'],
  ] as const;
  return parts.flatMap(([count, unit]) => (count > 0 ? [`${count}${unit}`] : [])).join('') || '0s';
}

/** Formats a duration as Go does, rounded up to seconds: "0s", "30m0s", "3h25m19s". */
export function goDuration(ms: number | undefined): string {
  const total = Math.ceil((ms ?? 0) / 1000);
  const hours = Math.floor(total / 3600);
  const minutes = Math.floor((total % 3600) / 60);
  const rest = `${total % 60}s`;
  if (hours > 0) return `${hours}h${minutes}m${rest}`;
  return minutes > 0 ? `${minutes}m${rest}` : rest;
}
