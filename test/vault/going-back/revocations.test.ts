import { expect, test } from 'vitest';
import { type Rewindable, rewindableVault } from './two-states.ts';

const rule = (path: string, ...capabilities: string[]) =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities)} }\n`;
const READER = rule('kv/*', 'read');
const ANA = 'auth/userpass/users/ana';
const TEAM = 'identity/group/name/team';
const logIn = (v: Rewindable, name = 'ana') =>
  v.send(`POST auth/userpass/login/${name}`, { password: 'first password' });
const putPolicy = (v: Rewindable, name: string, policy: string) =>
  v.write(`sys/policies/acl/${name}`, { policy });

/** Ana may read a secret, because her team is in a group with the policy "reader". */
async function staffedVault() {
  const v = await rewindableVault('kv', 'auth/userpass');
  await v.write('kv/db', { password: 'p' });
  await putPolicy(v, 'reader', READER);
  await v.write(ANA, { password: 'first password' });
  const entity: string = (await logIn(v)).json.auth.entity_id;
  const team = await v.write(TEAM, { member_entity_ids: [entity] });
  await v.write('identity/group/name/all', { member_group_ids: [team.id], policies: ['reader'] });
  await v.save();
  return { ...v, entity };
}

async function mayRead(v: Rewindable): Promise<boolean> {
  const token = (await logIn(v)).json.auth?.client_token ?? '';
  return (await v.send('GET kv/db', undefined, { 'x-vault-token': token })).status === 200;
}

const revocations: Readonly<Record<string, (v: Rewindable, entity: string) => Promise<unknown>>> = {
  'a deleted user': (v) => v.ask(`DELETE ${ANA}`),
  'a changed password': (v) => v.write(`${ANA}/password`, { password: 'second password' }),
  'a disabled auth method': (v) => v.ask('DELETE sys/auth/userpass'),
  'a disabled entity': (v, id) => v.write(`identity/entity/id/${id}`, { disabled: true }),
  'a deleted entity': (v, id) => v.ask(`DELETE identity/entity/id/${id}`),
  'a removed member': (v) => v.write(TEAM, { member_entity_ids: [] }),
  'a removed subgroup': (v) => v.write('identity/group/name/all', { member_group_ids: [] }),
  'a deleted group': (v) => v.ask(`DELETE ${TEAM}`),
  'a deleted policy': (v) => v.ask('DELETE sys/policies/acl/reader'),
  'a more specific rule': (v) => putPolicy(v, 'reader', READER + rule('kv/db', 'list')),
  async 'a deleted alias'(v, id) {
    await v.ask(
      `DELETE identity/entity-alias/id/${(await v.ask(`GET identity/entity/id/${id}`)).aliases[0].id}`,
    );
  },
  async 'a new policy that denies'(v) {
    await putPolicy(v, 'blocked', rule('kv/*', 'deny'));
    await v.write(ANA, { token_policies: ['blocked'] });
  },
  async 'a new group that denies'(v, id) {
    await putPolicy(v, 'blocked', rule('kv/*', 'deny'));
    await v.write('identity/group/name/leavers', {
      member_entity_ids: [id],
      policies: ['blocked'],
    });
  },
  async 'a required second factor'(v, entity_id) {
    const { method_id } = await v.write('identity/mfa/method/totp', { issuer: 'Bank' });
    await v.write('identity/mfa/method/totp/admin-generate', { method_id, entity_id });
    await v.write('identity/mfa/login-enforcement/all', {
      mfa_method_ids: [method_id],
      auth_method_types: ['userpass'],
    });
  },
};

test.each(Object.entries(revocations))('%s is carried forward', async (_, revoke) => {
  await using v = await staffedVault();
  await revoke(v, v.entity);
  await v.restore();
  expect(await mayRead(v)).toBe(true);
  await v.carry();
  expect(await v.differences({ sourceKnows: () => true })).toEqual([]);
  expect(await mayRead(v)).toBe(false);
});

test('rights that were added go back, and those from after the restore stay', async () => {
  await using v = await staffedVault();
  await putPolicy(v, 'reader', rule('kv/*', 'read', 'update') + rule('other/*', 'read'));
  await v.write(ANA, { token_policies: ['reader'] });
  await v.write(TEAM, { policies: ['reader'] });
  await v.write('auth/userpass/users/bo', { password: 'first password' });
  await v.restore();
  await v.write('auth/userpass/users/cy', { password: 'first password' });
  await logIn(v, 'cy');
  await v.write('sys/auth/approle', { type: 'approle' });
  expect(await v.differences()).toEqual([]);
});

test('a person who first logged in after the snapshot stays disabled', async () => {
  await using v = await rewindableVault('auth/userpass');
  await v.write(ANA, { password: 'first password' });
  await v.save();
  await v.write(`identity/entity/id/${(await logIn(v)).json.auth.entity_id}`, { disabled: true });
  await v.restore();
  await v.carry();
  expect((await logIn(v)).status).toBe(400);
});

test('a batch token stays revoked if its auth method was deleted and undeleted', async () => {
  await using v = await staffedVault();
  await v.write(ANA, { token_type: 'batch' });
  const headers = { 'x-vault-token': (await logIn(v)).json.auth.client_token };
  await v.save();
  await v.ask('DELETE sys/auth/userpass');
  await v.fixture.call('deleted.undelete', { item: 'auth/userpass' });
  await v.restore();
  await v.ask('GET kv/db', undefined, headers);
  await v.carry();
  expect((await v.send('GET kv/db', undefined, headers)).status).toBe(403);
  expect(await mayRead(v)).toBe(true);
});

test('a lock, a used code and a shorter outage rule are carried forward', async () => {
  await using v = await rewindableVault('totp');
  await v.write('sys/namespaces/shop');
  await v.write('totp/keys/bank', { generate: true, issuer: 'Bank', account_name: 'ana' });
  await v.write('sys/config/consistency', { outage: '72h' });
  await v.save();
  await v.write('sys/namespaces/api-lock/lock/shop');
  const { code } = await v.ask('GET totp/code/bank');
  await v.write('totp/code/bank', { code });
  await v.write('sys/config/consistency', { outage: '1h' });
  const tightened = await v.ask('GET sys/config/consistency');
  await v.restore();
  expect(await v.carry()).toEqual([
    'revocation: TOTP key bank, a code used',
    'revocation: consistency rule, tightened',
    'revocation: namespace shop, locked',
  ]);
  expect(await v.ask('GET sys/config/consistency')).toEqual(tightened);
  expect((await v.send('POST totp/code/bank', { code })).status).toBe(400);
  expect((await v.send('GET shop/sys/mounts')).status).toBe(503);
});

test('a removed member who joins another group after the restore stays only in that one', async () => {
  await using v = await staffedVault();
  await v.write(TEAM, { member_entity_ids: [] });
  await v.restore();
  const { id } = await v.write('identity/group/name/choir', { member_entity_ids: [v.entity] });
  await v.carry();
  expect((await v.ask(`GET identity/entity/id/${v.entity}`)).group_ids).toEqual([id]);
});

test.each([
  ['sys/mounts/kv/tune', 'max_lease_ttl'],
  ['sys/auth/token/tune', 'default_lease_ttl'],
  ['sys/quotas/rate-limit/all', 'rate'],
  ['sys/quotas/lease-count/default', 'max_leases'],
])('at %s, a raised %s goes back, and a lowered one is carried', async (path, field) => {
  await using v = await rewindableVault('kv');
  await v.write(path, { [field]: 2000 });
  await v.save();
  await v.write(path, { [field]: 3000 });
  await v.restore();
  expect(await v.differences()).toEqual([]);
  await v.write(path, { [field]: 1000 });
  await v.restore();
  expect(await v.carry()).toHaveLength(1);
  expect((await v.ask(`GET ${path}`))[field]).toBe(1000);
});

test.each(['member_entity_ids', 'member_group_ids'])(
  "the removal of a parent's id from the %s of a tenant's group is carried",
  async (list) => {
    await using v = await staffedVault();
    await v.write('sys/namespaces/shop', {});
    await v.write('shop/sys/policies/acl/reader', { policy: rule('sys/mounts', 'read') });
    const id = list === 'member_entity_ids' ? v.entity : (await v.ask(`GET ${TEAM}`)).id;
    await v.write(`shop/${TEAM}`, { [list]: [id], policies: ['reader'] });
    const status = async () => {
      const token = (await logIn(v)).json.auth.client_token;
      return (await v.send('GET shop/sys/mounts', undefined, { 'x-vault-token': token })).status;
    };
    await v.save();
    await v.write(`shop/${TEAM}`, { [list]: [] });
    await v.restore();
    expect(await status()).toBe(200);
    await v.carry();
    expect(await status()).toBe(403);
  },
);
