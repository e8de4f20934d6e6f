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
  d: 86_400_000,
};
// The two letters for "micro" are escaped, because V8 would store the whole bundle with two bytes for each character.
const PART = String.raw`(\d{1,12}(?:\.\d{1,9})?)(ns|us|\u00b5s|\u03bcs|ms|s|m|h|d)`;
const WHOLE = new RegExp(`^(?:${PART})+$`);

/**
 * Reads a duration as Vault writes it: `90`, `90s`, `1h30m`, `0s5us` or `7d`. A bare number is seconds.
 *
 * @returns whole milliseconds, or undefined for any other text.
 */
export function durationMs(text: string): number | undefined {
  if (/^\d{1,12}$/.test(text)) return Number(text) * 1_000;
  if (!WHOLE.test(text)) return undefined;
  let ms = 0;
  for (const [, amount, unit = ''] of text.matchAll(new RegExp(PART, 'g')))
    ms += Number(amount) * (UNIT_MS[unit] ?? 0);
  // A short duration must not be rounded to 0, because 0 often means "unlimited".
  return ms > 0 ? Math.max(1, Math.round(ms)) : 0;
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
