import { describe, expect, test } from 'vitest';
import { type Rewindable, rewindableVault } from './two-states.ts';

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" {\n capabilities = ${JSON.stringify(capabilities.split(' '))}\n ${more}\n}\n`;
const POLICIES = {
  writer: rule('kv/*', 'read create update'),
  blocked: rule('kv/prod/*', 'deny'),
  guard: rule('kv/prod/*', 'read'),
  limited: rule('kv/*', 'create update', 'denied_parameters = { "owner" = [] }'),
  mixed: rule('kv/prod/*', 'deny') + rule('sys/*', 'read'),
  other: rule('other/*', 'read'),
};
const ANA = 'auth/userpass/users/ana';
const TEAM = 'identity/group/name/team';
const putPolicy = (v: Rewindable, name: string, policy: string) =>
  v.write(`sys/policies/acl/${name}`, { policy });

async function staffedVault(...mounts: string[]) {
  const v = await rewindableVault('auth/userpass', ...mounts);
  for (const [name, policy] of Object.entries(POLICIES)) await putPolicy(v, name, policy);
  await v.write(ANA, { password: 'a password', token_policies: ['writer'] });
  const logIn = () => v.write('auth/userpass/login/ana', { password: 'a password' });
  const id: string = (await logIn()).entity_id;
  const { accessor } = await v.ask('GET sys/auth/userpass');
  return { ...v, logIn, id, entity: `identity/entity/id/${id}`, accessor };
}
type Staffed = Awaited<ReturnType<typeof staffedVault>>;

/** @returns what the report names as access that may reopen. */
async function restoreAndCarry(v: Rewindable): Promise<readonly string[]> {
  await v.restore();
  await v.carry();
  expect(await v.differences({ sourceKnows: () => true })).toEqual([]);
  const group = (await v.remainder()).find(({ meaning }) => meaning === 'reopened');
  return group?.items.map(({ what }) => what).sort() ?? [];
}

async function externalGroup(v: Staffed, group: string, policies: string[]) {
  const { id } = await v.write(`identity/group/name/${group}`, { type: 'external', policies });
  const read = async () => (await v.ask(`GET identity/group/id/${id}`)).alias;
  return {
    id,
    alias: async () => (await read())?.name,
    async setAlias(name: string) {
      const alias = (await read())?.id;
      const body = { name, mount_accessor: v.accessor, canonical_id: id };
      await v.write(`identity/group-alias${alias ? `/id/${alias}` : ''}`, body);
    },
  };
}

test.each(['renamed', 'added'])('the %s alias of a denying group is carried', async (event) => {
  await using v = await staffedVault();
  const group = await externalGroup(v, 'outsiders', ['blocked']);
  if (event === 'renamed') await group.setAlias('ext');
  await v.save();
  await group.setAlias('vendors');
  expect(await restoreAndCarry(v)).toEqual([]);
  expect(await group.alias()).toBe('vendors');
  const lookup = { alias_name: 'vendors', alias_mount_accessor: v.accessor };
  expect((await v.write('identity/lookup/group', lookup)).id).toBe(group.id);
});

test('two denying groups that have swapped their aliases stay so', async () => {
  await using v = await staffedVault();
  const first = await externalGroup(v, 'first', ['blocked']);
  const second = await externalGroup(v, 'second', ['blocked']);
  await first.setAlias('a');
  await second.setAlias('b');
  await v.save();
  await first.setAlias('c');
  await second.setAlias('a');
  await first.setAlias('b');
  await restoreAndCarry(v);
  expect([await first.alias(), await second.alias()]).toEqual(['b', 'a']);
});

test('a policy or group that both denies and grants keeps its new holders', async () => {
  await using v = await staffedVault();
  const { id } = await v.write(TEAM, { policies: ['blocked', 'other'] });
  await v.save();
  await v.write(TEAM, { member_entity_ids: [v.id] });
  await v.write(v.entity, { policies: ['mixed'] });
  expect(await restoreAndCarry(v)).toEqual([]);
  expect(await v.ask(`GET ${v.entity}`)).toMatchObject({ group_ids: [id], policies: ['mixed'] });
});

const attachments: Readonly<Record<string, (v: Staffed, policy: string) => Promise<unknown>>> = {
  user: (v, policy) => v.write(ANA, { token_policies: ['writer', policy] }),
  entity: (v, policy) => v.write(v.entity, { policies: [policy] }),
  group: (v, policy) => v.write(TEAM, { policies: [policy] }),
};

test.each(Object.entries(attachments))(
  'a policy that may grant and restrict is taken from its %s, and named',
  async (noun, attach) => {
    await using v = await staffedVault();
    await v.write(TEAM, { member_entity_ids: [v.id] });
    await v.save();
    for (const policy of ['guard', 'limited', 'other']) {
      await attach(v, policy);
      const named = (await restoreAndCarry(v)).map((what) => what.split(' ')[0]);
      expect([policy, named]).toEqual([policy, policy === 'other' ? [] : [noun]]);
      expect((await v.logIn()).policies).toEqual(['default', 'writer']);
    }
  },
);

test('a user keeps an added denying policy, but no other that came with it', async () => {
  await using v = await staffedVault();
  await v.save();
  await v.write(ANA, { token_policies: ['blocked', 'other', 'writer'] });
  await restoreAndCarry(v);
  expect((await v.logIn()).policies).toEqual(['blocked', 'default', 'writer']);
});

test.each([
  ['kv/prod/*', 'read', true],
  ['kv/+/db', 'read', true],
  ['kv/prod/*', 'read create update delete', false],
  ['kv/*', 'list', false],
])(
  'an added rule for %s with %s may hide that of another policy: %s',
  async (path, rights, hides) => {
    await using v = await staffedVault();
    await v.save();
    await putPolicy(v, 'other', POLICIES.other + rule(path, rights));
    await putPolicy(v, 'new', rule(path, rights));
    const named = hides ? ['policy new, created', 'policy other, changed'] : [];
    expect(await restoreAndCarry(v)).toEqual(named);
  },
);

test.each([
  ['ldap/groups', 'policies'],
  ['ldap/users', 'policies'],
  ['github/map/teams', 'value'],
  ['github/map/users', 'value'],
])('a new mapping in %s stays with only its denying policies', async (folder, field) => {
  await using v = await staffedVault('auth/ldap', 'auth/github');
  await v.save();
  const groups = folder === 'ldap/users' && { groups: 'admins' };
  await v.write(`auth/${folder}/contractors`, { [field]: 'blocked,other', ...groups });
  await v.write(`auth/${folder}/intruders`, { [field]: 'other' });
  await v.write('auth/userpass/users/bo', { password: 'a password', token_policies: 'blocked' });
  expect(await restoreAndCarry(v)).toHaveLength(groups ? 1 : 0);
  const mapping = await v.ask(`GET auth/${folder}/contractors`);
  expect([String(mapping[field]), mapping.groups ?? '']).toEqual(['blocked', '']);
  expect((await v.ask(`GET auth/${folder}?list=true`)).keys).toEqual(['contractors']);
  expect((await v.send('GET auth/userpass/users/bo')).status).toBe(404);
});

test('changed and removed metadata of aliases and groups stays so, and added metadata goes back', async () => {
  await using v = await staffedVault();
  const alias = `identity/entity-alias/id/${(await v.ask(`GET ${v.entity}`)).aliases[0].id}`;
  const write = async (metadata: object) => {
    await v.write(alias, { custom_metadata: metadata });
    await v.write(TEAM, { metadata });
  };
  await v.write(ANA, { token_type: 'batch' });
  const headers = { 'x-vault-token': (await v.logIn()).client_token };
  await write({ stage: 'prod', project: 'shop' });
  await v.save();
  await write({ stage: 'test', floor: '3' });
  await restoreAndCarry(v);
  expect((await v.ask(`GET ${alias}`)).custom_metadata).toEqual({ stage: 'test' });
  expect((await v.ask(`GET ${TEAM}`)).metadata).toEqual({ stage: 'test' });
  expect((await v.send('GET auth/token/lookup-self', undefined, headers)).status).toBe(200);
});

test('a new alias of an entity that a policy may restrict is named', async () => {
  await using v = await staffedVault('auth/ldap');
  const { accessor } = await v.ask('GET sys/auth/ldap');
  for (const policy of ['other', 'guard']) {
    await v.write(v.entity, { name: 'ana', policies: [policy] });
    await v.save();
    const alias = { name: 'ana', mount_accessor: accessor, canonical_id: v.id };
    await v.write('identity/entity-alias', alias);
    expect(await restoreAndCarry(v)).toEqual(policy === 'other' ? [] : ['entity ana, changed']);
  }
});

describe.each(['blocked', 'guard', 'other'])("a tenant's group with the policy %s", (policy) => {
  const named = (...names: string[]) => (policy === 'other' ? [] : names);

  /** The root has the group "team". Each tenant has the root's policies. */
  async function tenants() {
    const v = await staffedVault();
    await v.write('sys/namespaces/shop');
    await v.write('shop/sys/namespaces/eu');
    for (const tenant of ['shop', 'shop/eu'])
      for (const [name, text] of Object.entries(POLICIES))
        await v.write(`${tenant}/sys/policies/acl/${name}`, { policy: text });
    await v.write(v.entity, { name: 'ana' });
    const team: string = (await v.write(TEAM)).id;
    const restrict = (tenant: string, members: object) =>
      v.write(`${tenant}/identity/group/name/guests`, { policies: [policy], ...members });
    return { ...v, team, restrict };
  }

  test("names the new member of a parent's group that it contains", async () => {
    await using v = await tenants();
    const { id } = await v.write('identity/group/name/all', { member_group_ids: [v.team] });
    await v.restrict('shop', { member_group_ids: [id] });
    await v.save();
    await v.write(TEAM, { member_entity_ids: [v.id] });
    expect(await restoreAndCarry(v)).toEqual(named('entity ana, changed'));
    // A tenant must not decide who stays in a group of its parent.
    expect((await v.ask(`GET ${v.entity}`)).group_ids).toEqual([]);
  });

  test('names a membership that reaches it through a namespace in between', async () => {
    await using v = await tenants();
    const { id } = await v.write(`shop/${TEAM}`, { member_group_ids: [v.team] });
    await v.restrict('shop/eu', { member_group_ids: [id] });
    await v.save();
    await v.write(TEAM, { member_entity_ids: [v.id] });
    await v.write(`shop/${TEAM}`, { member_entity_ids: [v.id] });
    expect(await restoreAndCarry(v)).toEqual(
      named('entity ana, changed', 'group team, changed (in namespace shop)'),
    );
  });

  test('names a new entity that it contains', async () => {
    await using v = await tenants();
    await v.restrict('shop', {});
    await v.save();
    const { id } = await v.write('identity/entity', { name: 'bo' });
    await v.restrict('shop', { member_entity_ids: [id] });
    const entities = (await restoreAndCarry(v)).filter((what) => what.startsWith('entity'));
    expect(entities).toEqual(named('entity bo, created'));
  });
});
