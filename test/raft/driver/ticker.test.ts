import { expect, it } from 'vitest';
import type { Clock } from '../../../src/lib/index.ts';
import { Ticker } from '../../../src/raft/driver/ticker.ts';

const TICK_MS = 50;

/** The test advances the time, and `soon` runs at once. */
function ticking() {
  let nowMs = 0;
  let timers: { readonly atMs: number; readonly run: () => void }[] = [];
  const clock = {
    monotonicMs: () => nowMs,
    after(ms: number, run: () => void) {
      const timer = { atMs: nowMs + ms, run };
      timers.push(timer);
      return { cancel: () => void (timers = timers.filter((one) => one !== timer)) };
    },
  } as unknown as Clock;
  const toldAtMs: number[] = [];
  let next = 0;
  const ticker = new Ticker({
    clock,
    soon: (callback) => callback(),
    tickMs: TICK_MS,
    onTick() {
      toldAtMs.push(nowMs);
      ticker.takeQuiet();
      ticker.arm(next);
    },
  });
  const pass = (ms: number) => {
    const endMs = nowMs + ms;
    for (;;) {
      const due = timers.filter(({ atMs }) => atMs <= endMs).sort((a, b) => a.atMs - b.atMs)[0];
      if (due === undefined) break;
      timers = timers.filter((one) => one !== due);
      nowMs = due.atMs;
      due.run();
    }
    nowMs = endMs;
  };
  const rest = (ticks: number) => {
    next = ticks;
  };
  return { ticker, toldAtMs, pass, rest };
}

it('quiet ticks pass without a callback, and the next one comes on time', () => {
  const { ticker, toldAtMs, pass } = ticking();
  ticker.arm(3);
  pass(10 * TICK_MS);
  expect(toldAtMs.slice(0, 2)).toEqual([200, 250]);
});

it('quiet ticks are counted once each as they pass, and the remaining ones with the next tick', () => {
  const { ticker, pass } = ticking();
  ticker.arm(5);
  pass(2.5 * TICK_MS);
  expect([ticker.takePassed(), ticker.takePassed()]).toEqual([2, 0]);
  pass(TICK_MS);
  expect([ticker.takePassed(), ticker.takeQuiet()]).toEqual([1, 2]);
});

it('a ticker that is woken early keeps its pace', () => {
  const { ticker, toldAtMs, pass } = ticking();
  ticker.arm(10);
  pass(2.2 * TICK_MS);
  expect(ticker.hurry()).toBe(2);
  pass(2 * TICK_MS);
  expect(toldAtMs).toEqual([150, 200]);
});

it('after a stall only the planned quiet ticks and one more are counted', () => {
  const { ticker, pass, toldAtMs } = ticking();
  ticker.arm(2);
  pass(2 * TICK_MS);
  expect(ticker.takePassed() + ticker.takePassed()).toBe(2);
  pass(TICK_MS);
  expect(toldAtMs).toEqual([150]);
  expect(ticker.quietTicks).toBe(0);
});
