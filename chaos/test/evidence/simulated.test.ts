import { expect, test } from 'vitest';
import { SeededRandom, sleep } from '../../../src/lib/index.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { observationOf } from '../../environments/observation.ts';
import { simulationEnvironment } from '../../environments/simulation/simulation-environment.ts';
import { faultNamed, faults } from '../../faults/catalogue.ts';
import type { Fault } from '../../faults/fault.ts';
import {
  play,
  playEarlyEnd,
  playTrial,
  reasonOf,
  reasonsFor,
  scenarioOf,
  startGroup,
} from './play-trial.ts';
import { onProcesses, replacing, simulated } from './trials.ts';

const start = (seed?: number) =>
  startGroup(simulationEnvironment, simulated, temporaryFolder(), seed);
const nothing = () => Promise.resolve();
const cut = { at: '0ms', for: '1s', fault: 'partition', on: 'voter-1' };
const laterKill = { at: '2s', for: '100ms', fault: 'kill', on: 'voter-2' };
const waitMs = { injection: 5_000, heal: 5_000 };

test('every fault of the catalogue has a trial', () => {
  const trials = [simulated, ...Object.values(onProcesses)].flatMap((group) => group.trials);
  expect(new Set(trials.map(({ fault }) => fault))).toEqual(
    new Set(faults.map(({ name }) => name)),
  );
});

test.each(simulated.trials)('$fault passes only with its injection and its heal', async (trial) => {
  await using cluster = await start();
  const { uninjected, unhealed } = reasonsFor(trial);
  expect(await playTrial(cluster, simulated, trial)).toEqual({
    unchanged: 'passed',
    uninjected: expect.stringMatching(uninjected),
    unhealed: expect.stringMatching(unhealed),
  });
});

test.each([1, 2, 3, 4, 5, 6])(
  'short faults that overlap at random are all seen (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const lasting = simulated.trials.filter(({ heal }) => heal === undefined);
    const timeline = Array.from({ length: 8 }, () => ({
      ...lasting[random.below(lasting.length)],
      at: `${random.below(3_000)}ms`,
      for: `${1 + random.below(2) * random.below(2_000)}ms`,
    }));
    await using cluster = await start(seed);
    const run = await play(cluster, scenarioOf(simulated.cluster, timeline, '5s'), { seed });
    expect(reasonOf(run)).not.toMatch(/no evidence|went wrong|not every member/);
    expect(run.faults).toHaveLength(timeline.length);
  },
);

test('a node that is down is no evidence of a partition, and later faults wait for the verdict', async () => {
  await using cluster = await start();
  const network = { addLayer: nothing, removeLayer: nothing };
  const idle = replacing(cluster, { controls: { ...cluster.controls, network } });
  const timeline = [cut, { ...cut, fault: 'kill' }, laterKill];
  const run = await play(idle, scenarioOf(simulated.cluster, timeline, '3s'), { waitMs });
  expect(reasonOf(run)).toMatch(/^no evidence of partition voter-1: voter-1 still reached voter-2/);
  expect(run.faults[2]?.injectedAt).toBeGreaterThan(run.faults[0]?.healedAt ?? Infinity);
});

test('a fault without evidence lasts no longer than its target allows', async () => {
  await using cluster = await start();
  const network = { addLayer: nothing, removeLayer: nothing };
  const scenario = scenarioOf(simulated.cluster, [cut], '2s');
  const timeline = scenario.timeline.map((step) => ({ ...step, longestMs: 3_000 }));
  const run = await play(replacing(cluster, { controls: { network } }), { ...scenario, timeline });
  const { healedAt = 0, injectedAt = 0 } = run.faults[0] ?? {};
  expect(healedAt - injectedAt).toBeCloseTo(3_000, -1);
  expect(reasonOf(run)).toContain('the target allows no more time');
});

test('a running cluster gets no further fault while a voter stays cut off, and the run says so', async () => {
  await using cluster = await start();
  const network = replacing(cluster.controls.network ?? {}, { removeLayer: nothing });
  const controls = { ...cluster.controls, network };
  const running = replacing(cluster, { controls, heal: nothing, aftermath: {} });
  const run = await play(running, scenarioOf(simulated.cluster, [cut, laterKill], '3s'), {
    waitMs,
  });
  expect(run.faults.map(({ fault, healthyAt }) => [fault, healthyAt])).toEqual([
    ['partition', undefined],
  ]);
  expect(reasonOf(run)).toContain('no evidence that partition voter-1 was healed');
  expect(reasonOf(run)).toMatch(/not every member is back: .*voter-1/);
});

test.each(['kill', 'pause', 'partition'])(
  'a %s that something else undoes before its heal does not pass',
  async (fault) => {
    await using cluster = await start();
    const { reason, lastedMs, reportedMs } = await playEarlyEnd(cluster, simulated, {
      fault,
      on: 'follower',
    });
    expect(reason).toMatch(/^no evidence of .*: it ended after .*, before its heal/);
    expect(reportedMs).toBeGreaterThanOrEqual(lastedMs);
  },
);

test.each(['kill', 'pause', 'partition'])(
  'a long %s of the leader passes only with a new term',
  async (fault) => {
    await using cluster = await start();
    const scenario = scenarioOf(
      simulated.cluster,
      [{ ...cut, for: '3s', fault, on: 'leader' }],
      '4s',
    );
    const run = await play(cluster, scenario);
    expect(reasonOf(run)).toBe('passed');
    expect(run.faults[0]?.evidence?.injection.what).toContain('led in the new term');
    const observe = async () =>
      observationOf((await cluster.observe()).nodes.map((node) => ({ ...node, term: 1 })));
    const sameTerm = await play(replacing(cluster, { observe }), scenario, { waitMs });
    expect(reasonOf(sameTerm)).toMatch(/^no evidence of .*: no node took over from/);
  },
);

test('a running cluster gets no further fault after a heal that failed', async () => {
  await using cluster = await start();
  const removeLayer = () => Promise.reject(new Error('the hook failed'));
  const network = replacing(cluster.controls.network ?? {}, { removeLayer });
  const running = replacing(cluster, { controls: { ...cluster.controls, network }, aftermath: {} });
  const run = await play(running, scenarioOf(simulated.cluster, [cut, laterKill], '3s'));
  expect(run.faults.map(({ fault }) => fault)).toEqual(['partition']);
  expect(reasonOf(run)).toContain('the hook failed');
});

test('faults keep their order and distance if the readings before one are slow', async () => {
  await using cluster = await start();
  const partition = faultNamed('partition');
  const watch: Fault['evidence']['watch'] = async (scene) => {
    await sleep(cluster.clock, 5_000);
    return partition.evidence.watch(scene);
  };
  const run = await play(cluster, scenarioOf(simulated.cluster, [cut, laterKill], '3s'), {
    faultNamed: (name) =>
      name === 'kill' ? faultNamed(name) : { ...partition, evidence: { watch } },
  });
  const [first, second] = run.faults;
  expect([first?.fault, second?.fault]).toEqual(['partition', 'kill']);
  expect((second?.injectedAt ?? 0) - (first?.injectedAt ?? 0)).toBeCloseTo(2_000, -2);
});

test('a killed node that a running cluster restarts by itself is recorded with its real outage', async () => {
  await using cluster = await start();
  const running = replacing(cluster, { aftermath: {} });
  const { reason, lastedMs, reportedMs } = await playEarlyEnd(running, simulated, {
    fault: 'kill',
    on: 'leader',
  });
  expect(reason).toBe('passed');
  expect(reportedMs).toBeLessThan(lastedMs + 2_000);
});

test('a member that is lost without any fault fails the run', async () => {
  await using cluster = await start();
  const heal = () => cluster.controls.process?.kill('voter-3');
  const run = await play(replacing(cluster, { heal }), scenarioOf(simulated.cluster, []), {
    waitMs,
  });
  expect(reasonOf(run)).toBe('not every member is back: voter-3 did not respond');
});
