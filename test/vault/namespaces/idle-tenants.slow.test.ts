import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import type { Barrier } from '../../../src/barrier/index.ts';
import { hex } from '../../../src/lib/index.ts';
import { marksOf } from '../../../src/plugins/features/indexing/due-records.ts';
import { storageOf } from '../../../src/vault/storage/index.ts';
import { AccountFolder, accounts } from '../../harness/accounts.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { addTenant, readsOf } from '../../harness/tenants.ts';
import { json, startVault, type VaultFixture } from '../../harness/vault.ts';

const MANY = 300;
const { signal } = new AbortController();

let v: VaultFixture;
const ids: string[] = [];
beforeAll(async () => {
  v = await startVault();
  for (let at = 0; at < MANY; at++) {
    const namespace = `tenant-${at}`;
    ids.push(await addTenant(v, namespace));
    await v.call('token.create', { policies: ['reader'] }, { namespace });
  }
  v.vault.start();
  // Every job sees the new tenants once.
  await vi.waitUntil(async () => {
    await runJobs(v);
    using view = storageOf(v.backend).view();
    const marks = ['leaks', 'sync'].map((job) => marksOf(view, job, undefined, 1));
    return (await Promise.all(marks)).flat().length === 0;
  }, 120_000);
  await v.vault.stop();
});
afterAll(() => v[Symbol.asyncDispose]());

/** Lets more time pass than the longest pause of a job, and runs those that a node adds to the vault's own. */
async function runJobs({ inventory, due }: Pick<VaultFixture, 'inventory' | 'due'>): Promise<void> {
  for (let round = 0; round < 3; round++) {
    v.clock.advance(11 * 60_000);
    await inventory.lookAhead(signal);
    await v.deliveries.lag(due, signal);
  }
}

it('a new leader and its background jobs read nothing of idle tenants', async () => {
  const { records, namespaces } = await readsOf(v, async () => {
    v.other.start();
    v.other.lead();
    await runJobs(v.other.features);
    await runJobs(v.other.features);
  });
  expect(namespaces).toEqual([]);
  // Six rounds of every job together read less than one list of the tenants would.
  expect(records).toBeLessThan(MANY);
  const ahead = await v.other.features.inventory.lookAhead(signal);
  expect(ahead?.ages.get('30d')).toBe(MANY);
});

it('after a write, the jobs read only the tenant that has changed', async () => {
  const put = { mount: 'kv', path: 'another', data: json({}) };
  await v.callOther('kv.put', put, { namespace: 'tenant-7' });
  expect((await readsOf(v, () => runJobs(v.other.features))).namespaces).toEqual([ids[7]]);
});

it('creating, using and deleting a tenant reads no other tenant, and no list of them', async () => {
  const namespace = 'new';
  let id = '';
  const { records, namespaces } = await readsOf(v, async () => {
    ({ id } = await v.callOther('namespace.create', { path: namespace }));
    await v.callOther('namespace.mount', { path: 'kv', type: 'kv' }, { namespace });
    await v.callOther('kv.put', { mount: 'kv', path: 'db', data: json({}) }, { namespace });
    await v.callOther('search.find', { text: 'db' }, { namespace });
    await v.callOther('counter.activity', {}, { namespace });
    await v.callOther('namespace.delete', { path: namespace });
    await runJobs(v.other.features);
  });
  expect(namespaces).toEqual([id]);
  expect(records).toBeLessThan(MANY);
});

it('searches find the secrets of every tenant, but only some tenants stay in memory', async () => {
  const find = async (at: number) => {
    const namespace = `tenant-${at}`;
    const { found, warnings } = await v.callOther('search.find', { text: 'db' }, { namespace });
    return { paths: found.map(({ path }) => path), warnings };
  };
  for (let at = 0; at < MANY; at++)
    expect(await find(at)).toEqual({ paths: ['kv/db'], warnings: [] });
  expect(v.other.features.pace.names.facts.count).toBeLessThan(MANY - 40);
  // The first one was dropped, so it must be read again with what has changed since.
  const inside = { namespace: 'tenant-0' };
  await v.callOther('kv.deleteMetadata', { mount: 'kv', path: 'db' }, inside);
  await v.callOther('kv.put', { mount: 'kv', path: 'db-2', data: json({}) }, inside);
  expect(await find(0)).toEqual({ paths: ['kv/db-2'], warnings: [] });
});

it("a tenant's lease quota and lease count decrypt nothing of other tenants", async () => {
  await vi.waitFor(() => {
    v.clock.advance(100);
    expect(v.store.countedFolders()).toBeDefined();
  });
  const inside = { namespace: 'tenant-3' };
  await v.callOther('cluster.putLeaseQuota', { name: 'three', path: 'tenant-3', max: 2 });
  const opened = vi.spyOn(v.backend.barrier() as Barrier, 'openLocation');
  const create = () => v.callOther('token.create', { policies: ['reader'] }, inside);
  await create();
  await expect(create()).rejects.toMatchObject({ code: 'cluster.too-many-leases' });
  await v.callOther('lease.count', {}, inside);
  const namespaces = opened.mock.calls.map(([key]) => hex(key.subarray(1, 17)));
  opened.mockRestore();
  expect(namespaces.filter((id) => ids.includes(id) && id !== ids[3])).toEqual([]);
  expect(namespaces).toContain(ids[3]);
});

it('a client finds its namespace without reading the records of the others', async () => {
  const policy = 'path "tenant-99/*" { capabilities = ["read"] }';
  await v.callOther('policy.put', { name: 'one', policy });
  const { token } = await v.callOther('token.create', { policies: ['one'] });
  const { records } = await readsOf(v, async () => {
    const { names, more } = await v.callOther('namespace.listReachable', { limit: 1 }, { token });
    expect({ names, more }).toEqual({ names: ['tenant-99'], more: false });
  });
  // Each name is read once, to ask the policies about it.
  expect(records).toBeLessThan(1.5 * MANY);
});

it('a new leader revokes the expired lease of a tenant that it has never served', async () => {
  const folder = new AccountFolder(temporaryFolder());
  await using own = await startVault({ plugins: [accounts(folder)] });
  const inside = { namespace: 'shop' };
  await addTenant(own, 'shop');
  await own.call('namespace.mount', { path: 'db', type: 'accounts' }, inside);
  await own.call('accounts.give', { mount: 'db', role: 'app' }, inside);
  expect(await folder.names()).toHaveLength(1);
  own.other.start();
  own.other.lead();
  own.clock.advance(40 * 86_400_000);
  await vi.waitFor(async () => {
    own.clock.advance(1_000);
    expect(await folder.names()).toEqual([]);
  });
});
