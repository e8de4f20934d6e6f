import { Numeral, printed, type Value } from '../../../../formats/go-template/index.ts';
import { floatIn, withoutUnderscores } from '../numbers.ts';

/** Converts any value to an integer, like sprig. If it is not a number, the result is 0. */
export function toInt(value: Value): bigint {
  if (typeof value === 'bigint') return value;
  if (typeof value === 'boolean') return value ? 1n : 0n;
  if (typeof value === 'number')
    return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : -(2n ** 63n);
  if (typeof value !== 'string' && !(value instanceof Numeral)) return 0n;
  const text = withoutUnderscores(printed(value)).replace(/\.0+$/, '');
  const found = /^([-+]?)(0[xX][\da-fA-F]+|0[bB][01]+|0[oO]?[0-7]*|[1-9]\d{0,18})$/.exec(text);
  if (found === null) return 0n;
  const [, sign, digits = ''] = found;
  const size = BigInt(/^0\d/.test(digits) ? `0o${digits.slice(1)}` : digits);
  const whole = sign === '-' ? -size : size;
  return BigInt.asIntN(64, whole) === whole ? whole : 0n;
}

export function toFloat(value: Value): number {
  if (typeof value === 'number') return value;
  if (typeof value === 'bigint' || typeof value === 'boolean') return Number(value);
  if (typeof value !== 'string' && !(value instanceof Numeral)) return 0;
  return floatIn(printed(value)) ?? 0;
}

/** Converts a value to an index or a length. */
export function toCount(value: Value): number {
  return Number(toInt(value));
}
