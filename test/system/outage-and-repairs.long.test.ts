import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { Loopback, type NodeProcess } from '../../chaos/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { writeOff } from '../harness/recover.ts';
import { sendOnce } from '../harness/send-once.ts';

test('cut-off nodes state their true age through an election, a restore and a recovery', async () => {
  const site = new Loopback(1);
  await using cluster = await TestCluster.start({
    voters: 3,
    replicas: ['west'],
    site,
    hasQuickElections: true,
  });
  const replica = cluster.node(4);
  const link = (node: NodeProcess, kind: 'pass' | 'cut', others = cluster.nodes) => {
    for (const { name } of others.filter((other) => other !== node)) {
      site.proxy(node.name, name).set({ kind });
      site.proxy(name, node.name).set({ kind });
    }
    return Date.now();
  };
  const post = (node: NodeProcess, path: string, body: object) =>
    eventually(
      async () => (await sendOnce(cluster, node, `POST ${path}`, body)).status < 300,
      path,
    );
  const put = (node: NodeProcess, value: string) =>
    post(node, 'secret/data/app', { data: { value } });
  const read = (node: NodeProcess) => sendOnce(cluster, node, 'GET secret/data/app');
  const untilServed = (node: NodeProcess, value: string) =>
    eventually(
      async () => (await read(node)).json.data?.data.value === value,
      `${node.name} serves "${value}"`,
    );
  const expectOld = async (node: NodeProcess, value: string, cutAtMs: number) => {
    const sinceMs = Date.now() - cutAtMs;
    const { json, headers } = await read(node);
    expect(json).toMatchObject({ data: { data: { value } } });
    expect(Number(headers['x-strongroom-state-age-ms'])).toBeGreaterThanOrEqual(sinceMs);
    expect((await sendOnce(cluster, node, 'GET strict/app')).status).toBe(503);
  };
  const leaderAt = (node: NodeProcess) =>
    insist(async () => {
      const address: string = (await sendOnce(cluster, node, 'GET sys/leader')).json.leader_address;
      const leader = cluster.nodes.find(({ ready }) => address.endsWith(ready.apiAddress));
      if (leader === undefined) throw new Error(`No node has the address "${address}"`);
      return leader;
    }, `${node.name} names the leader`);

  await post(replica, 'sys/mounts/strict', { type: 'kv' });
  await post(replica, 'sys/config/consistency', { staleness: '2s', outage: '1h' });
  await post(replica, 'sys/config/consistency', { mount: 'strict', staleness: 0, outage: 0 });
  await put(replica, 'saved');
  const snapshot = await buffer((await cluster.client()).saveSnapshot());

  // The leader is deposed, and only the replica still reaches it.
  const deposed = await leaderAt(replica);
  const majority = cluster.nodes.filter((node) => node !== deposed && node !== replica);
  const [survivor = deposed] = majority;
  await put(replica, 'first');
  await untilServed(deposed, 'first');
  link(replica, 'cut', majority);
  const deposedAtMs = link(deposed, 'cut', majority);
  await put(survivor, 'elected');
  for (const node of [deposed, replica]) await expectOld(node, 'first', deposedAtMs);

  const client = await cluster.client({ addresses: [(await leaderAt(survivor)).ready.apiAddress] });
  await client.restoreSnapshot(Readable.from([snapshot]));
  await untilServed(survivor, 'saved');
  for (const node of [deposed, replica]) await expectOld(node, 'first', deposedAtMs);
  for (const node of [deposed, replica]) link(node, 'pass');
  for (const node of [deposed, replica]) await untilServed(node, 'saved');

  const cutAtMs = link(replica, 'cut');
  for (const node of cluster.nodes)
    if (node !== survivor && node !== replica) await node.stop('SIGKILL');
  await writeOff(cluster, cluster.nodes.indexOf(survivor) + 1);
  await put(survivor, 'recovered');
  await expectOld(replica, 'saved', cutAtMs);
  link(replica, 'pass');
  await untilServed(replica, 'recovered');
  await expectOld(replica, 'recovered', link(replica, 'cut'));
}, 400_000);
