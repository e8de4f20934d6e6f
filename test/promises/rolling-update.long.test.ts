import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import type * as clientModule from '../../src/client/index.ts';
import { connect, type StrongroomClient } from '../../src/client/index.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { untilKeyRecords } from '../harness/key-records.ts';
import { buildRelease, programIn } from './build-release.ts';
import { factsFrom, metricFacts, nodeBreaks } from './interfaces/index.ts';
import { expectOldPrograms } from './old-programs/index.ts';
import { importFrom, releases } from './releases.ts';

const present = programIn('.');
const WRITERS_PER_CLIENT = 2;
/** Writes of each writer that every mixture of builds has to acknowledge. */
const WRITES_PER_STAGE = 5;

/** Writes one secret after another and reads each. A counter shows whether a write is applied twice. */
class Writer {
  acknowledged = 0;
  readonly folder: string;
  /** Resolves with the first request that failed, or with nothing after `stop`. */
  readonly ended: Promise<unknown>;
  hasEnded = false;

  constructor(client: StrongroomClient, folder: string, stop: AbortSignal) {
    this.folder = folder;
    this.ended = this.#run(client, stop)
      .catch((error: unknown) => error)
      .finally(() => {
        this.hasEnded = true;
      });
  }

  async #run({ kv }: StrongroomClient, stop: AbortSignal): Promise<void> {
    while (!stop.aborted) {
      const count = this.acknowledged;
      await kv.put(`${this.folder}/${count}`, { count });
      assert.deepEqual((await kv.get(`${this.folder}/${count}`)).data, { count });
      assert.equal((await kv.put(`${this.folder}/counter`, { count })).version, count + 1);
      this.acknowledged += 1;
    }
  }
}

test.each(releases)(
  'a cluster of release %s is updated node by node under load, without a failed request or a lost write',
  async (release) => {
    const root = await buildRelease(release);
    const program = programIn(root);
    await using cluster = await TestCluster.start({ voters: 3, replicas: ['west'], program });
    const old = await importFrom<typeof clientModule>(root, 'dist/client/index.js');
    const ca = await readFile(cluster.caFile, 'utf8');
    // A request fails if it takes longer, and a busy machine may need that long for a new leader.
    const options = {
      addresses: cluster.addresses,
      ca,
      token: cluster.rootToken,
      timeoutMs: 45_000,
    };
    await using oldClient = await old.connect(options);
    await using client = await connect(options);
    const stop = new AbortController();
    const writers = [oldClient, client]
      .flatMap((one) => Array.from({ length: WRITERS_PER_CLIENT }, () => one))
      .map((one, at) => new Writer(one, `busy/${at}`, stop.signal));
    const untilWritten = async () => {
      const goals = writers.map(({ acknowledged }) => acknowledged + WRITES_PER_STAGE);
      const isDone = (one: Writer, at: number) =>
        one.hasEnded || one.acknowledged >= (goals[at] ?? 0);
      await eventually(async () => writers.every(isDone), 'all writers go on');
    };
    // An old node could not read the tenants of a mixed cluster if their keys had already left the keyring.
    const tenants: string[] = [];
    const addTenant = async () => {
      const namespace = `tenant-${tenants.length}`;
      await client.call('namespace.create', { path: namespace });
      tenants.push(namespace);
      for (const { ready } of cluster.nodes)
        for (const one of tenants)
          await client.call(
            'policy.get',
            { name: 'default' },
            { namespace: one, address: ready.apiAddress },
          );
    };
    await addTenant();
    await untilWritten();
    const metricsBefore = await metricsOf(cluster);

    // The order of the manual: read replicas first, the leader last.
    const { members } = await client.call('cluster.status', {});
    const leader = members.find(({ role }) => role === 'leader')?.name;
    const order = cluster.nodes
      .toReversed()
      .toSorted((a, b) => Number(a.name === leader) - Number(b.name === leader));
    const versions = new Set<string>();
    for (const node of order) {
      await node.stop();
      node.useProgram(present);
      await node.start();
      await cluster.untilSettled();
      await addTenant();
      await untilWritten();
      for (const { version } of (await client.call('cluster.status', {})).members)
        versions.add(version);
    }
    await client.call('seal.rotateKeyring', {});
    await untilWritten();
    stop.abort();
    const failures = await Promise.all(writers.map(({ ended }) => ended));
    expect(failures.filter((one) => one !== undefined)).toEqual([]);
    expect(versions.size).toBe(2);

    for (const { ready } of cluster.nodes)
      await Promise.all(writers.map((writer) => expectAllOf(writer, client, ready.apiAddress)));
    await expect
      .poll(async () => nodeBreaks(metricsBefore, await metricsOf(cluster)), { interval: 1_000 })
      .toEqual([]);
  },
);

test.each(releases)(
  'programs that still have the client of release %s work with this node',
  async (release) => {
    const root = await buildRelease(release);
    // One node, because some of their reads accept stale data.
    await using cluster = await TestCluster.start({ voters: 1 });
    await expectOldPrograms(release, root, cluster);
  },
);

// The first case of "Roll back" in docs/upgrade.md.
test('an upgrade that stops at its first node is rolled back by replacing that node', async () => {
  const program = programIn(await buildRelease(releases.at(-1) ?? ''));
  await using cluster = await TestCluster.start({ voters: 3, program });
  await using client = await cluster.client();
  const status = () => client.call('cluster.status', {});
  const [before] = (await status()).members;
  const follower = (await status()).members.find(({ role }) => role === 'follower');
  const upgraded = cluster.node(Number(follower?.node));
  await upgraded.stop();
  upgraded.useProgram(present);
  await upgraded.start();
  await cluster.untilSettled();
  await client.kv.put('meanwhile', { count: 1 }, { address: upgraded.ready.apiAddress });

  await upgraded.stop();
  upgraded.useProgram(program);
  await cluster.replace(upgraded);
  await cluster.untilSettled();

  const { members } = await status();
  expect(members.map(({ version }) => version)).toEqual(Array(3).fill(before?.version));
  const { data } = await client.kv.get('meanwhile', { address: upgraded.ready.apiAddress });
  expect(data).toEqual({ count: 1 });
});

async function expectAllOf(writer: Writer, { kv }: StrongroomClient, address: string) {
  const { folder, acknowledged } = writer;
  const counts = Array.from({ length: acknowledged }, (_, count) => ({ count }));
  const read = await Promise.all(
    counts.map(({ count }) => kv.get(`${folder}/${count}`, { address })),
  );
  expect(read.map(({ data }) => data)).toEqual(counts);
  expect((await kv.get(`${folder}/counter`, { address })).version).toBe(acknowledged);
}

/** Includes the labels of metrics about peers and read replicas, which a single node doesn't have. */
async function metricsOf({ nodes }: TestCluster) {
  const all = await Promise.all(nodes.map(({ ready }) => metricFacts(ready.metricsAddress ?? '')));
  return factsFrom(all.flat());
}

test('a new leader leaves namespace keys in the keyring until the last old node is updated, which then cannot go back', async () => {
  const program = programIn(await buildRelease(releases.at(-1) ?? ''));
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'], program });
  await using client = await cluster.client();
  const [voter, replica] = [cluster.node(1), cluster.node(2)];
  const restart = async (node: typeof voter, next: string) => {
    await node.stop();
    node.useProgram(next);
    await node.start();
    await cluster.untilSettled();
  };
  const readAtReplica = (namespace: string) =>
    client.call(
      'policy.get',
      { name: 'default' },
      { namespace, address: replica.ready.apiAddress },
    );
  await restart(voter, present);
  await client.call('namespace.create', { path: 'mixed' });
  await readAtReplica('mixed');

  await restart(replica, present);
  await untilKeyRecords(cluster, client);
  await client.call('namespace.create', { path: 'updated' });
  await Promise.all(['mixed', 'updated'].map(readAtReplica));
  await expect(restart(replica, program)).rejects.toThrow('format 4');
});

test('the first release does not start on the data of a cluster with seal-wrapped mounts, which is unharmed', async () => {
  const program = programIn(await buildRelease('e124c21'));
  await using cluster = await TestCluster.start({ voters: 1 });
  const client = await cluster.client();
  await client.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
  await client.kv.put('db', { a: 1 }, { mount: 'bank' });
  const [node] = cluster.nodes;
  await node?.stop();
  node?.useProgram(program);
  await expect(node?.start()).rejects.toThrow('dataFormat');
  node?.useProgram(present);
  await node?.start();
  await expect
    .poll(() => client.kv.get('db', { mount: 'bank' }).catch(() => undefined))
    .toMatchObject({ data: { a: 1 } });
});
