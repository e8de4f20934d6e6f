import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { requirement } from '../../../test/harness/requirements.ts';
import type { Cluster } from '../../environments/environment.ts';
import { missingFor } from '../../environments/processes/interposers.ts';
import { processEnvironment } from '../../environments/processes/process-environment.ts';
import {
  needsOf,
  playEarlyEnd,
  playTrial,
  reasonsFor,
  scenarioOf,
  startGroup,
} from './play-trial.ts';
import { onProcesses } from './trials.ts';

for (const [name, group] of Object.entries(onProcesses)) {
  const missing = missingFor(scenarioOf(group.cluster, []).cluster, needsOf(group));
  requirement(`evidence of faults: ${name}`, missing === undefined, String(missing));

  describe.skipIf(missing !== undefined)(`evidence from ${name}`, () => {
    let cluster: Cluster;

    beforeAll(async () => {
      const folder = await mkdtemp(join(tmpdir(), 'strongroom-trials-'));
      cluster = await startGroup(processEnvironment, group, folder);
      return async () => {
        await cluster[Symbol.asyncDispose]();
        await rm(folder, { recursive: true });
      };
    });

    test.each(group.trials)('$fault passes only with its injection and its heal', async (trial) => {
      const { uninjected, unhealed } = reasonsFor(trial);
      expect(await playTrial(cluster, group, trial)).toEqual({
        unchanged: 'passed',
        uninjected: expect.stringMatching(uninjected),
        unhealed: expect.stringMatching(unhealed),
      });
    });

    test.each(group.isBlind === true ? group.trials : [])(
      '$fault does not pass if it ends early',
      async (trial) => {
        const { reason, lastedMs, reportedMs } = await playEarlyEnd(cluster, group, trial);
        expect(reason).toMatch(/^no evidence of .*: it ended after .*, before its heal/);
        expect(reportedMs).toBeGreaterThanOrEqual(lastedMs);
      },
    );
  });
}
