import { randomInt } from 'node:crypto';
import { type Functions, goFunction, printed } from '../../../../formats/go-template/index.ts';
import { toCount, toFloat, toInt } from './casts.ts';
import { exactly } from './decimals.ts';

const STEPS_MAX = 1_000_000;
const whole = (run: (a: bigint, b: bigint) => bigint) =>
  goFunction(['value', 'value'], (a, b) => {
    const [first, second] = [toInt(a), toInt(b)];
    return BigInt.asIntN(64, run(first, second));
  });
const folded = (run: (a: bigint, b: bigint) => bigint) =>
  goFunction(['value', 'value...'], (first, ...others) =>
    BigInt.asIntN(
      64,
      others.reduce<bigint>(
        (sum, operand) => BigInt.asIntN(64, run(sum, toInt(operand))),
        toInt(first),
      ),
    ),
  );
const float = (run: (value: number) => number) =>
  goFunction(['value'], (value) => run(toFloat(value)));
const most = folded((a, b) => (a > b ? a : b));

export const sprigNumbers: Functions = {
  atoi: goFunction(['text'], atoi),
  int: goFunction(['value'], toInt),
  int64: goFunction(['value'], toInt),
  float64: goFunction(['value'], toFloat),
  toDecimal: goFunction(['value'], (value) => {
    const text = printed(value);
    const [, sign, digits] = /^([-+]?)([0-7]{1,20})$/.exec(text) ?? [];
    return digits === undefined ? 0n : BigInt(`0o${digits}`) * (sign === '-' ? -1n : 1n);
  }),
  add1: goFunction(['value'], (value) => BigInt.asIntN(64, toInt(value) + 1n)),
  add: goFunction(['value...'], (...values) =>
    values.reduce<bigint>((sum, value) => BigInt.asIntN(64, sum + toInt(value)), 0n),
  ),
  sub: whole((a, b) => a - b),
  div: whole((a, b) => a / notZero(b)),
  mod: whole((a, b) => a % notZero(b)),
  mul: folded((a, b) => a * b),
  max: most,
  biggest: most,
  min: folded((a, b) => (a < b ? a : b)),
  add1f: goFunction(['value'], (value) => exactly('add', toFloat(value), 1)),
  addf: exact('add', 0),
  subf: exact('subtract'),
  mulf: exact('multiply'),
  divf: exact('divide'),
  maxf: goFunction(['value', 'value...'], (...values) => Math.max(...values.map(toFloat))),
  minf: goFunction(['value', 'value...'], (...values) => Math.min(...values.map(toFloat))),
  floor: float(Math.floor),
  ceil: float(Math.ceil),
  round: goFunction(['value', 'count', 'float?'], (value, decimals, limit = 0.5) => {
    const power = 10 ** decimals;
    const shifted = power * toFloat(value);
    return (shifted % 1 >= limit ? Math.ceil(shifted) : Math.floor(shifted)) / power;
  }),
  randInt: goFunction(['count', 'count'], (from, to) => {
    if (to <= from) throw new RangeError('the second number must be the larger one');
    return BigInt(randomInt(from, to));
  }),
  until: goFunction(['count'], (to) => steps(0, to, to < 0 ? -1 : 1)),
  untilStep: goFunction(['count', 'count', 'count'], steps),
  seq: goFunction(['value...'], (...values) => {
    const [a = 0, b = 0, c] = values.map(toCount);
    if (values.length === 0 || values.length > 3) return '';
    const [from, to] = values.length === 1 ? [1, a] : [a, c ?? b];
    const sign = to < from ? -1 : 1;
    const step = c === undefined ? sign : b;
    return steps(from, to + sign, step)
      .map(String)
      .join(' ');
  }),
};

/** Like Go's `strconv.Atoi`, whose error sprig ignores: 0 for other texts, and the nearest limit beyond 64 bits. */
function atoi(text: string): bigint {
  if (!/^[-+]?\d+$/.test(text)) return 0n;
  const value = BigInt(text);
  if (BigInt.asIntN(64, value) === value) return value;
  return value < 0n ? -(2n ** 63n) : 2n ** 63n - 1n;
}

function exact(sum: Parameters<typeof exactly>[0], start?: number) {
  return goFunction(['value...'], (...values) => {
    const [first = 0, ...others] = [
      ...(start === undefined ? [] : [start]),
      ...values.map(toFloat),
    ];
    return others.reduce((a, b) => exactly(sum, a, b), first);
  });
}

/** Counts from one number up to another, which is not included. */
function steps(from: number, to: number, step: number): readonly bigint[] {
  const isUp = to >= from;
  if (isUp ? step <= 0 : step >= 0) return [];
  const count = Math.ceil((to - from) / step);
  if (count > STEPS_MAX) throw new RangeError(`it takes at most ${STEPS_MAX} steps`);
  return Array.from({ length: count }, (_, at) => BigInt(from + at * step));
}

function notZero(value: bigint): bigint {
  if (value === 0n) throw new RangeError('division by zero');
  return value;
}
