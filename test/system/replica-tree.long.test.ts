import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { NodeProcess } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { TestCluster } from '../harness/cluster.ts';

const RELAY = 4;
const LEAVES = [5, 6];
const place = { mount: 'secret', path: 'team/db' };
const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));

describe('the replicas of one region', () => {
  let cluster: TestCluster;
  let client: StrongroomClient;
  beforeAll(async () => {
    cluster = await TestCluster.start({
      voters: 3,
      replicas: ['west', 'west', 'west'],
      // As on a company's machines. The proxy doesn't exist, so a node that used it couldn't reach any other.
      environment: { https_proxy: 'http://127.0.0.1:9' },
    });
    client = await cluster.client();
  });
  afterAll(() => cluster[Symbol.asyncDispose]());

  /** Writes a value, and reads it from `node` without help from other nodes. */
  const reaches = async (node: NodeProcess, value: string) => {
    const put = await client.call('kv.put', { ...place, data: bytes(value) });
    const revision = Number(put.revision);
    const got = await client.call('kv.get', place, {
      address: node.ready.apiAddress,
      consistency: { kind: 'at-least', revision },
    });
    expect(new TextDecoder().decode(got.data as Uint8Array)).toContain(value);
  };
  const boundedRead = (node: NodeProcess) =>
    client.call('kv.get', place, {
      address: node.ready.apiAddress,
      consistency: { kind: 'bounded', stalenessMs: 2_000 },
    });
  const lastSources = () =>
    Promise.all(LEAVES.map(async (id) => (await sourcesOf(cluster.node(id))).at(-1)));

  test('are fed by the first of them, and the voters feed only that one', async () => {
    for (const id of LEAVES) {
      await reaches(cluster.node(id), `by ${id}`);
      await boundedRead(cluster.node(id));
    }
    // On a busy machine, a replica may have switched to a voter for a while.
    await expect.poll(lastSources).toEqual([RELAY, RELAY]);
  });

  test('continue when the first is killed, and return to it later', async () => {
    await cluster.node(RELAY).stop('SIGKILL');
    for (const id of LEAVES) await reaches(cluster.node(id), `after ${id}`);
    for (const id of LEAVES) await boundedRead(cluster.node(id));
    expect(await lastSources()).not.toContain(RELAY);
    await cluster.node(RELAY).start();
    await expect.poll(lastSources).toEqual([RELAY, RELAY]);
    for (const id of LEAVES) await reaches(cluster.node(id), `again ${id}`);
  });

  test('leave the first when it hangs', async () => {
    await cluster.node(RELAY).signal('SIGSTOP');
    for (const id of LEAVES) await reaches(cluster.node(id), `past ${id}`);
    for (const id of LEAVES) await boundedRead(cluster.node(id));
    expect(await lastSources()).not.toContain(RELAY);
    await cluster.node(RELAY).signal('SIGCONT');
  });
});

/** The sources of a node, in order. */
async function sourcesOf(node: NodeProcess): Promise<readonly number[]> {
  const lines = (await node.log())
    .split('\n')
    .filter((line) => line.includes('Following a source'));
  return lines.map((line) => (JSON.parse(line) as { source: number }).source);
}
