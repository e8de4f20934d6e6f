import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { connect, type WatchBatch } from '../../src/client/index.ts';
import { deferred, StrongroomError, systemClock } from '../../src/lib/index.ts';
import type { SecretEvent } from '../../src/vault/index.ts';
import { FakeVault } from '../api/fake-vault.ts';
import { ApiFixture } from '../api/fixture.ts';

const event = (revision: number): SecretEvent => ({ kind: 'put', path: 'p', version: 1, revision });
const batch = (revision: number) => ({ events: [event(revision)], revision });

function clientOf(...fixtures: readonly ApiFixture[]) {
  return connect({
    addresses: fixtures.map((fixture) => fixture.address),
    ca: fixtures[0]?.identity.ca,
    token: 't',
  });
}

test('a watch continues at another node from where the first one stopped', async () => {
  const vault = new FakeVault();
  const first = await ApiFixture.start({}, { vault });
  await using second = await ApiFixture.start({}, { vault });
  await using client = await clientOf(first, second);
  for (const revision of [1, 2, 3]) vault.tell(batch(revision));
  const seen: number[] = [];
  for await (const received of client.watch({ mount: 'm', path: '', afterRevision: 1 })) {
    seen.push(...received.events.map((one) => one.revision));
    if (seen.length === 2) {
      first.server.cut();
      vault.tell(batch(4));
    }
    if (seen.length === 3) break;
  }
  expect(seen).toEqual([2, 3, 4]);
});

test('a watch that is cut off within a revision delivers the rest of it, and nothing twice', async () => {
  const vault = new FakeVault();
  const changes = ['a', 'b', 'c'].map((path) => ({ ...event(2), path }));
  const first = await ApiFixture.start({}, { vault });
  await using second = await ApiFixture.start({}, { vault });
  await using client = await clientOf(first, second);
  vault.tell({ events: changes.slice(0, 2), revision: 1 });
  const seen: string[] = [];
  for await (const received of client.watch({ mount: 'm', path: '' })) {
    seen.push(...received.events.map((one) => one.path));
    if (seen.length === 3) break;
    vault.changes.length = 0;
    vault.tell({ events: changes, revision: 2 });
    first.server.cut();
  }
  expect(seen).toEqual(['a', 'b', 'c']);
});

test('a watch ends with its signal, also while it waits', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  api.vault.tell(batch(1));
  const controller = new AbortController();
  const seen: WatchBatch[] = [];
  const request = { mount: 'm', path: '', afterRevision: 0 };
  for await (const received of client.watch(request, { signal: controller.signal })) {
    seen.push(received);
    setImmediate(() => controller.abort());
  }
  expect(seen).toHaveLength(1);
});

test('a watch that cannot be resumed fails with the code of the node', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  api.vault.watch = () => {
    throw new StrongroomError('auth.permission-denied', 'Not for you');
  };
  const first = client.watch({ mount: 'm', path: '' })[Symbol.asyncIterator]().next();
  await expect(first).rejects.toMatchObject({ code: 'auth.permission-denied' });
});

test.each([
  ['at once', ['rejected', 'rejected'], false],
  ['after an outage', ['rejected', 'outage', 'rejected'], true],
  ['when it has expired', ['rejected', 'expired'], true],
])('a watch whose new token is rejected %s', async (_, answers, continues) => {
  const TTL_MS = 3_600_000;
  await using api = await ApiFixture.start();
  let logins = 0;
  api.vault.handlers.set('approle.login', () =>
    Promise.resolve({ payload: { token: `known-${++logins}`, ttlMs: TTL_MS } }),
  );
  let passedMs = 0;
  const clock = Object.assign(Object.create(systemClock), {
    monotonicMs: () => systemClock.monotonicMs() + passedMs,
  });
  const watch = api.vault.watch.bind(api.vault);
  api.vault.watch = (request) => {
    const answer = answers.shift();
    if (answer === undefined) return watch(request);
    if (answer === 'outage') throw new StrongroomError('replication.unreachable', 'Cut off');
    if (answer === 'expired') passedMs += TTL_MS;
    const details = { because: 'bad-token' };
    throw new StrongroomError('auth.permission-denied', 'Unknown token', { details });
  };
  api.vault.tell(batch(1));
  const login = { method: 'approle', roleId: 'role', secretId: 'secret' } as const;
  await using client = await connect({
    addresses: [api.address],
    ca: api.identity.ca,
    login,
    clock,
  });
  const batches = client.watch({ mount: 'm', path: '' })[Symbol.asyncIterator]();
  const outcome = await batches.next().then(
    ({ value }) => value.revision,
    (error) => error.code,
  );
  expect(outcome).toBe(continues ? 1 : 'auth.permission-denied');
  expect(logins).toBe(continues ? 3 : 2);
  await batches.return?.();
});

test('a cancelled or refused watch does not count against its node', async () => {
  await using first = await ApiFixture.start();
  await using second = await ApiFixture.start();
  await using client = await clientOf(first, second);
  first.vault.tell(batch(1));
  const controller = new AbortController();
  const request = { mount: 'm', path: '' };
  for await (const _ of client.watch(request, { signal: controller.signal })) controller.abort();
  await client.kv.put('p', {});
  first.vault.watch = () => {
    throw new StrongroomError('auth.permission-denied', 'Not for you');
  };
  const refused = client.watch(request)[Symbol.asyncIterator]().next();
  await expect(refused).rejects.toMatchObject({ code: 'auth.permission-denied' });
  await client.kv.put('p', {});
  expect(first.vault.requests).toHaveLength(2);
  expect(second.vault.requests).toEqual([]);
});

test.each([
  ['waits for changes', false],
  ['looks for a node', true],
])('a watch that %s ends when its client is closed', async (_, isLost) => {
  await using api = await ApiFixture.start();
  const client = await clientOf(api);
  api.vault.tell(batch(1));
  const interrupted = deferred<void>();
  const life = { onInterrupted: () => interrupted.resolve() };
  const batches = client.watch({ mount: 'm', path: '' }, life)[Symbol.asyncIterator]();
  await batches.next();
  const next = batches.next();
  next.catch(() => {});
  if (isLost) {
    await api.server.stop(0);
    await interrupted.promise;
  }
  await client.close();
  await expect(next).rejects.toMatchObject({
    code: 'client.unreachable',
    message: expect.stringContaining('the client was closed'),
  });
});

test('a watch that no node ever answers ends with the reason, within its time', async () => {
  const down = await ApiFixture.start();
  await down[Symbol.asyncDispose]();
  await using client = await clientOf(down);
  const reasons: string[] = [];
  const onInterrupted = ({ code }: StrongroomError) => reasons.push(code);
  const request = { mount: 'm', path: '' };
  const batches = client.watch(request, { timeoutMs: 300, onInterrupted })[Symbol.asyncIterator]();
  await expect(batches.next()).rejects.toMatchObject({ code: 'client.unreachable' });
  expect(reasons).toEqual(['client.unreachable']);
});

test('an established watch waits for a node beyond its timeout, and reports when it resumes', async () => {
  const vault = new FakeVault();
  const first = await ApiFixture.start({}, { vault });
  await using client = await clientOf(first);
  vault.tell(batch(1));
  vault.tell(batch(2));
  const life: string[] = [];
  const options = {
    timeoutMs: 1,
    onInterrupted: () => life.push('interrupted'),
    onResumed: () => life.push('resumed'),
  };
  const request = { mount: 'm', path: '', afterRevision: 1 };
  const batches = client.watch(request, options)[Symbol.asyncIterator]();
  expect((await batches.next()).value).toMatchObject({ revision: 2 });
  const next = batches.next();
  await first[Symbol.asyncDispose]();
  await vi.waitFor(() => expect(life).toEqual(['interrupted']));
  await using _again = await ApiFixture.start({}, { vault, address: first.address });
  vault.tell(batch(3));
  expect((await next).value).toMatchObject({ revision: 3 });
  expect(life).toEqual(['interrupted', 'resumed']);
});

test('a snapshot is saved and restored in chunks, byte for byte', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  const chunks = Array.from({ length: 40 }, (_, i) => new Uint8Array(300_000).fill(i));
  api.snapshots.toSave = chunks;
  const saved: Uint8Array[] = [];
  for await (const chunk of client.saveSnapshot()) saved.push(chunk);
  expect(Buffer.concat(saved).equals(Buffer.concat(chunks))).toBe(true);

  api.vault.handlers.set('cluster.status', () => Promise.resolve({ payload: { revision: 1 } }));
  async function* again() {
    yield* chunks;
  }
  expect(await client.restoreSnapshot(again())).toBe(77);
  expect(Buffer.concat(api.snapshots.restored).equals(Buffer.concat(chunks))).toBe(true);
});

test('a snapshot is saved although the node tells the client to reconnect at that moment', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  api.snapshots.toSave = [Uint8Array.of(1, 2, 3)];
  const saved = async () => Buffer.concat(await Readable.from(client.saveSnapshot()).toArray());
  expect(await saved()).toEqual(Buffer.of(1, 2, 3));
  api.server.shed(1);
  expect(await saved()).toEqual(Buffer.of(1, 2, 3));
});

test('a download that breaks off is not begun again, because its first chunks would come twice', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  api.snapshots.toSave = Array.from({ length: 100 }, () => new Uint8Array(300_000));
  const download = async () => {
    for await (const _ of client.saveSnapshot()) api.server.cut();
  };
  const save = vi.spyOn(api.snapshots, 'save');
  await expect(download()).rejects.toMatchObject({ code: 'client.unreachable' });
  expect(save).toHaveBeenCalledOnce();
});

test('a snapshot waits for a node that cannot be reached yet, and sends nothing twice', async () => {
  const first = await ApiFixture.start();
  const { address } = first;
  await first[Symbol.asyncDispose]();
  let tries = 0;
  const onWaiting = () => tries++;
  await using client = await connect({
    addresses: [address],
    ca: first.identity.ca,
    token: 't',
    onWaiting,
  });
  let sent = 0;
  async function* bytes() {
    yield Uint8Array.of(++sent);
  }
  await expect(client.restoreSnapshot(bytes(), { timeoutMs: 1 })).rejects.toMatchObject({
    code: 'client.unreachable',
  });
  const before = tries;
  const restored = client.restoreSnapshot(bytes());
  await vi.waitFor(() => expect(tries).toBeGreaterThan(before));
  await using again = await ApiFixture.start({}, { address });
  again.vault.handlers.set('cluster.status', () => Promise.resolve({ payload: { revision: 1 } }));
  expect(await restored).toBe(77);
  expect(sent).toBe(1);
});

test('an interrupted restore is repeated at the current leader, whichever node is listed first', async () => {
  await using follower = await ApiFixture.start();
  await using leader = await ApiFixture.start();
  for (const node of [follower, leader]) {
    node.vault.handlers.set('cluster.status', () =>
      Promise.reject(new StrongroomError('cluster.restoring', 'A restore was cut short')),
    );
  }
  follower.snapshots.restore = () =>
    Promise.reject(new StrongroomError('raft.not-leader', 'Ask the leader'));
  const take = leader.snapshots.restore.bind(leader.snapshots);
  leader.snapshots.restore = async (caller, bytes) => {
    const revision = await take(caller, bytes);
    if (leader.snapshots.restored.length > 0) return revision;
    throw new StrongroomError('store.snapshot-invalid', 'It was cut off');
  };
  await using client = await connect({
    addresses: [follower.address, leader.address],
    ca: [follower, leader].map((node) => node.identity.ca).join(''),
    token: 't',
  });
  async function* bytes() {
    yield Uint8Array.of(1);
    yield Uint8Array.of(2);
  }
  expect(await client.restoreSnapshot(bytes(), { timeoutMs: 500 })).toBe(77);
  expect(Buffer.concat(leader.snapshots.restored)).toEqual(Buffer.of(1, 2));
});

test('a restore that the node refuses stops sending and reports why', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf(api);
  api.vault.handlers.set('cluster.status', () => Promise.resolve({ payload: { revision: 1 } }));
  api.snapshots.restore = () =>
    Promise.reject(new StrongroomError('auth.permission-denied', 'Not for you'));
  let sent = 0;
  async function* endless() {
    for (;;) {
      sent++;
      yield new Uint8Array(100_000);
    }
  }
  await expect(client.restoreSnapshot(endless())).rejects.toMatchObject({
    code: 'auth.permission-denied',
  });
  expect(sent).toBeGreaterThan(0);
});
