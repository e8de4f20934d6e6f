import { mkdtempSync, realpathSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { ProductionCluster } from '../harness/production/production-cluster.ts';
import { softHsmInstalled } from '../harness/softhsm.ts';
import { play } from './doctor-advice/case.ts';
import { productionCases, smallCases } from './doctor-advice/index.ts';
import { SmallCluster } from './doctor-advice/small-cases.ts';

describe.runIf(softHsmInstalled)("on the production cluster, doctor's advice helps", () => {
  let cluster: ProductionCluster | undefined;
  let isClean = false;
  const dispose = async () => {
    if (cluster === undefined) return;
    await cluster[Symbol.asyncDispose]();
    await rm(cluster.folder, { recursive: true, force: true, maxRetries: 5 });
  };
  afterAll(dispose);

  for (const one of productionCases)
    test.runIf(one.canRun ?? true)(`if ${one.name}`, async () => {
      // A case that has failed leaves its fault behind.
      if (cluster === undefined || !isClean) {
        await dispose();
        cluster = await ProductionCluster.start(
          realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-test-'))),
        );
        await cluster.untilClean();
      }
      isClean = false;
      expect(await play(one, cluster)).toEqual(new Set(one.checks));
      // This is quicker than waiting for the extra backup that a case may cause.
      await cluster.type('strongroom operator backup');
      await cluster.untilClean();
      const chain = await cluster.run(
        'strongroom ceremony verify ceremony*/ --roster people.cards --live',
      );
      expect(chain).toMatchObject({ status: 0 });
      isClean = true;
    });
});

describe.runIf(softHsmInstalled)("on a small cluster, doctor's advice helps", () => {
  for (const one of smallCases)
    test(`if ${one.name}`, async () => {
      await using cluster = new SmallCluster();
      expect(await play(one, cluster)).toEqual(new Set(one.checks));
    });
});
