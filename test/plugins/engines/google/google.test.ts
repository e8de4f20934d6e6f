import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { googleKeyIn, googleToken } from '../../../../src/outbound/google/index.ts';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import { bindingsIn } from '../../../../src/plugins/engines/google/bindings.ts';
import { googleEngine } from '../../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../../../api/http/http-vault.ts';
import { type FaultyFront, startFaultyFront } from '../../../harness/servers/faulty-front.ts';
import { type GoogleIam, startGoogleIam } from '../../../harness/servers/google-iam.ts';
import { twoStates } from '../../../vault/going-back/two-states.ts';

let google: GoogleIam;
let front: FaultyFront;
let http: HttpVault;
let credentials: string;

const VAULT = 'vault@shop.iam.gserviceaccount.com';
const DEPLOY = 'deploy@shop.iam.gserviceaccount.com';
const clock = {
  ...systemClock,
  after: (_: number, done: () => void) => systemClock.after(0, done),
};
const post = async (path: string, body: object = {}) => {
  const answer = await http.ask(`POST /v1/gcp/${path}`, body);
  if (answer.status >= 300) throw new Error(answer.text);
  return answer.json;
};
const errorOf = async (line: string, body?: object) => {
  const { status, json } = await http.ask(line, body);
  return `${status} ${String(json?.errors)}`;
};
const keysOf = (email: string) => [...(google.accounts.get(email)?.keys() ?? [])];
const untilDone = async (isDone: () => boolean) => {
  await expect.poll(() => (http.vault.clock.advance(60_000), isDone())).toBe(true);
};
const tokenWith = async (file: string) =>
  (await googleToken(googleKeyIn(file), ['scope'], { reach: anywhere, nowMs: Date.now() })).token;

beforeAll(async () => {
  google = await startGoogleIam();
  front = await startFaultyFront(google.url);
  credentials = google.addAccount(VAULT, `${front.url}/token`);
  google.addAccount(DEPLOY, `${front.url}/token`);
  google.accounts.get(DEPLOY)?.clear();
  http = await startHttpVault([googleEngine({ clock, environment: {} })]);
  http.vault.clock.nowMs = Date.now();
  http.vault.vault.start();
  await http.ask('POST /v1/sys/mounts/gcp', { type: 'gcp' });
  const services = ['iam', 'iamcredentials', 'cloudresourcemanager', 'pubsub', 'storage'];
  const custom_endpoint = Object.fromEntries(services.map((one) => [one, front.url]));
  await post('config', { credentials, custom_endpoint, ttl: '1h', max_ttl: '2h' });
});
afterAll(async () => {
  await http?.[Symbol.asyncDispose]();
  await front?.[Symbol.asyncDispose]();
  await google?.[Symbol.asyncDispose]();
});
afterEach(() => {
  front.fault = () => undefined;
  front.requests.length = 0;
});

it('an impersonated account issues tokens, and the vault has no key for it', async () => {
  const scopes = ['https://www.googleapis.com/auth/bigquery'];
  const account = { service_account_email: DEPLOY, token_scopes: scopes, ttl: '10m' };
  await post('impersonated-account/deploy', account);
  expect((await http.ask('GET /v1/gcp/impersonated-account/deploy')).json.data).toMatchObject({
    ...account,
    ttl: 600,
  });
  const { data, lease_duration } = (await http.ask('GET /v1/gcp/impersonated-account/deploy/token'))
    .json;
  expect(data).toMatchObject({ token: `of-${DEPLOY} ${scopes[0]}`, token_ttl: 600 });
  expect(Math.abs(data.expires_at_seconds - Date.now() / 1000 - 600)).toBeLessThan(60);
  expect(lease_duration).toBe(600);
  expect(keysOf(DEPLOY)).toEqual([]);
  const { json } = await http.ask('LIST /v1/gcp/impersonated-accounts');
  expect(json.data.keys).toEqual(['deploy']);
});

it('a key works as soon as it is returned, although Google takes a while to accept it, and ends with its lease', async () => {
  const account = { service_account_email: DEPLOY, secret_type: 'service_account_key' };
  await post('static-account/deploy', account);
  // The first try reaches a server that knows the key already.
  let unknown = 6;
  front.fault = ({ path, body }) =>
    path === '/token' &&
    body.includes('assertion') &&
    keysOf(DEPLOY).length > 0 &&
    unknown-- < 6 &&
    unknown >= 0
      ? { kind: 'answer', status: 400, body: '{"error":"invalid_grant"}' }
      : undefined;
  const { data, lease_id, renewable } = await post('static-account/deploy/key', { ttl: '30m' });
  expect(unknown).toBeLessThan(0);
  expect(renewable).toBe(true);
  const file = Buffer.from(data.private_key_data, 'base64').toString();
  expect(JSON.parse(file)).toMatchObject({ type: 'service_account', client_id: '1234567890' });
  expect(await tokenWith(file)).toBe(`of-${DEPLOY}`);
  // Google never sees the private key, and the vault doesn't log it.
  const { private_key } = JSON.parse(file);
  const [, line = ''] = private_key.split('\n');
  expect(JSON.stringify([front.requests, http.vault.audit])).not.toContain(line);
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
  expect(keysOf(DEPLOY)).toEqual([]);
});

it('a renewal follows the current limits, and fails once the role is deleted', async () => {
  await post('static-account/brief', {
    service_account_email: DEPLOY,
    secret_type: 'service_account_key',
  });
  const { lease_id } = (await http.ask('GET /v1/gcp/static-account/brief/key')).json;
  const renew = () => http.ask('PUT /v1/sys/leases/renew', { lease_id, increment: '700h' });
  await http.ask('POST /v1/sys/mounts/gcp/tune', { max_lease_ttl: '30m' });
  expect((await renew()).json.lease_duration).toBeLessThanOrEqual(1800);
  await http.ask('POST /v1/sys/mounts/gcp/tune', { max_lease_ttl: '768h' });
  await http.ask('DELETE /v1/gcp/static-account/brief');
  expect((await renew()).status).toBe(400);
  await http.ask('PUT /v1/sys/leases/revoke', { lease_id });
});

it('a key whose id got lost is found by its certificate, and deleted', async () => {
  await post('static-account/lost', {
    service_account_email: DEPLOY,
    secret_type: 'service_account_key',
  });
  front.fault = ({ path }) => (path.endsWith(':upload') ? { kind: 'half' } : undefined);
  expect(await errorOf('GET /v1/gcp/static-account/lost/key')).toMatch(/^500 /);
  front.fault = () => undefined;
  await untilDone(() => keysOf(DEPLOY).length === 0);
});

it('the key of the vault itself is replaced, and the old one ends when the new one works', async () => {
  const [before] = keysOf(VAULT);
  const { data } = await post('config/rotate-root');
  expect(keysOf(VAULT)).toEqual([data.private_key_id]);
  expect(data.private_key_id).not.toBe(before);
  await expect(tokenWith(credentials.replace('"shop"', '"other"'))).rejects.toThrow(
    'invalid_grant',
  );
  const { text } = await http.ask('GET /v1/gcp/config');
  expect(text).not.toContain('PRIVATE');
});

it('the rotated root credential is carried forward after a restore', async () => {
  using states = twoStates(http.vault);
  await states.save();
  await post('config/rotate-root');
  await states.restore();
  expect(await states.refused()).toContain('gcp/config');
  expect(await states.carry()).toContain('mirror: root credential, changed');
  expect(await states.refused()).not.toContain('gcp/config');
});

const TOPIC = '//pubsub.googleapis.com/projects/shop/topics/orders';
const OTHERS = [
  { role: 'roles/pubsub.publisher', members: ['user:ada@example.com'], condition: { title: 'x' } },
  { role: 'roles/viewer', members: ['user:ada@example.com'] },
];
const bindings = `resource "${TOPIC}" { roles = ["roles/pubsub.publisher", "roles/viewer"] }
resource "buckets/photos" { roles = ["roles/storage.objectViewer"] }`;
const created = () => [...google.accounts.keys()].filter((one) => one.startsWith('strongroom-'));
const bindingsOf = (resource: string) => google.policies.get(resource)?.bindings;
const resetPolicies = () => {
  const policy = { version: 3, etag: 'first', bindings: OTHERS };
  for (const one of ['projects/shop/topics/orders', 'buckets/photos'])
    google.policies.set(one, policy);
};

it('a roleset has an account of its own with its roles, and leaves the bindings of others alone', async () => {
  resetPolicies();
  const scopes = ['https://www.googleapis.com/auth/pubsub'];
  // Somebody else changes the policy at the same time.
  let changes = 3;
  front.fault = ({ path }) => {
    if (!path.endsWith(':setIamPolicy') || changes-- <= 0) return;
    const topic = google.policies.get('projects/shop/topics/orders');
    if (topic) google.policies.set('projects/shop/topics/orders', { ...topic, etag: `${changes}` });
  };
  await post('roleset/shop', { project: 'shop', bindings, token_scopes: scopes });
  expect(changes).toBeLessThan(0);
  const [email = '', ...more] = created();
  expect(more).toEqual([]);
  const member = `serviceAccount:${email}`;
  expect(bindingsOf('projects/shop/topics/orders')).toEqual([
    OTHERS[0],
    { role: 'roles/viewer', members: ['user:ada@example.com', member] },
    { role: 'roles/pubsub.publisher', members: [member] },
  ]);
  const { json, text } = await http.ask('GET /v1/gcp/roleset/shop');
  expect(json.data).toEqual({
    project: 'shop',
    secret_type: 'access_token',
    service_account_email: email,
    token_scopes: scopes,
    bindings: {
      [TOPIC]: ['roles/pubsub.publisher', 'roles/viewer'],
      '//storage.googleapis.com/buckets/photos': ['roles/storage.objectViewer'],
    },
  });
  expect(text).not.toContain('PRIVATE');
  const { data } = (await http.ask('GET /v1/gcp/roleset/shop/token')).json;
  expect(data.token).toBe(`of-${email}`);

  const [key] = keysOf(email);
  await post('roleset/shop/rotate-key');
  expect(keysOf(email)).toHaveLength(1);
  expect(keysOf(email)).not.toContain(key);
  expect((await http.ask('GET /v1/gcp/roleset/shop/token')).json.data.token).toBe(`of-${email}`);
  await post('roleset/shop/rotate');
  await untilDone(() => created().length === 1 && created()[0] !== email);

  await http.ask('DELETE /v1/gcp/roleset/shop');
  await untilDone(() => created().length === 0);
  await untilDone(() => !JSON.stringify(bindingsOf('buckets/photos')).includes('strongroom-'));
  expect([...google.policies.values()].map((one) => one.bindings)).toEqual([OTHERS, OTHERS]);
});

it('a roleset for keys issues them, and is deleted completely with the mount', async () => {
  resetPolicies();
  await http.ask('POST /v1/sys/mounts/other', { type: 'gcp' });
  const custom_endpoint = Object.fromEntries(
    ['iam', 'pubsub', 'storage'].map((one) => [one, front.url]),
  );
  // The first key was replaced by an earlier test.
  const fresh = google.addAccount(VAULT, `${front.url}/token`);
  await http.ask('POST /v1/other/config', { credentials: fresh, custom_endpoint });
  const made = { project: 'shop', bindings, secret_type: 'service_account_key' };
  expect((await http.ask('POST /v1/other/roleset/keys', made)).status).toBeLessThan(300);
  const [email = ''] = created();
  const { data } = (await http.ask('GET /v1/other/roleset/keys/key')).json;
  const file = Buffer.from(data.private_key_data, 'base64').toString();
  expect(await tokenWith(file)).toBe(`of-${email}`);
  await http.ask('DELETE /v1/sys/mounts/other');
  await untilDone(() => created().length === 0);
  expect(bindingsOf('buckets/photos')).toEqual(OTHERS);
});

it.each([
  ['its account', /^POST .*\/serviceAccounts$/],
  ['its policy', /^POST .*:setIamPolicy/],
  ['its key', /^POST .*:upload/],
])(
  'nothing remains of a roleset if %s cannot be created, or its answer is lost',
  async (_, step) => {
    google.addAccount(VAULT, `${front.url}/token`);
    const own = google.addAccount(VAULT, `${front.url}/token`);
    await post('config', { credentials: own });
    for (const fault of [{ kind: 'answer', status: 422, body: '{}' }, { kind: 'half' }] as const) {
      resetPolicies();
      let isDead = true;
      front.fault = ({ method, path }) => {
        if (isDead && method === 'DELETE') return { kind: 'answer', status: 503, body: '' };
        return step.test(`${method} ${path}`) ? fault : undefined;
      };
      await http.ask('POST /v1/gcp/roleset/fails', { project: 'shop', bindings });
      expect(front.requests.some(({ method, path }) => step.test(`${method} ${path}`))).toBe(true);
      isDead = false;
      front.fault = () => undefined;
      await http.ask('DELETE /v1/gcp/roleset/fails');
      await untilDone(() => created().length === 0);
      await untilDone(() => !JSON.stringify(bindingsOf('buckets/photos')).includes('strongroom-'));
      expect([...google.policies.values()].map((one) => one.bindings)).toEqual([OTHERS, OTHERS]);
    }
  },
);

it('service accounts without a roleset are found, and removed on request', async () => {
  google.addAccount('strongroom-lost@shop.iam.gserviceaccount.com', `${front.url}/token`);
  const { data } = await post('sweep', { remove: true });
  expect(data.servers).toMatchObject([
    { name: 'shop', unknown: ['strongroom-lost@shop.iam.gserviceaccount.com'] },
  ]);
  expect(created()).toEqual([]);
});

it('bindings that cannot work are refused with the reason', async () => {
  const refusal = (text: string) =>
    errorOf('POST /v1/gcp/roleset/a', { project: 'shop', bindings: text });
  for (const [text, why] of [
    ['', '1 to 20 resources'],
    ['resource "projects/shop" {}', 'each resource must have roles'],
    ['resource "projects/shop" { roles = ["admin"] }', 'roles must look like'],
    ['project "shop" { roles = ["roles/viewer"] }', 'each item must look like resource'],
    ['resource "//example.com/x" { roles = ["roles/viewer"] }', 'a resource must look like'],
    ['resource "//pubsub.googleapis.com/a/../b" { roles = ["roles/viewer"] }', 'must look like'],
    ['resource "projects/shop" {', 'Cannot use the bindings'],
  ] as const)
    expect(await refusal(text)).toContain(why);
  expect(await errorOf('POST /v1/gcp/roleset/a', { project: 'shop' })).toContain('needs bindings');
  expect(await errorOf('POST /v1/gcp/roleset/a', { bindings })).toContain(
    'project must be a project id',
  );
  expect(created()).toEqual([]);
});

it('settings that cannot work are refused with the reason', async () => {
  expect(
    await errorOf('POST /v1/gcp/static-account/a', { service_account_email: 'deploy' }),
  ).toContain('service_account_email must look like');
  const bound = { service_account_email: DEPLOY, bindings: 'resource "x" {}' };
  expect(await errorOf('POST /v1/gcp/static-account/a', bound)).toContain(
    'permissions of existing accounts',
  );
  await post('static-account/none', {
    service_account_email: 'none@shop.iam.gserviceaccount.com',
    secret_type: 'service_account_key',
  });
  expect(await errorOf('GET /v1/gcp/static-account/none/key')).toContain('no such service account');
  await http.ask('POST /v1/sys/namespaces/tenant');
  const tenant = { 'x-vault-namespace': 'tenant' };
  await http.ask('POST /v1/sys/mounts/gcp', { type: 'gcp' }, tenant);
  const policy = 'path "*" { capabilities = ["create", "read", "update"] }';
  await http.ask('POST /v1/sys/policies/acl/all', { policy }, tenant);
  const made = await http.ask('POST /v1/auth/token/create', { policies: ['all'] }, tenant);
  const admin = { ...tenant, 'x-vault-token': made.json.auth.client_token };
  const { json } = await http.ask('POST /v1/gcp/config', { credentials }, admin);
  expect(String(json.errors)).toContain('only in the root namespace');
});

it('bindings are accepted in the form that a read returns', () => {
  const read = bindingsIn('resource "projects/shop" { roles = ["roles/viewer", "roles/editor"] }');
  expect(bindingsIn(JSON.stringify(read))).toEqual(read);
  expect(() => bindingsIn('{"projects/shop": ["viewer"]}')).toThrow('roles must look like');
});
