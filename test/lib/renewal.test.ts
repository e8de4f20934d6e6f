import { expect, it } from 'vitest';
import {
  keepRenewed,
  type Life,
  type Renewal,
  SeededRandom,
  sleepUntil,
} from '../../src/lib/index.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';

const MINUTE_MS = 60_000;

/**
 * Renews something with the answers of the test.
 * @returns the times of each renewal, and of the end.
 */
async function kept(first: Life, ...answers: readonly (Renewal | Error)[]) {
  const clock = new SteppedClock();
  const beganMs = clock.nowMs;
  const askedMs: number[] = [];
  const left = [...answers];
  const failure = await keepRenewed(first, {
    renew: async () => {
      askedMs.push(clock.nowMs - beganMs);
      const answer = left.shift();
      if (answer instanceof Error) throw answer;
      return answer;
    },
    wait: async (untilMs) => {
      clock.nowMs = untilMs;
    },
    isOver: () => false,
    clock,
    random: new SeededRandom(1),
  }).catch((error: unknown) => error);
  return { askedMs, endedMs: clock.nowMs - beganMs, failure };
}

const hour = { ttlMs: 60 * MINUTE_MS, isRenewable: true };

it('a lease is renewed early, and replaced once a renewal gives less time', async () => {
  const { askedMs, endedMs } = await kept(hour, hour, { ...hour, ttlMs: 20 * MINUTE_MS });
  expect(askedMs).toHaveLength(2);
  expect(askedMs[0]).toBeGreaterThanOrEqual(30 * MINUTE_MS);
  expect(askedMs[0]).toBeLessThan(40 * MINUTE_MS);
  const last = askedMs[1] ?? 0;
  expect(endedMs - last).toBeGreaterThanOrEqual(10 * MINUTE_MS);
  expect(endedMs - last).toBeLessThan(14 * MINUTE_MS);
});

it('a renewal is retried while nobody answers, until the lease expires', async () => {
  const { askedMs, endedMs } = await kept(hour);
  expect(askedMs.length).toBeGreaterThan(5);
  expect(askedMs.every((ms) => ms < hour.ttlMs)).toBe(true);
  expect(endedMs).toBeGreaterThanOrEqual(hour.ttlMs);
});

it('a token that a cut-off node cannot renew is replaced before it expires', async () => {
  const { endedMs } = await kept(hour, 'cut-off', 'cut-off', 'cut-off');
  expect(endedMs / hour.ttlMs).toBeGreaterThanOrEqual(0.75);
  expect(endedMs / hour.ttlMs).toBeLessThan(0.95);
});

it('a lease that is not renewable is never renewed, and is used for longer', async () => {
  const { askedMs, endedMs } = await kept({ ...hour, isRenewable: false });
  expect(askedMs).toEqual([]);
  expect(endedMs / hour.ttlMs).toBeGreaterThanOrEqual(0.75);
  expect(endedMs / hour.ttlMs).toBeLessThan(0.9);
});

it('renewing ends with a refusal', async () => {
  const refusal = new Error('refused');
  expect((await kept(hour, refusal)).failure).toBe(refusal);
});

it('a wait notices within a minute that the machine has slept', async () => {
  const clock = new SteppedClock();
  let isDone = false;
  const waited = sleepUntil(clock, clock.nowMs + 10 * hour.ttlMs, new AbortController().signal);
  void waited.then(() => {
    isDone = true;
  });
  // Timers were suspended while the time of day continued.
  clock.nowMs += 10 * hour.ttlMs - 30_000;
  expect(isDone).toBe(false);
  clock.advance(30_000);
  await waited;
});

it('a lease is replaced at once when its last renewal leaves little time', async () => {
  const { askedMs, endedMs } = await kept(
    { ttlMs: 4_000, isRenewable: true },
    { ttlMs: 1_000, isRenewable: true },
  );
  expect(askedMs).toEqual([endedMs]);
});
