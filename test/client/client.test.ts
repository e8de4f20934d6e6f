import { once } from 'node:events';
import { createServer } from 'node:http';
import { type AddressInfo, connect as connectTo } from 'node:net';
import type { Duplex } from 'node:stream';
import { rootCertificates } from 'node:tls';
import { expect, test, vi } from 'vitest';
import { type ClientOptions, connect, type StrongroomClient } from '../../src/client/index.ts';
import {
  type Cancellation,
  deferred,
  StrongroomError,
  systemClock,
  utf8Bytes,
} from '../../src/lib/index.ts';
import type { VaultRequest } from '../../src/vault/index.ts';
import { FakeVault } from '../api/fake-vault.ts';
import { ApiFixture } from '../api/fixture.ts';

const secret = { mount: 'secret', path: 'team/db', data: utf8Bytes('{"a":"b"}') };

function clientOf(
  fixtures: readonly ApiFixture[],
  more: Partial<ClientOptions> = {},
): Promise<StrongroomClient> {
  const addresses = fixtures.map((fixture) => fixture.address);
  const ca = fixtures[0]?.identity.ca;
  return connect({ addresses, ca, token: 't', timeoutMs: 60_000, ...more });
}

/** With this clock, timers never fire. */
const withoutTimers = { ...systemClock, after: () => ({ cancel: () => undefined }) };

const members = (...fixtures: readonly (readonly [ApiFixture, string, string])[]) => ({
  payload: {
    revision: 1,
    members: fixtures.map(([fixture, role, region], at) => ({
      node: at + 1,
      role,
      region,
      apiAddress: fixture.address,
    })),
  },
});

const nodes = (...fixtures: readonly (readonly [ApiFixture, string, string])[]) => ({
  payload: {
    revision: 1,
    nodes: fixtures.map(([fixture, role, region]) => ({
      isLeader: role === 'leader',
      region,
      apiAddress: fixture.address,
    })),
  },
});

test('puts and gets with types, over TLS to an address that is an IP', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api], { namespace: 'team' });
  const made = await client.call('kv.put', secret);
  expect(made.version?.version).toBe(1);
  const got = await client.call('kv.get', { mount: 'secret', path: 'team/db' });
  expect(Buffer.from(got.data ?? []).toString()).toBe('{"a":"b"}');
  expect(client.revision).toBe(1);
  expect(api.vault.requests[0]).toMatchObject({ token: 't', namespace: 'team' });
  expect(await client.kv.put('other', { k: 1 })).toEqual({ version: 1, revision: 2 });
  expect((await client.kv.get('other')).data).toEqual({ k: 1 });
  await client.kv.in('apps').put('web', { k: 2 });
  expect(api.vault.requests.at(-1)?.payload).toMatchObject({ mount: 'apps', path: 'web' });
});

test('the proxy for gRPC is used, except for hosts in no_proxy, and the proxy for HTTP never', async () => {
  await using api = await ApiFixture.start();
  const proxied: string[] = [];
  const proxy = createServer().on('connect', ({ url = '' }, client: Duplex) => {
    proxied.push(url);
    const [host, port] = url.split(':');
    const node = connectTo(Number(port), host, () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    client.pipe(node).pipe(client);
    for (const end of [client, node]) end.on('error', () => node.destroy());
  });
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const put = async (variables: Readonly<Record<string, string>>): Promise<readonly string[]> => {
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    await using client = await clientOf([api]);
    await client.call('kv.put', secret);
    vi.unstubAllEnvs();
    return proxied.splice(0);
  };
  expect(await put({ https_proxy: url, http_proxy: url })).toEqual([]);
  expect(await put({ grpc_proxy: url })).toEqual([api.address]);
  expect(await put({ grpc_proxy: url, no_proxy: 'localhost,127.0.0.1' })).toEqual([]);
  proxy.close();
});

test('many calls at once share frames and are all answered', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  const puts = Array.from({ length: 3_000 }, (_, i) =>
    client.call('kv.put', { ...secret, path: `p${i}` }),
  );
  const answers = await Promise.all(puts);
  expect(new Set(answers.map((answer) => answer.revision)).size).toBe(3_000);
});

test('a number that does not fit its field is refused, and not altered', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  const destroy = (version: number) =>
    client.call('kv.destroy', { mount: 'secret', path: 'p', versions: [2, version] });
  for (const version of [-1, 1.5, 2 ** 32 + 1, 2 ** 60, Number.NaN])
    await expect(destroy(version)).rejects.toMatchObject({ code: 'request.invalid' });
  expect(api.vault.requests).toEqual([]);
  api.vault.handlers.set('token.create', () => Promise.resolve({ payload: { revision: 1 } }));
  await client.call('token.create', { periodMs: 2 ** 40 });
  const made = api.vault.requests.find(({ operation }) => operation === 'token.create');
  expect(made?.payload['periodMs']).toBe(2 ** 40);
});

test('a failure keeps the code and details from the node, and is not retried', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  const failing = client.call('kv.put', { ...secret, cas: 9 });
  await expect(failing).rejects.toMatchObject({
    name: 'StrongroomError',
    code: 'kv.check-and-set-mismatch',
    details: { current: '0' },
  });
  expect(api.vault.requests).toHaveLength(1);
});

test('a node whose certificate is from another authority is rejected', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api], {
    ca: rootCertificates[0],
    timeoutMs: 500,
  });
  await expect(client.call('kv.put', secret)).rejects.toMatchObject({
    code: 'client.unreachable',
    message: expect.stringContaining('not issued by a trusted CA'),
    details: { isSent: false },
  });
  expect(api.vault.requests).toHaveLength(0);
});

test('a certificate for another host is refused, though the authority is right', async () => {
  await using api = await ApiFixture.start({}, { address: '127.0.0.2:0' });
  await using client = await clientOf([api], { timeoutMs: 500 });
  await expect(client.call('kv.put', secret)).rejects.toMatchObject({
    code: 'client.unreachable',
    message: expect.stringContaining('for this address'),
  });
  expect(api.vault.requests).toHaveLength(0);
});

test('plain text is used only if it was requested', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api], { insecurePlaintext: true });
  // It fails at once and not at the call's deadline, because waiting wouldn't help.
  await expect(client.call('kv.put', secret)).rejects.toMatchObject({
    code: 'client.unreachable',
    message: expect.stringContaining('it uses TLS, but the client connected without TLS'),
  });
  expect(api.vault.requests).toHaveLength(0);
});

test.each(['', 'host', 'host:', ':80', 'ftp://host:1', 'host:1/path', 'a b:1', '[::1'])(
  'the address "%s" is refused by name',
  async (address) => {
    await expect(connect({ addresses: [address] })).rejects.toMatchObject({
      code: 'request.invalid',
    });
  },
);

test('a write whose node dies before it answers is applied once, at another node', async () => {
  const vault = new FakeVault();
  const first = await ApiFixture.start({}, { vault });
  await using second = await ApiFixture.start({}, { vault });
  await using client = await clientOf([first, second]);
  const put = vault.handlers.get('kv.put');
  const applied = deferred<void>();
  const requests: VaultRequest[] = [];
  vault.handlers.set('kv.put', async (request) => {
    requests.push(request);
    const answer = await put?.(request);
    if (requests.length > 1) return answer ?? { payload: {} };
    applied.resolve();
    // The first node has made the write, but never answers.
    return new Promise(() => {});
  });
  const answer = client.call('kv.put', secret);
  await applied.promise;
  first.server.cut();
  expect(await answer).toMatchObject({ revision: 1, version: { version: 1 } });
  expect(requests).toHaveLength(2);
  expect(requests[1]?.requestId).toEqual(requests[0]?.requestId);
  expect(requests[1]?.correlationId).toBe(requests[0]?.correlationId);
  expect(vault.revision).toBe(1);
});

test('an unseal whose node dies is not sent to another, because a share counts once', async () => {
  const vault = new FakeVault();
  const first = await ApiFixture.start({}, { vault });
  await using second = await ApiFixture.start({}, { vault });
  await using client = await clientOf([first, second]);
  const arrived = deferred<void>();
  vault.handlers.set('seal.unseal', () => {
    arrived.resolve();
    return new Promise(() => {});
  });
  const answer = client.call('seal.unseal', { share: 's' });
  await arrived.promise;
  first.server.cut();
  await expect(answer).rejects.toMatchObject({
    code: 'client.unreachable',
    details: { isSent: true },
  });
  expect(vault.requests).toHaveLength(1);
});

test('a node that is down is skipped at once', async () => {
  const down = await ApiFixture.start();
  await down[Symbol.asyncDispose]();
  await using up = await ApiFixture.start();
  await using client = await clientOf([down, up], { clock: withoutTimers });
  expect(await client.call('kv.put', secret)).toMatchObject({ revision: 1 });
});

test('a request to a cluster without a leader is retried until it has one', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  let requests = 0;
  const put = api.vault.handlers.get('kv.put');
  api.vault.handlers.set('kv.put', async (request) => {
    if (++requests < 4) throw new StrongroomError('raft.no-leader', 'An election is under way');
    return (await put?.(request)) ?? { payload: {} };
  });
  expect(await client.call('kv.put', secret)).toMatchObject({ revision: 1 });
  expect(requests).toBe(4);
});

test('the client moves from a node that is cut off to one that knows the leader', async () => {
  await using cutOff = await ApiFixture.start();
  await using elected = await ApiFixture.start();
  await using client = await clientOf([cutOff, elected]);
  // It was the leader, so all writes went there.
  cutOff.vault.handlers.set('cluster.status', async () => members([cutOff, 'leader', 'local']));
  await client.call('cluster.status', {});
  await client.call('kv.put', secret);
  expect(elected.vault.requests).toHaveLength(0);

  cutOff.vault.handlers.set('cluster.discover', async () =>
    nodes([cutOff, 'pre-candidate', 'local']),
  );
  elected.vault.handlers.set('cluster.discover', () =>
    Promise.resolve(nodes([cutOff, 'unreachable', 'local'], [elected, 'leader', 'local'])),
  );
  const refusals: VaultRequest[] = [];
  cutOff.vault.handlers.set('kv.put', (request) => {
    refusals.push(request);
    return Promise.reject(new StrongroomError('raft.no-leader', 'It reaches no majority'));
  });
  for (let i = 0; i < 20; i++) await client.call('kv.put', secret);
  expect(refusals).toHaveLength(1);
});

test('a node that cannot reach the leader does not get the next write', async () => {
  const vault = new FakeVault();
  await using cutOff = await ApiFixture.start();
  await using other = await ApiFixture.start({}, { vault });
  await using client = await clientOf([cutOff, other]);
  await client.call('kv.put', secret);
  let requests = 0;
  cutOff.vault.handlers.set('kv.put', () => {
    requests += 1;
    return Promise.reject(new StrongroomError('replication.outcome-unknown', 'The way was lost'));
  });
  for (let i = 0; i < 5; i++) await client.call('kv.put', secret);
  expect(requests).toBe(1);
  expect(vault.revision).toBe(5);
});

test('the client looks for the new leader after an election, even if a replica forwards writes', async ({
  signal,
}) => {
  const vault = new FakeVault();
  await using voter = await ApiFixture.start();
  await using replica = await ApiFixture.start({}, { vault });
  await using client = await clientOf([voter, replica], { discoversEarly: false });
  let isElecting = true;
  const leaderUnknown = deferred<void>();
  let requests = 0;
  for (const api of [voter, replica])
    api.vault.handlers.set('cluster.discover', () => {
      if (++requests === 2) leaderUnknown.resolve();
      const role = isElecting ? 'candidate' : 'leader';
      return Promise.resolve(nodes([voter, role, 'eu'], [replica, 'replica', 'us']));
    });
  const led = deferred<void>();
  voter.vault.handlers.set('kv.put', () => {
    if (isElecting) return Promise.reject(new StrongroomError('raft.no-leader', 'An election'));
    led.resolve();
    return Promise.resolve({ payload: { revision: 100 } });
  });
  await client.call('kv.put', secret);
  expect(vault.revision).toBe(1);
  await leaderUnknown.promise;
  isElecting = false;
  let isLed = false;
  void led.promise.then(() => {
    isLed = true;
  });
  while (!isLed && !signal.aborted) await client.call('kv.put', secret);
  const handedOn = vault.revision;
  for (let i = 0; i < 5; i++) await client.call('kv.put', secret);
  expect(vault.revision).toBe(handedOn);
});

test('the client also looks for the new leader if a watch was the first to lose the old one', async () => {
  const old = await ApiFixture.start();
  await using follower = await ApiFixture.start();
  await using elected = await ApiFixture.start();
  await using client = await clientOf([old, follower, elected], { discoversEarly: false });
  old.vault.handlers.set('cluster.status', async () => members([old, 'leader', 'eu']));
  const later = nodes(
    [old, 'unreachable', 'eu'],
    [follower, 'follower', 'eu'],
    [elected, 'leader', 'eu'],
  );
  for (const api of [follower, elected])
    api.vault.handlers.set('cluster.discover', async () => later);
  await client.call('cluster.status', {});
  old.vault.tell({ events: [], revision: 1 });
  const interrupted = deferred<void>();
  const life = { onInterrupted: () => interrupted.resolve() };
  const watch = client.watch({ mount: 'm', path: '' }, life)[Symbol.asyncIterator]();
  await watch.next();
  const next = watch.next();
  next.catch(() => {});
  await old[Symbol.asyncDispose]();
  await interrupted.promise;
  await expect
    .poll(async () => {
      await client.call('kv.put', secret);
      return elected.vault.revision;
    })
    .toBeGreaterThan(0);
});

test('a write that a busy node has no memory for goes to another node, and is not refused as too large', async () => {
  await using full = await ApiFixture.start({ unfinishedBytesMax: 20_000 });
  await using other = await ApiFixture.start();
  await using client = await clientOf([full, other]);
  await client.call('kv.put', { ...secret, data: new Uint8Array(500_000) });
  expect([full.vault.revision, other.vault.revision]).toEqual([0, 1]);
});

test('a call with one attempt fails at once where a call with retries would wait', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  api.vault.handlers.set('kv.put', () =>
    Promise.reject(new StrongroomError('raft.no-leader', 'An election is under way')),
  );
  await expect(client.call('kv.put', secret, { attemptsMax: 1 })).rejects.toMatchObject({
    code: 'raft.no-leader',
  });
  expect(api.vault.requests).toHaveLength(1);
});

test('a call that gives up names the last failure', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  // Connects before the deadline starts, because this may take long on a busy machine.
  await client.call('kv.put', secret);
  api.vault.handlers.set('kv.put', () =>
    Promise.reject(new StrongroomError('raft.no-leader', 'An election is under way')),
  );
  const failing = client.call('kv.put', secret, { timeoutMs: 300 });
  await expect(failing).rejects.toMatchObject({ code: 'raft.no-leader' });
});

test('a refused call is not retried if too little time is left for a response', async () => {
  await using api = await ApiFixture.start();
  let passedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + passedMs };
  await using client = await clientOf([api], { clock });
  await client.call('kv.put', secret);
  api.vault.handlers.set('kv.put', () => {
    if (passedMs > 0) return new Promise(() => {});
    passedMs = 95_000;
    return Promise.reject(new StrongroomError('raft.no-leader', 'An election is under way'));
  });
  const failing = client.call('kv.put', secret, { timeoutMs: 100_000 });
  await expect(failing).rejects.toMatchObject({ code: 'raft.no-leader' });
});

test('cancelling a call ends it at the client and at the node', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  const arrived = deferred<Cancellation>();
  api.vault.handlers.set('kv.get', ({ signal }) => {
    arrived.resolve(signal);
    return new Promise(() => {});
  });
  const controller = new AbortController();
  const answer = client.call('kv.get', { path: 'x' }, { signal: controller.signal });
  const signal = await arrived.promise;
  const aborted = new Promise((resolve) => {
    signal.addEventListener('abort', () => resolve(undefined));
  });
  controller.abort();
  await expect(answer).rejects.toMatchObject({ code: 'request.cancelled' });
  await aborted;
});

test('an expired deadline is reported as such', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  // Connects before the deadline starts, because this may take long on a busy machine.
  await client.call('kv.put', secret);
  api.vault.handlers.set('kv.get', () => new Promise(() => {}));
  await expect(client.call('kv.get', { path: 'x' }, { timeoutMs: 100 })).rejects.toMatchObject({
    code: 'request.deadline-exceeded',
  });
});

test("calls go to the client's region, and stale reads still see the client's own writes", async () => {
  await using leader = await ApiFixture.start();
  await using near = await ApiFixture.start();
  for (const api of [leader, near])
    api.vault.handlers.set('cluster.discover', () =>
      Promise.resolve(nodes([leader, 'leader', 'eu'], [near, 'replica', 'us'])),
    );
  near.vault.handlers.set('kv.get', () => Promise.resolve({ payload: { revision: 0 } }));
  await using client = await clientOf([leader], { region: 'us' });
  await client.call('kv.get', { path: 'x' }, { consistency: { kind: 'eventual' } });
  expect(near.vault.requests.at(-1)?.operation).toBe('kv.get');
  near.vault.handlers.set('kv.get', () => Promise.resolve({ payload: { revision: 2 } }));
  await client.call('kv.put', { ...secret, path: 'a' });
  await client.call('kv.put', { ...secret, path: 'b' });
  expect(near.vault.requests.at(-1)?.operation).toBe('kv.put');
  await client.call('kv.get', { path: 'x' }, { consistency: { kind: 'eventual' } });
  expect(near.vault.requests.at(-1)).toMatchObject({
    operation: 'kv.get',
    consistency: { kind: 'at-least', revision: 2 },
  });
});

test('a stale read does not wait until the leader is known', async () => {
  await using near = await ApiFixture.start();
  await using silent = await ApiFixture.start();
  // The region is cut off. Its replica answers, but a voter in another region doesn't.
  near.vault.handlers.set('cluster.discover', () =>
    Promise.resolve(nodes([near, 'replica', 'us'], [silent, 'unreachable', 'eu'])),
  );
  near.vault.handlers.set('kv.get', () => Promise.resolve({ payload: { revision: 1 } }));
  const received = deferred<void>();
  const never = deferred<never>();
  silent.vault.handlers.set('cluster.discover', () => {
    received.resolve();
    return never.promise;
  });
  await using client = await clientOf([near, silent], { region: 'us', clock: withoutTimers });
  const read = client.call('kv.get', { path: 'x' }, { consistency: { kind: 'eventual' } });
  expect(await read).toMatchObject({ revision: 1 });
  await received.promise;
  never.reject(new StrongroomError('node.stopping', 'The test is over'));
});

test('a call that another node may have applied is not retried if that is unsafe', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  let requests = 0;
  api.vault.handlers.set('cluster.stepDown', () => {
    requests += 1;
    return Promise.reject(new StrongroomError('replication.outcome-unknown', 'The way was lost'));
  });
  const stepping = client.call('cluster.stepDown', {});
  await expect(stepping).rejects.toMatchObject({ code: 'replication.outcome-unknown' });
  expect(requests).toBe(1);
});

test('a client that may not list the nodes is refused once, and not before each read', async () => {
  await using api = await ApiFixture.start();
  let requests = 0;
  api.vault.handlers.set('cluster.discover', async () => {
    requests++;
    throw new StrongroomError('auth.permission-denied', 'Permission denied');
  });
  api.vault.handlers.set('kv.get', async () => ({ payload: { revision: 1 } }));
  await using client = await clientOf([api], { region: 'eu', discoversEarly: false });
  const eventual = { consistency: { kind: 'eventual' } } as const;
  for (let i = 0; i < 5; i++) await client.call('kv.get', { path: 'x' }, eventual);
  expect(requests).toBe(1);
});

test('a call can be aimed at one node', async () => {
  await using one = await ApiFixture.start();
  await using other = await ApiFixture.start();
  await using client = await clientOf([one, other]);
  await client.call('kv.put', secret, { address: other.address });
  await client.call('kv.put', secret, { address: one.address });
  expect([one.vault.requests.length, other.vault.requests.length]).toEqual([1, 1]);
});

test('a call to a node that the cluster does not list survives an update of the members', async () => {
  await using member = await ApiFixture.start();
  await using other = await ApiFixture.start();
  await using client = await clientOf([member]);
  member.vault.handlers.set('cluster.status', async () => members([member, 'leader', 'eu']));
  const [arrived, answer] = [deferred<void>(), deferred<void>()];
  other.vault.handlers.set('kv.get', async () => {
    arrived.resolve();
    await answer.promise;
    return { payload: { revision: 1 } };
  });
  const { address } = other;
  const waiting = client.call('kv.get', { path: 'x' }, { address, attemptsMax: 1 });
  waiting.catch(() => {});
  await arrived.promise;
  await client.call('cluster.status', {});
  answer.resolve();
  await expect(waiting).resolves.toMatchObject({ revision: 1 });
});

test('a closed client refuses calls and fails those that wait', async () => {
  await using api = await ApiFixture.start();
  const client = await clientOf([api]);
  const arrived = deferred<void>();
  api.vault.handlers.set('kv.get', () => {
    arrived.resolve();
    return new Promise(() => {});
  });
  const waiting = client.call('kv.get', { path: 'x' });
  waiting.catch(() => {});
  await arrived.promise;
  await client.close();
  await expect(waiting).rejects.toMatchObject({ code: 'client.unreachable' });
  await expect(client.call('kv.put', secret)).rejects.toMatchObject({ code: 'client.unreachable' });
});

test('a request too large for a message is refused before it is sent', async () => {
  await using api = await ApiFixture.start();
  await using client = await clientOf([api]);
  const data = new Uint8Array(2 * 1024 * 1024);
  await expect(client.call('kv.put', { ...secret, data })).rejects.toMatchObject({
    code: 'request.too-large',
  });
  await expect(client.call('kv.put', secret)).resolves.toBeDefined();
});

test('a request that its node finds too large fails alone: the others in flight are answered', async () => {
  await using api = await ApiFixture.start({ messageBytesMax: 1024 * 1024 });
  await using client = await clientOf([api]);
  const arrived = deferred<void>();
  const answer = deferred<void>();
  let requests = 0;
  api.vault.handlers.set('kv.get', async () => {
    requests++;
    arrived.resolve();
    await answer.promise;
    return { payload: { revision: 1 } };
  });
  const other = client.call('kv.get', { path: 'x' });
  other.catch(() => {});
  await arrived.promise;
  const data = new Uint8Array(1.5 * 1024 * 1024);
  await expect(client.call('kv.put', { ...secret, data })).rejects.toMatchObject({
    code: 'request.too-large',
  });
  answer.resolve();
  await expect(other).resolves.toMatchObject({ revision: 1 });
  expect(requests).toBe(2);
});

test('a permanent failure is thrown at once, and a temporary one is reported during the wait', async () => {
  await using api = await ApiFixture.start();
  const never = { timeoutMs: 60_000 };
  await using stranger = await clientOf([api], { ...never, ca: rootCertificates[0] });
  await expect(stranger.call('kv.put', secret)).rejects.toMatchObject({
    code: 'client.unreachable',
    details: { isLasting: true },
  });
  const reported = deferred<string>();
  await using early = await connect({
    ...never,
    addresses: ['127.0.0.1:1'],
    onWaiting: (because) => reported.resolve(because.message),
  });
  const call = early.call('kv.put', secret);
  expect(await reported.promise).toContain('the connection was refused');
  await early.close();
  await expect(call).rejects.toMatchObject({ message: expect.stringContaining('was closed') });
});

test("a node's error about the cluster is reported, and not that another node is down", async () => {
  await using api = await ApiFixture.start();
  const sealed = new StrongroomError('seal.sealed', 'This node is sealed');
  api.vault.handlers.set('kv.put', () => Promise.reject(sealed));
  const addresses = [api.address, '127.0.0.1:1'];
  await using client = await clientOf([api], { addresses });
  for (const attemptsMax of [2, 3]) {
    await expect(client.call('kv.put', secret, { attemptsMax })).rejects.toMatchObject({
      code: 'seal.sealed',
    });
  }
});

test('a write that may have been applied is not retried after its receipt may have expired, but a read is', async () => {
  await using api = await ApiFixture.start();
  let passedMs = 0;
  const unknown = () => {
    passedMs += 20_000;
    return Promise.reject(new StrongroomError('raft.outcome-unknown', 'Who knows'));
  };
  for (const operation of ['kv.put', 'kv.get']) api.vault.handlers.set(operation, unknown);
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + passedMs };
  await using client = await clientOf([api], { clock, timeoutMs: 130_000 });
  const attemptsAt = async (operation: 'kv.put' | 'kv.get', request: typeof secret) => {
    const code = 'raft.outcome-unknown';
    await expect(client.call(operation, request)).rejects.toMatchObject({ code });
    return api.vault.requests.filter((one) => one.operation === operation).length;
  };
  expect(await attemptsAt('kv.put', secret)).toBe(3);
  const ages = api.vault.requests.map(({ requestAgeMs = 0 }) => Math.floor(requestAgeMs / 20_000));
  expect(ages).toEqual([0, 1, 2]);
  expect(await attemptsAt('kv.get', secret)).toBeGreaterThan(5);
});

test("a node's report that the outcome of a write is unknown ends the call at once", async () => {
  await using api = await ApiFixture.start();
  const forgotten = () =>
    Promise.reject(
      new StrongroomError('raft.outcome-unknown', 'Who knows', { details: { isFinal: true } }),
    );
  api.vault.handlers.set('kv.put', forgotten);
  await using client = await clientOf([api]);
  await expect(client.call('kv.put', secret)).rejects.toMatchObject({
    code: 'raft.outcome-unknown',
  });
  expect(api.vault.requests).toHaveLength(1);
});
