import { expect, it, onTestFinished } from 'vitest';
import { kindOfKey } from '../../../../src/barrier/index.ts';
import { mountedKind } from '../../../../src/vault/index.ts';
import { json, startVault, type VaultFixture } from '../../../harness/vault.ts';
import {
  afterJobs,
  allow,
  DAY_MS,
  DENIED,
  pluginsOf,
} from '../../deleted-items/deleted-fixture.ts';

const role = { mount: 'approle', role: 'web' };
const ROLE = 'auth/approle/role/web';
const MISMATCH = 'config.check-and-set-mismatch';

async function start(): Promise<VaultFixture> {
  const v = await startVault({ plugins: pluginsOf('approle', 'userpass') });
  onTestFinished(async () => await v[Symbol.asyncDispose]());
  for (const type of ['approle', 'userpass'])
    await v.call('namespace.enableAuth', { path: type, type });
  await v.call('approle.putRole', { ...role, tokenTtlMs: 60_000 });
  return v;
}

const versionsAt = async (v: VaultFixture, path = ROLE) =>
  (await v.call('config.history', { path })).versions;

async function rollBack(v: VaultFixture, path = ROLE, token = v.rootToken): Promise<string> {
  const { operation, request } = await v.call('config.planRollback', { path }, { token });
  return await v.codeOf(operation, JSON.parse(request), { token });
}

it('a history names the field, the time and the entity, whatever the token is called', async () => {
  const v = await start();
  await v.call('policy.put', { name: 'all', policy: allow('*', 'create', 'update') });
  const ana = { mount: 'userpass', user: 'ana', password: 'correct horse' };
  await v.call('userpass.putUser', { ...ana, tokenPolicies: { items: ['all'] } });
  const login = await v.call('userpass.login', ana);
  const { token } = await v.call(
    'token.create',
    { displayName: 'terraform' },
    { token: login.token },
  );
  await v.call('approle.putRole', { ...role, role: 'WEB', tokenTtlMs: 3_600_000 }, { token });
  await v.call('policy.put', { name: 'p', policy: allow('a', 'read') }, { token });
  const author = { writtenBy: 'ana', entityId: login.entityId, writtenAtMs: v.clock.wallMs() };
  const changes = [{ field: 'token_ttl', before: '1m0s', after: '1h0m0s' }];
  expect(await versionsAt(v)).toMatchObject([
    { action: 'created' },
    { ...author, action: 'changed', changes },
  ]);
  expect(await versionsAt(v, 'sys/policies/acl/p')).toMatchObject([author]);
});

it('only one of two writers with the same version succeeds, also on different leaders', async () => {
  const v = await start();
  expect(await v.codeOf('approle.putRole', { ...role, cas: 0 })).toBe(MISMATCH);
  v.set.beforeCommit = async () =>
    void (await v.callOther('approle.putRole', { ...role, cas: 1, tokenNumUses: 1 }));
  expect(await v.codeOf('approle.putRole', { ...role, cas: 1, tokenNumUses: 2 })).toBe(MISMATCH);
  await v.call('approle.deleteRole', role);
  await v.call('approle.putRole', { ...role, cas: 0 });
  expect(await v.codeOf('approle.putRole', { ...role, cas: 1 })).toBe(MISMATCH);
});

it('a caller sees only the histories of settings that they may read, and needs the write to roll back', async () => {
  const v = await start();
  await v.call('approle.putRole', { ...role, tokenNumUses: 3 });
  await v.call('approle.putRole', { ...role, role: 'other' });
  const token = await v.tokenWith(allow('sys/config/*', 'read') + allow(ROLE, 'read'));
  const { versions } = await v.call('config.listChanges', {}, { token });
  expect(versions.map(({ path }) => path)).toEqual([ROLE, ROLE]);
  for (const path of [
    'auth/approle/role/other',
    'auth/approle/role/absent',
    'auth/absent/role/web',
  ])
    for (const operation of ['config.history', 'config.planRollback'] as const)
      expect(await v.codeOf(operation, { path }, { token })).toBe(DENIED);
  expect(await rollBack(v, ROLE, token)).toBe(DENIED);
  expect(await rollBack(v, ROLE, await v.tokenWith(allow(ROLE, 'read', 'update')))).toBe('ok');
  expect(await v.call('approle.getRole', role)).toMatchObject({
    tokenNumUses: 0,
    tokenTtlMs: 60_000,
  });
});

it('a rule that denies a setting also holds for another spelling of its name', async () => {
  const v = await start();
  const token = await v.tokenWith(allow('auth/*', 'read') + allow(ROLE, 'deny'));
  expect(await v.codeOf('config.history', { path: 'auth/approle/role/WEB' }, { token })).toBe(
    DENIED,
  );
});

it('a history moves with its mount, and holds the latest twenty versions', async () => {
  const v = await start();
  for (let uses = 1; uses <= 25; uses++)
    await v.call('approle.putRole', { ...role, tokenNumUses: uses });
  await v.call('namespace.remount', { from: 'auth/approle', to: 'auth/team/apps' });
  const versions = await versionsAt(v, 'auth/team/apps/role/web');
  expect(versions).toHaveLength(20);
  expect(versions[0]).toMatchObject({ version: 7, action: 'oldest' });
  expect((await v.call('config.listChanges', { prefix: 'auth/team' })).versions).toEqual(versions);
});

it('the pages of the changes contain each setting once', async () => {
  const v = await start();
  const names = ['a', 'b', 'c', 'd', 'e'];
  for (const name of names)
    await v.call('policy.put', { name, policy: `# ${'x'.repeat(300_000)}\n` });
  const pages: string[][] = [];
  for (let from = ''; pages.length === 0 || (from !== '' && pages.length < 9); ) {
    const page = await v.call('config.listChanges', { from });
    pages.push(
      page.versions.map(({ path }) => path).filter((path) => !path.startsWith('sys/auth/')),
    );
    from = page.next;
  }
  expect(pages).toHaveLength(3);
  expect(pages.flat().sort()).toEqual([ROLE, ...names.map((name) => `sys/policies/acl/${name}`)]);
});

it('a change on a nearly full disk succeeds, and still counts for check-and-set', async () => {
  const v = await start();
  v.set.hasRoom = false;
  await v.call('approle.putRoleField', { ...role, field: 'token-num-uses', tokenNumUses: 1 });
  v.set.hasRoom = true;
  expect((await versionsAt(v)).at(-1)).toMatchObject({ version: 2, writtenBy: 'root' });
  expect(await v.codeOf('approle.putRole', { ...role, cas: 1 })).toBe(MISMATCH);
});

it('the history of a deleted setting is removed after 90 days, unless it was written again', async () => {
  const v = await start();
  await v.call('approle.putRole', { ...role, role: 'job' });
  for (const name of ['web', 'job']) await v.call('approle.deleteRole', { ...role, role: name });
  expect(await rollBack(v)).toBe('ok');
  v.clock.advance(91 * DAY_MS);
  await afterJobs(v, async () => expect(await versionsAt(v, 'auth/approle/role/job')).toEqual([]));
  expect((await versionsAt(v)).map(({ action }) => action)).toEqual([
    'created',
    'deleted',
    'created',
  ]);
});

it('a new password is recorded by its name only, and a deleted user is not rolled back without it', async () => {
  const v = await start();
  const user = { mount: 'userpass', user: 'ana' };
  for (const password of ['first-secret', 'second-secret'])
    await v.call('userpass.putUser', { ...user, password });
  const versions = await versionsAt(v, 'auth/userpass/users/ana');
  expect(versions.at(-1)).toMatchObject({ version: 2, changes: [], credentials: ['password'] });
  expect(JSON.stringify(versions)).not.toContain('-secret');
  await v.call('userpass.deleteUser', user);
  await expect(rollBack(v, 'auth/userpass/users/ana')).rejects.toThrow('does not hold password');
});

it("a user's own password changes are recorded, and push no other version out", async () => {
  const v = await start();
  const user = { mount: 'userpass', user: 'ana' };
  const path = 'auth/userpass/users/ana';
  await v.call('userpass.putUser', { ...user, password: 'first' });
  await v.call('userpass.putPassword', { ...user, password: 'second' });
  const token = await v.tokenWith(allow(`${path}/password`, 'update'));
  for (const password of ['third', 'fourth', 'fifth'])
    await v.call('userpass.putPassword', { ...user, password }, { token });
  expect(await versionsAt(v, path)).toMatchObject([
    { version: 1 },
    { version: 2, writtenBy: 'root', credentials: ['password'] },
    { version: 5, changes: [], credentials: ['password'] },
  ]);
});

it('a deleted group, entity or mount is not rolled back, because restrictions name its old id', async () => {
  const v = await start();
  for (const what of ['Group', 'Entity'] as const) {
    await v.call(`identity.put${what}`, { name: 'admins' });
    await v.call(`identity.delete${what}`, { name: 'admins' });
  }
  await v.call('namespace.disableAuth', { path: 'userpass' });
  await expect(rollBack(v, 'identity/entity/name/admins')).rejects.toThrow('Use "undo identity/');
  for (const path of ['identity/group/name/admins', 'sys/auth/userpass'])
    await expect(rollBack(v, path)).rejects.toThrow('Use "deleted undelete"');
});

it('a write that changes nothing stores no version', async () => {
  const v = await start();
  await v.call('approle.putRole', { ...role, tokenTtlMs: 60_000 });
  const kinds = v.proposals.at(-1)?.writes.map((write) => 'key' in write && kindOfKey(write.key));
  expect(kinds).not.toContain(mountedKind.settingHistory);
});

it('a side effect of another request shows as a version without an author', async () => {
  const v = await start();
  const { id } = await v.call('identity.putEntity', { name: 'ana' });
  await v.call('identity.putGroup', { name: 'ops', memberEntityIds: { items: [id] } });
  await v.call('identity.deleteEntity', { id });
  const changes = [{ field: 'member_entity_ids', after: '[]' }];
  expect((await versionsAt(v, 'identity/group/name/ops')).at(-1)).toMatchObject({
    version: 2,
    writtenBy: '',
    changes,
  });
});

it('without the HSM, the changes of other mounts are listed with a warning', async () => {
  const v = await start();
  await v.call('namespace.mount', {
    path: 'wrapped',
    type: 'kv',
    options: { version: '2' },
    sealWrap: true,
  });
  await v.call('kv.putConfig', { mount: 'wrapped', maxVersions: 3 });
  v.set.hsmAway = true;
  const { versions, warnings } = await v.call('config.listChanges', {});
  expect(versions.map(({ path }) => path)).toContain(ROLE);
  expect(warnings).toEqual([expect.stringContaining('Seal-wrapped')]);
});

it.each(['Group', 'Entity'] as const)(
  'a rule that denies a renamed %s hides its versions under the old name',
  async (what) => {
    const v = await start();
    const base = `identity/${what.toLowerCase()}`;
    const path = `${base}/name/old`;
    const { id } = await v.call(`identity.put${what}`, {
      name: 'old',
      policies: { items: ['hidden'] },
    });
    await v.call(`identity.put${what}ById`, { id, name: 'new' });
    await v.call(`identity.put${what}`, { name: 'old' });
    const byName = allow('sys/config/*', 'read') + allow(`${base}/name/*`, 'read');
    const reader = { token: await v.tokenWith(byName) };
    expect((await v.call('config.history', { path }, reader)).versions).toHaveLength(3);
    for (const denied of [`id/${id}`, 'name/new']) {
      const as = { token: await v.tokenWith(byName + allow(`${base}/${denied}`, 'deny')) };
      expect(await v.call('config.history', { path }, as)).toMatchObject({
        version: 3,
        versions: [{ version: 3 }],
      });
      expect(JSON.stringify(await v.call('config.listChanges', {}, as))).not.toContain('hidden');
      expect(await v.codeOf('config.planRollback', { path, version: 1 }, as)).toBe(
        'config.not-found',
      );
    }
  },
);

it("a history shows that a hook's path has changed, but not the path", async () => {
  const v = await start();
  const secret = { mount: 'secret', path: 'db' };
  await v.call('kv.put', { ...secret, data: json({ password: 'any' }) });
  for (const token of ['first-token', 'second-token'])
    await v.call('kv.putRotation', { ...secret, hookUrl: `https://127.0.0.1:1/${token}` });
  const versions = await versionsAt(v, 'secret/rotation/db');
  expect(versions.at(-1)?.changes).toMatchObject([{ field: 'hook_url' }]);
  expect(JSON.stringify(versions)).not.toContain('-token');
  await expect(rollBack(v, 'secret/rotation/db')).rejects.toThrow('does not hold hook_url');
});

it('check-and-set distinguishes two changes that no write has recorded', async () => {
  const v = await start();
  const ana = await v.call('identity.putEntity', { name: 'ana' });
  const ben = await v.call('identity.putEntity', { name: 'ben' });
  await v.call('identity.putGroup', { name: 'ops', memberEntityIds: { items: [ana.id, ben.id] } });
  const numbers = [2];
  for (const { id } of [ana, ben]) {
    await v.call('identity.deleteEntity', { id });
    numbers.push((await v.call('config.history', { path: 'identity/group/name/ops' })).version);
  }
  const codes = [];
  for (const cas of numbers)
    codes.push(await v.codeOf('identity.putGroupByName', { name: 'ops', cas }));
  expect(codes).toEqual([MISMATCH, MISMATCH, 'ok']);
});
