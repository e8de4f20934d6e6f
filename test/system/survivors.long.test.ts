import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Consistency } from '../../src/lib/index.ts';
import { changeKindTo } from '../../src/server/cluster/consensus/kind-change.ts';
import { wantSoleVoter } from '../../src/server/cluster/lost-majority/sole-voter.ts';
import { type Identity, readIdentity } from '../../src/server/cluster/records/identity.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { recover, writeOff } from '../harness/recover.ts';

/** Reads the secret from one node's own state. */
async function readAt(cluster: TestCluster, node: number, consistency?: Consistency) {
  const address = cluster.node(node).ready.apiAddress;
  await using client = await cluster.client({ addresses: [address] });
  const options = { address, attemptsMax: 1, ...(consistency && { consistency }) };
  return (await client.kv.get('secret', options)).data;
}

/** Writes the secret at the first node, and waits until each one serves it. No node may return anything else. */
async function expectSpread(
  cluster: TestCluster,
  value: string,
  first: number,
  ...others: number[]
) {
  await using client = await cluster.client({ addresses: [cluster.node(first).ready.apiAddress] });
  const { revision } = await insist(() => client.kv.put('secret', { value }), 'the write');
  const consistency = { kind: 'at-least', revision } as const;
  for (const node of [first, ...others]) {
    const data = await insist(() => readAt(cluster, node, consistency), `n${node} has ${value}`);
    expect(data).toEqual({ value });
  }
  return consistency;
}

/** Which of two survivors has more entries. That is only known once both are reachable, and no leader is left. */
function furthest(cluster: TestCluster, one: number, other: number): Promise<number> {
  return insist(async () => {
    const { text } = await recover(cluster, one);
    if (text.includes('has more data')) return other;
    const isSeen = new RegExp(`^${other} .* yes `, 'm').test(text);
    if (!isSeen || text.includes('cluster.change-refused')) throw new Error(text);
    return one;
  }, 'the survivors are compared');
}

test('replicas of any region and id follow two recoveries, even if they were away and had lost writes', async () => {
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west', 'west', 'asia'] });
  const client = await cluster.client();
  const kept = await expectSpread(cluster, 'kept', 1, 2, 3, 4);
  await cluster.node(3).stop();
  await client.call('seal.rotateKeyring', {});
  await client.call('seal.rotateRoot', {});
  const lost = await expectSpread(cluster, 'lost', 1, 2, 4);
  await cluster.node(2).stop();
  for (const node of [1, 4]) await cluster.node(node).signal('SIGSTOP');
  await cluster.node(3).start();

  expect((await recover(cluster, 3)).text).toContain('Revoke again');
  expect(await writeOff(cluster, 3)).toMatchObject({ voters: [3], unreachable: ['n2', 'n4'] });
  expect(await insist(() => readAt(cluster, 3, kept), 'n3 serves')).toEqual({ value: 'kept' });

  // The old voter is a majority by itself, and still runs when the replicas return.
  await cluster.node(2).start();
  for (const node of [1, 4]) await cluster.node(node).signal('SIGCONT');
  expect(await insist(() => readAt(cluster, 2), 'n2 serves')).toEqual({ value: 'kept' });
  await expectSpread(cluster, 'first', 3, 2, 4);
  await eventually(async () => !cluster.node(1).running, 'the old voter retires');

  await cluster.node(3).stop('SIGKILL');
  const next = await furthest(cluster, 4, 2);
  const other = next === 2 ? 4 : 2;
  expect(await writeOff(cluster, next)).toEqual({
    voters: [next],
    following: [`n${other}`],
    behind: [],
    unreachable: [],
  });
  await expectSpread(cluster, 'second', next, other);
  for (const node of [2, 4]) {
    await expect(readAt(cluster, node, lost)).rejects.toMatchObject({
      code: 'replication.unknown-revision',
    });
  }
});

test('a learner, and a replica whose promotion was lost, follow a recovery during a CA rotation', async () => {
  await using cluster = await TestCluster.start({ voters: 2, replicas: ['west', 'asia'] });
  const client = await cluster.client();
  await client.call('cluster.demote', { node: 2 });
  await client.call('seal.rotateCa', {});
  await expectSpread(cluster, 'kept', 1, 2, 3, 4);
  await cluster.node(4).stop();
  await client.call('cluster.promote', { node: 3 });
  await expectSpread(cluster, 'lost', 1, 2, 3);
  await Promise.all([1, 2, 3].map((node) => cluster.node(node).stop('SIGKILL')));
  await cluster.node(4).start();
  await writeOff(cluster, 4);
  await Promise.all([2, 3].map((node) => cluster.node(node).start()));
  await expectSpread(cluster, 'after', 4, 2, 3);
  await insist(() => client.call('cluster.promote', { node: 3 }), 'n3 votes again');
  await expectSpread(cluster, 'promoted', 4, 2, 3);
});

test('two voters of four both vote again, although they have restarted without a majority', async () => {
  await using cluster = await TestCluster.start({ voters: 4, hasQuickElections: true });
  await expectSpread(cluster, 'kept', 1, 3, 4);
  for (const node of [3, 4, 2, 1]) await cluster.node(node).stop('SIGKILL');
  await Promise.all([3, 4].map((node) => cluster.node(node).start()));
  const next = await furthest(cluster, 4, 3);
  expect(await writeOff(cluster, next)).toMatchObject({ voters: [3, 4] });
  expect(await insist(() => readAt(cluster, 3), 'n3 serves')).toEqual({ value: 'kept' });
  await expectSpread(cluster, 'after', 4, 3);
});

test('a write that only a replica still has survives, and the last voter follows that replica', async () => {
  await using cluster = await TestCluster.start({
    voters: 3,
    replicas: ['west'],
    hasQuickElections: true,
  });
  await cluster.node(3).stop();
  await expectSpread(cluster, 'kept', 1, 4);
  await Promise.all([1, 2].map((node) => cluster.node(node).stop('SIGKILL')));
  // A request of a process that has died since must not make the voter go on alone.
  const note = { gone: [1, 2], process: 'an earlier one' };
  await writeFile(join(cluster.node(3).dataDir, 'sole-voter.json'), JSON.stringify(note));
  await cluster.node(3).start();
  await expect.poll(async () => (await recover(cluster, 3)).text).toContain('has more data');
  expect(await writeOff(cluster, 4)).toMatchObject({ voters: [3, 4] });
  expect(await insist(() => readAt(cluster, 3), 'n3 serves')).toEqual({ value: 'kept' });
});

test('a replica that died before its recovery began stays a replica of the voters that are back', async () => {
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'] });
  const replica = cluster.node(2);
  await expectSpread(cluster, 'before', 1, 2);
  await replica.stop('SIGKILL');
  await wantSoleVoter(replica.dataDir, { gone: [1], earlier: [], wasReplica: true });
  await changeKindTo('voter', replica.dataDir, (await readIdentity(replica.dataDir)) as Identity);
  await replica.start();
  await expectSpread(cluster, 'after', 1, 2);
  expect(await readIdentity(replica.dataDir)).toMatchObject({ kind: 'replica' });

  // Once it has begun to change the disk, the next start completes it.
  await replica.stop();
  await cluster.node(1).stop('SIGKILL');
  await writeFile(
    join(replica.dataDir, 'sole-voter.json'),
    JSON.stringify({ gone: [1], begunAt: 1 }),
  );
  await changeKindTo('voter', replica.dataDir, (await readIdentity(replica.dataDir)) as Identity);
  await replica.start();
  expect(await insist(() => readAt(cluster, 2), 'n2 serves alone')).toEqual({ value: 'after' });
});
