import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { json } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { TestCluster } from '../harness/cluster.ts';
import { buildRelease, programIn } from './build-release.ts';
import { restartAllWith } from './restart-with.ts';

test('a sealed node of an upgraded cluster reports the newer version of Vault', async () => {
  const program = programIn(await buildRelease('480dad5ab'));
  const cluster = await TestCluster.start({ voters: 1, program });
  const ca = await readFile(cluster.caFile, 'utf8');
  const client = await cluster.client();
  await restartAllWith(cluster, programIn('.'));

  const { ready } = cluster.node(1);
  await client.call('seal.seal', {}, { address: ready.apiAddress });
  const [response] = await once(
    get(`https://${ready.apiAddress}/v1/sys/seal-status`, { ca }),
    'response',
  );
  expect(await json(response)).toMatchObject({
    sealed: true,
    version: expect.stringMatching(/^2\.0\.3/),
  });
});
