import { expect, it } from 'vitest';
import { passPauses } from '../../../../src/server/cluster/integrity/pass-pauses.ts';
import { ScanPace } from '../../../../src/store/index.ts';

/** A pass whose pages of 250 records take a millisecond, on a node with so many requests a second. */
function passBeside(requestsPerSecond: number) {
  let nowMs = 0;
  const advance = (ms: number) => {
    nowMs += ms;
    scans.arrived((requestsPerSecond * ms) / 1000);
  };
  const clock = {
    monotonicMs: () => nowMs,
    wallMs: () => nowMs,
    after(ms: number, callback: () => void) {
      advance(ms);
      queueMicrotask(callback);
      return { cancel() {} };
    },
  };
  const scans = new ScanPace(clock);
  const limits = { recordsPerSecondMax: 50_000, yieldsForMs: 10_000 };
  const pause = passPauses({ clock, scans }, limits, new AbortController().signal);
  return async function recordsUntil(untilMs: number) {
    let records = 0;
    for (; nowMs < untilMs; records += 250) {
      advance(1);
      await pause(250);
    }
    return records;
  };
}

it('a quiet node checks its state as fast as its configuration allows', async () => {
  expect(await passBeside(0)(1000)).toBe(50_000);
});

it('a busy node checks slowly at first, and then at the allowed speed, so that the pass ends', async () => {
  const recordsUntil = passBeside(1000);
  expect(await recordsUntil(10_000)).toBeLessThan(100_000);
  const afterwards = await recordsUntil(11_000);
  expect(afterwards).toBeGreaterThan(45_000);
  expect(afterwards).toBeLessThanOrEqual(50_000);
});
