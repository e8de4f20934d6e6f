import { expect, it } from 'vitest';
import { ScanPace, ScanSlices } from '../../src/store/index.ts';
import { SteppedClock } from '../harness/vault.ts';

it('a scan pauses after each millisecond of work, and ends in a pause if it is cancelled', async () => {
  const clock = new SteppedClock();
  const stop = new AbortController();
  const slices = new ScanSlices(new ScanPace(clock), clock, stop.signal);
  expect(slices.pause()).toBeUndefined();
  clock.advance(1);
  const first = slices.pause();
  clock.advance(3);
  await first;
  expect([slices.workedMs, slices.restedMs]).toEqual([1, 3]);
  expect(slices.pause()).toBeUndefined();
  clock.advance(1);
  const second = slices.pause();
  stop.abort(new Error('The node stops'));
  await expect(second).rejects.toThrow('The node stops');
});
