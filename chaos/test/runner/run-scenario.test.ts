import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import type { ProgressEvent } from '../../runner/progress.ts';
import { readRecord } from '../../runner/read-record.ts';
import { runScenario } from '../../runner/run-scenario.ts';
import { parseScenario } from '../../scenario/parse-scenario.ts';
import { vocabulary } from '../../vocabulary.ts';
import { type FakeBehaviour, fakeEnvironment } from './fake-environment.ts';

const text = `name: sample
title: A sample
purpose: To be run.
cluster: { voters: 3 }
grounds: [processes]
steady:
  for: 2s
  expect: [leaders == 1, write-rate > 1/s]
workloads:
  - use: register
    with: { clients: 3, keys: 2, reads: 40% }
duration: 10s
timeline:
  - { at: 1s, for: 5s, fault: kill, on: leader }
objectives:
  - write-recovery after kill max < 2s
aborts:
  - error-rate > 50% for 2s
checks: [linearizable]
`;

async function run(
  behaviour: FakeBehaviour = {},
  options: {
    readonly text?: string;
    readonly onEvent?: (event: ProgressEvent) => void;
    readonly onFolder?: (folder: string) => void;
    readonly mayMixBuilds?: boolean;
  } = {},
  signal = new AbortController().signal,
) {
  const folder = temporaryFolder();
  options.onFolder?.(folder);
  const { ground, clusters } = fakeEnvironment(behaviour);
  const events: ProgressEvent[] = [];
  const record = await runScenario(
    parseScenario('sample.yaml', options.text ?? text, vocabulary),
    ground,
    {
      seed: 11,
      folder,
      signal,
      programVersion: 'test',
      ...(options.mayMixBuilds === undefined ? {} : { mayMixBuilds: options.mayMixBuilds }),
      progress: (event) => {
        events.push(event);
        options.onEvent?.(event);
      },
    },
  );
  return { record, folder, events, done: clusters[0]?.done ?? [] };
}

test('a run that goes well passes, and its folder holds the whole record', async () => {
  const { record, folder, done } = await run();
  expect(record.verdict).toEqual({ kind: 'passed' });
  expect(done).toEqual(['kill voter-1', 'start voter-1', 'heal all', 'dispose']);
  expect(record.phases.map((one) => one.phase)).toEqual([
    'start',
    'steady',
    'timeline',
    'settle',
    'check',
  ]);
  expect(await readRecord(folder)).toEqual(JSON.parse(JSON.stringify(record)));
  const lines = readFileSync(join(folder, 'histories', 'register.ndjson'), 'utf8').split('\n');
  expect(lines.length).toBeGreaterThan(100);
  expect(existsSync(join(folder, 'state.json'))).toBe(false);
});

test('recovery is counted from the fault until every client writes again', async () => {
  const { record } = await run({ electionMs: 1_200 });
  const [fault] = record.faults;
  expect(fault?.recovery?.injection).toBeGreaterThanOrEqual(1_200);
  expect(fault?.recovery?.injection).toBeLessThan(1_600);
  expect(fault?.recovery?.heal).toBeLessThan(400);
});

test('an objective that is missed fails the run with what was measured', async () => {
  const { record } = await run({ electionMs: 3_000 });
  expect(record.verdict).toMatchObject({
    kind: 'failed',
    because: [expect.stringMatching(/^objective missed: write-recovery.*measured 3\.\d\d s/)],
  });
});

const twoKills = text.replace(
  '  - { at: 1s, for: 5s, fault: kill, on: leader }\n',
  '  - { at: 1s, for: 1s, fault: kill, on: voter-1 }\n  - { at: 4s, HOW for: 1s, fault: kill, on: voter-2 }\n',
);

test('a fault that waits for earlier ones begins when they are healed, and extends the run', async () => {
  const at = ({ done }: { readonly done: readonly string[] }) => done.slice(0, 4);
  const startMs = 7_000;
  const waiting = await run({ startMs }, { text: twoKills.replace('HOW', 'after: healed,') });
  expect(at(waiting)).toEqual(['kill voter-1', 'start voter-1', 'kill voter-2', 'start voter-2']);
  const [first, second] = waiting.record.faults;
  expect(second?.injectedAt).toBeGreaterThanOrEqual(first?.healthyAt ?? Infinity);
  // The second fault lasts as long as planned, and the rest of the timeline is not shortened.
  expect((second?.healedAt ?? 0) - (second?.injectedAt ?? 0)).toBeGreaterThanOrEqual(1_000);
  const timeline = waiting.record.phases.find((one) => one.phase === 'timeline');
  expect((timeline?.to ?? 0) - (second?.injectedAt ?? 0)).toBeGreaterThanOrEqual(6_000);
  const overlapping = await run({ startMs }, { text: twoKills.replace('HOW', '') });
  expect(at(overlapping).slice(0, 2)).toEqual(['kill voter-1', 'kill voter-2']);
});

test('a fault that can never begin is skipped, and the run says why', async () => {
  const { record, done } = await run(
    { startFails: true },
    { text: twoKills.replace('HOW', 'after: healed,') },
  );
  expect(done).not.toContain('kill voter-2');
  expect(JSON.stringify(record.verdict)).toContain(
    'kill went wrong: It was left out, for the faults before it had not healed: voter-1',
  );
});

test('a write that was acknowledged and forgotten is a violation with the operations that show it', async () => {
  const { record, done } = await run({ forgets: true });
  const shown = expect.arrayContaining([expect.objectContaining({ effect: 'write' })]);
  expect(record.checks).toMatchObject([
    { name: 'linearizable', kind: 'violation', history: shown },
  ]);
  const [check] = record.checks;
  if (check?.kind !== 'violation') throw new Error('There is no violation');
  // The impossible operation is an answered one: the last answer of the history, which completes the contradiction.
  const impossible = check.history[check.impossible ?? -1];
  expect(impossible).toMatchObject({ outcome: 'ok', output: { kind: expect.any(String) } });
  expect(check.history.filter((one) => one.returnedAt < (impossible?.calledAt ?? 0))).not.toEqual(
    [],
  );
  expect(record.verdict.kind).toBe('failed');
  expect(done).toContain('collect');
});

test('no fault is injected without a steady state', async () => {
  const { record, done } = await run({ neverLeads: true });
  expect(done).toEqual(['collect', 'dispose']);
  expect(record.verdict).toMatchObject({ kind: 'failed' });
  expect(record.faults).toEqual([]);
});

test('a cluster that comes to its steady state a little later is waited for', async () => {
  const { record } = await run({ leadsAfterMs: 3_000 });
  expect(record.steadyState.map((one) => one.holds)).toEqual([true, true]);
  expect(record.verdict).toEqual({ kind: 'passed' });
});

test('a run gives up on a healed cluster that no longer answers, and records that', async () => {
  const { record } = await run({ staysAwayMs: 100_000 });
  expect(record.checks[0]).toMatchObject({ name: 'last-reads', kind: 'undecided' });
  expect(JSON.stringify(record.verdict)).toContain('no answer within 120000 ms to register');
});

test('an abort condition ends the timeline early and heals', async () => {
  const { record, done } = await run(
    { electionMs: 60_000 },
    { text: text.replace('10s', '60s').replace('for: 5s', 'for: 50s') },
  );
  expect(record.aborted?.text).toBe('error-rate > 50% for 2s');
  expect(done.slice(0, 3)).toEqual(['kill voter-1', 'start voter-1', 'heal all']);
  const timeline = record.phases.find((one) => one.phase === 'timeline');
  expect((record.faults[0]?.healedAt ?? Infinity) - (timeline?.from ?? 0)).toBeLessThan(30_000);
});

test('an interrupted run heals at once and says that it proves nothing', async () => {
  const stop = new AbortController();
  const { record, done } = await run(
    {},
    { onEvent: (event) => event.kind === 'fault' && event.what === 'injected' && stop.abort() },
    stop.signal,
  );
  expect(record.verdict).toEqual({ kind: 'interrupted' });
  expect(done.slice(0, 3)).toEqual(['kill voter-1', 'start voter-1', 'heal all']);
  expect(record.checks).toEqual([]);
});

test('a fault that cannot be undone fails the run, which still heals the others', async () => {
  const { record, done } = await run({ startFails: true });
  expect(record.verdict).toMatchObject({
    kind: 'failed',
    because: [expect.stringContaining('Cannot start voter-1: no such disk')],
  });
  expect(done).toContain('heal all');
});

test('the same seed gives the same plan and the same random choices', async () => {
  const random = text.replace('on: leader', 'on: random voter');
  const one = await run({}, { text: random });
  const two = await run({}, { text: random });
  expect(two.record.faults).toEqual(one.record.faults);
});

test('checks that the cluster does not support are listed with the verdict, and prove nothing', async () => {
  const both = text.replace('checks: [linearizable]', 'checks: [linearizable, audit-complete]');
  const { record } = await run({ isClosed: true }, { text: both });
  expect(record.verdict).toMatchObject({
    kind: 'passed',
    notChecked: [expect.stringContaining('audit-complete: ')],
  });
  const alone = text.replace('checks: [linearizable]', 'checks: [audit-complete]');
  const { record: unproved } = await run({ isClosed: true }, { text: alone });
  expect(unproved.verdict).toMatchObject({
    kind: 'failed',
    because: [expect.stringContaining('nothing was checked')],
  });
});

test('a run that cannot undo something fails, and leaves instructions for undoing it', async () => {
  const { record, folder } = await run({ leaves: 'join voter-2' });
  expect(record.verdict).toMatchObject({
    kind: 'failed',
    because: [expect.stringContaining('not healed: could not join voter-2')],
  });
  expect(existsSync(join(folder, 'state.json'))).toBe(true);
});

test('a file in the folder of a run ends it as Ctrl-C does', async () => {
  let folder = '';
  const long = text.replace('duration: 10s', 'duration: 100h').replace('for: 5s', 'for: 99h');
  const { record } = await run(
    {},
    {
      text: long,
      onFolder: (made) => {
        folder = made;
      },
      onEvent: (event) => {
        if (event.kind === 'fault') writeFileSync(join(folder, 'stop'), '');
      },
    },
  );
  expect(record.verdict).toEqual({ kind: 'interrupted' });
  expect(record.faults[0]?.healedAt).toBeDefined();
});

const mixed = (node: string) => (node === 'voter-3' ? '0.1.0+bb' : '0.1.0+aa');
const unlike =
  'nodes ran differing builds, which this scenario does not ask for: 0.1.0+aa on voter-1, voter-2; 0.1.0+bb on voter-3';

test('no fault is injected if nodes run different builds, and the run names them', async () => {
  const { record, done } = await run({ versionOf: mixed });
  expect(record.verdict).toEqual({ kind: 'failed', because: [unlike] });
  expect(done).not.toContain('kill voter-1');
  expect(record.builds?.map(({ node, build }) => `${node} ${build}`)).toEqual([
    'voter-1 0.1.0+aa',
    'voter-2 0.1.0+aa',
    'voter-3 0.1.0+bb',
  ]);
});

test('a node that comes back with another build in the midst of a run fails it', async () => {
  const { record, done } = await run({
    versionOf: (node, observations) => (observations > 12 ? mixed(node) : '0.1.0+aa'),
  });
  expect(done).toContain('kill voter-1');
  expect(record.verdict).toMatchObject({
    kind: 'failed',
    because: [expect.stringContaining('0.1.0+bb on voter-3')],
  });
});

test('different builds are reported but accepted if the operator or the scenario wants them', async () => {
  const versionOf = mixed;
  const allowed = await run({ versionOf }, { mayMixBuilds: true });
  expect(allowed.record.verdict).toEqual({ kind: 'passed' });
  expect(allowed.record.builds).toHaveLength(3);
  const upgrade = text
    .replace('kill, on: leader', 'rolling-upgrade, on: voters')
    .replace('after kill', 'after any');
  const outcome = await run({ versionOf }, { text: upgrade });
  expect(JSON.stringify(outcome.record.verdict)).not.toContain('differing builds');
  expect(outcome.record.faults).toHaveLength(1);
});

const withoutLimits = text.replace(/objectives:[\s\S]*(?=checks:)/, '');

test('a run after whose last heal some client never writes again has failed', async () => {
  const { record } = await run({ electionMs: 200_000 }, { text: withoutLimits });
  expect(record.faults[0]?.recovery?.heal).toBeNull();
  expect(JSON.stringify(record.verdict)).toContain(
    'some client never wrote again after the heal of kill voter-1',
  );
});

test('nodes get a worker for odd seeds, or as many as requested where they can have any', async () => {
  const workersOf = async (hasWorkers: boolean, seed: number, workers?: number) => {
    const record = await runScenario(
      parseScenario('sample.yaml', text, vocabulary),
      { ...fakeEnvironment({}).ground, hasWorkers },
      {
        seed,
        workers,
        folder: temporaryFolder(),
        programVersion: 'test',
        signal: new AbortController().signal,
        progress: () => {},
      },
    );
    return record.workers?.perNode;
  };
  expect([await workersOf(true, 11), await workersOf(true, 12)]).toEqual([1, 0]);
  expect([await workersOf(true, 11, 0), await workersOf(true, 12, 3)]).toEqual([0, 3]);
  expect(await workersOf(false, 11)).toBeUndefined();
  await expect(workersOf(false, 11, 1)).rejects.toThrow('--workers is for --on processes');
});
