import fc from 'fast-check';
import { expect, test } from 'vitest';
import { AgeTracker } from '../../src/replication/index.ts';
import { ClusterClock } from '../../src/server/cluster/clock/cluster-clock.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';

/** @param kind makes the tracker use a node's time instead of the machine's. */
function start(kind?: 'voter' | 'replica') {
  const clock = new SteppedClock();
  const time = new ClusterClock(clock);
  time.voters = () => ({ count: 3, includesSelf: kind === 'voter' });
  const store = { revision: 1 };
  let provenAtMs = clock.nowMs;
  const freshness = { failures: 0, stalenessMs: () => clock.nowMs - provenAtMs };
  const machineMs = () => (kind === undefined ? clock.wallMs() : time.elapsedMs());
  const age = new AgeTracker({
    freshness,
    store,
    clock: kind === undefined ? clock : time,
    onState: (inOutage) => time.setIsolated(inOutage),
    machineMs,
    electionMs: 600,
    readsLocally: () => true,
  });
  const run = (ms: number) => {
    for (let left = ms; left > 0; left -= 250) clock.advance(250);
  };
  const prove = () => {
    run(250);
    provenAtMs = clock.nowMs;
    freshness.failures = 0;
  };
  prove();
  return { clock, time, store, freshness, age, run, prove };
}

test('neither an election nor a stalled process is an outage', () => {
  const { age, clock, freshness, run, prove } = start();
  freshness.failures = 1;
  run(2_500);
  expect(age.state()).toMatchObject({ inOutage: false, isCutOff: false });
  prove();
  run(250);
  freshness.failures = 1;
  clock.advance(60_000);
  expect(age.state()).toMatchObject({ ageMs: 60_250, inOutage: false, isCutOff: false });
});

test('a node that lags is in an outage, but cut off only while its proofs keep failing', () => {
  const { age, freshness, run } = start();
  run(60_000);
  expect(age.state()).toMatchObject({ inOutage: true, isCutOff: false });
  freshness.failures = 1;
  run(2_500);
  expect(age.state().isCutOff).toBe(true);
  freshness.failures = 0;
  expect(age.state().isCutOff).toBe(false);
});

test('no suspension or step of the clock makes the state younger than it is', () => {
  const step = fc.tuple(
    fc.constantFrom('run', 'suspend', 'ahead', 'back', 'prove'),
    fc.integer({ min: 1, max: 400 }),
  );
  fc.assert(
    fc.property(fc.array(step), (steps) => {
      const { age, clock, run, prove } = start();
      let trueMs = 0;
      for (const [kind, ticks] of steps) {
        const ms = 250 * ticks;
        if (kind === 'prove') prove();
        else if (kind === 'run') run(ms);
        else clock.wallErrorMs += kind === 'back' ? -ms : ms;
        if (kind === 'prove') trueMs = 0;
        if (kind === 'run' || kind === 'suspend') trueMs += ms;
        expect(age.state().ageMs).toBeGreaterThanOrEqual(trueMs);
      }
      prove();
      expect(age.state().ageMs).toBe(0);
    }),
  );
});

test('the age is unknown while the clock is set back, or an acknowledged write is missing', () => {
  const { age, clock, store, run, prove } = start();
  run(5_000);
  clock.wallErrorMs = -60_000;
  expect(age.state().ageMs).toBe(Infinity);
  prove();
  age.requireRevision(2);
  expect(age.state().ageMs).toBe(Infinity);
  store.revision = 2;
  expect(age.state().ageMs).toBe(0);
});

test('a jump between the start and the unsealing counts once', () => {
  const { age, clock, freshness, run } = start();
  freshness.stalenessMs = () => Infinity;
  clock.wallErrorMs = 45_000;
  run(5_000);
  age.resume(60_000);
  expect(age.state().ageMs).toBe(60_000);
});

test('a step that a replica has followed stays in its age until the voters judge it', () => {
  const { age, clock, time, run, prove } = start('replica');
  const stepMs = 400 * 86_400_000;
  run(5_000);
  clock.wallErrorMs = stepMs;
  run(250);
  clock.wallErrorMs = 0;
  prove();
  expect(age.state()).toMatchObject({ ageMs: stepMs, inOutage: false });
  expect(time.undecidedJump()).toBeDefined();
  run(5_000);
  expect(age.state()).toMatchObject({ ageMs: stepMs, inOutage: true });
  time.compare([{ leadMs: 0, standing: 'steady' }]);
  prove();
  expect([age.state().ageMs, time.wallMs(), time.undecidedJump()]).toEqual([
    0,
    clock.nowMs,
    undefined,
  ]);
});

test('a voter follows no step in an outage, and its age is then unknown', () => {
  const { age, clock, time, run } = start('voter');
  run(5_000);
  clock.wallErrorMs = 86_400_000;
  expect(age.state().ageMs).toBe(Infinity);
  expect(time.wallMs()).toBe(clock.nowMs);
  expect(time.undecidedJump()).toMatchObject({ aheadMs: 86_400_000 });
});
