import { setImmediate as nextTurn } from 'node:timers/promises';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { CancelSource, deferred } from '../../src/lib/index.ts';
import { ROUNDS_MAX, SharedRound } from '../../src/replication/shared-round.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';

const never = new CancelSource();

test("callers that arrive during a round share the next, and never get the current one's answer", async () => {
  let rounds = 0;
  const gate = deferred<void>();
  const shared = new SharedRound(async () => {
    rounds++;
    await gate.promise;
    return rounds;
  });
  const first = shared.join(never);
  await expect.poll(() => rounds).toBe(1);
  const later = Array.from({ length: 50 }, () => shared.join(never));
  gate.resolve();
  expect(await first).toBe(1);
  expect(new Set(await Promise.all(later))).toEqual(new Set([2]));
  expect(rounds).toBe(2);
});

test('separate callers in one turn of the event loop share a round', async () => {
  let rounds = 0;
  const shared = new SharedRound(async () => ++rounds);
  const comes = () =>
    new Promise<number>((resolve) => setImmediate(() => resolve(shared.join(never))));
  expect(await Promise.all([comes(), comes(), comes()])).toEqual([1, 1, 1]);
});

/** Rounds that take `tookMs(number)` on a stepped clock. Each resolves or rejects with its number. */
function timedRounds(tookMs: (round: number) => number, fails = (_round: number) => false) {
  const clock = new SteppedClock();
  const counts = { started: 0, running: 0, runningMax: 0 };
  const shared = new SharedRound(async () => {
    const round = ++counts.started;
    counts.runningMax = Math.max(counts.runningMax, ++counts.running);
    await new Promise<void>((resolve) => clock.after(tookMs(round), resolve));
    counts.running--;
    if (fails(round)) throw new Error(String(round));
    return round;
  }, clock);
  const pass = async (ms: number) => {
    await nextTurn();
    clock.advance(ms);
    await nextTurn();
  };
  return { clock, counts, shared, pass };
}

test('every caller gets the outcome of the first round after its call, in whatever order rounds end', async () => {
  const rounds = fc.array(fc.record({ ms: fc.nat(400), fails: fc.boolean() }), { minLength: 1 });
  const gaps = fc.array(fc.nat(60), { minLength: 20, maxLength: 60 });
  const property = fc.asyncProperty(rounds, gaps, async (plans, gapsMs) => {
    const planOf = (round: number) => plans[round % plans.length];
    const { counts, shared, pass } = timedRounds(
      (round) => planOf(round)?.ms ?? 0,
      (round) => planOf(round)?.fails ?? false,
    );
    const expected: number[] = [];
    const outcomes: Promise<number>[] = [];
    for (const gapMs of gapsMs) {
      expected.push(counts.started + 1);
      outcomes.push(shared.join(never).catch((error: Error) => Number(error.message)));
      if (gapMs > 0) await pass(gapMs);
    }
    for (let step = 0; step < 3; step++) await pass(400);
    expect(await Promise.all(outcomes)).toEqual(expected);
  });
  await fc.assert(property);
});

test('a distant caller waits for little more than its own round', async () => {
  const { clock, counts, shared, pass } = timedRounds(() => 160);
  void shared.join(never);
  await pass(160);
  const tookMs: number[] = [];
  for (let step = 0; step < 600; step++) {
    const startMs = clock.nowMs;
    void shared.join(never).then(() => tookMs.push(clock.nowMs - startMs));
    await pass(1);
  }
  expect(tookMs.length).toBeGreaterThan(400);
  expect(Math.max(...tookMs)).toBeLessThanOrEqual(165);
  expect(counts.started).toBeLessThanOrEqual(152);
});

test.each([
  [
    'nearby rounds never overlap, even if some are slow',
    (round: number) => (round % 4 === 1 ? 2 : 80),
    1,
  ],
  [
    'distant rounds without a response are limited',
    (round: number) => (round === 1 ? 160 : 1e6),
    ROUNDS_MAX,
  ],
])('%s', async (_, tookMs, runningMax) => {
  const { counts, shared, pass } = timedRounds(tookMs);
  for (let step = 0; step < 500; step++) {
    void shared.join(never);
    await pass(2);
  }
  expect(counts.runningMax).toBe(runningMax);
});
