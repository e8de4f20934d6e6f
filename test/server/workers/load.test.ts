import { expect, test } from 'vitest';
import { Load } from '../../../src/server/workers/load.ts';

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
