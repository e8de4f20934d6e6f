import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import type { Environment } from '../../environments/environment.ts';
import { HealPlan, healStateFile } from '../../heal/heal-plan.ts';
import type { LongOptions } from '../../long/options.ts';
import { ResultsFile } from '../../long/results-file.ts';
import { runLong } from '../../long/run-long.ts';
import { fakeEnvironment } from '../runner/fake-environment.ts';

const optionsFor = (folder: string, scenarios: readonly string[], forMs = 1): LongOptions => ({
  forMs,
  scenarios,
  fromSeed: 5,
  folder,
  format: 'table',
});

/**
 * Runs it as if each run took a second.
 * @returns its output and the stored results.
 */
async function long(
  options: LongOptions,
  environment: Environment,
  signal: AbortSignal = new AbortController().signal,
) {
  const results = await ResultsFile.open(options.folder);
  const lines: string[] = [];
  let nowMs = 0;
  await runLong(options, {
    ground: environment,
    results,
    signal,
    say: (line) => void lines.push(line),
    nowMs: () => (nowMs += 1_000),
    programVersion: 'test',
  });
  const stored = (await ResultsFile.open(options.folder)).runs;
  return {
    said: lines.join('\n'),
    kept: stored,
    brief: stored.map((one) => `${one.scenario} ${one.seed}`),
  };
}

test('each scenario runs with successive seeds until its time is up', async () => {
  const { ground } = fakeEnvironment();
  const { brief, kept } = await long(
    optionsFor(temporaryFolder(), ['leader-loss', 'lost-quorum'], 2_000),
    ground,
  );
  expect(brief).toEqual(['leader-loss 5', 'leader-loss 6', 'lost-quorum 5', 'lost-quorum 6']);
  expect(kept[0]?.faults.map((one) => one.fault)).toEqual(['kill', 'kill', 'kill']);
  expect(kept[0]?.faults.map((one) => one.tookLeader)).toEqual([true, true, true]);
  expect(kept[0]).toMatchObject({ heldUpBy: 'steady state', builds: [] });
  expect(kept[0]?.objectives?.length).toBeGreaterThan(2);
  expect(Date.parse(kept[0]?.startedAt ?? '')).toBeGreaterThan(0);
});

test('runs continue after a failure, and only the folders of failed runs are kept', async () => {
  const folder = temporaryFolder();
  const good = fakeEnvironment();
  const bad = fakeEnvironment({ forgets: true });
  let starts = 0;
  const environment: Environment = {
    ...good.ground,
    start: (...input) => (starts++ === 0 ? bad : good).ground.start(...input),
  };
  const { kept, said } = await long(optionsFor(folder, ['leader-loss'], 2_000), environment);
  expect(kept.map((one) => one.verdict)).toEqual(['failed', 'passed']);
  expect(said).toContain('wrong secret (linearizable: ');
  expect(existsSync(join(folder, 'leader-loss-5', 'run.json'))).toBe(true);
  expect(readFileSync(join(folder, 'leader-loss-5', 'report.html'), 'utf8')).toContain('<html');
  expect(existsSync(join(folder, 'leader-loss-6'))).toBe(false);
});

test('a scenario whose cluster never starts is abandoned, and the others still run', async () => {
  const { ground } = fakeEnvironment();
  const halting: Environment = {
    ...ground,
    start: (shape, options) =>
      shape.nodes.length === 3
        ? Promise.reject(new Error('no port is free'))
        : ground.start(shape, options),
  };
  const { brief, kept, said } = await long(
    optionsFor(temporaryFolder(), ['leader-loss', 'split-brain'], 60_000_000),
    halting,
    // The second run would continue for hours.
    AbortSignal.timeout(1_500),
  );
  expect(brief.slice(0, 3)).toEqual(['leader-loss 5', 'leader-loss 6', 'leader-loss 7']);
  expect(kept.slice(0, 3).map((one) => one.because)).toEqual(
    Array.from({ length: 3 }, () => ['no port is free']),
  );
  expect(said).toContain('leader-loss: given up');
  expect(said).toContain('split-brain, seed 5');
});

test('an interrupted long run resumes where it stopped', async () => {
  const folder = temporaryFolder();
  const { ground } = fakeEnvironment();
  await long(optionsFor(folder, ['leader-loss'], 1_000), ground);
  const again = await long(optionsFor(folder, ['leader-loss', 'lost-quorum'], 1_000), ground);
  expect(again.brief).toEqual(['leader-loss 5', 'lost-quorum 5']);
  const longer = await long(optionsFor(folder, ['leader-loss'], 2_000), ground);
  expect(longer.brief).toEqual(['leader-loss 5', 'lost-quorum 5', 'leader-loss 6']);
});

test('the leftovers of a killed long run are undone before its last run is repeated', async () => {
  const folder = temporaryFolder();
  const run = join(folder, 'leader-loss-5');
  const healed = join(folder, 'healed');
  const plan = new HealPlan(run, { scenario: 's', ground: 'processes', startedAt: 'now' });
  plan.add({ id: 'a', what: 'end the nodes', kind: 'command', command: ['touch', healed] });
  const state = readFileSync(join(run, healStateFile), 'utf8');
  writeFileSync(join(run, healStateFile), state.replace(/"started": "\d+"/, '"started": "1"'));
  const { ground } = fakeEnvironment();
  expect((await long(optionsFor(folder, ['leader-loss']), ground)).kept[0]?.verdict).toBe('passed');
  expect(existsSync(healed)).toBe(true);
  expect(existsSync(run)).toBe(false);
});
