import { expect, test } from 'vitest';
import { objectiveRows } from '../../long/objective-rows.ts';
import { recoveryRows } from '../../long/recovery-rows.ts';
import type { FaultResult, RunResult } from '../../long/result.ts';
import { formatSeeds, scenarioRows } from '../../long/scenario-rows.ts';
import { longTables } from '../../long/tables.ts';
import { type Assertion, parseAssertion } from '../../scenario/assertion.ts';

const run = (changes: Partial<RunResult>): RunResult => ({
  scenario: 'leader-loss',
  seed: 1,
  verdict: 'passed',
  because: [],
  durationMs: 30_000,
  operations: 1_000,
  faults: [],
  checks: [{ name: 'linearizable', kind: 'ok' }],
  ...changes,
});

const kill = (injection: number | null, tookLeader = true): FaultResult => ({
  fault: 'kill',
  tookLeader,
  injection,
});

const rowOf = (runs: readonly RunResult[], objective: string) =>
  objectiveRows(runs).find((row) => row.objective.startsWith(objective));

test('the loss of a leader is measured by kills of leaders alone', () => {
  const runs = [
    run({ faults: [kill(800), kill(1_200), kill(9_000, false)] }),
    run({ faults: [kill(3_000)] }),
  ];
  expect(rowOf(runs, 'leader loss: writes again, median')).toMatchObject({
    measured: '1.20 s',
    of: '3 faults',
    holds: true,
  });
  expect(rowOf(runs, 'leader loss: writes again, worst')).toMatchObject({
    measured: '3.00 s',
    holds: true,
  });
});

test('a client that never wrote again misses the objective, and so does a missing measurement', () => {
  expect(rowOf([run({ faults: [kill(null)] })], 'leader loss: writes again, worst')).toMatchObject({
    measured: 'never',
    holds: false,
  });
  expect(rowOf([run({})], 'cold start')).toMatchObject({
    measured: 'nothing to measure',
    holds: undefined,
  });
});

test('an undecided check counts against the objective as a violation does', () => {
  const judged = (kind: string) =>
    rowOf([run({ checks: [{ name: 'linearizable', kind }] })], 'no linearizability');
  expect(judged('ok')).toMatchObject({ holds: true });
  expect(judged('violation')).toMatchObject({ measured: '1 violation', holds: false });
  expect(judged('undecided')).toMatchObject({
    measured: '0 violations, 1 undecided',
    holds: false,
  });
});

test('the tables show each scenario, each objective and each run that did not pass', () => {
  const missed: FaultResult = { fault: 'hsm-wrong-pin', tookLeader: false, felt: false };
  const runs = [
    run({ faults: [kill(900), missed] }),
    run({ seed: 2, verdict: 'broke', because: ['no port is free'], checks: [] }),
  ];
  expect(scenarioRows(runs)).toEqual([
    {
      scenario: 'leader-loss',
      runs: 2,
      seeds: [1, 2],
      passed: 1,
      failed: 1,
      durationMs: 60_000,
      operations: 2_000,
      faults: 2,
      notFelt: 1,
      checks: { ok: 1 },
      objectives: { met: 0, judged: 0 },
    },
  ]);
  const text = longTables(runs, leaderLoss);
  for (const part of ['leader-loss', 'no acknowledged write lost', 'broke', 'no port is free'])
    expect(text).toContain(part);
});

/** The same objectives as in the library's leader-loss scenario. */
const leaderLoss = (scenario: string): readonly Assertion[] =>
  ['write-recovery after kill median < 1.5s', 'write-recovery after kill max < 4s', 'leaders == 1']
    .map((text) => parseAssertion(text, ['kill']))
    .flatMap((parsed) => (parsed.ok && scenario === 'leader-loss' ? [parsed.value] : []));

test('recovery over all runs of a scenario is shown beside its bounds', () => {
  const runs = [
    run({ faults: [kill(900), kill(5_000)] }),
    run({ seed: 2, faults: [kill(1_000)] }),
    run({
      scenario: 'storms',
      faults: [{ fault: 'lease-storm', tookLeader: false, injection: 0 }],
    }),
  ];
  const bounds = [
    { statistic: 'median', boundMs: 1_500, holds: true },
    { statistic: 'max', boundMs: 4_000, holds: false },
  ];
  expect(recoveryRows(runs, leaderLoss)).toEqual([
    { scenario: 'leader-loss', after: 'kill', faults: 3, medianMs: 1_000, worstMs: 5_000, bounds },
    { scenario: 'storms', after: 'any fault', faults: 1, medianMs: 0, worstMs: 0, bounds: [] },
  ]);
  expect(longTables(runs, leaderLoss)).toMatch(
    /leader-loss\s+kill\s+3\s+1\.00 s\s+5\.00 s\s+✓ median < 1\.50 s, ✗ worst < 4\.00 s/,
  );
});

test('the Markdown table says what was run, on which builds, and what is measured elsewhere', () => {
  const about = { startedAt: '2026-11-25T22:00:00.000Z', builds: ['0.1.0+aa'] };
  const own = { text: 'write-rate > 5/s', holds: true };
  const runs = [
    run({ ...about, heldUpBy: 'steady state', objectives: [own, { ...own, holds: false }] }),
    run({ seed: 2, scenario: 'a|b', startedAt: '2026-11-26T01:00:00.000Z' }),
  ];
  const text = longTables(runs, leaderLoss, 'markdown');
  expect(text).toContain('2 runs of 2 scenarios: 2 passed, 0 did not. 1 minute, 2,000 operations');
  expect(text).toContain('| leader-loss | 1 | 1 | 1 | 0 | 0.5 | 1,000 | 0 | 0 | 1 ok | 1 of 2 |');
  expect(text).toContain('| a\\|b | 1 | 2 |');
  expect(text).toContain('| all | 2 |  | 2 | 0 | 1.0 | 2,000 |');
  expect(text).toContain('Run from 2026-11-25 to 2026-11-26.');
  expect(text).toContain('Builds that the nodes ran: 0.1.0+aa.');
  expect(text).toContain('1 run measured recovery when any operation over 0.4 s counted');
});

test('consecutive seeds are printed as a range', () => {
  expect(formatSeeds([31, 101, 102, 103, 105])).toBe('31, 101-103, 105');
});
