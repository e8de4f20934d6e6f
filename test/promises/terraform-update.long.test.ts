import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { get } from 'node:https';
import { json } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { connect } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { buildRelease, programIn } from './build-release.ts';

test('an older leader gets no name constraints, and a sealed node reports the newer version', async () => {
  const program = programIn(await buildRelease('480dad5ab'));
  const cluster = await TestCluster.start({ voters: 1, replicas: ['west'], program });
  const ca = await readFile(cluster.caFile, 'utf8');
  const client = await connect({ addresses: cluster.addresses, ca, token: cluster.rootToken });
  onTestFinished(() => client.close());
  await client.call('namespace.mount', { path: 'pki', type: 'pki' });
  const root = {
    mount: 'pki',
    exported: 'internal',
    commonName: 'Root',
    keyType: 'ec',
    excludedDnsDomains: ['bank.test'],
  };
  const outcomes = [];
  for (const node of cluster.nodes.toReversed()) {
    await node.stop();
    node.useProgram(programIn('.'));
    await node.start();
    await cluster.untilSettled();
    const address = cluster.nodes.at(-1)?.ready.apiAddress ?? '';
    outcomes.push(
      await client.call('pki.generateRoot', root, { address }).then(() => 'ok', String),
    );
  }
  expect(outcomes).toEqual([expect.stringContaining('Update all nodes first'), 'ok']);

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
