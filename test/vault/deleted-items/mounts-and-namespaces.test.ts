import { expect, it } from 'vitest';
import { sealedRange } from '../../../src/barrier/index.ts';
import { fromHex, utf8Bytes } from '../../../src/lib/index.ts';
import { plugins } from '../../../src/server/plugins.ts';
import { waitingSetting } from '../../../src/vault/going-back/waiting-time.ts';
import { type Custodians, ROOT_NAMESPACE } from '../../../src/vault/index.ts';
import { storageOf } from '../../../src/vault/storage/storage-of.ts';
import { RESTORED_RECORD, systemKey } from '../../../src/vault/storage/system-record.ts';
import { changeStored } from '../../harness/change-stored.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import { afterJobs, allow, DAY_MS, DENIED, pluginsOf, waitingPaths } from './deleted-fixture.ts';

const signal = new AbortController().signal;
const data = utf8Bytes('{}');
const cards = { mount: 'transit', name: 'cards' };

async function recordsOf(v: VaultFixture, mount: string, kind?: number) {
  using view = v.store.view();
  return await view.range({ ...sealedRange(ROOT_NAMESPACE, fromHex(mount), kind), limit: 1000 });
}

const putSystemRecord = (v: VaultFixture, name: string) =>
  v.backend.commit(
    { reads: [], writes: [{ kind: 'put', key: systemKey(name), value: data }] },
    signal,
  );

it('every type of engine and auth method returns with every kind of record, and a purge leaves none', async () => {
  const all = plugins().filter(({ kind, hostsExternal }) => kind !== 'system' && !hostsExternal);
  await using v = await startVault({ plugins: all.filter(({ type }) => type !== 'kv') });
  for (const { kind, type, records = {}, successor } of all) {
    const isAuth = kind === 'auth';
    const add = () =>
      v.call(isAuth ? 'namespace.enableAuth' : 'namespace.mount', { path: 'm', type });
    const remove = (path: string) =>
      v.call(isAuth ? 'namespace.disableAuth' : 'namespace.unmount', { path });
    const { id } = await add();
    using storage = storageOf(v.backend).transaction();
    for (const { number } of Object.values(records).filter(
      (one) => one.number !== successor?.closing,
    ))
      storage.put({ namespace: ROOT_NAMESPACE, mount: fromHex(id), kind: number }, ['x'], data);
    await v.backend.commit(storage.toTransaction(), signal);
    const before = await recordsOf(v, id);
    await remove('m');
    const other = await add();
    expect(await v.codeOf('deleted.undelete', { item: id })).toBe('mount.in-use');
    await v.call('deleted.undelete', { item: isAuth ? 'auth/m' : 'm', as: 'back' });
    const { mounts } = await v.call(isAuth ? 'namespace.listAuth' : 'namespace.listMounts');
    expect(mounts).toContainEqual(expect.objectContaining({ id, path: 'back' }));
    expect([type, await recordsOf(v, id)]).toEqual([type, before]);
    await remove('back');
    await remove('m');
    await v.call('deleted.purge', { items: [id, other.id] });
    expect([type, await recordsOf(v, id)]).toEqual([type, []]);
  }
  expect(await waitingPaths(v)).toEqual([]);
});

it.each(['service', 'batch'])(
  '%s tokens stay revoked after an undelete, and new ones work',
  async (tokenType) => {
    await using v = await startVault({ plugins: pluginsOf('userpass') });
    const team = { namespace: 'team' };
    const ana = { mount: 'userpass', user: 'ana', password: 'p' };
    await v.call('namespace.create', { path: 'team' });
    await v.call('namespace.enableAuth', { path: 'userpass', type: 'userpass', tokenType }, team);
    await v.call('userpass.putUser', ana, team);
    const login = async () => (await v.call('userpass.login', ana, team)).token;
    const create = async () =>
      (await v.call('token.create', { type: tokenType, policies: ['default'] }, team)).token;
    const use = (token: string) => v.codeOf('token.lookupSelf', {}, { ...team, token });
    const first = await login();
    await v.call('namespace.disableAuth', { path: 'userpass' }, team);
    await v.call('deleted.undelete', { item: 'auth/userpass' }, team);
    expect(await use(first)).toBe(DENIED);
    const later = [await login(), await create()];
    await afterJobs(v, async () => expect(await v.store.expired(1, 1)).toEqual([]));
    expect(await Promise.all(later.map(use))).toEqual(['ok', 'ok']);
    await v.call('namespace.delete', { path: 'team' });
    await v.call('deleted.undelete', { item: 'team' });
    expect(await Promise.all(later.map(use))).toEqual([DENIED, DENIED]);
    expect([await use(await login()), await use(await create())]).toEqual(['ok', 'ok']);
  },
);

it('a namespace returns under its own parent, and is purged with it', async () => {
  await using v = await startVault();
  const db = { mount: 'kv', path: 'db' };
  await v.call('namespace.create', { path: 'a' });
  const { id } = await v.call('namespace.create', { path: 'a/b' });
  await v.call('namespace.mount', { path: 'kv', type: 'kv' }, { namespace: 'a/b' });
  await v.call('kv.put', { ...db, data }, { namespace: 'a/b' });
  for (const path of ['a/b', 'a']) await v.call('namespace.delete', { path });
  await v.call('namespace.create', { path: 'a' });
  expect(await v.codeOf('deleted.undelete', { item: id }, { namespace: 'a' })).toBe(
    'deleted.not-found',
  );
  await v.call('deleted.undelete', { item: 'a', as: 'old' });
  await v.call('deleted.undelete', { item: 'b' }, { namespace: 'old' });
  expect(await v.codeOf('kv.get', db, { namespace: 'old/b' })).toBe('ok');
  for (const path of ['old/b', 'old']) await v.call('namespace.delete', { path });
  await v.call('deleted.purge', { items: ['old'] });
  expect(v.barrier()?.hasNamespace(fromHex(id))).toBe(false);
});

it('the jobs of a deleted mount rest, and continue after its undelete', async () => {
  await using v = await startVault({ plugins: pluginsOf('transit') });
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await v.call('transit.createKey', { ...cards, autoRotatePeriodMs: DAY_MS });
  await v.call('namespace.unmount', { path: 'transit' });
  for (const _day of [1, 2]) {
    v.clock.advance(DAY_MS);
    await afterJobs(v, async () => expect(await v.store.expired(v.clock.nowMs, 1)).toEqual([]));
  }
  await v.call('deleted.undelete', { item: 'transit' });
  const latest = async () => (await v.call('transit.getKey', cards)).latestVersion;
  expect(await latest()).toBe(1);
  await afterJobs(v, async () => expect(await latest()).toBe(2));
});

it('neither a wrong clock, a shorter setting nor a restore purges an item early', async () => {
  await using v = await startVault();
  await v.call('namespace.unmount', { path: 'secret' });
  await v.call('deleted.putConfig', { waitingTimeMs: 1 });
  const waitsAgain = async () => {
    const { items } = await v.call('deleted.list');
    expect(items[0]?.purgeAtMs).toBeGreaterThan(v.clock.wallMs() + 6 * DAY_MS);
  };
  v.clock.wallErrorMs = 365 * DAY_MS;
  await afterJobs(v, waitsAgain);
  await putSystemRecord(v, RESTORED_RECORD);
  v.clock.advance(7 * DAY_MS);
  await afterJobs(v, waitsAgain);
  v.clock.advance(7 * DAY_MS);
  await afterJobs(v, async () => expect(await waitingPaths(v)).toEqual([]));
});

it('callers see, undelete, rename and purge only what they may', async () => {
  await using v = await startVault();
  await v.call('namespace.mount', { path: 'own', type: 'kv' });
  for (const path of ['secret', 'own']) await v.call('namespace.unmount', { path });
  const token = await v.tokenWith(
    allow('sys/deleted/*', 'read', 'update') + allow('sys/mounts/own*', 'update', 'delete'),
  );
  const reader = await v.tokenWith(
    allow('sys/deleted/*', 'update', 'sudo') + allow('sys/mounts', 'read'),
  );
  expect(await waitingPaths(v, token)).toEqual(['own']);
  expect(await v.codeOf('deleted.undelete', { item: 'secret' }, { token })).toBe(
    'deleted.not-found',
  );
  expect(await v.codeOf('deleted.undelete', { item: 'own', as: 'own2' }, { token })).toBe(DENIED);
  expect(await v.codeOf('deleted.undelete', { item: 'own' }, { token: reader })).toBe(DENIED);
  for (const one of [token, reader])
    expect(await v.codeOf('deleted.purge', { items: ['own'] }, { token: one })).toBe(DENIED);
  expect(await v.codeOf('deleted.undelete', { item: 'own' }, { token })).toBe('ok');
});

it('a path that several items had names none, and a purge loses against an undelete', async () => {
  await using v = await startVault();
  await v.call('namespace.unmount', { path: 'secret' });
  const { id } = await v.call('namespace.mount', { path: 'secret', type: 'kv' });
  await v.call('kv.put', { mount: 'secret', path: 'db', data });
  await v.call('namespace.unmount', { path: 'secret' });
  await expect(v.call('deleted.purge', { items: ['secret'] })).rejects.toThrow(id);
  const { next: from } = await v.call('deleted.list', { limit: 1 });
  expect((await v.call('deleted.list', { from })).items).toHaveLength(1);
  v.set.beforeCommit = async () => void (await v.callOther('deleted.undelete', { item: id }));
  expect(await v.codeOf('deleted.purge', { items: [id] })).toBe('deleted.not-found');
  expect(await v.codeOf('kv.get', { mount: 'secret', path: 'db' })).toBe('ok');
});

it('under dual control, keys wait whatever the setting is, and only consent purges them', async () => {
  const quorum = { shareSet: 's', threshold: 1 };
  const custodians: Custodians = {
    clusterId: 'c',
    isDualControlOn: () => true,
    quorum: () => quorum,
    basis: () => '',
    checkShare: () => Promise.reject(new Error('Nobody consents')),
  };
  await using v = await startVault({ custodians, plugins: pluginsOf('transit') });
  await v.call('deleted.putConfig', { waitingTimeMs: 0 });
  const { id } = await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await v.call('transit.createKey', cards);
  for (const path of ['transit', 'secret']) await v.call('namespace.unmount', { path });
  v.clock.advance(7 * DAY_MS);
  await afterJobs(v, async () => expect(await v.store.expired(v.clock.nowMs, 1)).toEqual([]));
  expect(await waitingPaths(v)).toEqual(['transit']);
  expect((await v.call('deleted.listOverdue')).items).toMatchObject([{ id }]);
  expect(await v.codeOf('deleted.purge', { items: [id] })).toBe('seal.consent-needed');
  expect(await v.codeOf('deleted.putConfig', { waitingTimeMs: DAY_MS })).toBe(
    'seal.consent-needed',
  );
  expect(await v.codeOf('deleted.putConfig', { waitingTimeMs: 30 * DAY_MS })).toBe('ok');
});

it('deletions wait seven days in a cluster that has never stored a waiting time', async () => {
  await using v = await startVault();
  await changeStored(v, (storage) => waitingSetting.delete(storage));
  await v.call('namespace.unmount', { path: 'secret' });
  expect(await waitingPaths(v)).toEqual(['secret']);
  expect(await v.call('deleted.getConfig')).toMatchObject({ waitingTimeMs: 7 * DAY_MS });
});
