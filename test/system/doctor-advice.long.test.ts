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

  async function cleanCluster(): Promise<ProductionCluster> {
    // A case that has failed leaves its fault behind.
    if (cluster !== undefined && isClean) return cluster;
    await dispose();
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'strongroom-test-')));
    cluster = await ProductionCluster.start(folder);
    await cluster.untilClean();
    return cluster;
  }

  for (const one of productionCases)
    test.runIf(one.canRun ?? true)(`if ${one.name}`, async () => {
      const cluster = await cleanCluster();
      isClean = false;
      expect(await play(one, cluster)).toEqual(new Set(one.checks));
      const leftOver = await cluster.findings().catch(() => undefined);
      if (leftOver?.length !== 0) {
        // This is quicker than waiting for the extra backup that a case may cause.
        await cluster.type('strongroom operator backup');
        await cluster.untilClean();
      }
      isClean = true;
    });

  test('and leaves the chain of ceremonies valid', async () => {
    const verify = 'strongroom ceremony verify ceremony*/ --roster people.cards --live';
    expect(await (await cleanCluster()).run(verify)).toMatchObject({ status: 0 });
  });
});

describe.runIf(softHsmInstalled)("on a small cluster, doctor's advice helps", () => {
  for (const one of smallCases)
    test(`if ${one.name}`, async () => {
      await using cluster = new SmallCluster();
      expect(await play(one, cluster)).toEqual(new Set(one.checks));
    });
});
