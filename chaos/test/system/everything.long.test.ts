import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Strongroom } from '../../../test/harness/strongroom-process.ts';
import { findScenario } from '../../cli/library.ts';
import { readRecord } from '../../runner/read-record.ts';
import { needsOf } from '../../runner/run-scenario.ts';
import { canRun } from '../can-run.ts';
import { atAnyRate } from './at-any-rate.ts';
import { missingEvidence } from './missing-evidence.ts';

const scenario = await findScenario('everything');

test.runIf(canRun('all faults on real processes', scenario.cluster.seal, needsOf(scenario)))(
  'nothing that Strongroom promises breaks in three minutes of every kind of trouble',
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'strongroom-everything-'));
    // After a failure the folder stays, because its record shows the reason and allows a replay.
    onTestFinished(({ task }) => {
      if (task.result?.state === 'pass') rmSync(folder, { recursive: true, force: true });
    });
    const run = ['chaos', 'run', atAnyRate('everything'), '--seed', '20261125', '--out', folder];
    const { err } = await Strongroom.run(...run);
    const record = await readRecord(folder).catch(() => {
      throw new Error(`It left no record:\n${err.slice(-3_000)}`);
    });
    expect(record.steadyState.filter((one) => !one.holds)).toEqual([]);
    // Times and rates are not checked here, because a busy machine may miss them.
    expect(record.checks.map(({ name, kind, ...why }) => ({ name, kind, why }))).toMatchObject(
      scenario.checks.map((name) => ({ name, kind: 'ok' })),
    );
    expect(missingEvidence(record)).toEqual([]);
    const done = new Set(record.faults.map((one) => one.fault));
    expect(done).toEqual(new Set(scenario.timeline.map((step) => step.fault)));
    expect(record.workloads.filter((one) => one.ok === 0).map((one) => one.label)).toEqual([]);
  },
);
