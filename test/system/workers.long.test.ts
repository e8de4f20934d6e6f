import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, statfsSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { DiskSpace, missingForFullDisk, type NodeProcess } from '../../chaos/index.ts';
import type { StrongroomClient } from '../../src/client/index.ts';
import { hasCode } from '../../src/lib/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { requirement } from '../harness/requirements.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { Throttle } from '../harness/throttle.ts';
import { workersOf } from '../harness/workers.ts';

/** Enough connections for each process to get some of them. */
const CLIENTS = 6;
const SECRETS = 300;
const canFillDisk = requirement(
  'full disks',
  missingForFullDisk() === undefined,
  'run the tests as root',
);
const config = { processes: 2 };

const times = <T>(count: number, act: (at: number) => Promise<T>) =>
  Promise.all(Array.from({ length: count }, (_, at) => act(at)));

/** Clients of one node, each with a lasting connection of its own. */
function clientsOf(cluster: TestCluster, node = cluster.node(1), token = cluster.rootToken) {
  const ca = readFileSync(cluster.caFile, 'utf8');
  return Array.from({ length: CLIENTS }, () => {
    const agent = new Agent({
      ca,
      keepAlive: true,
      maxSockets: 1,
      checkServerIdentity: () => undefined,
    });
    onTestFinished(() => agent.destroy());
    return async (line: string, body?: object, more: Readonly<Record<string, string>> = {}) => {
      const [method, path] = line.split(' ');
      const headers = { 'x-vault-token': token, ...more };
      const sent = request(`https://${node.ready.apiAddress}/v1/${path}`, {
        method,
        agent,
        headers,
      });
      sent.end(body && JSON.stringify(body));
      const [answer] = (await once(sent, 'response')) as [IncomingMessage];
      const shown = await text(answer);
      return { status: answer.statusCode, body: shown === '' ? undefined : JSON.parse(shown) };
    };
  });
}

type Clients = ReturnType<typeof clientsOf>;

const statusesOf = async (clients: Clients, line: string) => [
  ...new Set(await Promise.all(clients.map(async (ask) => (await ask(line)).status))),
];

/** Reads the secrets again and again, until `isOver` says so. @returns the statuses of the answers. */
async function readUntil(
  clients: Clients,
  isOver: (seen: ReadonlySet<unknown>) => boolean,
  throttle?: Throttle,
) {
  const seen = new Set<number | undefined>();
  let next = 0;
  const reading = clients.map(async (ask) => {
    while (!isOver(seen)) {
      seen.add((await ask(`GET secret/data/s${next++ % SECRETS}`)).status);
      await throttle?.pass();
    }
  });
  await Promise.race(reading);
  // The others may be cut off by what the caller does next.
  void Promise.allSettled(reading);
  return seen;
}

/** Reads until a worker has answered, because one that is behind passes its requests on. Each read must succeed. */
async function readAtWorker(node: NodeProcess, clients: Clients, line: string): Promise<void> {
  const before = await node.workerReads();
  do expect(await statusesOf(clients, line)).toEqual([200]);
  while ((await node.workerReads()) === before);
}

async function snapshotOf(client: StrongroomClient): Promise<() => Readable> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of client.saveSnapshot()) chunks.push(Uint8Array.from(chunk));
  return () => Readable.from(chunks);
}

test('no process answers from a state that is half restored, even after a kill during the restore', async () => {
  await using cluster = await TestCluster.start({ voters: 1, config });
  const node = cluster.node(1);
  const client = await cluster.client();
  // The values are large, so that the restore needs many log entries.
  await times(CLIENTS, async (first) => {
    for (let at = first; at < SECRETS; at += CLIENTS)
      await client.kv.put(`s${at}`, { value: 'x'.repeat(50_000) });
  });
  const snapshot = await snapshotOf(client);
  await cluster.untilWorkersServe();

  let isRestored = false;
  const reading = readUntil(clientsOf(cluster), () => isRestored);
  await client.restoreSnapshot(snapshot());
  isRestored = true;
  expect([...(await reading)].filter((status) => status !== 503)).toEqual([200]);
  await readAtWorker(node, clientsOf(cluster), 'GET secret/data/s0');

  // From now on, people have to unseal the node, while half of a state is there.
  const people = { name: 'people', kind: 'shamir' } as const;
  const [share = ''] = (await client.call('seal.addSlot', { ...people, shares: 1, threshold: 1 }))
    .shares;
  node.configure({ ...node.config, seal: { slots: [people] } });
  // The kill may come too late, and is repeated then.
  for (let isCutShort = false; !isCutShort; ) {
    let isOver = false;
    const restoring = (await cluster.client())
      .restoreSnapshot(snapshot())
      .catch(() => undefined)
      .finally(() => {
        isOver = true;
      });
    await readUntil(clientsOf(cluster), (seen) => isOver || seen.has(503));
    await node.stop('SIGKILL');
    await restoring;
    await node.start();
    await (await cluster.client()).call('seal.unseal', { share }).catch((error: unknown) => {
      if (!hasCode(error, 'cluster.restoring')) throw error;
    });
    await cluster.untilWorkersServe();
    isCutShort = (await statusesOf(clientsOf(cluster), 'GET sys/mounts')).includes(503);
  }
  const clients = clientsOf(cluster);
  for (let at = 0; at < SECRETS; at += 10)
    expect(await statusesOf(clients, `GET secret/data/s${at}`)).toEqual([503]);
  await (await cluster.client()).restoreSnapshot(snapshot());
  await readAtWorker(node, clients, `GET secret/data/s${SECRETS - 1}`);
});

test("after the restore of another cluster's snapshot, every process hashes audit records with its key", async () => {
  await using other = await TestCluster.start({ voters: 1 });
  await using cluster = await TestCluster.start({ voters: 1, slots: other.slots, config });
  const node = cluster.node(1);
  const source = await other.client();
  await source.kv.put('db', { a: 1 });
  await cluster.untilWorkersServe();
  await (await cluster.client()).restoreSnapshot((await snapshotOf(source))(), { foreign: true });

  const clients = clientsOf(cluster, node, other.rootToken);
  await readAtWorker(node, clients, 'GET secret/data/db');
  const { hash } = await source.call('audit.hash', { value: 'db' });
  const paths = readFileSync(join(node.dataDir, 'audit.log'), 'utf8')
    .split('\n')
    .filter((line) => line.includes('"operation":"kv.get"'))
    .map((line) => JSON.parse(line).path);
  expect([...new Set(paths)]).toEqual([`secret/data/${hash}`]);
});

test('once sealing has returned, no process of any node answers, and a worker that hung is dead', async () => {
  await using cluster = await TestCluster.start({ voters: 2, replicas: ['west'], config });
  const client = await cluster.client();
  await client.kv.put('db', { a: 1 });
  await cluster.untilWorkersServe();
  const read = 'GET secret/data/db';
  const stale = { 'x-strongroom-consistency': 'eventual' };
  const everywhere = () => cluster.nodes.flatMap((node) => clientsOf(cluster, node));
  const untilServed = (clients: Clients) =>
    expect.poll(() => statusesOf(clients, read)).toEqual([200]);
  const unseal = () =>
    insist(() => client.call('seal.unseal', { auto: true }), 'the seal is lifted');

  for (const node of cluster.nodes) {
    await untilServed(everywhere());
    const clients = everywhere();
    await untilServed(clients);
    let isSealed = false;
    const late = clients.map(async (ask) => {
      while (!isSealed) await ask(read, undefined, stale);
      return (await ask(read, undefined, stale)).status;
    });
    expect((await clientsOf(cluster, node)[0]?.('POST sys/seal'))?.status).toBe(204);
    isSealed = true;
    expect(new Set(await Promise.all(late))).toEqual(new Set([503]));
    await unseal();
  }
  for (const node of cluster.nodes) await expect.poll(() => node.workerReads()).toBeGreaterThan(0);

  await untilServed(everywhere());
  const hanging = cluster.nodes.flatMap((node) => workersOf(node));
  expect(hanging).toHaveLength(3);
  for (const pid of hanging) process.kill(pid, 'SIGSTOP');
  // The request is repeated until the main process gets it.
  let survivors: readonly number[] | undefined;
  const seal = async () => {
    if ((await clientsOf(cluster)[0]?.('POST sys/seal'))?.status === 204)
      survivors ??= hanging.filter((pid) => existsSync(`/proc/${pid}`));
  };
  await eventually(() => {
    if (survivors === undefined) seal().catch(() => undefined);
    return Promise.resolve(survivors !== undefined);
  }, 'the cluster is sealed');
  expect(survivors).toEqual([]);
});

/** The files in the copies of a node's workers. */
function copiedFiles({ dataDir }: NodeProcess): readonly string[] {
  const folder = join(dataDir, 'workers');
  if (!existsSync(folder)) return [];
  const entries = readdirSync(folder, { recursive: true, withFileTypes: true });
  return entries.filter((one) => one.isFile()).map((one) => join(one.parentPath, one.name));
}

test("a worker's copy of the state is deleted however the worker ends", async () => {
  await using cluster = await TestCluster.start({ voters: 1, config });
  const node = cluster.node(1);
  const running = async () => {
    await cluster.untilWorkersServe();
    const [files, [worker = Number.NaN]] = [copiedFiles(node), workersOf(node)];
    expect(files).not.toEqual([]);
    return { worker, left: () => files.filter((file) => existsSync(file)) };
  };

  const killed = await running();
  process.kill(killed.worker, 'SIGKILL');
  await expect.poll(killed.left).toEqual([]);
  await expect.poll(() => node.log()).toContain('A worker has ended');

  const orphan = await running();
  await node.stop('SIGKILL');
  await expect.poll(orphan.left).toEqual([]);

  await node.start();
  await running();
  await node.stop();
  expect(existsSync(join(node.dataDir, 'workers'))).toBe(false);

  // As in a power cut, neither process can delete anything.
  await node.start();
  const cutOff = await running();
  await node.signal('SIGSTOP');
  process.kill(cutOff.worker, 'SIGKILL');
  await node.stop('SIGKILL');
  expect(cutOff.left()).not.toEqual([]);
  node.configure({ ...node.config, processes: 1 });
  await node.start();
  expect(existsSync(join(node.dataDir, 'workers'))).toBe(false);
});

test.runIf(canFillDisk)(
  'a nearly full disk ends the workers, and none starts until a copy of the state fits',
  async () => {
    const space = new DiskSpace();
    await using cluster = await TestCluster.start({
      voters: 1,
      config,
      equip: ({ name, dataDir }) => space.mount(name, dataDir).then(() => ({})),
      ended: () => Promise.resolve(void space.unmountAll()),
    });
    const node = cluster.node(1);
    await cluster.untilWorkersServe();
    // The node is writing its reserve at this moment, which must not take the last bytes.
    await expect.poll(() => existsSync(join(node.dataDir, 'reserve'))).toBe(true);
    await space.limit('others', [node.name], 4 * 1024 * 1024);
    await expect.poll(() => copiedFiles(node)).toEqual([]);
    const { bavail, bsize } = statfsSync(node.dataDir);
    expect(bavail * bsize).toBeGreaterThan(1024 * 1024);
    // This is enough for writes, but not for a copy.
    await space.limit('others', [node.name], 64 * 1024 * 1024);
    await expect
      .poll(() => node.log())
      .toContain('Not starting a worker, because the disk has no space');
    const client = await cluster.client();
    await insist(() => client.kv.put('db', { a: 1 }), 'a write');
    expect(workersOf(node)).toEqual([]);
    await space.unlimit('others');
    await cluster.untilWorkersServe();
  },
);

test('a worker starts under load, and stops when it is quiet without cutting a request or a stream', async () => {
  const loadFile = join(temporaryFolder(), 'load');
  const pretend = (load: string) => writeFileSync(loadFile, load);
  pretend('neither');
  const environment = {
    NODE_OPTIONS: `--import=${import.meta.resolve('../harness/pretended-load.mjs')}`,
    PRETENDED_LOAD: loadFile,
    STRONGROOM_TEST_THROUGH_WORKER: '',
  };
  await using cluster = await TestCluster.start({ voters: 1, environment });
  const node = cluster.node(1);
  const client = await cluster.client();
  await times(SECRETS, (at) => client.kv.put(`s${at}`, { value: 'x' }));
  const clients = clientsOf(cluster);
  let isOver = false;
  const throttle = new Throttle();
  const reading = readUntil(clients, () => isOver, throttle);
  const long = { timeout: 60_000 };
  const untilWorkerReads = async () => {
    const before = await node.workerReads();
    await expect.poll(() => node.workerReads(), long).toBeGreaterThan(before + 100);
  };
  // The node must be busy for ten seconds first, whatever the real load is.
  const untilWorkerStarts = () =>
    throttle.during(() => expect.poll(() => workersOf(node), long).not.toEqual([]));
  pretend('busy');
  await untilWorkerStarts();
  await untilWorkerReads();
  const workers = workersOf(node);
  expect(workers).toHaveLength(1);

  // Each stream has its own connection, so some are at the worker.
  const streams = await times(CLIENTS, async () => {
    const sent = request(`https://${node.ready.apiAddress}/v1/sys/monitor`, {
      ca: readFileSync(cluster.caFile, 'utf8'),
      checkServerIdentity: () => undefined,
      headers: { 'x-vault-token': cluster.rootToken },
      agent: false,
    });
    const [stream] = (await once(sent.end(), 'response')) as [IncomingMessage];
    return stream.on('error', () => {}).resume();
  });
  pretend('quiet');
  // The readers have left if the main process answers all of them.
  const workerReadsOfRound = async () => {
    const before = await node.workerReads();
    await statusesOf(clients, 'GET secret/data/s0');
    return (await node.workerReads()) - before;
  };
  await expect.poll(workerReadsOfRound, long).toBe(0);

  // The streams have kept the worker alive, and it is used again, even without memory for another.
  pretend('busy, and without memory');
  await untilWorkerReads();
  expect(workersOf(node)).toEqual(workers);

  const reads = await node.workerReads();
  expect(streams.filter(({ readable }) => readable)).toHaveLength(CLIENTS);
  for (const stream of streams) stream.destroy();
  pretend('quiet');
  await expect.poll(() => workersOf(node), long).toEqual([]);
  await expect.poll(() => existsSync(join(node.dataDir, 'workers', '1')), long).toBe(false);
  expect(await node.workerReads()).toBeGreaterThan(reads);

  pretend('busy');
  await untilWorkerStarts();
  await untilWorkerReads();
  isOver = true;
  expect([...(await reading)]).toEqual([200]);
  expect(await node.log()).not.toContain('A worker has ended');
});
