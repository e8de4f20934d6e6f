import { expect, it } from 'vitest';
import { type Clock, sleep } from '../../../src/lib/index.ts';

/** A clock whose timers fire when the test runs them. */
function heldClock(): { readonly clock: Clock; readonly timers: Set<() => void> } {
  const timers = new Set<() => void>();
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after(_delayMs, callback) {
      timers.add(callback);
      return { cancel: () => timers.delete(callback) };
    },
  };
  return { clock, timers };
}

it('a sleep ends after its time', async () => {
  const { clock, timers } = heldClock();
  const slept = sleep(clock, 5);
  for (const fire of timers) fire();
  await slept;
  expect(timers.size).toBe(0);
});

it('a sleep ends with its signal, and leaves no timer behind', async () => {
  const { clock, timers } = heldClock();
  const stop = new AbortController();
  const slept = sleep(clock, 5, stop.signal);
  expect(timers.size).toBe(1);
  stop.abort();
  await slept;
  await sleep(clock, 5, stop.signal);
  expect(timers.size).toBe(0);
});
