import { expect, it } from 'vitest';
import { GarbageWatch } from '../../../../src/server/machine/memory/garbage-watch.ts';

it('a process that has grown is collected, but not sooner than a minute after the last time', () => {
  const watch = new GarbageWatch();
  watch.collected(0);
  // The memory of the last collection is returned a little later.
  expect([watch.isDue(1_000, 130e6), watch.isDue(3_000, 100e6)]).toEqual([false, false]);
  expect([watch.isDue(59_000, 120e6), watch.isDue(61_000, 120e6)]).toEqual([false, true]);
  watch.collected(62_000);
  expect([watch.isDue(63_000, 110e6), watch.isDue(100_000, 200e6)]).toEqual([false, false]);
});

it('a process that keeps its size is left alone, and so is one that needs what it has', () => {
  const watch = new GarbageWatch();
  expect([watch.isDue(0, 1000e6), watch.isDue(3_600_000, 1020e6)]).toEqual([false, false]);
  expect(watch.isDue(3_602_000, 2000e6)).toBe(true);
  watch.collected(3_603_000);
  expect([watch.isDue(3_604_000, 2000e6), watch.isDue(7_200_000, 2000e6)]).toEqual([false, false]);
});
