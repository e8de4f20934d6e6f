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

test.for([
  ['rotated-keys', 'whatever was encrypted opens, and whatever was signed verifies'],
  ['certificates', 'no serial number comes twice, and every node tells of each revocation'],
  ['database-logins', 'no application is refused, and no login is left without a lease'],
  ['external-plugins', 'no plug-in answers from an old cache, and its accounts are revoked'],
  ['agent-files', 'no program reads half a file, and each has the newest secret in the end'],
  ['leaks-and-leavers', 'what leaked is refused within seconds, and so is whoever left'],
  ['signature-flood', 'nodes unseal under a flood of signatures, and lose no write'],
  ['region-outage', 'a cut-off region serves through a restart, and nothing older than allowed'],
] as const)('%s: %s', async ([name], { skip }) => {
  const scenario = await findScenario(name);
  skip(!canRun(`the scenario ${name}`, scenario.cluster.seal, needsOf(scenario)));
  const folder = mkdtempSync(join(tmpdir(), `strongroom-${name}-`));
  // After a failure the folder stays, because its record shows the reason and allows a replay.
  onTestFinished(({ task }) => {
    if (task.result?.state === 'pass') rmSync(folder, { recursive: true, force: true });
  });
  const { err } = await Strongroom.run(
    'chaos',
    'run',
    atAnyRate(name),
    '--seed',
    '7',
    '--out',
    folder,
  );
  const record = await readRecord(folder).catch(() => {
    throw new Error(`It left no record:\n${err.slice(-3_000)}`);
  });
  // Times and rates are not checked here, because a busy machine may miss them.
  expect(
    record.checks.map(({ name: check, kind, ...why }) => ({ check, kind, why })),
  ).toMatchObject(scenario.checks.map((check) => ({ check, kind: 'ok' })));
  expect(missingEvidence(record)).toEqual([]);
  const sealed = record.objectives.find(({ text }) => text.startsWith('sealed-nodes'));
  expect(sealed?.holds ?? true).toBe(true);
});
