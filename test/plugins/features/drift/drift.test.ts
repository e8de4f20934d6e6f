import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { VaultRequest } from '../../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault();
  await put('app/db', 1);
});
afterEach(() => v[Symbol.asyncDispose]());

const put = (path: string, password: number) =>
  v.call('kv.put', { mount: 'secret', path, data: json({ password }) });
const read = (consumer?: string, path = 'app/db', options: Partial<VaultRequest> = {}) =>
  v.call('kv.get', { mount: 'secret', path }, { consumer, ...options });

/** Stores the deliveries, which a node does every half second. */
async function tell() {
  await v.deliveries.store(v.deliveries.take(1000), new AbortController().signal);
}

async function drift(path = 'secret/app/db') {
  await tell();
  return await v.call('drift.get', { path });
}

const LAGGING = { lagging: true };
const CURRENT = { lagging: false };

describe('the drift of a secret', () => {
  it('says which program has which version, and who has not read the new one yet', async () => {
    await read('billing');
    await read('shop');
    await put('app/db', 2);
    v.clock.advance(1000);
    await read('shop');
    const { version, holdings } = await drift();
    expect(version).toBe(2);
    expect(holdings).toEqual([
      expect.objectContaining({ consumer: 'shop', version: 2, isNamed: true, ...CURRENT }),
      expect.objectContaining({ consumer: 'billing', version: 1, holder: 'root', ...LAGGING }),
    ]);
  });

  it('knows a program without a name by its token', async () => {
    await read();
    expect((await drift()).holdings).toEqual([
      expect.objectContaining({ consumer: 'root', isNamed: false }),
    ]);
  });

  it('distinguishes two tokens whose programs send the same name', async () => {
    const token = await v.tokenWith('path "secret/*" { capabilities = ["read"] }');
    await read('billing');
    await put('app/db', 2);
    await read('billing', 'app/db', { token });
    expect((await drift()).holdings.map(({ version }) => version).sort((a, b) => a - b)).toEqual([
      1, 2,
    ]);
  });

  it('ignores reads of old versions, failed reads and wrapped answers', async () => {
    await put('app/db', 2);
    await v.call(
      'kv.get',
      { mount: 'secret', path: 'app/db', version: 1 },
      { consumer: 'auditor' },
    );
    await read('wrapper', 'app/db', { wrapMs: 60_000 });
    await read('nobody', 'app/none').catch(() => undefined);
    expect((await drift()).holdings).toEqual([]);
  });

  it('costs no write when a program reads again what it has', async () => {
    await read('billing');
    const shown = v.deliveries.take(10);
    await v.deliveries.store(shown, new AbortController().signal);
    const before = v.proposals.length;
    for (let times = 0; times < 5; times++) await read('billing');
    expect(v.deliveries.take(10)).toEqual([]);
    // Another node reports the same deliveries.
    await v.deliveries.store(shown, new AbortController().signal);
    expect(v.proposals.length).toBe(before);
  });

  it('does not go back when a node reports an older version late', async () => {
    await read('billing');
    const late = v.deliveries.take(10);
    await put('app/db', 2);
    v.clock.advance(1000);
    await read('billing');
    await tell();
    v.deliveries.requeue(late);
    expect((await drift()).holdings).toEqual([expect.objectContaining({ version: 2 })]);
  });

  it('keeps the last 32 names of one token, so that made-up names evict no others', async () => {
    const token = await v.tokenWith('path "secret/*" { capabilities = ["read"] }');
    await read('billing');
    expect(await drift()).toMatchObject({ others: false });
    for (let i = 0; i < 40; i++) {
      v.clock.advance(1);
      await read(`made-up-${i}`, 'app/db', { token });
    }
    // Consumers that aren't listed may be behind, too, so the answer shows that the list is incomplete.
    expect(await drift()).toMatchObject({ others: true });
    const names = (await drift()).holdings.map(({ consumer }) => consumer);
    expect(names).toHaveLength(33);
    expect(names).toContain('billing');
    expect(names).toContain('made-up-39');
    expect(names).not.toContain('made-up-7');
  });

  it('forgets a program on request, and all of them with the secret or its mount', async () => {
    await read('billing');
    await read('shop');
    await tell();
    await v.call('drift.forget', { path: 'secret/app/db', consumer: 'billing' });
    expect((await drift()).holdings).toMatchObject([{ consumer: 'shop' }]);
    expect(await v.codeOf('drift.forget', { path: 'secret/app/db', consumer: 'billing' })).toBe(
      'drift.not-found',
    );
    await v.call('kv.deleteMetadata', { mount: 'secret', path: 'app/db' });
    expect(await v.codeOf('drift.get', { path: 'secret/app/db' })).toBe('drift.not-found');
    await v.call('namespace.unmount', { path: 'secret' });
    expect(await v.codeOf('drift.get', { path: 'secret/app/db' })).toBe('drift.not-found');
  });

  it('begins again for a new secret at the path of an erased one', async () => {
    await read('billing');
    await read('shop');
    await tell();
    await v.call('kv.deleteMetadata', { mount: 'secret', path: 'app/db' });
    v.clock.advance(1_000);
    await put('app/db', 2);
    expect((await drift()).holdings).toEqual([]);
    await read('shop');
    expect((await drift()).holdings).toMatchObject([{ consumer: 'shop', version: 1 }]);
  });
});

describe('a reported delivery', () => {
  const report = (deliveries: readonly object[], options: Partial<VaultRequest> = {}) =>
    v.call('drift.report', { deliveries }, options);

  it('counts for each program that it names', async () => {
    await put('app/db', 2);
    const given = { path: 'secret/app/db', version: 1, consumers: ['billing', 'shop'] };
    expect((await report([given])).passedOver).toEqual([]);
    await report([{ ...given, version: 2, consumers: ['shop'] }]);
    const { holdings } = await drift();
    expect(holdings).toHaveLength(2);
    expect(holdings).toContainEqual(
      expect.objectContaining({ consumer: 'billing', holder: 'root', isNamed: true, ...LAGGING }),
    );
    expect(holdings).toContainEqual(
      expect.objectContaining({ consumer: 'shop', version: 2, ...CURRENT }),
    );
  });

  it('is refused from a caller who may not read the secret, without revealing whether it exists', async () => {
    await put('other', 1);
    const token = await v.tokenWith('path "secret/data/app/*" { capabilities = ["read"] }');
    const paths = [
      'secret/other',
      'secret/none',
      'secret/app/none',
      'sys/x',
      'secret//x',
      'secret',
    ];
    const given = [...paths, 'secret/app/db'].map((path) => ({
      path,
      version: 1,
      consumers: ['billing'],
    }));
    expect((await report(given, { token })).passedOver).toEqual(paths);
    expect((await drift('secret/other')).holdings).toEqual([]);
    expect((await drift()).holdings).toMatchObject([{ consumer: 'billing' }]);
    expect(await v.codeOf('drift.report', { deliveries: given }, { token: 'srt.none' })).toBe(
      'auth.permission-denied',
    );
  });

  it('is refused as a whole if a name is invalid, or there are too many', async () => {
    const of = (...consumers: readonly string[]) => ({
      deliveries: [{ path: 'secret/app/db', version: 1, consumers }],
    });
    expect(await v.codeOf('drift.report', of('billing', 'two words'))).toBe('request.invalid');
    const many = of(...Array.from({ length: 600 }, (_, at) => `p${at}`)).deliveries;
    expect(await v.codeOf('drift.report', { deliveries: [...many, ...many] })).toBe(
      'request.too-large',
    );
    expect((await drift()).holdings).toEqual([]);
  });
});

describe('the list of lagging secrets', () => {
  const list = (request = {}, options = {}) =>
    v.call('drift.list', request, options) as Promise<unknown> as Promise<{
      readonly secrets: readonly { readonly path: string }[];
      readonly more: boolean;
    }>;

  it('comes in pages, with each secret once and without programs that are up to date', async () => {
    for (const mount of ['apps/kv', 'secret-2']) {
      await v.call('namespace.mount', { path: mount, type: 'kv' });
      await v.call('kv.put', { mount, path: 'x', data: json({}) });
      await v.call('kv.get', { mount, path: 'x' }, { consumer: 'old' });
      await v.call('kv.put', { mount, path: 'x', data: json({}) });
    }
    const paths = ['a', 'b/c', 'b/d', 'e'];
    for (const path of paths) {
      await put(path, 1);
      await read('old', path);
      if (path !== 'e') await put(path, 2);
      await read('new', path);
    }
    await tell();
    const found: string[] = [];
    for (let after = ''; ; ) {
      const { secrets, more } = await list({ after, limit: 2 });
      found.push(...secrets.map(({ path }) => path));
      for (const one of secrets) expect(one).toMatchObject({ holdings: [{ consumer: 'old' }] });
      after = found.at(-1) ?? '';
      if (!more) break;
    }
    expect(found.sort()).toEqual([
      'apps/kv/x',
      'secret-2/x',
      'secret/a',
      'secret/b/c',
      'secret/b/d',
    ]);
  });

  it('has only secrets whose drift the caller may read', async () => {
    for (const path of ['mine/x', 'theirs/x']) {
      await put(path, 1);
      await read('old', path);
      await put(path, 2);
    }
    await tell();
    const token = await v.tokenWith(
      'path "sys/drift" { capabilities = ["list"] }\npath "sys/drift/secret/mine/*" { capabilities = ["read"] }',
    );
    const { secrets } = await list({}, { token });
    expect(secrets.map(({ path }) => path)).toEqual(['secret/mine/x']);
    expect(await v.codeOf('drift.get', { path: 'secret/theirs/x' }, { token })).toBe(
      'auth.permission-denied',
    );
  });

  it('is counted for alerts: named programs, and the longest lag', async () => {
    await read('billing');
    await read();
    await put('app/db', 2);
    v.clock.advance(90_000);
    await tell();
    const { signal } = new AbortController();
    expect(await v.deliveries.lag(v.due, signal)).toEqual({ consumers: 1, oldestMs: 90_000 });
    await read('billing');
    await tell();
    // The count can pause at secrets that nobody lags behind, which are most.
    const pause = vi.fn<() => undefined>();
    expect(await v.deliveries.lag(v.due, signal, pause)).toEqual({ consumers: 0, oldestMs: 0 });
    expect(pause).toHaveBeenCalledOnce();
  });
});
