import { expect, it } from 'vitest';
import { backoffMs, SeededRandom, spreadBackoffMs } from '../../../src/lib/index.ts';

const backoff = { minMs: 25, maxMs: 400 };

it('the backoff doubles with each failure in a row, up to its maximum', () => {
  const pauses = [1, 2, 3, 4, 5, 6, 5_000].map((failures) => backoffMs(backoff, failures));
  expect(pauses).toEqual([25, 50, 100, 200, 400, 400, 400]);
});

it('retries are spread over the second half of the pause', () => {
  const random = new SeededRandom(7);
  for (const failures of [1, 2, 3, 9]) {
    const mostMs = backoffMs(backoff, failures);
    const drawn = Array.from({ length: 2_000 }, () => spreadBackoffMs(backoff, failures, random));
    expect(Math.max(...drawn)).toBe(mostMs);
    expect(Math.min(...drawn)).toBe(Math.floor(mostMs / 2) + 1);
  }
});
