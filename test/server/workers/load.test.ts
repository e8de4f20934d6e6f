import { expect, test } from 'vitest';
import { Load, QuietWatch } from '../../../src/server/workers/load.ts';

const reading = { busy: 0.98, idle: 0.4, requests: 8000, writes: 100, freeBytes: 2 ** 32 };

/** The seconds after which another worker is wanted, within half a minute of the same load. */
function growsAfter(load: Partial<typeof reading>): number[] {
  const { busy, idle, requests, writes, freeBytes } = { ...reading, ...load };
  const watched = new Load();
  return Array.from({ length: 30 }, (_, seconds) => seconds).filter((seconds) =>
    watched.needsWorker({
      loop: { active: busy * seconds * 1000, idle: (1 - busy) * seconds * 1000 },
      machine: { idle: idle * seconds * 2000, all: seconds * 2000 },
      requests: requests * seconds,
      writes: writes * seconds,
      freeBytes,
    }),
  );
}

test('a node that is busy with reads gets another worker every ten seconds', () => {
  expect(growsAfter({})).toEqual([10, 20]);
});

test('with a whole core idle, a node gets a worker before it is saturated', () => {
  expect(growsAfter({ busy: 0.8, idle: 0.55 })).toEqual([10, 20]);
});

test.each([
  ['it has time', { busy: 0.5, idle: 0.7 }],
  ['it has a little time, and no whole core is idle', { busy: 0.85 }],
  ['its machine has no time', { idle: 0.1 }],
  ['other programs use half of the second core', { idle: 0.25 }],
  ['its machine has little memory', { freeBytes: 2 ** 28 }],
  ['most requests are writes', { writes: 6000 }],
  ['it is busy without any requests', { requests: 0, writes: 0 }],
])('a node gets no worker if %s', (_, load) => {
  expect(growsAfter(load)).toEqual([]);
});

/** The seconds at which a worker counts as quiet, if it works for this share of each second. */
function quietAt(seconds: number, busyAt: (second: number) => number): number[] {
  const watch = new QuietWatch();
  let active = 0;
  return Array.from({ length: seconds }, (_, second) => second).filter((second) => {
    active += busyAt(second) * 1000;
    watch.note({ active, idle: (second + 1) * 1000 - active });
    return watch.wasQuiet;
  });
}

test('a worker is quiet after five minutes, in spite of short peaks', () => {
  expect(quietAt(302, (second) => (second % 60 === 0 ? 1 : 0.01))).toEqual([300, 301]);
});

test('a quiet worker stops being quiet within half a minute of full load', () => {
  expect(quietAt(400, (second) => (second > 300 ? 1 : 0)).at(-1)).toBe(329);
});

test('a worker is quiet at most five minutes after a burst, but never under moderate load', () => {
  const [quiet] = quietAt(600, (second) => (second < 100 ? 1 : 0.01));
  expect(quiet).toBeGreaterThan(370);
  expect(quiet).toBeLessThanOrEqual(400);
  expect(quietAt(3_000, () => 0.12)).toEqual([]);
});
