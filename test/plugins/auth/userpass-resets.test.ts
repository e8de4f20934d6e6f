import { hashSync } from 'bcryptjs';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';

let http: HttpVault;
let count = 0;
let user: string;
let entityId: string;

const post = (path: string, body: object, token = http.vault.rootToken) =>
  http.ask(`POST /v1/${path}`, body, { 'x-vault-token': token });
const start = (token?: string, password = 'temporary') =>
  post(`auth/userpass/users/${user.toUpperCase()}/reset`, { password }, token);
const finish = (password = 'temporary') =>
  post(`auth/userpass/reset/${user}`, { password, new_password: 'new' }, '');
const login = (password: string) => post(`auth/userpass/login/${user}`, { password }, '');
const rule = (path: string, capability: string, more = '') =>
  `path "auth/userpass/users/${path}" { capabilities = ["${capability}"] ${more} }\n`;

beforeAll(async () => {
  http = await startHttpVault([userpass(), approle()]);
  await post('sys/auth/userpass', { type: 'userpass' });
});
beforeEach(async () => {
  // Failed logins of one address are limited by time.
  http.vault.clock.advance(3_600_000);
  user = `ana${count++}`;
  await post(`auth/userpass/users/${user}`, { password: 'old' });
  entityId = (await login('old')).json.auth.entity_id;
});
afterAll(() => http[Symbol.asyncDispose]());

it('a reset works once, and the old password lasts until then', async () => {
  await start();
  expect((await login('old')).status).toBe(200);
  expect((await login('temporary')).status).toBe(400);
  expect((await finish('old')).status).toBe(400);
  expect((await finish()).json.auth.entity_id).toBe(entityId);
  expect((await finish()).status).toBe(400);
  expect((await login('old')).status).toBe(400);
  expect((await login('new')).status).toBe(200);
  expect(JSON.stringify(http.vault.audit)).not.toMatch(/"temporary"|"new"/);
});

it.each<[string, () => unknown]>([
  ['three days', () => http.vault.clock.advance(3 * 86_400_000)],
  ['another reset', () => start(undefined, 'later')],
  [
    'a change of the password',
    () => post(`auth/userpass/users/${user}/password`, { password: 'x' }),
  ],
  ['the entity was disabled', () => post(`identity/entity/id/${entityId}`, { disabled: true })],
  [
    'the user was created again',
    async () => {
      await http.ask(`DELETE /v1/auth/userpass/users/${user}`);
      await post(`auth/userpass/users/${user}`, { password: 'old' });
    },
  ],
])('a reset changes nothing after %s', async (_, cancel) => {
  expect((await start()).status).toBe(204);
  await cancel();
  expect((await finish()).status).toBe(400);
  await post(`identity/entity/id/${entityId}`, { disabled: false });
  expect((await login('new')).status).toBe(400);
});

it('a reset ends when its issuer is offboarded', async () => {
  await post('sys/policies/acl/desk', { policy: rule('+/password', 'update') });
  await post('auth/userpass/users/desk', { password: 'ink', token_policies: 'desk' });
  const { auth } = (await post('auth/userpass/login/desk', { password: 'ink' }, '')).json;
  expect((await start(auth.client_token)).status).toBe(204);
  expect((await post(`sys/leavers/${auth.entity_id}`, {})).status).toBe(200);
  expect((await finish()).status).toBe(400);
});

it('a reset gives no token without the second factor, and leaves its key alone', async () => {
  const { method_id: id } = (await post('identity/mfa/method/totp', { issuer: 'Us' })).json.data;
  await post('identity/mfa/method/totp/admin-generate', { method_id: id, entity_id: entityId });
  await post('identity/mfa/login-enforcement/one', {
    mfa_method_ids: [id],
    identity_entity_ids: [entityId],
  });
  await start();
  expect((await finish()).json.auth).toMatchObject({
    client_token: '',
    mfa_requirement: { mfa_request_id: expect.any(String) },
  });
  const { methods } = await http.vault.call('mfa.listOfEntity', { id: entityId });
  expect(methods).toMatchObject([{ id, hasKey: true, isNeeded: true }]);
});

it('only somebody who may set a password can start its reset', async () => {
  const all = rule('*', 'update');
  for (const policy of [
    rule(`${user}/reset`, 'update'),
    all + rule(`${user}/password`, 'deny'),
    all + rule(`${user}/password`, 'read'),
    all + rule(`${user}/password`, 'update', 'denied_parameters = { password = [] }'),
  ])
    expect([policy, (await start(await http.vault.tokenWith(policy))).status]).toEqual([
      policy,
      403,
    ]);
});

it('a reset survives the login that replaces an imported hash', async () => {
  await post(`auth/userpass/users/${user}`, { password_hash: hashSync('imported', 5) });
  await start();
  expect((await login('imported')).status).toBe(200);
  expect((await finish()).status).toBe(200);
});

it('the path of a reset does not reveal which other auth methods exist', async () => {
  await post('sys/auth/programs', { type: 'approle' });
  const at = async (mount: string) =>
    (await post(`auth/${mount}/reset/ana`, { password: 'a', new_password: 'b' }, '')).text;
  expect(await at('programs')).toBe(await at('absent'));
});
