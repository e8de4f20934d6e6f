import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { StrongroomError } from '../../src/lib/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';

const secret = (value: string) => new TextEncoder().encode(JSON.stringify({ value }));
const text = (answer: Readonly<Record<string, unknown>>) =>
  new TextDecoder().decode(answer['data'] as Uint8Array);

test('a founder that lost its log founds no second cluster, and is caught up by the others', async () => {
  await using cluster = await TestCluster.start({ voters: 3, hasQuickElections: true });
  const place = { mount: 'secret', path: 'team/db' };
  const client = await cluster.client();
  await client.call('kv.put', { ...place, data: secret('kept') });
  await Promise.all(cluster.nodes.map((node) => node.stop('SIGKILL')));
  const founder = cluster.node(1);
  for (const part of ['log', 'sidecar']) {
    await rm(join(founder.dataDir, part), { recursive: true });
  }
  await founder.start();
  const alone = await cluster.client({ addresses: [founder.ready.apiAddress] });
  const write = alone.call('kv.put', { ...place, data: secret('alone') }, { timeoutMs: 4_000 });
  await expect(write).rejects.toBeInstanceOf(StrongroomError);
  await Promise.all(cluster.nodes.slice(1).map((node) => node.start()));
  await eventually(
    async () => text(await alone.call('kv.get', place)) === '{"value":"kept"}',
    'the secret on the founder',
  );
});
