import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { kindOfKey } from '../../../../src/barrier/index.ts';
import { utf8Bytes } from '../../../../src/lib/index.ts';
import { plugins } from '../../../../src/server/plugins.ts';
import { mountedKind, setClusterHold } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { restoreItem, restoreKvSecrets } from '../../../harness/restore-item.ts';
import { json, parsed, startVault, type VaultFixture } from '../../../harness/vault.ts';
import { approvalFor } from '../../engines/kv/environments/shop.ts';

let v: VaultFixture;
let backup: Uint8Array;
beforeEach(async () => {
  v = await startVault({
    plugins: plugins().filter(({ type }) => type !== 'kv'),
    namespacesBelowMax: 1,
  });
});
afterEach(() => v[Symbol.asyncDispose]());

const ALL = 'create read update delete list';
const rule = (path: string, capabilities = ALL, limits = '') =>
  `path "${path}" {\ncapabilities = ${JSON.stringify(capabilities.split(' '))}\n${limits}\n}\n`;
const operator = async (...rules: string[]) => ({
  token: await v.tokenWith(rule('*') + rules.join('')),
});
const restore = async (kind: string, from: string, more = {}, sender = {}) =>
  (await restoreItem(v, backup, { kind, from, ...more }, sender)).items
    .filter(({ result }) => result !== 'warning')
    .map(({ result, path }) => `${result} ${path}`)
    .sort();
const put = (path: string, value: string, namespace = '') =>
  v.call('kv.put', { mount: 'secret', path, data: json({ value }) }, { namespace });
const get = async (path: string, more = {}, namespace = '') => {
  const { data } = await v.call('kv.get', { mount: 'secret', path, ...more }, { namespace });
  return data && (parsed(data) as { value: string }).value;
};
const purge = (item: string) => v.call('deleted.purge', { items: [item] });
const key = { mount: 'transit', name: 'cards' };
const encrypt = async (at = key) =>
  (await v.call('transit.encrypt', { ...at, plaintext: utf8Bytes('x') })).ciphertext ?? '';
const decrypts = (ciphertext: string, at = {}) =>
  v.codeOf('transit.decrypt', { ...key, ...at, ciphertext });
const denied = { code: 'auth.permission-denied' };
const user = (name: string, mount = 'people') => ({
  mount,
  user: name,
  password: 'a long password',
});

async function withKey(): Promise<string> {
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await v.call('transit.createKey', key);
  await v.call('transit.configureKey', { ...key, deletionAllowed: true });
  backup = v.backups.take();
  return await encrypt();
}

async function withUsers(namespace = ''): Promise<void> {
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' }, { namespace });
  for (const name of ['ana', 'bo']) await v.call('userpass.putUser', user(name), { namespace });
}

test('a restored secret keeps a newer link in place of its old copy', async () => {
  const app = { mount: 'secret', path: 'app' };
  await v.call('kv.put', { ...app, data: json({ value: 'copy', port: 1 }) });
  backup = v.backups.take();
  await put('db', 'linked');
  await v.call('kv.allowLink', { mount: 'secret', path: 'db', to: ['app'] });
  await v.call('kv.put', { ...app, data: json({ port: 2 }), links: { value: 'db#value' } });
  for (const _ of ['first', 'repeated']) await restore('mount', 'secret');
  const { data = new Uint8Array(), version } = await v.call('kv.get', app);
  expect([parsed(data), version?.version]).toEqual([{ value: 'linked', port: 1 }, 3]);
});

test('a KV mount goes back, but keeps newer versions, rotated values and destructions', async () => {
  await v.call('kv.putConfig', { mount: 'secret', maxVersions: 1 });
  for (const path of ['db', 'same', 'rotated', 'burnt']) await put(path, 'old');
  backup = v.backups.take();
  for (const path of ['db', 'rotated', 'young']) await put(path, 'new');
  await v.call('kv.putRotation', {
    mount: 'secret',
    path: 'rotated',
    rotationPeriodMs: 86_400_000,
  });
  await v.call('kv.destroy', { mount: 'secret', path: 'burnt', versions: [1] });
  const left = ['left secret/burnt', 'left secret/rotated'];
  const { revision } = v.store;
  expect(await restore('mount', 'secret', { write: false })).toEqual([
    ...left,
    'planned secret/db',
  ]);
  expect(await restore('mount', 'secret', { write: false, to: 'copy' })).toEqual(['planned copy']);
  expect(v.store.revision).toBe(revision);
  expect(await restore('mount', 'secret')).toEqual([...left, 'restored secret/db']);
  expect([await get('db'), await get('db', { version: 2 }), await get('young')]).toEqual([
    'old',
    'new',
    'new',
  ]);
  expect(await restore('mount', 'secret')).toEqual(left);
  expect(await restore('mount', 'secret', { to: 'copy' })).toEqual(['restored copy']);
  expect([await get('rotated', { mount: 'copy' }), await get('burnt', { mount: 'copy' })]).toEqual([
    'old',
    undefined,
  ]);
  expect(await restore('mount', 'secret', { to: 'copy' })).toEqual(['left copy']);
});

test('kv restore skips what needs approval, confirms no guess, and hides denied names', async () => {
  for (const path of ['db', 'approved', 'blind', 'hr/pay']) await put(path, 'old');
  backup = v.backups.take();
  for (const path of ['db', 'approved']) await put(path, 'new');
  const caller = await operator(
    rule('secret/data/approved', ALL, approvalFor('update')),
    rule('secret/data/blind', 'update'),
    rule('secret/+/hr/*', 'deny'),
  );
  const { secrets } = await restoreKvSecrets(v, backup, { mount: 'secret' }, caller);
  expect(secrets.toSorted((a, b) => (a.path < b.path ? -1 : 1))).toEqual([
    { path: '*', state: 'hidden', reason: 'permission denied' },
    expect.objectContaining({ path: 'approved', reason: expect.stringContaining('approval') }),
    expect.objectContaining({ path: 'blind', state: 'hidden', written: 2 }),
    expect.objectContaining({ path: 'db', state: 'changed', written: 3 }),
  ]);
});

test('the right to kv restore opens no other restore, and the other way round', async () => {
  await put('db', 'old');
  backup = v.backups.take();
  const ofKv = await operator(rule('sys/restore/*', 'deny'));
  const ofItems = await operator(rule('sys/storage/raft/snapshot', 'deny'));
  const db = { mount: 'secret', path: 'db' };
  expect((await restoreKvSecrets(v, backup, db, ofKv)).secrets).toMatchObject([{ state: 'same' }]);
  await expect(restore('secret', 'secret/db', {}, ofKv)).rejects.toMatchObject(denied);
  await expect(restoreKvSecrets(v, backup, db, ofItems)).rejects.toMatchObject(denied);

  // Otherwise a caller without `sudo` could restore a mount from another cluster's file.
  const ofBoth = await operator();
  expect(await v.codeOf('restore.open', { foreign: true }, ofBoth)).toBe(denied.code);
  const { session } = await v.call('restore.kvOpen', { foreign: true }, ofBoth);
  const selection = { session, kind: 'mount', from: 'secret' };
  expect(await v.codeOf('restore.begin', selection, ofBoth)).toBe('restore.interrupted');
});

test('kv restore replaces a rotated value and obeys max_versions, as kv put does', async () => {
  await v.call('kv.putConfig', { mount: 'secret', maxVersions: 1 });
  await put('db', 'old');
  backup = v.backups.take();
  await put('db', 'new');
  const db = { mount: 'secret', path: 'db' };
  await v.call('kv.putRotation', { ...db, rotationPeriodMs: 86_400_000 });
  expect(await restore('secret', 'secret/db')).toEqual(['skipped secret/db']);
  expect((await restoreKvSecrets(v, backup, db)).secrets).toMatchObject([{ written: 3 }]);
  expect(await get('db')).toBe('old');
  expect((await v.call('kv.getMetadata', db)).versions).toHaveLength(1);
});

test('kv restore shows the values of a folder that no single response could hold', async () => {
  const names = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
  for (const name of names) await put(name, name.repeat(600_000));
  backup = v.backups.take();
  const call = vi.spyOn(v, 'call');
  const wanted = { mount: 'secret', write: false, show: true };
  const { secrets } = await restoreKvSecrets(v, backup, wanted);
  expect(secrets.filter(({ data }) => data !== undefined)).toHaveLength(names.length);
  expect(call.mock.calls.filter(([name]) => name === 'restore.kvStep').length).toBeGreaterThan(3);
});

test('an earlier version of a secret comes back, and only KV 2 secrets have one', async () => {
  for (const value of ['first', 'second']) await put('db', value);
  await v.call('namespace.mount', { path: 'plain', type: 'kv1' });
  backup = v.backups.take();
  expect(await restore('version', 'secret/db', { version: 1 })).toEqual(['restored secret/db']);
  expect(await get('db')).toBe('first');
  await expect(restore('version', 'secret/db', { version: 9 })).rejects.toThrow('Cannot find');
  await expect(restore('version', 'plain/db', { version: 1 })).rejects.toThrow('no versions');
  await expect(restore('secret', 'secret/db', { version: 1 })).rejects.toThrow('need each other');
});

test('a deleted mount comes back with its newer keys, and a purged one with those of the backup', async () => {
  const old = await withKey();
  await v.call('transit.rotateKey', key);
  const newer = await encrypt();
  await v.call('namespace.unmount', { path: 'transit' });
  expect(await restore('mount', 'transit', { write: false })).toContain('planned transit');
  await restore('mount', 'transit');
  expect([await decrypts(old), await decrypts(newer)]).toEqual(['ok', 'ok']);
  await v.call('namespace.unmount', { path: 'transit' });
  await purge('transit');
  expect(await restore('mount', 'transit')).toEqual(['restored transit']);
  expect(await decrypts(old)).toBe('ok');
});

test('a key comes back in its place or beside it, and overwrites no other', async () => {
  const old = await withKey();
  await v.call('transit.rotateKey', key);
  const rotated = await encrypt();
  await v.call('transit.deleteKey', key);
  await restore('key', 'transit/keys/cards');
  expect([await decrypts(old), await decrypts(rotated)]).toEqual(['ok', 'ok']);
  await v.call('transit.deleteKey', key);
  await purge('transit/keys/cards');
  await v.call('transit.createKey', key);
  const newer = await encrypt();
  await restore('key', 'transit/cards', { to: 'transit/old' });
  await restore('key', 'transit/cards');
  expect([await decrypts(old, { name: 'old' }), await decrypts(newer)]).toEqual(['ok', 'ok']);
  expect(await decrypts(old)).toBe('ok');
  expect(await restore('key', 'transit/cards', { to: 'transit/old' })).toEqual([]);
});

test('a retired key version stays retired, also in a copy', async () => {
  const old = await withKey();
  await v.call('transit.rotateKey', key);
  await v.call('transit.configureKey', { ...key, minDecryptionVersion: 2 });
  await restore('mount', 'transit');
  await restore('key', 'transit/cards');
  await restore('mount', 'transit', { to: 'copy' });
  expect([await decrypts(old), await decrypts(old, { mount: 'copy' })]).not.toContain('ok');
  await expect(restore('key', 'transit/cards', { to: 'transit/old' })).rejects.toThrow(
    '--revive-revoked',
  );
});

test.each([
  ['transit/decrypt/cards', 'key', 'transit/cards', 'transit/old'],
  ['transit/export/encryption-key/ca*', 'key', 'transit/cards', 'transit/old'],
  ['transit/+/cards', 'mount', 'transit', 'copy'],
  ['secret/subkeys/*', 'mount', 'secret', 'copy'],
  ['copy/data/db', 'mount', 'secret', 'copy'],
  ['sys/mounts/copy', 'mount', 'secret', 'copy'],
  ['team/+/data/hr', 'namespace', 'team', 'copy'],
  ['sys/policies/acl/default', 'policy', 'default', 'copy'],
])('no copy escapes a denial of %s', async (path, kind, from, to) => {
  await put('db', 'old');
  await v.call('namespace.create', { path: 'team' });
  await withKey();
  await expect(
    restore(kind, from, { to }, await operator(rule(path, 'deny'))),
  ).rejects.toMatchObject(denied);
  expect(
    (await restore(kind, from, { to }, await operator(rule('other/*', 'deny')))).join(),
  ).toContain('restored');
});

test('an auth method brings back no deleted user, token or secret id', async () => {
  await withUsers();
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  const role = { mount: 'approle', role: 'app' };
  await v.call('approle.putRole', role);
  const { roleId } = await v.call('approle.getRoleId', role);
  const { secretId } = await v.call('approle.createSecretId', role);
  const { token } = await v.call('userpass.login', user('ana'));
  backup = v.backups.take();
  await v.call('userpass.deleteUser', { mount: 'people', user: 'bo' });
  for (const to of ['people', 'copy']) {
    await restore('auth', 'people', { to });
    expect(await v.codeOf('userpass.login', user('ana', to))).toBe('ok');
    expect(await v.codeOf('userpass.login', user('bo', to))).not.toBe('ok');
  }
  for (const path of ['people', 'approle']) {
    await v.call('namespace.disableAuth', { path });
    await purge(`auth/${path}`);
    await restore('auth', path);
  }
  expect(await v.codeOf('userpass.login', user('ana'))).toBe('ok');
  expect(await v.codeOf('token.lookupSelf', {}, { token })).not.toBe('ok');
  expect(await v.codeOf('approle.login', { mount: 'approle', roleId, secretId })).not.toBe('ok');
});

test('a namespace comes back with its children, within limits and locks', async () => {
  const namespace = 'team/db';
  for (const path of ['team', namespace]) await v.call('namespace.create', { path });
  await v.call('namespace.mount', { path: 'secret', type: 'kv' }, { namespace });
  await put('db', 'old', namespace);
  await withUsers(namespace);
  const { token, entityId } = await v.call('userpass.login', user('bo'), { namespace });
  backup = v.backups.take();
  await v.call('identity.putEntity', { id: entityId, disabled: true }, { namespace });
  expect(await restore('namespace', 'team', { to: 'copy', write: false })).toContain(
    'planned copy/db/secret',
  );
  await restore('namespace', 'team', { to: 'copy' });
  expect(await get('db', {}, 'copy/db')).toBe('old');
  expect(await v.codeOf('userpass.login', user('bo'), { namespace: 'copy/db' })).not.toBe('ok');
  await expect(restore('namespace', namespace, { to: 'team/more' })).rejects.toMatchObject({
    code: 'namespace.too-many',
  });
  for (const isPurged of [false, true]) {
    await put('db', 'new', namespace);
    for (const path of [namespace, 'team']) await v.call('namespace.delete', { path });
    if (isPurged) await purge('team');
    expect(await restore('namespace', 'team', { write: false })).toContain('planned team/db');
    await restore('namespace', 'team');
    expect(await get('db', {}, namespace)).toBe('old');
    expect(await v.codeOf('userpass.login', user('ana'), { namespace })).toBe('ok');
    expect(await v.codeOf('token.lookupSelf', {}, { token, namespace })).not.toBe('ok');
  }
  expect((await restore('namespace', 'team')).join()).not.toMatch(/restored|skipped/);
  await v.call('namespace.lock', { path: 'team' });
  await expect(restore('secret', 'secret/db', { namespace })).rejects.toMatchObject({
    code: 'namespace.locked',
  });
});

test('a policy becomes the next version, also under check-and-set', async () => {
  await v.call('policy.put', { name: 'app', policy: rule('a') });
  backup = v.backups.take();
  await v.call('policy.put', { name: 'app', policy: rule('b'), cas: 1, casRequired: true });
  expect(await restore('policy', 'app')).toEqual(['restored sys/policies/acl/app']);
  expect(await v.call('policy.get', { name: 'app' })).toMatchObject({
    policy: rule('a'),
    version: 3,
  });
});

test('an interrupted restore lists its writes, leaves no copy behind, and can be repeated', async () => {
  const paths = Array.from({ length: 520 }, (_, at) => `s${at}`);
  for (const path of paths) await put(path, 'old');
  backup = v.backups.take();
  for (const path of paths) await put(path, 'new');
  const count = async () => (await v.backups.records(v.backups.take())).length;
  const before = await count();
  let listed = 0;
  const interrupt = (to: string) =>
    expect(
      restoreItem(v, backup, { kind: 'mount', from: 'secret', to }, {}, (items) => {
        listed = items.length;
        v.vault.forget();
      }),
    ).rejects.toMatchObject({ code: 'restore.interrupted' });
  await interrupt('copy');
  expect(await v.codeOf('kv.list', { mount: 'copy' })).toBe('mount.not-found');
  expect(await count()).toBeGreaterThan(before + 500);
  v.vault.start();
  await vi.waitFor(async () => {
    v.clock.advance(1_000);
    expect(await count()).toBeLessThan(before + 20);
  });
  await interrupt('');
  expect(listed).toBeGreaterThan(0);
  expect(await restore('mount', 'secret')).toHaveLength(paths.length - listed);
});

test('every type of mount can be copied, and restored in its place', async () => {
  const all = plugins().filter(({ kind, hostsExternal }) => kind !== 'system' && !hostsExternal);
  for (const { kind, type } of all)
    await v.call<string>(kind === 'auth' ? 'namespace.enableAuth' : 'namespace.mount', {
      path: `a-${type}`,
      type,
    });
  backup = v.backups.take();
  for (const { kind, type } of all) {
    const from = `${kind === 'auth' ? 'auth/' : ''}a-${type}`;
    expect(await restore('mount', from)).toEqual([]);
    expect(await restore('mount', from, { to: `${from}-2` })).toEqual([`restored ${from}-2`]);
  }
});

test('a retired version stays retired if its key was deleted, and its mount moved', async () => {
  const old = await withKey();
  await v.call('transit.rotateKey', key);
  await v.call('transit.configureKey', { ...key, minDecryptionVersion: 2 });
  await v.call('transit.deleteKey', key);
  await expect(restore('key', 'transit/cards', { to: 'transit/old' })).rejects.toThrow(
    '--revive-revoked',
  );
  await v.call('namespace.unmount', { path: 'transit' });
  await v.call('deleted.undelete', { item: 'transit', as: 'moved' });
  await restore('key', 'transit/cards');
  const moved = { ...key, mount: 'moved' };
  expect(await v.call('transit.getKey', moved)).toMatchObject({ minDecryptionVersion: 2 });
  await v.call('transit.deleteKey', moved);
  await v.call('transit.createKey', { ...moved, type: 'ed25519' });
  expect(await restore('mount', 'transit')).toContain('skipped moved/keys/cards');
  expect(await decrypts(old, { ...moved, name: 'cards-restored' })).not.toBe('ok');
});

test.each([false, true])(
  'an overwritten TOTP key comes back beside its successor (deleted: %s)',
  async (isDeleted) => {
    const at = { mount: 'totp', name: 'k' };
    const generate = () =>
      v.call('totp.putKey', { ...at, generate: true, issuer: 'i', accountName: 'a' });
    await v.call('namespace.mount', { path: 'totp', type: 'totp' });
    await generate();
    backup = v.backups.take();
    await generate();
    v.clock.advance(1);
    if (isDeleted) await v.call('totp.deleteKey', at);
    const { items } = await restoreItem(v, backup, { kind: 'key', from: 'totp/k' });
    expect(items.at(-1)?.detail).toContain('as k-restored');
    expect((await v.call('totp.listKeys', { mount: 'totp' })).keys.toSorted()).toEqual([
      'k',
      'k-restored',
    ]);
  },
);

test('a purged SSH CA comes back, and no copy is reported that its engine cannot hold', async () => {
  const ssh = { mount: 'ssh' };
  await v.call('namespace.mount', { path: 'ssh', type: 'ssh' });
  const { publicKey } = await v.call('ssh.putAuthority', { ...ssh, keyType: 'ed25519' });
  backup = v.backups.take();
  await v.call('ssh.deleteAuthority', ssh);
  const path = (await v.call('deleted.list')).items[0]?.path ?? '';
  await purge(path);
  await restore('key', path);
  expect(await v.call('ssh.getAuthority', ssh)).toMatchObject({ publicKey });
  await expect(restore('key', path, { to: 'ssh/copy' })).rejects.toThrow('under another name');
});

test('a mount that was disabled and enabled again gets no version that the original has retired', async () => {
  const old = await withKey();
  await v.call('transit.rotateKey', key);
  const newer = await encrypt();
  backup = v.backups.take();
  await v.call('transit.configureKey', { ...key, minDecryptionVersion: 2 });
  await v.call('namespace.unmount', { path: 'transit' });
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await expect(restore('key', 'transit/cards')).rejects.toThrow('--revive-revoked');
  await restore('mount', 'transit');
  expect(await decrypts(old)).not.toBe('ok');
  expect(await decrypts(newer)).toBe('ok');
});

test('a rotation that waited for a hold in the backup runs in the restored mount', async () => {
  await v.call('namespace.mount', { path: 'transit', type: 'transit' });
  await v.call('transit.createKey', { ...key, autoRotatePeriodMs: 3_600_000 });
  await changeStored(v, (storage) => setClusterHold(storage, { sinceMs: v.clock.nowMs }));
  const proposed = v.proposals.length;
  v.vault.start();
  v.clock.advance(3_600_000);
  await vi.waitUntil(() => {
    v.clock.advance(1000);
    const writes = v.proposals.slice(proposed).flatMap((one) => one.writes);
    return writes.some((one) => one.kind === 'put' && kindOfKey(one.key) === mountedKind.hold);
  }, 10_000);
  backup = v.backups.take();
  await v.call('restore.releaseCluster', {});
  await restore('mount', 'transit', { to: 'copy' });
  const encryptLater = () => {
    v.clock.advance(1000);
    return encrypt({ ...key, mount: 'copy' });
  };
  await expect.poll(encryptLater).toMatch(/^vault:v2:/);
});
