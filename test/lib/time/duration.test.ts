import { expect, it } from 'vitest';
import { durationMs } from '../../../src/lib/index.ts';

it.each([
  ['90', 90_000],
  ['1h30m', 5_400_000],
  ['1.5h', 5_400_000],
  ['7d', 604_800_000],
  ['0s0ns', 0],
  ['1s500000000ns', 1_500],
  ['2000us', 2],
  ['2000µs', 2],
  ['2000μs', 2],
])('the duration %s is read as Go prints it', (text, ms) => {
  expect(durationMs(text)).toBe(ms);
});

it('a short duration is never rounded to 0, which would mean "without a limit"', () => {
  expect(durationMs('5us')).toBe(1);
});

it.each(['', 's', '.5s', '1.s', '1w', '-5s', '5 s', '1h30', '1e3s'])(
  '"%s" is refused as a duration',
  (text) => {
    expect(durationMs(text)).toBeUndefined();
  },
);
