import { afterEach, beforeEach, expect, it } from 'vitest';
import { approle } from '../../../../src/plugins/auth/index.ts';
import { inventoryJob } from '../../../../src/plugins/features/inventory/look-ahead.ts';
import { addTenant, readsOf } from '../../../harness/tenants.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';

const DAY_MS = 86_400_000;
const HISTORY = 100;
const { signal } = new AbortController();
const inside = { namespace: 'shop' };

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({
    plugins: [approle()],
    store: () => ({ history: { changeRevisions: HISTORY } }),
  });
  for (const tenant of ['shop', 'idle']) await addTenant(v, tenant);
});
afterEach(() => v[Symbol.asyncDispose]());

const put = (path: string, namespace = 'shop') =>
  v.call(
    'kv.put',
    { mount: namespace === '' ? 'secret' : 'kv', path, data: json({}) },
    { namespace },
  );
const ages = async ({ inventory }: Pick<VaultFixture, 'inventory'> = v) =>
  Object.fromEntries((await inventory.lookAhead(signal))?.ages ?? []);

/** The tenants that a round visits. */
async function visited(during: () => Promise<unknown> = () => Promise.resolve()) {
  const paths: string[] = [];
  await v.due.visit(inventoryJob, signal, async (_, { path }) => {
    if (path !== '' && paths.push(path) === 1) await during();
    return {};
  });
  return paths.sort();
}

/** Lets the leader's jobs run before each read. */
const ticking =
  <T>(read: () => Promise<T>) =>
  () => {
    v.clock.advance(1_000);
    return read();
  };

it('a tenant is due once after each change, also if it changes during the visit', async () => {
  expect(await visited()).toEqual(['idle', 'shop']);
  expect(await visited()).toEqual([]);
  await put('a');
  const again = async () => {
    await put('b');
    // Another job has the change marked before this visit ends.
    await v.deliveries.lag(v.due, signal);
  };
  expect(await visited(again)).toEqual(['shop']);
  expect(await visited()).toEqual(['shop']);
  expect(await visited()).toEqual([]);
});

it('a visit that fails is repeated', async () => {
  await visited();
  await put('a');
  await expect(visited(() => Promise.reject(new Error('Failed')))).rejects.toThrow('Failed');
  expect(await visited()).toEqual(['shop']);
});

it('the next leader finds a change that the last one has not seen', async () => {
  expect(await ages()).toEqual({ '30d': 2 });
  await put('a');
  expect(await ages(v.other.features)).toEqual({ '30d': 3 });
});

it('a change that has left the history of the store is not missed', async () => {
  await ages();
  await put('a');
  for (let at = 0; at <= HISTORY; at++) await put('busy', '');
  expect(await ages()).toEqual({ '30d': 4 });
  expect(await visited()).toEqual([]);
});

it('the secrets of a deleted tenant leave the totals, even if its deletion has left the history', async () => {
  await ages();
  await v.call('namespace.delete', { path: 'shop' });
  for (let at = 0; at <= HISTORY; at++) await put('busy', '');
  expect(await ages()).toEqual({ '30d': 2 });
});

it('the secrets of an idle tenant grow older', async () => {
  await ages();
  v.vault.start();
  for (const [days, age] of [
    [31, '90d'],
    [60, '1y'],
    [280, 'older'],
  ] as const) {
    v.clock.advance(days * DAY_MS);
    await expect.poll(ticking(ages)).toEqual({ [age]: 2 });
  }
});

it('an idle tenant is warned of what expires, long after its last change', async () => {
  await v.call('namespace.enableAuth', { path: 'apps', type: 'approle' }, inside);
  const role = { mount: 'apps', role: 'ci' };
  await v.call('approle.putRole', role, inside);
  await v.call('approle.createSecretId', { ...role, ttlMs: 70 * DAY_MS }, inside);
  const lasting = { mount: 'kv', path: 'partner', deleteVersionAfterMs: 200 * DAY_MS };
  await v.call('kv.putMetadata', lasting, inside);
  await put('partner');
  const warnings = async () =>
    (await v.inventory.lookAhead(signal))?.endings.map(({ kind, within }) => `${kind} ${within}`);
  v.vault.start();
  const startMs = v.clock.wallMs();
  for (const [day, expected] of [
    [0, []],
    [55, []],
    [57, ['secret-id 14d']],
    [69, ['secret-id 2d']],
    [185, []],
    [187, ['secret 14d']],
  ] as const) {
    v.clock.advance(Math.max(0, startMs + day * DAY_MS - v.clock.wallMs()));
    await expect.poll(ticking(warnings)).toEqual(expected);
  }
  expect((await v.call('inventory.listEnding', {}, inside)).endings).toHaveLength(1);
  const idle = await v.call('inventory.listEnding', {}, { namespace: 'idle' });
  expect(idle.lookedAtMs).toBeGreaterThan(startMs + 186 * DAY_MS);
});

it('what a wrong clock has shown is corrected when it is right again', async () => {
  v.clock.jumpBy(400 * DAY_MS);
  expect(await ages()).toEqual({ older: 2 });
  v.clock.jumpBy(0);
  expect(await ages()).toEqual({ '30d': 2 });
});

it('a clock that was ahead for longer than anyone doubts it costs an idle tenant no warning', async () => {
  await v.call('namespace.enableAuth', { path: 'apps', type: 'approle' }, inside);
  const role = { mount: 'apps', role: 'ci' };
  await v.call('approle.putRole', role, inside);
  await v.call('approle.createSecretId', { ...role, ttlMs: 70 * DAY_MS }, inside);
  v.clock.advance(57 * DAY_MS);
  v.clock.wallErrorMs = 400 * DAY_MS;
  expect(await ages()).toEqual({ older: 2 });
  v.clock.wallErrorMs = 0;
  expect(await ages()).toEqual({ '90d': 2 });
  const ahead = await v.inventory.lookAhead(signal);
  expect(ahead?.endings).toMatchObject([{ namespace: 'shop', kind: 'secret-id' }]);
  expect(await visited()).toEqual(['shop']);
});

it('a round that began with a wrong clock is repeated', async () => {
  v.clock.jumpBy(400 * DAY_MS);
  expect(await visited(async () => v.clock.jumpBy(0))).toEqual(['idle', 'shop']);
  expect(await visited()).toEqual(['idle', 'shop']);
  expect(await visited()).toEqual([]);
});

it("a tenant's lagging program is counted until it has read the secret", async () => {
  const read = async () => {
    await v.call('kv.get', { mount: 'kv', path: 'db' }, { ...inside, consumer: 'billing' });
    await v.deliveries.store(v.deliveries.take(10), signal);
  };
  const lagging = async () => (await v.deliveries.lag(v.due, signal)).consumers;
  await read();
  expect(await lagging()).toBe(0);
  await put('db');
  expect([await lagging(), await lagging()]).toEqual([1, 1]);
  await read();
  expect(await lagging()).toBe(0);
  expect((await readsOf(v, lagging)).namespaces).toEqual([]);
});

it("a tenant's leak is closed when the secret is gone, and removed after 400 days", async () => {
  const leaks = async () =>
    (await v.call('leak.list', {}, inside)).leaks.map(({ endedAtMs }) => endedAtMs > 0);
  await v.call('leak.report', { path: 'kv/db' }, inside);
  v.vault.start();
  await v.call('kv.deleteMetadata', { mount: 'kv', path: 'db' }, inside);
  const later = () => {
    v.clock.advance(11 * 60_000);
    return leaks();
  };
  await expect.poll(ticking(later)).toEqual([true]);
  v.clock.advance(401 * DAY_MS);
  await expect.poll(ticking(later)).toEqual([]);
});
