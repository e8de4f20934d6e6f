import { expect, it } from 'vitest';
import { riseOf } from '../../bench/load/rise.ts';

const hour = (at: (second: number) => number) =>
  Array.from({ length: 3600 }, (_, second) => at(second));
const garbage = (second: number) => 90 + (second % 20);

it('the soak test finds a leak below the rise and fall of garbage', () => {
  expect(riseOf(hour((second) => garbage(second) + second / 120)).rise).toBeCloseTo(10);
});

it('the soak test ignores warming up, and an idle period', () => {
  expect(riseOf(hour((second) => (second < 1000 ? 60 : garbage(second)))).rise).toBe(0);
  const isIdle = (second: number) => second >= 1200 && second < 2000;
  expect(riseOf(hour((second) => (isIdle(second) ? 70 : garbage(second)))).rise).toBeLessThan(6);
});
