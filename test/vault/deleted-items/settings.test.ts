import { expect, it, onTestFinished } from 'vitest';
import { startVault, type VaultFixture } from '../../harness/vault.ts';
import { afterJobs, allow, DAY_MS, DENIED, pluginsOf } from './deleted-fixture.ts';

const role = { mount: 'approle', role: 'web' };
const ROLE = 'auth/approle/role/web';

async function start() {
  const v = await startVault({ plugins: pluginsOf('approle', 'scep') });
  onTestFinished(async () => await v[Symbol.asyncDispose]());
  await v.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
  await v.call('approle.putRole', { ...role, tokenPolicies: { items: ['admin'] } });
  const { roleId } = await v.call('approle.getRoleId', role);
  const { secretId } = await v.call('approle.createSecretId', role);
  await v.call('approle.deleteRole', role);
  return { v, roleId, secretId };
}

async function waiting(v: VaultFixture): Promise<string[]> {
  const paths = [];
  for (let from = '', more = true; more && paths.length < 9; more = from !== '') {
    const page = await v.call('deleted.list', { settings: true, limit: 1, from });
    paths.push(...page.items.map(({ path }) => path));
    from = page.next;
  }
  return paths;
}

it('a role returns after its mount with its role id, and its secret ids stay revoked', async () => {
  const { v, roleId, secretId } = await start();
  await v.call('namespace.disableAuth', { path: 'approle' });
  expect(await waiting(v)).toEqual(['auth/approle', ROLE]);
  await expect(v.call('deleted.undelete', { item: ROLE })).rejects.toThrow('Undelete that first');
  await v.call('deleted.undelete', { item: 'auth/approle', as: 'apps' });
  expect(await v.call('deleted.undelete', { item: ROLE })).toMatchObject({
    path: 'auth/apps/role/web',
  });
  expect(await waiting(v)).toEqual([]);
  const mount = 'apps';
  expect(await v.codeOf('approle.login', { mount, roleId, secretId })).not.toBe('ok');
  const fresh = await v.call('approle.createSecretId', { ...role, mount });
  expect(
    (await v.call('approle.login', { mount, roleId, secretId: fresh.secretId })).policies,
  ).toContain('admin');
});

it('programs that do not ask for settings get the list of earlier releases', async () => {
  const { v } = await start();
  expect((await v.call('deleted.list', {})).items).toEqual([]);
});

it("an undelete needs the right to the role's write, with its limits on parameters", async () => {
  const { v } = await start();
  const limited = `path "${ROLE}" { capabilities = ["create"] \n denied_parameters = { token_policies = ["admin"] } }`;
  for (const [rule, code] of [
    [allow(ROLE, 'read', 'delete'), DENIED],
    [limited, DENIED],
    [allow(ROLE, 'create'), 'ok'],
  ]) {
    const token = await v.tokenWith(allow('sys/deleted/undelete', 'update') + rule);
    expect(await v.codeOf('deleted.undelete', { item: ROLE }, { token })).toBe(code);
  }
});

it('an undelete never replaces a newer role of the same name', async () => {
  const { v } = await start();
  await v.call('approle.putRole', role);
  await expect(v.call('deleted.undelete', { item: ROLE })).rejects.toThrow(
    'another one has its name',
  );
  expect(await waiting(v)).toEqual([ROLE]);
});

it('a role that is purged during its undelete stays deleted', async () => {
  const { v } = await start();
  v.set.beforeCommit = async () => void (await v.callOther('deleted.purge', { items: [ROLE] }));
  expect(await v.codeOf('deleted.undelete', { item: ROLE })).toBe('deleted.not-found');
  expect(await v.codeOf('approle.getRole', role)).toBe('approle.not-found');
});

it('a role is purged after the waiting time, and at once without one', async () => {
  const { v } = await start();
  await v.call('deleted.putConfig', { waitingTimeMs: 0 });
  await v.call('token.putRole', { role: 'ci' });
  await v.call('token.deleteRole', { role: 'ci' });
  expect(await waiting(v)).toEqual([ROLE]);
  v.clock.advance(8 * DAY_MS);
  await afterJobs(v, async () => expect(await waiting(v)).toEqual([]));
});

it('a role for devices returns with its challenge', async () => {
  const { v } = await start();
  const devices = { mount: 'scep', name: 'printers' };
  const challenge = 'a long shared challenge';
  await v.call('namespace.enableAuth', { path: 'scep', type: 'scep' });
  await v.call('scep.putRole', { ...devices, authType: 'static-challenge', challenge });
  await v.call('scep.deleteRole', devices);
  await v.call('deleted.undelete', { item: 'auth/scep/role/printers' });
  expect(await v.codeOf('scep.login', { mount: 'scep', challenge })).toBe('ok');
});

it('a group returns with its id, but without the members who have left since', async () => {
  const { v } = await start();
  const items = [];
  for (const name of ['ana', 'ben', 'eve'])
    items.push((await v.call('identity.putEntity', { name })).id);
  const { id } = await v.call('identity.putGroup', {
    name: 'Ops',
    policies: { items: ['ops'] },
    memberEntityIds: { items },
  });
  await v.call('identity.deleteGroup', { id });
  await v.call('identity.putEntity', { name: 'ben', disabled: true });
  await v.call('identity.deleteEntity', { name: 'eve' });
  const { warnings } = await v.call('deleted.undelete', { item: 'identity/group/name/ops' });
  expect(warnings).toEqual([expect.stringContaining('left out: 2')]);
  expect(await v.call('identity.getGroup', { id })).toMatchObject({
    name: 'Ops',
    policies: ['ops'],
    memberEntityIds: [items[0]],
  });
  await v.call('identity.putEntity', { name: 'ben', disabled: false });
  const groupsOf = async (name: string) =>
    (await v.call('identity.getEntity', { name })).directGroupIds;
  expect([await groupsOf('ana'), await groupsOf('ben')]).toEqual([[id], []]);
});

it('an external group returns under a new id, so that only new logins make members', async () => {
  const { v } = await start();
  const { id } = await v.call('identity.putGroup', { name: 'ops', type: 'external' });
  await v.call('identity.deleteGroup', { id });
  const { warnings } = await v.call('deleted.undelete', { item: 'identity/group/name/ops' });
  expect(warnings).toEqual([expect.stringContaining('new id')]);
  expect((await v.call('identity.getGroup', { name: 'ops' })).id).not.toBe(id);
});

async function deleteTiedGroup(v: VaultFixture) {
  const { accessor: mountAccessor } = await v.call('namespace.getAuth', { path: 'approle' });
  const { id } = await v.call('identity.putGroup', { name: 'ops', type: 'external' });
  await v.call('identity.putGroupAlias', { name: 'admins', mountAccessor, canonicalId: id });
  const other = await v.call('identity.putGroup', { name: 'other' });
  await v.call('identity.putGroup', { name: 'staff', memberGroupIds: { items: [id, other.id] } });
  await v.call('identity.deleteGroup', { id });
  return { mountAccessor, otherId: other.id };
}

it('a group returns with its parent and its alias', async () => {
  const { v } = await start();
  const { otherId } = await deleteTiedGroup(v);
  const { warnings } = await v.call('deleted.undelete', { item: 'identity/group/name/ops' });
  expect(warnings).toEqual([expect.stringContaining('new id')]);
  const { id, alias } = await v.call('identity.getGroup', { name: 'ops' });
  expect(alias?.name).toBe('admins');
  const { memberGroupIds } = await v.call('identity.getGroup', { name: 'staff' });
  expect(memberGroupIds.toSorted()).toEqual([id, otherId].sort());
});

it('a group joins no parent that the caller may not change, and then gets no alias', async () => {
  const { v } = await start();
  await deleteTiedGroup(v);
  const token = await v.tokenWith(`
    path "*" { capabilities = ["create", "read", "update", "delete", "list"] }
    path "identity/group/name/staff" { capabilities = ["read"] }`);
  const item = 'identity/group/name/ops';
  expect((await v.call('deleted.undelete', { item }, { token })).warnings).toEqual([
    expect.stringMatching(/no longer a member.*permission-denied/),
    expect.stringContaining('must be created again'),
    expect.stringContaining('new id'),
  ]);
  const { parentGroupIds, alias } = await v.call('identity.getGroup', { name: 'ops' });
  expect([parentGroupIds, alias?.name]).toEqual([[], undefined]);
});

it.each(['MFA rules', 'policies'])(
  'an external group gets no alias while %s name its old id',
  async (naming) => {
    const { v } = await start();
    const { accessor: mountAccessor } = await v.call('namespace.getAuth', { path: 'approle' });
    const { id } = await v.call('identity.putGroup', { name: 'ops', type: 'external' });
    await v.call('identity.putGroupAlias', { name: 'admins', mountAccessor, canonicalId: id });
    const method = await v.call('mfa.putMethod', { issuer: 'Shop' });
    const policy = `path "secret/{{identity.groups.ids.${id}.name}}/*" {
    capabilities = ["update"]
    denied_parameters = { "ttl" = [] }
  }`;
    if (naming === 'policies') await v.call('policy.put', { name: 'ops', policy });
    else await v.call('mfa.putRule', { name: 'ops', methodIds: [method.id], groupIds: [id] });
    await v.call('identity.deleteGroup', { id });
    const { warnings } = await v.call('deleted.undelete', { item: 'identity/group/name/ops' });
    expect(warnings[0]).toContain(`must be created again, after the ${naming}`);
    expect((await v.call('identity.getGroup', { name: 'ops' })).alias?.name).toBeUndefined();
  },
);

it('a group does not take its alias away from the group that has it now', async () => {
  const { v } = await start();
  const { mountAccessor } = await deleteTiedGroup(v);
  const { id } = await v.call('identity.putGroup', { name: 'successor', type: 'external' });
  await v.call('identity.putGroupAlias', { name: 'admins', mountAccessor, canonicalId: id });
  const { warnings } = await v.call('deleted.undelete', { item: 'identity/group/name/ops' });
  expect(warnings[0]).toContain('must be created again');
  expect((await v.call('identity.getGroup', { id })).alias?.name).toBe('admins');
});
