import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type * as clientModule from '../../src/client/index.ts';
import { connect } from '../../src/client/index.ts';
import { FORMAT_MIN } from '../../src/lib/index.ts';
import type { NodeConfigInput } from '../../src/server/config/index.ts';
import { TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { buildRelease, programIn } from './build-release.ts';
import { withoutExceptions } from './exceptions.ts';
import { factsFrom, metricFacts, nodeBreaks } from './interfaces/index.ts';
import { Load } from './load.ts';
import { expectOldPrograms } from './old-programs/index.ts';
import { importFrom, lastRelease, RELEASE_020 } from './releases.ts';
import { restartAllWith } from './restart-with.ts';

const present = programIn('.');

/** Starts a cluster of the last release, with a load from its client and this one. */
async function startLastRelease(foundedBy: string, config: Partial<NodeConfigInput> = {}) {
  const root = await buildRelease(lastRelease);
  const program = programIn(root);
  const first = programIn(await buildRelease(foundedBy));
  const cluster = await TestCluster.start({
    voters: 3,
    replicas: ['west'],
    program: first,
    config,
  });
  if (first !== program) await restartAllWith(cluster, program);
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

type Running = Awaited<ReturnType<typeof startLastRelease>>;

/** Restarts the nodes in the order of the manual: a follower, the read replica, the other follower, the leader. */
async function moveTo(running: Running, program: string): Promise<void> {
  const { cluster, client, load } = running;
  const members = async () => (await client.call('cluster.status', {})).members;
  const leader = (await members()).find(({ role }) => role === 'leader');
  const [first, ...rest] = cluster.nodes.filter(({ name }) => name !== leader?.name);
  const order = [first ?? [], rest.toReversed(), cluster.node(Number(leader?.node))].flat();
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

/** Every node of a mixed cluster must be able to read the keys of all tenants. */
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
    .poll(
      async () =>
        withoutExceptions(lastRelease, nodeBreaks(metricsBefore, await metricsOf(cluster))),
      { interval: 1_000 },
    )
    .toEqual([]);
}

test('a cluster of the last release goes up and down under load, and loses nothing that a new leader did', async () => {
  const running = await startLastRelease(lastRelease, { backups: { to: temporaryFolder() } });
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
  await operator('backup');
  await expectAllWrites(running);
  await expect(client.kv.get('undone')).rejects.toMatchObject({ code: 'kv.not-found' });
}, 1_200_000);

test('a cluster of the last release with data of 0.2.0 is migrated under load, and goes back', async () => {
  const running = await startLastRelease(RELEASE_020);
  const { client, load, program } = running;
  await load.during(async () => {
    await addTenant(running);
    await moveTo(running, present);
    expect(await client.call('seal.status', {})).toMatchObject({ dataFormat: FORMAT_MIN });
    await moveTo(running, program);
  });
  await expectAllWrites(running);
}, 1_200_000);

test('programs that still have the client of the last release work with this node', async () => {
  const root = await buildRelease(lastRelease);
  // One node, because some of their reads accept stale data.
  await using cluster = await TestCluster.start({ voters: 1 });
  await expectOldPrograms(root, cluster);
});

/** Includes the labels of metrics about peers and read replicas, which a single node doesn't have. */
async function metricsOf({ nodes }: TestCluster) {
  const all = await Promise.all(nodes.map(({ ready }) => metricFacts(ready.metricsAddress ?? '')));
  return factsFrom(all.flat());
}
