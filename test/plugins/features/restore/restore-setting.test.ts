import { afterEach, beforeEach, expect, test } from 'vitest';
import { plugins } from '../../../../src/server/plugins.ts';
import { damageLast } from '../../../harness/damage-last.ts';
import { restoreItem } from '../../../harness/restore-item.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

let v: VaultFixture;
beforeEach(async () => {
  v = await startVault({ plugins: plugins().filter(({ type }) => type !== 'kv') });
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await v.call('approle.putRole', { ...role, tokenPolicies: { items: ['web'] } });
});
afterEach(() => v[Symbol.asyncDispose]());

const ROLE = 'auth/approle/role/web';
const role = { mount: 'approle', role: 'web' };
const denied = { code: 'auth.permission-denied' };
const refused = { code: 'restore.refused' };
/** Restores from the first backup. */
const restore = async (from: string, more = {}, sender = {}) =>
  (await restoreItem(v, Uint8Array.of(0), { kind: 'setting', from, ...more }, sender)).items;
const restorer = async (path: string, ...capabilities: string[]) => ({
  token: await v.tokenWith(`path "sys/restore/*" { capabilities = ["update", "sudo"] }
    path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`),
});

test('a deleted AppRole is named with its way back, and returns with its role id but no secret id', async () => {
  const { roleId } = await v.call('approle.getRoleId', role);
  const old = await v.call('approle.createSecretId', role);
  v.backups.take();
  await v.call('approle.deleteRole', role);
  expect(await restore('approle', { kind: 'auth' })).toEqual(
    expect.arrayContaining([
      {
        result: 'warning',
        path: ROLE,
        detail: `deleted since; use "strongroom restore setting ${ROLE}"`,
      },
      {
        result: 'left',
        path: 'auth/approle',
        detail: 'changed role records, which restrict access or follow another server: 1',
      },
    ]),
  );
  expect(await restore(ROLE, { write: false })).toMatchObject([{ result: 'planned' }, {}]);
  expect(await v.codeOf('approle.getRole', role)).not.toBe('ok');
  expect((await restore(ROLE))[0]).toEqual({ result: 'restored', path: ROLE, detail: 'missing' });
  const login = ({ secretId }: typeof old) =>
    v.codeOf('approle.login', { mount: 'approle', roleId, secretId });
  expect(await login(old)).not.toBe('ok');
  expect(await login(await v.call('approle.createSecretId', role))).toBe('ok');
  expect(await restore(ROLE)).toEqual([]);
});

test('a changed setting goes back only for a caller who may read and write it', async () => {
  v.backups.take();
  await v.call('approle.putRole', { ...role, tokenPolicies: { items: ['other'] } });
  for (const write of [false, true])
    for (const only of ['read', 'update'])
      await expect(restore(ROLE, { write }, await restorer(ROLE, only))).rejects.toMatchObject(
        denied,
      );
  const [done] = await restore(ROLE, {}, await restorer(ROLE, 'read', 'update'));
  expect(done?.detail).toBe('changed since: token_policies');
  expect((await v.call('config.history', { path: ROLE })).version).toBe(3);
});

test('a deleted user returns with their password, and an existing one keeps the newer password', async () => {
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
  const ana = { mount: 'people', user: 'ana' };
  await v.call('userpass.putUser', { ...ana, password: 'old' });
  v.backups.take();
  await v.call('userpass.putUser', { ...ana, password: 'new', tokenPolicies: { items: ['a'] } });
  await restore('auth/people/users/ana');
  expect(await v.codeOf('userpass.login', { ...ana, password: 'new' })).toBe('ok');
  await v.call('userpass.deleteUser', ana);
  await expect(restore('auth/people/users/ana')).rejects.toThrow('--revive-revoked');
  expect((await restore('auth/people/users/ana', { reviveRevoked: true }))[1]?.detail).toContain(
    'works again',
  );
  expect(await v.codeOf('userpass.login', { ...ana, password: 'old' })).toBe('ok');
});

test.each([
  [ROLE, 'approle.putRole', 'approle.getRole', role, { tokenPolicies: { items: ['a'] } }],
  [
    'auth/people/users/ana',
    'userpass.putUser',
    'userpass.getUser',
    { mount: 'people', user: 'ana' },
    { password: 'old', tokenPolicies: { items: ['a'] } },
  ],
  ['pki/roles/web', 'pki.putRole', 'pki.getRole', { mount: 'pki', name: 'web' }, { ttlMs: 60_000 }],
])('the damaged setting %s is repaired only by a restore', async (path, put, get, name, fields) => {
  await v.call('namespace.enableAuth', { path: 'people', type: 'userpass' });
  await v.call('namespace.mount', { path: 'pki', type: 'pki' });
  await v.call<string>(put, { ...name, ...fields });
  const before = await v.call<string>(get, name);
  v.backups.take();
  await damageLast(v);
  expect(await v.codeOf<string>(put, { ...name, ...fields })).toBe('barrier.tampered');
  const [done] = await restore(path, { reviveRevoked: true });
  expect(done).toEqual({ result: 'restored', path, detail: 'damaged' });
  expect(await v.call<string>(get, name)).toEqual({ ...before, revision: expect.anything() });
});

test('a group returns without members who joined after the backup or were disabled', async () => {
  const ids = [];
  for (const name of ['ana', 'bo', 'cy'])
    ids.push((await v.call('identity.putEntityByName', { name })).id);
  const put = (items: string[]) =>
    v.call('identity.putGroupByName', { name: 'ops', memberEntityIds: { items } });
  const { id } = await put(ids.slice(0, 2));
  v.backups.take();
  await v.call('identity.putEntityByName', { name: 'bo', disabled: true });
  for (const isDeleted of [false, true]) {
    await put(ids);
    if (isDeleted) await v.call('identity.deleteGroup', { name: 'ops' });
    expect((await restore(`identity/group/id/${id}`))[1]?.result).toBe('warning');
    expect((await v.call('identity.getGroup', { name: 'ops' })).memberEntityIds).toEqual([ids[0]]);
    expect((await v.call('identity.getEntity', { name: 'cy' })).directGroupIds).toEqual([]);
  }
});

test('a renamed group does not return as a second one', async () => {
  const { id } = await v.call('identity.putGroupByName', { name: 'ops' });
  v.backups.take();
  await v.call('identity.putGroup', { id, name: 'platform' });
  await expect(restore('identity/group/name/ops')).rejects.toThrow('exists under another name');
});

test('a secret, another name and a deleted mount are refused as settings', async () => {
  v.backups.take();
  await expect(restore(`${ROLE}2`)).rejects.toMatchObject({ code: 'restore.not-found' });
  await expect(restore('secret/data/db')).rejects.toMatchObject(refused);
  await expect(restore(ROLE, { to: `${ROLE}2` })).rejects.toMatchObject(refused);
  await v.call('namespace.disableAuth', { path: 'approle' });
  await expect(restore('sys/auth/approle')).rejects.toMatchObject(refused);
});

test('stored sources need read and sudo on snapshots', async () => {
  v.backups.take();
  for (const rights of [
    ['read', 'update'],
    ['update', 'sudo'],
    ['read', 'sudo'],
  ]) {
    const sender = await restorer('sys/storage/raft/snapshot', ...rights);
    const code = rights.includes('update') ? denied.code : 'ok';
    expect(await v.codeOf('restore.listSources', {}, sender)).toBe(code);
    expect(await v.codeOf('restore.open', { source: '0' }, sender)).toBe(code);
  }
});

test('data with a background job declares that the restore of its mount leaves it out', () => {
  const withJobs = plugins()
    .filter((one) => !one.restoredSecrets)
    .flatMap(({ records = {} }) => Object.entries(records))
    .filter(([, kind]) => kind.inRestore === 'data' && 'ended' in kind);
  expect(withJobs.filter(([, { inMerge }]) => inMerge !== 'never')).toEqual([]);
});
