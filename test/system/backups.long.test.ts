import { mkdir, mkdtemp, open, readdir, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { afterEach, beforeEach, expect, test } from 'vitest';
import {
  openBackupStorage,
  storageConfigOf,
} from '../../src/server/backups/storage/open-backup-storage.ts';
import { S3Client } from '../../src/server/backups/storage/s3-client.ts';
import { s3Settings } from '../../src/server/backups/storage/s3-settings.ts';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { S3Server, s3Installed } from '../harness/s3-server.ts';

/** Far less than the process that proves a backup needs to start. */
const DAMAGE_EVERY_MS = 10;
/** Listing a bucket costs the S3 server much processor time. */
const S3_POLL = { interval: 1_000 };

const place = { mount: 'secret', path: 'team/db' };
const bytes = (value: unknown) => new TextEncoder().encode(JSON.stringify({ value }));

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'strongroom-backups-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));

const filesIn = async (ending: string) =>
  (await readdir(folder).catch(() => [])).filter((name) => name.endsWith(ending));

function disturbance() {
  const controller = new AbortController();
  return { signal: controller.signal, abort: () => controller.abort() };
}

/** Metrics of the first node, without labels. */
async function metricsOf(cluster: TestCluster): Promise<ReadonlyMap<string, number>> {
  const answer = await fetch(`http://${cluster.node(1).ready.metricsAddress}/metrics`);
  const lines = (await answer.text()).split('\n').map((line) => line.split(' '));
  return new Map(lines.map(([name = '', value]) => [name, Number(value)]));
}

/** The node that made each backup, from their logs. */
async function makersOf(cluster: TestCluster): Promise<ReadonlyMap<string, readonly string[]>> {
  const makers = new Map<string, string[]>();
  for (const node of cluster.nodes) {
    const log = await readFile(node.logFile, 'utf8');
    for (const [, name = ''] of log.matchAll(/"backup":"(strongroom-[^"]+)"/g)) {
      makers.set(name, [...(makers.get(name) ?? []), node.name]);
    }
  }
  return makers;
}

test('a follower makes and proves the backups one at a time, and a fail-over does not stop them', async () => {
  await using cluster = await TestCluster.start({
    voters: 3,
    config: { backups: { to: folder, everyMs: 1_000 } },
  });
  const client = await cluster.client();
  await client.call('kv.put', { ...place, data: bytes('kept') });
  const more = async (than: number, what: string) =>
    eventually(async () => (await filesIn('.proved')).length > than, what);
  const standing = async () => {
    const { leader, members } = await client.call('cluster.status', {});
    return { leader: Number(leader), term: Math.max(...members.map(({ term }) => term)) };
  };
  /** The backups that were started and made under the same leader, which may change on a busy machine. */
  const madeUnderOneLeader = async () => {
    for (;;) {
      const before = await standing();
      // The first node was alone for a while, and made the backups that were due.
      await more((await filesIn('.proved')).length + 1, 'a cluster of three makes backups');
      const early = new Set(await filesIn('.snapshot'));
      await more((await filesIn('.proved')).length + 1, 'it makes more');
      const made = [...(await makersOf(cluster))].filter(([name]) => !early.has(name));
      const { leader, term } = await standing();
      if (leader === before.leader && term === before.term) return { leader, made };
    }
  };
  const { leader, made } = await madeUnderOneLeader();
  expect(made.length).toBeGreaterThan(0);
  for (const [, makers] of made) {
    expect(makers).toHaveLength(1);
    expect(makers).not.toContain(cluster.node(leader).name);
  }

  await cluster.node(leader).stop('SIGKILL');
  await more((await filesIn('.proved')).length + 1, 'backups go on under the next leader');
  expect((await filesIn('.damaged')).length).toBe(0);
});

test('an operator can have a backup made and proved now', async () => {
  await using cluster = await TestCluster.start({
    voters: 1,
    config: { backups: { to: folder } },
  });
  const client = await cluster.client();
  // The first backup is automatic and empty.
  await eventually(async () => (await filesIn('.proved')).length === 1, 'the first is proved');
  await client.call('kv.put', { ...place, data: bytes('kept') });
  const { revision } = await client.call('cluster.backups', {});
  const { status, out, err } = await strongroom(cluster, [
    'operator',
    'backup',
    '--format',
    'json',
  ]);
  expect([status, err]).toEqual([0, '']);
  expect(JSON.parse(out).backup).toMatchObject({ result: 'proved', attempt: 2 });
  expect(JSON.parse(out).backup.revision).toBeGreaterThanOrEqual(revision);
  expect(await filesIn('.proved')).toHaveLength(2);
  expect(await client.call('cluster.makeBackup', {})).toMatchObject({ attempt: 3 });
});

test('a changed byte in a stored backup is found and reported, and the next backup is proved', async () => {
  await using cluster = await TestCluster.start({
    voters: 1,
    config: { backups: { to: folder, everyMs: 1_000 } },
  });
  const client = await cluster.client();
  await client.call('kv.put', { ...place, data: bytes('kept') });
  // Simulates a disk that changes written data, until the test stops it.
  const { signal, abort } = disturbance();
  const harm = (async () => {
    const done = new Set<string>();
    while (!signal.aborted) {
      for (const name of await filesIn('.snapshot')) {
        if (done.has(name)) continue;
        done.add(name);
        const file = await open(join(folder, name), 'r+');
        const { size } = await file.stat();
        await file.write(Buffer.of(0x55), 0, 1, Math.floor(size / 2));
        await file.close();
      }
      await delay(DAMAGE_EVERY_MS);
    }
  })();
  await eventually(async () => (await filesIn('.damaged')).length > 0, 'it is found');
  const [note = ''] = await filesIn('.damaged');
  expect(JSON.parse(await readFile(join(folder, note), 'utf8'))).toMatchObject({ kind: 'damaged' });
  // The fault continues until then, because the next valid backup would reset the alert.
  await eventually(
    async () => (await metricsOf(cluster)).get('strongroom_backup_ok') === 0,
    'it is told',
  );
  abort();
  await harm;
  await eventually(
    async () => (await metricsOf(cluster)).get('strongroom_backup_ok') === 1,
    'the next one is proved',
  );
});

test.skipIf(!s3Installed)(
  'an unreachable or refusing store is reported, a killed backup leaves nothing, and credentials appear nowhere',
  async () => {
    await using store = await S3Server.start();
    const environment = {
      AWS_ACCESS_KEY_ID: store.accessKeyId,
      AWS_SECRET_ACCESS_KEY: store.secretAccessKey,
    };
    const settings = { endpoint: store.endpoint };
    const to = 's3://backups/strongroom';
    await using cluster = await TestCluster.start({
      voters: 1,
      environment,
      config: { backups: { to, everyMs: 1_000, incremental: true, s3: settings } },
    });
    const [node] = cluster.nodes;
    if (node === undefined) throw new Error('There is no node');
    const logged = (text: string) =>
      eventually(
        async () => (await readFile(node.logFile, 'utf8')).includes(text),
        `the log says "${text}"`,
      );
    await logged('there is no such bucket');
    using client = new S3Client(await s3Settings('s3://backups', settings, environment));
    await client.request('make a bucket', { method: 'PUT' }, AbortSignal.timeout(120_000));
    const depot = await openBackupStorage(await storageConfigOf({ to, s3: settings }, environment));
    const proved = async () =>
      (await depot.list('', AbortSignal.timeout(120_000))).filter(({ name }) =>
        name.endsWith('.proved'),
      ).length;
    await expect.poll(proved, S3_POLL).toBeGreaterThan(0);
    await store.stop();
    await logged('the S3 store did not respond');

    // If it is killed at any moment, it works after its next start, and its partial restore is deleted.
    await node.stop('SIGKILL');
    await mkdir(join(node.dataDir, 'backup-proof', 'left'), { recursive: true });
    await store.start();
    const before = await proved();
    await node.start();
    await expect.poll(proved, S3_POLL).toBeGreaterThan(before);
    expect(await readdir(join(node.dataDir, 'backup-proof')).catch(() => [])).not.toContain('left');

    const log = await readFile(node.logFile, 'utf8');
    expect(log).not.toContain(store.secretAccessKey);
    expect(log).not.toContain(store.accessKeyId);
    const snapshot = (...args: readonly string[]) =>
      strongroom(cluster, ['operator', 'snapshot', ...args], {
        ...environment,
        AWS_ENDPOINT_URL: store.endpoint,
      });
    expect(await snapshot('inspect', to)).toMatchObject({
      status: 0,
      out: expect.stringMatching(/dev +dev +1/),
    });

    const root = await cluster.client();
    const { revision } = await root.call('kv.put', { ...place, data: bytes('kept') });
    const provedSince = async () =>
      (await depot.list('', AbortSignal.timeout(120_000)))
        .map(({ name }) => name)
        .find((name) => name.endsWith('.proved') && Number(/-r(\d+)/.exec(name)?.[1]) >= revision);
    await expect.poll(provedSince, S3_POLL).toBeDefined();
    await root.call('kv.put', { ...place, data: bytes('lost') });
    const name = (await provedSince())?.replace('.proved', '.snapshot');
    expect(await snapshot('restore', `${to}/${name}`, '--yes')).toMatchObject({
      status: 0,
      err: '',
    });
    const { data } = await root.call('kv.get', place);
    expect(new TextDecoder().decode(data)).toContain('kept');
  },
);
