import { describe, expect, it, vi } from 'vitest';
import { StrongroomError, utf8Bytes } from '../../../src/lib/index.ts';
import { KEY } from '../../../src/plugins/engines/transit/keys/key-record.ts';
import { plugins } from '../../../src/server/plugins.ts';
import { damageLast } from '../../harness/damage-last.ts';
import { restoreKvSecrets } from '../../harness/restore-item.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const TAMPERED = 'barrier.tampered';
const data = utf8Bytes('{"a":1}');
const db = { mount: 'secret', path: 'team/db' };
const allow = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;

async function start(): Promise<VaultFixture> {
  const secrets = ['kv1', 'transit'];
  const auth = ['userpass', 'approle'];
  const v = await startVault({
    plugins: plugins().filter(({ type }) => [...secrets, ...auth].includes(type)),
  });
  for (const type of secrets) await v.call('namespace.mount', { path: type, type });
  for (const type of auth) await v.call('namespace.enableAuth', { path: type, type });
  return v;
}

const found = async (v: VaultFixture, token = v.rootToken) =>
  (await v.call('damage.find', {}, { token })).records;

async function deleteAll(v: VaultFixture): Promise<void> {
  for (const { id } of await found(v)) await v.call('damage.delete', { id });
  expect(await found(v)).toEqual([]);
}

describe.each([
  ['kv.put', 'kv.get', 'kv.deleteMetadata', db, { data }],
  ['kv.put', 'kv.get', 'kv.delete', db, { data }],
  ['kv1.put', 'kv1.get', 'kv1.delete', { mount: 'kv1', path: 'db' }, { data }],
  [
    'userpass.putUser',
    'userpass.getUser',
    'userpass.deleteUser',
    { mount: 'userpass', user: 'ana' },
    { password: 'p' },
  ],
  ['transit.createKey', 'transit.getKey', 'transit.deleteKey', { mount: 'transit', name: 'k' }, {}],
  ['policy.put', 'policy.get', 'policy.delete', { name: 'p' }, { policy: allow('a', 'read') }],
  ['token.putRole', 'token.getRole', 'token.deleteRole', { role: 'r' }, {}],
])('%s, %s and %s', (put, get, remove, name, fields) => {
  it('never read a damaged record as absent, and delete it', async () => {
    await using v = await start();
    await v.call<string>(put, { ...name, ...fields });
    await damageLast(v);
    expect(await v.codeOf<string>(get, name)).toBe(TAMPERED);
    const isWhole = put === 'kv1.put' || put === 'policy.put';
    expect(await v.codeOf<string>(put, { ...name, ...fields })).toBe(isWhole ? 'ok' : TAMPERED);
    expect(await v.codeOf<string>(get, name)).toBe(isWhole ? 'ok' : TAMPERED);
    if (isWhole) await damageLast(v);
    await v.call<string>(remove, name);
    expect(await v.codeOf<string>(get, name)).toMatch(/not-found/);
    expect(await found(v)).toEqual([]);
    await v.call<string>(put, { ...name, ...fields });
  });
});

it('a deletion needs the right to delete the metadata, and spares the secrets below', async () => {
  await using v = await start();
  const token = await v.tokenWith(allow('secret/data/*', 'create', 'update', 'delete'));
  const below = { ...db, path: 'team/db/v1' };
  await v.call('kv.put', { ...below, data });
  await v.call('kv.put', { ...db, data });
  await damageLast(v);
  expect(await v.codeOf('kv.put', { ...db, data }, { token })).toBe(TAMPERED);
  expect(await v.codeOf('kv.delete', db, { token })).toBe(TAMPERED);
  expect(await v.codeOf('kv.put', { ...db, data, cas: 0 })).toBe(TAMPERED);
  await v.call('kv.delete', db);
  expect(await v.codeOf('kv.get', below)).toBe('ok');
});

it('a request that only uses a damaged key, setting or policy fails', async () => {
  await using v = await start();
  const key = { mount: 'transit', name: 'k' };
  await v.call('transit.createKey', key);
  await damageLast(v);
  expect(await v.codeOf<string>('transit.encrypt', { ...key, plaintext: data })).toBe(TAMPERED);
  await v.call('kv.putConfig', { mount: 'secret', casRequired: true });
  await damageLast(v);
  expect(await v.codeOf('kv.put', { ...db, path: 'config', data })).toBe(TAMPERED);
  const token = await v.tokenWith(allow('*', 'read'));
  await v.call('policy.put', { name: 'default', policy: allow('sys/*', 'deny') });
  await damageLast(v);
  expect(await v.codeOf('namespace.listMounts', {}, { token })).toBe(TAMPERED);
});

it('the ids of a damaged AppRole do not work for its successor', async () => {
  await using v = await start();
  const role = { mount: 'approle', role: 'app' };
  await v.call('approle.putRole', { ...role, roleId: 'old' });
  const { secretId } = await v.call('approle.createSecretId', role);
  await v.call('approle.putRole', role);
  await damageLast(v);
  expect(await v.codeOf('approle.putRole', role)).toBe(TAMPERED);
  await v.call('approle.deleteRole', role);
  await v.call('approle.putRole', { ...role, roleId: 'new' });
  const next = await v.call('approle.createSecretId', role);
  const login = (roleId: string, id: string) =>
    v.codeOf('approle.login', { mount: 'approle', roleId, secretId: id });
  expect(await login('new', next.secretId)).toBe('ok');
  expect(await login('new', secretId)).not.toBe('ok');
  expect(await login('old', next.secretId)).not.toBe('ok');
});

it('a damaged token can be revoked', async () => {
  await using v = await start();
  const token = await v.tokenWith(allow('a', 'read'));
  await damageLast(v);
  await v.call('token.revoke', { token });
  expect(await v.codeOf('token.lookup', { token })).toBe('auth.bad-token');
  await deleteAll(v);
});

it.each([
  ['namespace.mount', { path: 'more', type: 'kv' }],
  ['namespace.create', { path: 'shop' }],
  ['kv.putConfig', { mount: 'secret', casRequired: true }],
  ['token.create', {}],
])('the damaged records of %s can be deleted by their ids', async (operation, request) => {
  await using v = await start();
  await v.call<string>(operation, request);
  await damageLast(v);
  expect(await found(v)).not.toEqual([]);
  await deleteAll(v);
  await v.call<string>(operation, request);
});

it('names are shown as far as the caller may list them, and a deletion by id needs sudo and damage', async () => {
  await using v = await start();
  const own = allow('sys/damaged-records', 'read', 'delete');
  await v.call('kv.put', { ...db, data });
  await damageLast(v, 2);
  const id = (await found(v))[0]?.id ?? '';
  await v.call('userpass.putUser', { mount: 'userpass', user: 'ana', password: 'p' });
  await damageLast(v, 1);
  const names = async (token?: string) =>
    (await found(v, token)).map(({ mount, kind, name }) => `${mount} ${kind} ${name}`).sort();
  expect(await names()).toEqual(['auth/userpass user ana', 'secret metadata team/db']);
  expect(await names(await v.tokenWith(own))).toEqual(['auth/userpass user ', 'secret metadata ']);
  const token = await v.tokenWith(
    own + allow('*', 'list') + allow('secret/metadata/team/*', 'deny'),
  );
  expect(await names(token)).toEqual(['auth/userpass user ana', 'secret metadata team/']);
  expect(await v.codeOf('damage.delete', { id }, { token })).toBe('auth.permission-denied');
  await v.call('kv.deleteMetadata', db);
  await v.call('kv.put', { ...db, data });
  for (const wrong of [id, '', Buffer.from('\x01keyring').toString('base64url')])
    expect(await v.codeOf('damage.delete', { id: wrong })).toBe('request.invalid');
});

it('a record that only lacks its HSM is neither overwritten nor deleted as a damaged one', async () => {
  await using v = await start();
  const secret = { mount: 'bank', path: 'db' };
  await v.call('namespace.mount', { path: 'bank', type: 'kv', sealWrap: true });
  await v.call('kv.put', { ...secret, data });
  v.set.hsmAway = true;
  expect(await v.codeOf('kv.deleteMetadata', secret)).toBe('seal.wrap-unavailable');
  expect(await found(v)).toMatchObject([{ mount: 'bank', state: 'seal-wrapped' }]);
  const id = (await found(v))[0]?.id ?? '';
  expect(await v.codeOf('damage.delete', { id })).toBe('request.invalid');
  v.backend.requireSealWrapLost = () =>
    Promise.reject(new StrongroomError('cluster.change-refused', 'Another node opens it'));
  expect(await v.codeOf('damage.delete', { id, sealWrapped: true })).toBe('cluster.change-refused');
  v.backend.requireSealWrapLost = () => Promise.resolve();
  await v.call('damage.delete', { id, sealWrapped: true });
  expect(await found(v)).toEqual([]);
});

it('only a forced restore or a deletion by id removes the intact versions of a damaged key', async () => {
  await using v = await start();
  const key = { mount: 'transit', name: 'k' };
  await v.call<string>('transit.createKey', {
    ...key,
    exportable: true,
    allowPlaintextBackup: true,
  });
  const { backup } = await v.call('transit.backUpKey', key);
  await damageLast(v, KEY);
  expect(await v.codeOf('transit.createKey', key)).toBe(TAMPERED);
  await expect(v.call('transit.deleteKey', key)).rejects.toThrow('operator damaged delete');
  await v.call('transit.restoreKey', { ...key, backup, force: true });
  expect(await found(v)).toEqual([]);
  await damageLast(v, KEY);
  await deleteAll(v);
  await v.call('transit.createKey', key);
});

it('a write or soft delete spares the intact versions of a damaged secret, and a purge warns', async () => {
  await using v = await start();
  const purged = { warnings: [expect.stringContaining('deleted for good')] };
  await v.call('kv.put', { ...db, data });
  await damageLast(v, 2);
  await expect(v.call('kv.put', { ...db, data })).rejects.toThrow('kv metadata delete');
  await expect(v.call('kv.delete', db)).rejects.toThrow('kv metadata delete');
  expect(await v.call('kv.deleteMetadata', db)).toMatchObject(purged);
  await v.call('kv.put', { ...db, data });
  await damageLast(v);
  expect(await v.call('kv.delete', db)).toMatchObject(purged);
});

it('a write with check-and-set does not replace a damaged policy', async () => {
  await using v = await start();
  const policy = { name: 'p', policy: allow('a', 'read') };
  await v.call('policy.put', policy);
  await damageLast(v);
  expect(await v.codeOf('policy.put', { ...policy, cas: 0 })).toBe(TAMPERED);
});

it('a restore over damaged metadata revives a destroyed version only on request, also with cas_required', async () => {
  await using v = await start();
  await v.call('kv.put', { ...db, data });
  const backup = v.backups.take();
  const restore = async (reviveDestroyed: boolean) =>
    (await restoreKvSecrets(v, backup, { ...db, reviveDestroyed })).secrets[0];
  await damageLast(v, 2);
  expect(await restore(false)).toMatchObject({ written: 1 });
  await v.call('kv.destroy', { ...db, versions: [1] });
  await damageLast(v, 2);
  expect((await restore(false))?.reason).toContain('--revive-destroyed');
  await v.call('kv.putConfig', { mount: 'secret', casRequired: true });
  expect(await restore(true)).toMatchObject({
    written: 1,
    warnings: [expect.stringContaining('deleted for good')],
  });
});

it('a namespace that has lost its key is reported, and can be deleted', async () => {
  await using v = await start();
  const create = vi.spyOn(v.backend.namespaceKeys, 'create');
  await v.call('namespace.create', { path: 'team' });
  await v.call('namespace.mount', { path: 'notes', type: 'kv' }, { namespace: 'team' });
  for (const [uuid] of create.mock.calls) await v.backend.namespaceKeys.destroy(uuid);
  expect(await found(v)).toContainEqual(expect.objectContaining({ namespace: 'team' }));
  await v.call('namespace.delete', { path: 'team' });
  expect(await v.codeOf('namespace.get', { path: 'team' })).toBe('namespace.not-found');
  expect(await found(v)).toEqual([]);
});
