import { readFile } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { connect } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';

const place = { mount: 'secret', path: 'app/db' };
const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));

it('a read replica learns of a change at once, and the cluster knows what it delivers', async () => {
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
  const root = await cluster.client();
  const replica = cluster.node(2).ready.apiAddress;
  await using billing = await connect({
    addresses: [replica],
    ca: await readFile(cluster.caFile, 'utf8'),
    token: cluster.rootToken,
    consumer: 'billing',
  });
  const here = { address: replica, consistency: { kind: 'eventual' } } as const;
  const first = await root.call('kv.put', { ...place, data: bytes('old') });
  const seen = { kind: 'at-least', revision: Number(first.revision) } as const;
  await billing.call('kv.get', place, { ...here, consistency: seen });
  const holdings = async () => (await root.call('drift.get', { path: 'secret/app/db' })).holdings;
  await expect.poll(holdings).toMatchObject([{ consumer: 'billing', lagging: false }]);
  const stop = new AbortController();
  const changes = billing.watch({ mount: 'secret', path: 'app' }, { ...here, signal: stop.signal });
  let isChanged = false;
  for await (const { events } of changes) {
    if (events.length > 0) break;
    // From now on, it watches the secret.
    if (isChanged) continue;
    isChanged = true;
    await root.call('kv.put', { ...place, data: bytes('new') });
  }
  stop.abort();
  expect(await holdings()).toMatchObject([{ consumer: 'billing', lagging: true }]);
  await billing.call('kv.get', place, here);
  await expect.poll(holdings).toMatchObject([{ consumer: 'billing', lagging: false }]);
});
