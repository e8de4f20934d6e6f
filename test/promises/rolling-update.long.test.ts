import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type * as clientModule from '../../src/client/index.ts';
import { connect } from '../../src/client/index.ts';
import type { NodeConfigInput } from '../../src/server/config/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { untilKeyRecords } from '../harness/key-records.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { buildRelease, programIn } from './build-release.ts';
import { factsFrom, metricFacts, nodeBreaks } from './interfaces/index.ts';
import { Load } from './load.ts';
import { expectOldPrograms } from './old-programs/index.ts';
import { importFrom, lastRelease, releases } from './releases.ts';
import { restartWith } from './restart-with.ts';

const present = programIn('.');
/** The last release with the keys of namespaces in its keyring. */
const BEFORE_KEY_RECORDS = '7405ab97';
/** The last release with an older data format, so that an upgrade from it has something to finish. */
const BEFORE_THIS_FORMAT = '322c15bc7';
/** The releases that a cluster can go back to: 0.2.0 and all later ones. */
const ROLLBACKS = releases.slice(releases.indexOf('0b370333e'));

/** Starts a cluster of a release, with a load from its client and this one. */
async function startRelease(release: string, config: Partial<NodeConfigInput> = {}) {
  const root = await buildRelease(release);
  const program = programIn(root);
  const cluster = await TestCluster.start({ voters: 3, replicas: ['west'], program, config });
  const old = await importFrom<typeof clientModule>(root, 'dist/client/index.js');
  const ca = await readFile(cluster.caFile, 'utf8');
  // A request fails if it takes longer, and a busy machine may need that long for a new leader.
  const options = { addresses: cluster.addresses, ca, token: cluster.rootToken, timeoutMs: 45_000 };
  const client = await connect(options);
  const clients = [await old.connect(options), client];
  for (const one of clients) onTestFinished(() => one.close());
  const tenants: string[] = [];
  return { cluster, program, client, load: new Load(clients), tenants };
}

type Running = Awaited<ReturnType<typeof startRelease>>;

/** Restarts the nodes in the order of the manual: read replicas first, the leader last. */
async function moveTo(running: Running, program: string): Promise<void> {
  const { cluster, client, load } = running;
  const members = async () => (await client.call('cluster.status', {})).members;
  const leader = (await members()).find(({ role }) => role === 'leader');
  const order = cluster.nodes
    .toReversed()
    .toSorted((a, b) => Number(a.name === leader?.name) - Number(b.name === leader?.name));
  for (const node of order) {
    // The load has its full speed while the node stops, and again as soon as it serves.
    await node.stop();
    node.useProgram(program);
    await load.throttle.during(() => node.start());
    await cluster.untilSettled();
    await addTenant(running);
    await load.untilWritten();
  }
  expect((await members()).map(({ version }) => version)).not.toContain(leader?.version);
}

/** An old node could not read the tenants of a mixed cluster if their keys had left the keyring too early. */
async function addTenant({ cluster, client, tenants }: Running): Promise<void> {
  const path = `tenant-${tenants.length}`;
  await client.call('namespace.create', { path });
  tenants.push(path);
  for (const { ready } of cluster.nodes)
    for (const namespace of tenants)
      await client.call(
        'policy.get',
        { name: 'default' },
        { namespace, address: ready.apiAddress },
      );
}

async function expectAllWrites({ cluster, client, load }: Running): Promise<void> {
  await Promise.all(cluster.nodes.map(({ ready }) => load.expectAllAt(client, ready.apiAddress)));
}

async function expectUpdate(running: Running): Promise<void> {
  const { cluster, client, load } = running;
  await load.during(() => addTenant(running));
  const metricsBefore = await metricsOf(cluster);
  await load.during(async () => {
    await moveTo(running, present);
    await client.call('seal.rotateKeyring', {});
  });
  await expectAllWrites(running);
  await expect
    .poll(async () => nodeBreaks(metricsBefore, await metricsOf(cluster)), { interval: 1_000 })
    .toEqual([]);
}

test.each(releases.filter((release) => !ROLLBACKS.includes(release)))(
  'a cluster of release %s is updated node by node under load, without a failed request or a lost write',
  async (release) => expectUpdate(await startRelease(release)),
);

/** Updates a cluster, has its new leader rotate keys and restore a snapshot, and goes back. */
async function expectUpdateAndRollback(release: string) {
  const running = await startRelease(release, { backups: { to: temporaryFolder() } });
  const { cluster, client, load, program } = running;
  const operator = async (...args: readonly string[]) => {
    const { status, err } = await strongroom(cluster, ['operator', ...args]);
    expect({ status, err }).toEqual({ status: 0, err });
  };
  await expectUpdate(running);
  await load.during(async () => {
    await operator('rotate', 'root');
    await operator('backup');
  });

  // The load pauses, because a restore is meant to undo the writes after its snapshot.
  const snapshot = join(cluster.folder, 'upgraded.snap');
  await operator('snapshot', 'save', snapshot);
  await client.kv.put('undone', { a: 1 });
  await operator('rotate', 'keyring');
  await operator('snapshot', 'restore', '--yes', snapshot);

  await load.during(async () => {
    await operator('rotate', 'keyring');
    await moveTo(running, program);
  });
  // Without the load, because 0b370333e verifies a backup only with processor time that is left over.
  await operator('backup');
  await expectAllWrites(running);
  await expect(client.kv.get('undone')).rejects.toMatchObject({ code: 'kv.not-found' });
  return { running, operator };
}

test.each(ROLLBACKS.filter((release) => release !== BEFORE_THIS_FORMAT))(
  'a cluster of release %s goes up and down under load, and loses nothing that a new leader did',
  async (release) => {
    await expectUpdateAndRollback(release);
  },
  1_200_000,
);

test('a cluster of the previous data format goes up, down and up again under load, and finishes its upgrade', async () => {
  const { running, operator } = await expectUpdateAndRollback(BEFORE_THIS_FORMAT);
  const { client, load } = running;
  await load.during(async () => {
    await moveTo(running, present);
    await operator('finish-upgrade', '--yes');
  });
  await expectAllWrites(running);
  await expect(client.kv.get('undone')).rejects.toMatchObject({ code: 'kv.not-found' });
  // It has three updates, where the others have one.
}, 1_800_000);

test('programs that still have the client of the last release work with this node', async () => {
  const root = await buildRelease(lastRelease);
  // One node, because some of their reads accept stale data.
  await using cluster = await TestCluster.start({ voters: 1 });
  await expectOldPrograms(root, cluster);
});

// "Going back to a release before 0.2.0" in docs/reference/earlier-releases.md.
test('an upgrade that stops at its first node is rolled back by replacing that node', async () => {
  const program = programIn(await buildRelease(BEFORE_KEY_RECORDS));
  await using cluster = await TestCluster.start({ voters: 3, program });
  await using client = await cluster.client();
  const status = () => client.call('cluster.status', {});
  const [before] = (await status()).members;
  const follower = (await status()).members.find(({ role }) => role === 'follower');
  const upgraded = cluster.node(Number(follower?.node));
  await restartWith(cluster, upgraded, present);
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

/** Includes the labels of metrics about peers and read replicas, which a single node doesn't have. */
async function metricsOf({ nodes }: TestCluster) {
  const all = await Promise.all(nodes.map(({ ready }) => metricFacts(ready.metricsAddress ?? '')));
  return factsFrom(all.flat());
}

test('a new leader leaves namespace keys in the keyring until the last old node is updated, which then cannot go back', async () => {
  const program = programIn(await buildRelease(BEFORE_KEY_RECORDS));
  await using cluster = await TestCluster.start({ voters: 1, replicas: ['west'], program });
  await using client = await cluster.client();
  const [voter, replica] = [cluster.node(1), cluster.node(2)];
  const readAtReplica = (namespace: string) =>
    client.call(
      'policy.get',
      { name: 'default' },
      { namespace, address: replica.ready.apiAddress },
    );
  await restartWith(cluster, voter, present);
  await client.call('namespace.create', { path: 'mixed' });
  await readAtReplica('mixed');

  await restartWith(cluster, replica, present);
  await untilKeyRecords(cluster, client);
  await client.call('namespace.create', { path: 'updated' });
  await Promise.all(['mixed', 'updated'].map(readAtReplica));
  await expect(restartWith(cluster, replica, program)).rejects.toThrow('format 4');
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
