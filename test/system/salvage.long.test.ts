import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { cp, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { SEALED_SPACE, systemKey } from '../../src/barrier/index.ts';
import { systemClock } from '../../src/lib/index.ts';
import { quietLogger } from '../../src/lib/telemetry/index.ts';
import { type NodeId, nodeDisk, salvageLog } from '../../src/raft/index.ts';
import { peerChannelCredentials } from '../../src/server/cluster/peers/peer-credentials.ts';
import { PeerCalls } from '../../src/server/cluster/peers/peer-exchange.ts';
import { PeerLinks } from '../../src/server/cluster/peers/peer-links.ts';
import { RESTORING_RECORD } from '../../src/server/cluster/records/system-records.ts';
import { decodeCheckedData } from '../../src/store/codec/records.ts';
import { dataKey, keySpaces } from '../../src/store/disk/key-spaces.ts';
import { decodeTransaction } from '../../src/store/index.ts';
import { DATA_FORMAT } from '../../src/vault/index.ts';
import { eventually, insist, TestCluster } from '../harness/cluster.ts';
import { strongroom } from '../harness/command.ts';
import { recover, writeOff } from '../harness/recover.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';
import { commit, open } from '../store/harness.ts';
import { changedKeys, inDatabase, putBack, storedRecords } from '../store/state-files.ts';

const SEALED = Buffer.of(keySpaces.data, SEALED_SPACE).toString('hex');
const BAD_SECTOR = '<bad sector>';
const run = (cluster: TestCluster, line: string) => strongroom(cluster, line.split(' '));
const salvage = (cluster: TestCluster, node: number, ...flags: readonly string[]) =>
  strongroom(cluster, ['operator', 'salvage', '-c', cluster.node(node).configFile, ...flags]);
const flipBit = (bytes: Buffer) => bytes.writeUInt8(bytes.readUInt8(20) ^ 4, 20);
const overwrite = (bytes: Buffer) => bytes.fill(0xee, 10, 30);

/** The largest encrypted value that was written at a revision. */
async function valueAt(dataDir: string, revision: number): Promise<Uint8Array> {
  const copy = temporaryFolder();
  await cp(join(dataDir, 'state'), copy, { recursive: true });
  const values = [...(await storedRecords(copy))]
    .flatMap(([key, bytes]) => (key.startsWith(SEALED) ? [decodeCheckedData(bytes)] : []))
    .flatMap((record) => (record.revision === revision ? [record.value] : []));
  return values.reduce((a, b) => (a.length > b.length ? a : b));
}

async function filesIn(folder: string): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map<string, Buffer>();
  for (const name of await readdir(folder, { recursive: true }))
    if (/\.l(?:db|og)/.test(name)) files.set(name, await readFile(join(folder, name)));
  return files;
}

async function damage(folder: string, value: Uint8Array, change: (bytes: Buffer) => void) {
  const found = [...(await filesIn(folder))].filter(([, bytes]) => bytes.indexOf(value) >= 0);
  expect(found.length).toBeGreaterThan(0);
  for (const [name, bytes] of found) {
    change(bytes.subarray(bytes.indexOf(value)));
    await writeFile(join(folder, name), bytes);
  }
}

/** Builds a library with which reading `BAD_SECTOR` fails, and the log seems to have its own volume. */
function failingDisk(): string {
  const library = join(temporaryFolder(), 'failing-disk.so');
  const input = `
    #define _GNU_SOURCE
    #include <errno.h>
    #include <string.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    static ssize_t checked(void *to, ssize_t got) {
      if (got <= 0 || !memmem(to, got, "${BAD_SECTOR}", ${BAD_SECTOR.length})) return got;
      errno = EIO;
      return -1;
    }
    ssize_t read(int fd, void *to, size_t n) { return checked(to, syscall(SYS_read, fd, to, n)); }
    ssize_t pread64(int fd, void *to, size_t n, off64_t at) { return checked(to, syscall(SYS_pread64, fd, to, n, at)); }
    int link(const char *from, const char *to) { errno = EXDEV; return -1; }`;
  execFileSync('c++', ['-shared', '-fPIC', '-o', library, '-xc', '-'], { input });
  return library;
}

/** Asks node 3 about its state, as node 2 would if it led. */
async function expectNoEvidence(cluster: TestCluster): Promise<void> {
  const { clusterId, peerAddress } = cluster.node(3).ready;
  const pem = await readFile(join(cluster.node(2).dataDir, 'tls/node.pem'), 'utf8');
  const tls = {
    certificatePem: pem,
    privateKeyPem: pem,
    caPem: await readFile(cluster.caFile, 'utf8'),
  };
  await using links = new PeerLinks({
    credentials: (node) => peerChannelCredentials(tls, { clusterId, node }),
    addressOf: () => peerAddress,
    self: { clusterId, node: 2 as NodeId, incarnation: Date.now() },
    clock: systemClock,
    log: quietLogger,
  });
  const calls = new PeerCalls(links);
  await expect(calls.request(3, { kind: 'witness', revision: 1, reads: [] })).rejects.toThrow(
    'salvaged',
  );
  await expect(
    calls.request(3, { kind: 'digests', format: 1, revision: 1, scrub: 0 }),
  ).rejects.toThrow('salvaged');
}

test('a sole voter serves all 200 secrets after a flipped bit, and 199 after worse, and a backup has the last', async () => {
  const to = temporaryFolder();
  await using cluster = await TestCluster.start({ voters: 1, config: { backups: { to } } });
  const node = cluster.node(1);
  const client = await cluster.client();
  const paths = Array.from({ length: 200 }, (_, at) => `team/${at}`);
  const written = await Promise.all(paths.map((path) => client.kv.put(path, { path })));
  const unreadable = async () => {
    await insist(() => client.kv.put('probe', {}), 'the node serves');
    const found = await Promise.all(
      paths.map((path) => client.kv.get(path).catch(() => undefined)),
    );
    return paths.filter((path, at) => found[at]?.data?.['path'] !== path);
  };
  await run(cluster, 'operator backup');
  await run(cluster, 'operator scrub');
  expect((await salvage(cluster, 1)).err).toContain('Stop that one first');
  await node.stop();
  expect((await salvage(cluster, 1)).out).toContain('no damage needs a salvage');

  const value = await valueAt(node.dataDir, written[77]?.revision ?? 0);
  await damage(join(node.dataDir, 'state'), value, flipBit);
  for (let start = 0; start < 3; start++)
    await expect(node.start()).rejects.toThrow('operator salvage');
  const original = await filesIn(join(node.dataDir, 'state.damaged'));
  expect(await salvage(cluster, 1)).toMatchObject({
    status: 0,
    out: expect.stringContaining(' 0 damaged'),
  });
  expect((await salvage(cluster, 1)).out).toContain('no damage needs a salvage');
  await node.start();
  expect(await unreadable()).toEqual([]);

  expect(await run(cluster, 'operator scrub')).toMatchObject({ status: 0 });
  expect(
    changedKeys(original, await filesIn(join(node.dataDir, 'before-salvage-1/state.damaged'))),
  ).toEqual([]);
  await node.stop();
  await damage(join(node.dataDir, 'state'), value, overwrite);
  expect(await salvage(cluster, 1)).toMatchObject({
    status: 0,
    out: expect.stringContaining(' 1 damaged'),
  });
  // This is what a crash leaves before the new state is in its place.
  await rename(join(node.dataDir, 'before-salvage-2'), join(node.dataDir, 'salvage.ready'));
  await rename(join(node.dataDir, 'state'), join(node.dataDir, 'salvage.ready/salvaged'));
  await node.start();
  expect(await unreadable()).toEqual(['team/77']);
  expect((await run(cluster, 'operator damaged list')).out).toContain('team/77');
  expect(await run(cluster, `kv restore secret/team/77 --from ${to} --yes`)).toMatchObject({
    status: 0,
  });
  expect(await unreadable()).toEqual([]);
  expect(await run(cluster, 'operator backup')).toMatchObject({ status: 0 });
});

test('neither an old policy nor a revoked token gives access again, and a lost keyring is refused', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const node = cluster.node(1);
  const state = join(node.dataDir, 'state');
  const client = await cluster.client();
  const allow = (name: string, capability: string) =>
    client.call('policy.put', {
      name,
      policy: `path "secret/*" { capabilities = ["${capability}"] }`,
    });
  await client.kv.put('db', { a: 1 });
  for (const name of ['reader', 'team']) await allow(name, 'read');
  const create = async (...policies: string[]) =>
    (await client.call('token.create', { policies })).token;
  const tokens = {
    denied: await create('reader', 'team'),
    revoked: await create('reader'),
    valid: await create('reader'),
  };
  await node.stop();
  const before = await storedRecords(state);
  await node.start();
  await insist(() => allow('team', 'deny'), 'the node serves');
  await client.call('token.revoke', { token: tokens.revoked });
  await run(cluster, 'operator scrub');
  await node.stop();
  const changed = changedKeys(before, await storedRecords(state));
  await putBack(
    state,
    before,
    changed.filter((key) => key.startsWith(SEALED)),
  );
  // No older table may still have the right versions.
  await inDatabase(state, (db) => db.compactRange(Buffer.of(0), Buffer.of(0xff)));

  expect(await salvage(cluster, 1)).toMatchObject({ status: 0 });
  await node.start();
  const readWith = async (token: string) => (await cluster.client({ token })).kv.get('db');
  await insist(() => readWith(tokens.valid), 'the node serves');
  await expect(readWith(tokens.denied)).rejects.toMatchObject({ code: 'barrier.tampered' });
  await expect(readWith(tokens.revoked)).rejects.toMatchObject({
    code: expect.stringMatching(/^auth\./),
  });
  expect((await run(cluster, 'operator damaged list')).out).toContain('policy "team"');
  expect(await run(cluster, 'operator rotate keyring')).toMatchObject({ status: 0 });
  await allow('team', 'deny');

  await node.stop();
  await rename(join(node.dataDir, 'log'), join(node.dataDir, 'lost'));
  await inDatabase(state, async (db) => {
    await db.del(dataKey(systemKey('keyring')));
    await db.compactRange(Buffer.of(0), Buffer.of(0xff));
  });
  expect(await salvage(cluster, 1, '--accept-risks')).toMatchObject({
    status: 3,
    out: expect.stringContaining('the keyring or the seal is lost'),
  });
});

test('the writes behind damage in the log are saved, and the lost one has to be accepted', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const node = cluster.node(1);
  const state = join(node.dataDir, 'state');
  const client = await cluster.client();
  await node.stop();
  await cp(state, `${state}.earlier`, { recursive: true });
  await node.start();
  const { revision } = await insist(() => client.kv.put('lost', { a: 1 }), 'the node serves');
  await client.kv.put('later', { a: 2 });
  await node.stop();
  await damage(join(node.dataDir, 'log'), await valueAt(node.dataDir, revision), overwrite);
  await rename(state, `${state}.later`);
  await rename(`${state}.earlier`, state);
  await node.start();
  await node.stop();
  expect(await node.log()).toContain('operator salvage');

  const before = await readdir(node.dataDir);
  expect(await salvage(cluster, 1)).toMatchObject({
    status: 3,
    out: expect.stringMatching(/revisions \d+ to \d+ are lost/),
  });
  expect(await readdir(node.dataDir)).toEqual(before);
  expect(await salvage(cluster, 1, '--accept-risks')).toMatchObject({ status: 0 });
  await node.start();
  expect((await insist(() => client.kv.get('later'), 'the node serves')).data).toEqual({ a: 2 });
  const consistency = { kind: 'at-least', revision } as const;
  await expect(
    client.call('kv.get', { mount: 'secret', path: 'lost' }, { consistency }),
  ).rejects.toMatchObject({ code: 'replication.unknown-revision' });
});

test('a node that is salvaged in the middle of a restore serves nothing until that is repeated', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const node = cluster.node(1);
  const state = join(node.dataDir, 'state');
  const file = join(temporaryFolder(), 'snapshot');
  const client = await cluster.client();
  const { revision } = await client.kv.put('db', { a: 1 });
  const { token } = await client.call('token.create', {});
  await run(cluster, `operator snapshot save ${file}`);
  await client.call('token.revoke', { token });
  const restore = ['operator', 'snapshot', 'restore', file, '--yes'];
  expect(await strongroom(cluster, restore)).toMatchObject({ status: 0 });
  const owner = { clusterId: node.ready.clusterId, groupId: 0, node: 1 as NodeId };
  await node.stop();

  // The last entry with the secret is the one that restores it.
  const log = await nodeDisk(join(node.dataDir, 'log'));
  const { entries } = await salvageLog(log, await nodeDisk(temporaryFolder()), owner);
  const written = entries
    .filter(({ index }) => index === revision)
    .flatMap((entry) => decodeTransaction(entry.data).writes);
  const values = written.flatMap((write) => (write.kind === 'put' ? [write.value] : []));
  for (const [name, bytes] of await filesIn(join(node.dataDir, 'log'))) {
    overwrite(bytes.subarray(Math.max(...values.map((value) => bytes.lastIndexOf(value)))));
    await log.overwrite(name, bytes);
  }
  await rm(state, { recursive: true });
  const expectFenced = async (risk: string) => {
    const { status, out } = await salvage(cluster, 1, '--accept-risks');
    expect(out).toContain(risk);
    expect(out).toContain('has to be run again');
    expect(status).toBe(0);
    await node.start();
    await eventually(
      async () => /restore/.test((await run(cluster, 'status')).out),
      'the node is fenced',
    );
  };
  await expectFenced('A part of a restore is lost');

  await node.stop();
  await inDatabase(state, async (db) => {
    await db.del(dataKey(systemKey(RESTORING_RECORD)));
    await db.compactRange(Buffer.of(0), Buffer.of(0xff));
  });
  await expectFenced('control.key');
  const controlKey = await readFile(join(node.dataDir, 'control.key'), 'utf8');
  expect(await strongroom(cluster, restore, { STRONGROOM_TOKEN: controlKey.trim() })).toMatchObject(
    { status: 0 },
  );
  expect((await insist(() => client.kv.get('db'), 'the node serves')).data).toEqual({ a: 1 });
  await expect(client.call('token.lookupSelf', {}, { token })).rejects.toMatchObject({
    code: expect.stringMatching(/^auth\./),
  });
});

test('unreadable sectors and a lost identity stop no salvage, and every risk is printed', async () => {
  await using cluster = await TestCluster.start({ voters: 1 });
  const node = cluster.node(1);
  const state = join(node.dataDir, 'state');
  const identity = join(node.dataDir, 'identity.json');
  const client = await cluster.client();
  const data = { text: randomBytes(20_000).toString('hex') };
  const inTable = await client.kv.put('in-table', data);
  await run(cluster, 'operator scrub');
  const inLog = await client.kv.put('in-log', data);
  await client.kv.put('later', {});
  await node.stop();
  await rm(identity);
  expect((await salvage(cluster, 1)).out).toMatch(/from its spare.*no damage needs a salvage/s);

  const spoil = (bytes: Buffer) => bytes.subarray(8_000, 8_100).fill(BAD_SECTOR);
  await damage(join(node.dataDir, 'log'), await valueAt(node.dataDir, inLog.revision), spoil);
  await damage(state, await valueAt(node.dataDir, inTable.revision), spoil);
  await writeFile(identity, BAD_SECTOR);
  const command = ['operator', 'salvage', '-c', node.configFile];
  expect(await strongroom(cluster, command, { LD_PRELOAD: failingDisk() })).toMatchObject({
    status: 0,
    out: expect.stringMatching(/ldb is damaged.*log is damaged.* 1 damaged/s),
  });
  await node.start();
  expect((await insist(() => client.kv.get('in-log'), 'the node serves')).data).toEqual(data);
  await expect(client.kv.get('in-table')).rejects.toMatchObject({ code: 'barrier.tampered' });
  await node.stop();

  const keys = Array.from({ length: 25 }, (_, at) => systemKey(`lost/${at}`));
  {
    await using store = await open(state);
    commit(store, { writes: keys.map((key) => ({ kind: 'put', key, value: key })) });
    await store.persist(store.applied().index);
  }
  await inDatabase(state, async (db) => {
    for (const key of keys) await db.del(dataKey(key));
    await db.compactRange(Buffer.of(0), Buffer.of(0xff));
  });
  expect((await salvage(cluster, 1)).out.match(/"lost\/\d+" may be lost/g)).toHaveLength(25);
});

test.each([
  { kind: 'voter', voters: 3, replicas: [] },
  { kind: 'replica', voters: 2, replicas: ['west'] },
])(
  'a salvaged $kind stays apart from the others, and recovers once they are lost',
  async ({ voters, replicas }) => {
    await using cluster = await TestCluster.start({ voters, replicas });
    const node = cluster.node(3);
    const client = await cluster.client();
    await client.kv.put('kept', { a: 1 });
    const { revision } = await client.kv.put('damaged', { a: 2 });
    await run(cluster, 'operator scrub');
    await node.stop();
    await damage(join(node.dataDir, 'state'), await valueAt(node.dataDir, revision), overwrite);
    expect(await salvage(cluster, 3)).toMatchObject({
      status: 3,
      out: expect.stringContaining('n1, n2'),
    });
    expect(await salvage(cluster, 3, '--last-copy')).toMatchObject({ status: 0 });
    for (const [name, bytes] of await filesIn(join(node.dataDir, 'state')))
      expect(name.endsWith('.log') && bytes.includes('integrity/salvage')).toBe(false);
    await node.start();
    await client.kv.put('later', { a: 3 });
    expect((await recover(cluster, 3, '--yes')).text).toContain('may have an intact one');

    // A voter that has lost its state finds no source in the salvaged node.
    for (const other of [1, 2]) await cluster.node(other).stop('SIGKILL');
    await expectNoEvidence(cluster);
    const empty = cluster.node(1);
    await writeFile(join(empty.dataDir, 'state/current'), '');
    const starting = empty.start().catch(() => undefined);
    await eventually(
      async () => /"appliedIndex":0.*operator salvage/.test(await empty.log()),
      'n1 waits',
    );
    await empty.stop('SIGKILL');
    await starting;

    const format = async (): Promise<number> =>
      JSON.parse(await readFile(join(node.dataDir, 'format.json'), 'utf8')).version;
    expect(await format()).toBeGreaterThan(DATA_FORMAT);
    expect(await writeOff(cluster, 3)).toMatchObject({ voters: [3] });
    const survivor = await cluster.client({ addresses: [node.ready.apiAddress] });
    await insist(() => survivor.kv.put('new', { a: 4 }), 'the survivor serves');
    await eventually(async () => (await format()) <= DATA_FORMAT, 'older releases may start');
    expect((await survivor.kv.get('kept')).data).toEqual({ a: 1 });
    await expect(survivor.kv.get('damaged')).rejects.toMatchObject({ code: 'barrier.tampered' });
    await expect(survivor.kv.get('later')).rejects.toMatchObject({
      code: expect.stringContaining('not-found'),
    });
  },
);
