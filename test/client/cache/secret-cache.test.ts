import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import {
  type ClientOptions,
  connect,
  KeptLogin,
  type StrongroomClient,
} from '../../../src/client/index.ts';
import { deferred, StrongroomError } from '../../../src/lib/index.ts';
import { FakeVault } from '../../api/fake-vault.ts';
import { ApiFixture } from '../../api/fixture.ts';
import { ManualClock } from '../../harness/manual-clock.ts';
import { startTlsVault, type TlsVault } from '../../harness/tls-vault.ts';

function clientOf(api: ApiFixture, more: Partial<ClientOptions> = {}) {
  return connect({ addresses: [api.address], ca: api.identity.ca, token: 't', ...more });
}

describe('copies of secrets', () => {
  let vault: FakeVault;
  let api: ApiFixture;
  let client: StrongroomClient;
  const reads = () => vault.requests.filter(({ operation }) => operation === 'kv.get').length;
  const put = async (path: string, value: number) => {
    const { version, revision } = await client.kv.put(path, { value });
    vault.tell({ events: [{ kind: 'put', path, version, revision }], revision });
  };

  beforeEach(async () => {
    vault = new FakeVault();
    api = await ApiFixture.start({}, { vault });
    client = await clientOf(api, { timeoutMs: 1_000 });
    await put('a', 1);
    await put('b', 1);
  });
  afterEach(async () => {
    await client.close();
    await api[Symbol.asyncDispose]();
  });

  it('cost one read for a thousand concurrent callers, and none for later ones', async () => {
    await using secrets = client.copies();
    const all = await Promise.all(Array.from({ length: 1_000 }, () => secrets.get('a')));
    expect(new Set(all).size).toBe(1);
    expect(all[0]).toMatchObject({ data: { value: 1 }, version: 1 });
    expect(await secrets.get('a')).toBe(all[0]);
    expect(reads()).toBe(1);
  });

  it('cache nothing for paths that gave no login, and keep those that are being requested', async () => {
    await using secrets = client.copies();
    const closed = vi.spyOn(KeptLogin.prototype, 'close');
    const fails = (path: string) =>
      expect(secrets.login(path)).rejects.toBeInstanceOf(StrongroomError);
    await Promise.all(['a', 'b', 'c'].map((role) => fails(`database/creds/${role}`)));
    expect(closed).not.toHaveBeenCalled();
    await fails('database/creds/d');
    expect(closed).toHaveBeenCalledTimes(3);
  });

  it('are read again after a change, and only those that changed', async () => {
    await using secrets = client.copies({ spreadMs: 0 });
    for (const path of ['a', 'b']) await secrets.get(path);
    await put('a', 2);
    await vi.waitFor(async () => expect((await secrets.get('a')).data).toEqual({ value: 2 }));
    expect((await secrets.get('b')).data).toEqual({ value: 1 });
    expect(reads()).toBe(3);
  });

  it('are delivered to a subscriber one after another, until it stops', async () => {
    await using secrets = client.copies({ spreadMs: 0 });
    const seen: unknown[] = [];
    const stop = new AbortController();
    for await (const { data, version } of secrets.follow('a', { signal: stop.signal })) {
      seen.push([version, data]);
      if (version < 3) await put('a', version + 1);
      else stop.abort();
    }
    expect(seen).toEqual([1, 2, 3].map((value) => [value, { value }]));
  });

  it('cannot be changed by one program for all', async () => {
    await using secrets = client.copies();
    const { data } = await secrets.get('a');
    expect(() => Object.assign(data ?? {}, { value: 2 })).toThrow(TypeError);
  });

  it('are available within one round trip of a cold start, before the nearest node is known', async () => {
    // All three must have arrived before the first is answered.
    const all = deferred<void>();
    const answer = vault.handlers.get('kv.get');
    let requests = 0;
    vault.handlers.set('kv.get', async (request) => {
      if (++requests === 3) all.resolve();
      await all.promise;
      return (await answer?.(request)) ?? { payload: {} };
    });
    vault.handlers.set('cluster.discover', () => new Promise(() => {}));
    await using function_ = await clientOf(api, { region: 'west', timeoutMs: 60_000 });
    await put('c', 1);
    await using secrets = function_.copies();
    const found = await Promise.all(['a', 'b', 'c'].map((path) => secrets.get(path)));
    expect(found.map(({ version }) => version)).toEqual([1, 1, 1]);
  });

  it('serve while no node can be reached, as long as the secret allows by the wall clock', async () => {
    const clock = new ManualClock();
    const ttlMs = 3_600_000;
    const answer = vault.handlers.get('kv.get');
    vault.handlers.set('kv.get', async (request) => {
      const prepared = await answer?.(request);
      return { payload: { ...prepared?.payload, offlineTtlMs: ttlMs } };
    });
    await using secrets = client.copies({ clock });
    await secrets.get('a');
    await api.server.stop(0);
    clock.nowMs += ttlMs - 60_000;
    expect((await secrets.get('a')).data).toEqual({ value: 1 });
    await expect(secrets.get('b')).rejects.toMatchObject({ code: expect.any(String) });
    clock.nowMs += 120_000;
    await expect(secrets.get('a')).rejects.toThrow(/may be used offline for only 3600 s/);
  });

  it('are not used once the vault has refused them', async () => {
    const clock = new ManualClock();
    await using secrets = client.copies({ clock });
    await secrets.get('a');
    vault.handlers.set('kv.get', () =>
      Promise.reject(new StrongroomError('auth.permission-denied', 'Not any more')),
    );
    clock.nowMs += 3_600_000;
    await expect(secrets.get('a')).rejects.toMatchObject({ code: 'auth.permission-denied' });
    await api.server.stop(0);
    await expect(secrets.get('a')).rejects.toThrow(StrongroomError);
  });

  it('are limited in number, and the least recently used are evicted first', async () => {
    await using secrets = client.copies({ secretsMax: 1 });
    for (const path of ['a', 'b', 'b', 'a']) await secrets.get(path);
    expect(reads()).toBe(3);
  });

  it('are queued if the reads exceed the limit per second', async () => {
    const waits: number[] = [];
    const clock = new ManualClock();
    const after = clock.after.bind(clock);
    clock.after = (delayMs, callback) => {
      waits.push(delayMs);
      return after(0, callback);
    };
    await using secrets = client.copies({ clock, readsPerSecondMax: 10 });
    const paths = Array.from({ length: 30 }, (_, at) => `none-${at}`);
    await Promise.allSettled(paths.map((path) => secrets.get(path)));
    expect(Math.max(...waits)).toBe(2_000);
  });
});

describe('copies that are passed on', () => {
  let server: TlsVault;
  beforeEach(async () => {
    server = await startTlsVault([]);
  });
  afterEach(() => server[Symbol.asyncDispose]());

  it('are recorded by the vault under the names of their recipients', async () => {
    const { vault, address, identity } = server;
    const token = await vault.tokenWith('path "secret/data/app/*" { policy = "read" }');
    await using owner = await connect({
      addresses: [address],
      ca: identity.ca,
      token: vault.rootToken,
    });
    await owner.kv.put('app/db', { password: 'one' });
    await using agent = await connect({
      addresses: [address],
      ca: identity.ca,
      token,
      consumer: 'agent',
    });
    {
      await using secrets = agent.copies();
      for (const consumer of ['billing', 'shop', 'billing'])
        await secrets.get('app/db', { consumer });
    }
    await vault.deliveries.store(vault.deliveries.take(10), new AbortController().signal);
    const { holdings } = await owner.call('drift.get', { path: 'secret/app/db' });
    expect(holdings.map(({ consumer, version }) => `${consumer} ${version}`).sort()).toEqual([
      'agent 1',
      'billing 1',
      'shop 1',
    ]);
  });
});
