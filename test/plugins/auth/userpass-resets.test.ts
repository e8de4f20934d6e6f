import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';

let http: HttpVault;
let count = 0;
let user: string;
let entityId: string;

const post = (path: string, body: object, token = http.vault.rootToken) =>
  http.ask(`POST /v1/${path}`, body, { 'x-vault-token': token });
const start = (token?: string, password = 'temporary') =>
  post(`auth/userpass/users/${user.toUpperCase()}/reset`, { password }, token);
const finish = (password = 'temporary', chosen = 'new') =>
  post(`auth/userpass/reset/${user}`, { password, new_password: chosen }, '');
const login = (password: string) => post(`auth/userpass/login/${user}`, { password }, '');
const rule = (path: string, capability: string, more = '') =>
  `path "auth/userpass/users/${path}" { capabilities = ["${capability}"] ${more} }\n`;

/** Requires a second factor of the user. Returns a function that sends its code for a waiting login. */
async function requireFactor() {
  const { method_id: id } = (await post('identity/mfa/method/totp', { issuer: 'Us' })).json.data;
  const owner = { method_id: id, entity_id: entityId };
  const { url } = (await post('identity/mfa/method/totp/admin-generate', owner)).json.data;
  await post(`identity/mfa/login-enforcement/${user}`, {
    mfa_method_ids: [id],
    identity_entity_ids: [entityId],
  });
  return ({ json }: Awaited<ReturnType<typeof post>>) =>
    post('sys/mfa/validate', {
      mfa_request_id: json.auth.mfa_requirement.mfa_request_id,
      mfa_payload: { [id]: [codeAt(keyIn(url), http.vault.clock.wallMs())] },
    });
}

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

it('a reset works once', async () => {
  await start();
  expect((await login('temporary')).status).toBe(400);
  expect((await finish('old')).status).toBe(400);
  expect((await finish()).json.auth.entity_id).toBe(entityId);
  expect((await finish()).status).toBe(400);
  expect((await login('old')).status).toBe(400);
  expect((await login('new')).status).toBe(200);
  expect(JSON.stringify(http.vault.audit)).not.toMatch(/"temporary"|"new"/);
});

const cancellations: [string, () => unknown][] = [
  ['a login with the old password', async () => expect((await login('old')).status).toBe(200)],
  ['it was cancelled', () => http.ask(`DELETE /v1/auth/userpass/users/${user}/reset`)],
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
];

it.each(cancellations)('a reset changes nothing after %s', async (_, cancel) => {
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

it('a reset ends when its issuer leaves the group that allowed it, but not when they gain a policy', async () => {
  await post('sys/policies/acl/desk', { policy: rule('+/password', 'update') });
  await post('auth/userpass/users/helper', { password: 'ink' });
  const { auth } = (await post('auth/userpass/login/helper', { password: 'ink' }, '')).json;
  await post('identity/group/name/desk', { policies: 'desk', member_entity_ids: auth.entity_id });
  await start(auth.client_token);
  await post(`identity/entity/id/${auth.entity_id}`, { policies: 'more' });
  expect((await finish()).status).toBe(200);
  expect((await start(auth.client_token)).status).toBe(204);
  await post('identity/group/name/desk', { member_entity_ids: [] });
  expect((await finish()).status).toBe(400);
});

it('a reset changes the password only with the second factor, to the one of that login', async () => {
  const validate = await requireFactor();
  await start();
  const waiting = await finish();
  expect((await finish('temporary', 'stolen')).json.auth.client_token).toBe('');
  for (const password of ['new', 'stolen']) expect((await login(password)).status).toBe(400);
  expect((await validate(waiting)).json.auth.entity_id).toBe(entityId);
  expect((await finish()).status).toBe(400);
  expect((await login('new')).status).toBe(200);
  for (const password of ['old', 'stolen']) expect((await login(password)).status).toBe(400);
});

it.each(cancellations)(
  'a reset that waits for its second factor fails after %s',
  async (_, cancel) => {
    const validate = await requireFactor();
    await start();
    const waiting = await finish();
    await cancel();
    expect((await validate(waiting)).status).toBe(403);
    await post(`identity/entity/id/${entityId}`, { disabled: false });
    expect((await login('new')).status).toBe(400);
  },
);

it('a pending reset is shown until it expires, but not in the settings of its user', async () => {
  const read = async (more = '') =>
    (await http.ask(`GET /v1/auth/userpass/users/${user}${more}`)).json.data;
  const expiry = async () =>
    (await http.vault.call('userpass.getReset', { mount: 'userpass', user })).expiresAtMs;
  const before = await read();
  await start();
  expect(await expiry()).toBe(http.vault.clock.wallMs() + 3 * 86_400_000);
  expect(Object.keys(await read('/reset'))).toHaveLength(2);
  expect(await read()).toEqual(before);
  http.vault.clock.advance(3 * 86_400_000);
  expect(await expiry()).toBe(0);
});

it("a person's second factors are shown only to those who may read the entity", async () => {
  await requireFactor();
  await post(`identity/entity/id/${entityId}`, { name: `Org/${user}` });
  const read = async (denied: string) => {
    const token = await http.vault.tokenWith(`path "identity/*" { capabilities = ["read"] }
      path "identity/entity/${denied}" { capabilities = ["deny"] }`);
    const line = `GET /v1/identity/entity/id/${entityId}/mfa`;
    return await http.ask(line, undefined, { 'x-vault-token': token });
  };
  expect((await read('name/another')).json.data.methods).toContainEqual(
    expect.objectContaining({ has_key: true, is_needed: true }),
  );
  for (const denied of [`id/${entityId}`, `name/org/${user}`, 'name/+'])
    expect([denied, (await read(denied)).status]).toEqual([denied, 403]);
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

it('the path of a reset does not reveal which other auth methods exist', async () => {
  await post('sys/auth/programs', { type: 'approle' });
  const at = async (mount: string) =>
    (await post(`auth/${mount}/reset/ana`, { password: 'a', new_password: 'b' }, '')).text;
  expect(await at('programs')).toBe(await at('absent'));
});
