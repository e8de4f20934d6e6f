import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { Pacer, restMsFor } from '../../../src/lib/index.ts';
import { SteppedClock } from '../../harness/vault.ts';

const quarterOf = (clock: SteppedClock) =>
  new Pacer(clock, 2, (stepMs) => Promise.resolve(clock.advance(restMsFor(stepMs, 1 / 4))));

it('work pauses after each whole step, so that it takes only its share of the time', async () => {
  const clock = new SteppedClock();
  const pacer = quarterOf(clock);
  clock.advance(1);
  expect(pacer.pause()).toBeUndefined();
  clock.advance(1);
  await pacer.pause();
  expect([pacer.workedMs, pacer.restedMs]).toEqual([2, 6]);
  expect(pacer.pause()).toBeUndefined();
});

it('waiting for a slow consumer causes no pause', async () => {
  const clock = new SteppedClock();
  const pacer = quarterOf(clock);
  for await (const ms of pacer.over<number>(Readable.from([50, 50]))) clock.advance(ms);
  expect(pacer.restedMs).toBe(0);
});

it('work continues within a second after the machine was suspended in a step', () => {
  expect(restMsFor(3_600_000, 1 / 20)).toBe(1_000);
});
