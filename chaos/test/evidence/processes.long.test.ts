import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import type { Cluster } from '../../environments/environment.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import { canRun } from '../can-run.ts';
import {
  needsOf,
  playEarlyEnd,
  playTrial,
  reasonsFor,
  scenarioOf,
  startGroup,
} from './play-trial.ts';
import { onProcesses } from './trials.ts';

// Trials mostly wait for evidence, so several clusters run at once. The trials of one cluster run in their order.
// The first three have a single node each, which is nearly idle.
vi.setConfig({ maxConcurrency: 6 });

for (const [name, group] of Object.entries(onProcesses)) {
  const { seal } = scenarioOf(group.cluster, []).cluster;
  const isRunnable = canRun(`evidence of faults: ${name}`, seal, needsOf(group));

  describe.runIf(isRunnable).concurrent(`evidence from ${name}`, () => {
    let cluster: Cluster;

    beforeAll(async () => {
      const folder = await mkdtemp(join(tmpdir(), 'strongroom-trials-'));
      cluster = await startGroup(processEnvironment, group, folder);
      return async () => {
        await cluster[Symbol.asyncDispose]();
        await rm(folder, { recursive: true });
      };
    });

    test.each(group.trials)(
      '$fault passes only with its injection and its heal',
      { concurrent: false },
      async (trial) => {
        const { uninjected, unhealed } = reasonsFor(trial);
        expect(await playTrial(cluster, group, trial)).toEqual({
          unchanged: 'passed',
          uninjected: expect.stringMatching(uninjected),
          unhealed: expect.stringMatching(unhealed),
        });
      },
    );

    test.each(group.isBlind === true ? group.trials : [])(
      '$fault does not pass if it ends early',
      { concurrent: false },
      async (trial) => {
        const { reason, lastedMs, reportedMs } = await playEarlyEnd(cluster, group, trial);
        expect(reason).toMatch(/^no evidence of .*: it ended after .*, before its heal/);
        expect(reportedMs).toBeGreaterThanOrEqual(lastedMs);
      },
    );
  });
}
