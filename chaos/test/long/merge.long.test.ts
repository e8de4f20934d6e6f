import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { mergedRuns } from '../../long/merge.ts';
import { parseOptions } from '../../long/options.ts';
import type { RunResult } from '../../long/result.ts';
import { ResultsFile } from '../../long/results-file.ts';

const project = fileURLToPath(new URL('../../../', import.meta.url));
async function folderWith(...runs: readonly Partial<RunResult>[]): Promise<string> {
  const folder = temporaryFolder();
  const results = await ResultsFile.open(folder);
  const common = { scenario: 'leader-loss', seed: 1, verdict: 'passed', because: [] } as const;
  const figures = { durationMs: 30_000, operations: 1_000, faults: [], checks: [] };
  for (const run of runs) await results.add({ ...common, ...figures, ...run });
  return folder;
}

test('results of several folders are merged, and copied ones count once', async () => {
  const one = await folderWith({ seed: 1 }, { seed: 3, scenario: 'storms' });
  const two = await folderWith({ seed: 1 }, { seed: 1, operations: 1_001 }, { seed: 2 });
  const runs = await mergedRuns([one, two]);
  expect(runs.map((run) => `${run.scenario} ${run.seed} ${run.operations}`)).toEqual([
    'leader-loss 1 1000',
    'leader-loss 1 1001',
    'leader-loss 2 1000',
    'storms 3 1000',
  ]);
});

test('--table prints the merged results, changes no folder, and exits as the runs did', async () => {
  const one = await folderWith({ seed: 1 });
  const two = await folderWith({ seed: 2, verdict: 'failed', because: ['objective missed'] });
  const main = ['chaos/long/main.ts', '--table', `${one},${two}`];
  const { status, stdout } = spawnSync(process.execPath, main, { cwd: project, encoding: 'utf8' });
  expect(stdout).toContain('2 runs of 1 scenario: 1 passed, 1 did not');
  expect(status).toBe(3);
  expect(readdirSync(one)).toEqual(['results.json']);
});

test('--table is refused with a folder without results, or with flags for running', async () => {
  const nothing = join(tmpdir(), 'strongroom-merge-test-nothing');
  await expect(mergedRuns([nothing])).rejects.toThrow('has no results.json');
  expect(existsSync(nothing)).toBe(false);
  expect(() => parseOptions(['--table', 'a', '--for', '2m'], new Date())).toThrow('takes no --for');
});
