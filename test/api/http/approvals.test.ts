import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { decodeMessage, encodeMessage, methods } from '../../../src/lib/wire/index.ts';
import { userpass } from '../../../src/plugins/auth/index.ts';
import type { StepEvent } from '../../../src/vault/index.ts';
import type { FakeVault } from '../fake-vault.ts';
import { ApiFixture, failureOf } from '../fixture.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

const approver = `
  path "sys/control-group/authorize" { capabilities = ["create", "update"] }
  path "sys/control-group/request" { capabilities = ["create", "update"] }
  path "sys/control-group/refuse" { capabilities = ["update"] }
  path "sys/control-group/review" { capabilities = ["update"] }
  path "sys/control-group/requests" { capabilities = ["list"] }`;
const reader = `
  path "secret/data/orders/*" {
    capabilities = ["create", "update", "read"]
    control_group = {
      ttl = "4h"
      factor "ops" {
        controlled_capabilities = ["read", "update"]
        identity {
          group_names = ["managers"]
          approvals = 2
        }
      }
    }
  }
  path "secret/metadata/orders/*" {
    capabilities = ["list"]
    control_group = {
      factor "anybody" { identity { group_names = ["managers"] } }
    }
  }`;

let http: HttpVault;
let grpc: ApiFixture;
const counted: string[] = [];
const heard: StepEvent[] = [];
const tokens: Record<string, string> = {};
const entities: Record<string, string> = {};

beforeAll(async () => {
  http = await startHttpVault([userpass()], undefined, {
    approvalOutlet: {
      count: (event) => counted.push(event),
      receivers: ['on-call'],
      send: async (_, news) => void heard.push(news),
    },
  });
  grpc = await ApiFixture.start({}, { vault: http.vault.vault as unknown as FakeVault });
  await http.vault.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
  await put('reader', reader);
  await put('approver', approver);
  for (const user of ['ana', 'bob', 'cleo', 'dora']) {
    const policies = user === 'dora' ? 'approver' : 'reader,approver';
    const given = { password: 'right', token_policies: policies, token_ttl: '700h' };
    await http.ask(`POST /v1/auth/userpass/users/${user}`, given);
    const line = `POST /v1/auth/userpass/login/${user}`;
    const { auth } = (await http.ask(line, { password: 'right' })).json;
    tokens[user] = auth.client_token;
    entities[user] = auth.entity_id;
  }
  const managers = ['ana', 'bob', 'cleo'].map((user) => entities[user]);
  await http.ask('POST /v1/identity/group', { name: 'managers', member_entity_ids: managers });
  await http.ask('POST /v1/secret/data/orders/1', { data: { card: 'canary' } });
});
afterAll(async () => {
  await grpc[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

const put = (name: string, policy: string) => http.vault.call('policy.put', { name, policy });
const as = (who: string, line: string, body?: object, headers: Record<string, string> = {}) =>
  http.ask(line, body, { 'x-vault-token': tokens[who] ?? who, ...headers });
const step = (who: string, name: string, accessor: string, more: object = {}) =>
  as(who, `POST /v1/sys/control-group/${name}`, { accessor, ...more });
const unwrap = (token: string) => as(token, 'POST /v1/sys/wrapping/unwrap');

interface Wrapped {
  readonly token: string;
  readonly accessor: string;
  readonly ttl: number;
  readonly creation_path: string;
}
async function asked(
  line = 'GET /v1/secret/data/orders/1',
  body?: object,
  headers: Record<string, string> = {},
): Promise<Wrapped> {
  const { status, json } = await as('ana', line, body, headers);
  expect([status, json.data]).toEqual([200, null]);
  return json.wrap_info;
}

async function approved(...asking: Parameters<typeof asked>): Promise<Wrapped> {
  const wrapped = await asked(...asking);
  for (const who of ['bob', 'cleo']) await step(who, 'authorize', wrapped.accessor);
  return wrapped;
}

describe('a read that needs approval', () => {
  it('returns its normal answer once, after enough approvals', async () => {
    const reason = { 'x-strongroom-reason': encodeURIComponent('Störung 4711') };
    const { token, accessor, ttl, creation_path } = await asked(undefined, undefined, reason);
    expect([ttl, creation_path]).toEqual([4 * 3600, 'secret/data/orders/1']);
    const tooEarly = await unwrap(token);
    expect([tooEarly.status, tooEarly.text]).toEqual([
      400,
      expect.stringContaining('needs further approval'),
    ]);
    expect((await step('bob', 'authorize', accessor)).json.data).toEqual({ approved: false });
    expect((await step('bob', 'authorize', accessor)).json.data).toEqual({ approved: false });
    expect((await step('cleo', 'request', accessor)).json.data).toMatchObject({
      approved: false,
      request_path: 'secret/data/orders/1',
      request_operation: 'read',
      request_entity: { id: entities['ana'] },
      authorizations: [{ entity_id: entities['bob'] }],
      reason: 'Störung 4711',
    });
    expect((await step('cleo', 'authorize', accessor)).json.data).toEqual({ approved: true });
    const answer = await unwrap(token);
    expect(answer.json.data).toEqual({
      data: { card: 'canary' },
      metadata: expect.objectContaining({ version: 1 }),
    });
    expect((await unwrap(token)).status).toBe(400);
  });

  it('is opened by exactly one of many concurrent callers', async () => {
    const { token } = await approved();
    const tries = await Promise.all(Array.from({ length: 20 }, () => unwrap(token)));
    expect(tries.filter(({ status }) => status === 200)).toHaveLength(1);
  });

  it('is returned again to a retry of the request that opened it', async () => {
    const { token } = await approved();
    const open = (id: number) =>
      http.vault.call(
        'wrapping.unwrap',
        { token },
        { token: undefined, requestId: new Uint8Array(16).fill(id) },
      );
    const first = await open(1);
    await expect(open(2)).rejects.toThrow('not valid');
    expect(await open(1)).toMatchObject({ body: first.body, form: first.form });
  });

  it("waits no longer than the cluster's configured maximum", async () => {
    const config = 'v1/sys/config/control-group';
    expect((await http.ask(`GET /${config}`)).status).toBe(404);
    expect((await http.ask(`POST /${config}`, { max_ttl: '33d' })).status).toBe(400);
    expect((await http.ask(`POST /${config}`, { max_ttl: '1h' })).status).toBe(204);
    expect((await http.ask(`GET /${config}`)).json.data).toEqual({ max_ttl: 3600 });
    expect((await asked()).ttl).toBe(3600);
    expect((await http.ask(`DELETE /${config}`)).status).toBe(204);
    expect((await asked()).ttl).toBe(4 * 3600);
  });

  it('returns a whole folder as a list', async () => {
    const { token } = await approved('LIST /v1/secret/metadata/orders/');
    expect((await unwrap(token)).json.data).toEqual({ keys: ['1'] });
  });
});

describe('an approval', () => {
  it('is refused from the requester, from outside the groups, and twice from one person', async () => {
    const { accessor, token } = await asked();
    for (const who of ['ana', 'dora', http.vault.rootToken])
      expect((await step(who, 'authorize', accessor)).status).toBe(400);
    for (const who of ['bob', 'bob']) await step(who, 'authorize', accessor);
    expect((await unwrap(token)).status).toBe(400);
  });

  it('applies only to the identical request', async () => {
    const body = (card: string) => ({ data: { card }, options: { cas: 1 } });
    const line = 'POST /v1/secret/data/orders/1';
    const { token, accessor } = await approved(line, body('canary two'));
    const { data } = (await step('bob', 'request', accessor)).json;
    expect(JSON.stringify(data)).not.toContain('canary');
    expect(data).toMatchObject({
      operation: 'kv.put',
      request_data: { mount: 'secret', path: 'orders/1', cas: 1 },
    });
    const other = await asked(line, body('canary three'));
    expect((await unwrap(other.token)).status).toBe(400);
    expect((await unwrap(token)).json.data.version).toBe(2);
    const { json } = await http.ask('GET /v1/secret/data/orders/1');
    expect(json.data.data).toEqual({ card: 'canary two' });
  });

  it('shows everything that is not secret, such as destinations and policy texts', async () => {
    const rule =
      'capabilities = ["update"] control_group = { factor "f" { identity { group_names = ["managers"] } } }';
    await put('mover', `path "secret/copy/*" { ${rule} } path "sys/*" { ${rule} }`);
    await http.ask('POST /v1/auth/userpass/users/ana', { token_policies: 'reader,mover' });
    const login = await http.ask('POST /v1/auth/userpass/login/ana', { password: 'right' });
    const detailsOf = async (operation: string, request: object) => {
      const wanted = { operation, request: JSON.stringify(request) };
      const by = { token: login.json.auth.client_token as string };
      const { accessor } = await http.vault.call('approval.ask', wanted, by);
      return (await step('bob', 'request', accessor)).json.data.request_data;
    };
    const copy = { mount: 'secret', path: 'orders/1', to: 'secret/public/1' };
    expect(await detailsOf('kv.copy', copy)).toEqual(copy);
    const policy = { name: 'reader', policy: 'path "*" { capabilities = ["read"] }' };
    expect(await detailsOf('policy.put', policy)).toEqual(policy);
    const issuer = { name: 'idp', jwksUri: 'https://ana:typed-in@idp.example/keys' };
    const { jwksUri } = await detailsOf('oauth.putProfile', issuer);
    expect(jwksUri).toMatch(/^https:\/\/ana:[\w:-]+@idp\.example\/keys$/);
    expect(jwksUri).not.toContain('typed-in');
    expect(JSON.stringify(http.vault.audit)).not.toContain('public/1');
  });

  it('runs only the approved request, regardless of its stored form and of who opens it', async () => {
    const request = JSON.stringify({ mount: 'secret', path: 'orders/1' });
    const left = (method: string, target: string, body = '') =>
      JSON.stringify({ method, target, body, namespace: '', operation: 'kv.getMetadata' });
    const forms = [
      left('PUT', '/v1/sys/policies/acl/reader', JSON.stringify({ policy: 'path "*" {}' })),
      left('DELETE', '/v1/secret/metadata/orders/1'),
      left('GET', '/v1/secret/data/other'),
      left('GET', '/v1/secret/data/orders/1?version=1'),
      left('PUT', '/v1/sys/wrapping/unwrap', '{"token":"x"}'),
      left('LIST', '/v1/secret/detailed-metadata/orders'),
      left('GET', 'nowhere'),
      '{"method":1}',
      'null',
      'of another program',
    ];
    for (const form of forms) {
      const wanted = { operation: 'kv.get', request, form, reason: 'Why' };
      const { accessor, token } = await http.vault.call('approval.ask', wanted, {
        token: tokens['ana'],
      });
      for (const who of ['bob', 'cleo']) await step(who, 'authorize', accessor);
      const before = http.vault.audit.length;
      const opened = await as(http.vault.rootToken, 'POST /v1/sys/wrapping/unwrap', { token });
      // In the form of gRPC, because the form belongs to another request than the approved one.
      expect([form, opened.json.data.data]).toEqual([form, expect.any(String)]);
      const ran = http.vault.audit.slice(before).map(({ fields }) => fields['operation']);
      expect([form, new Set(ran)]).toEqual([form, new Set(['wrapping.unwrap', 'kv.get'])]);
    }
    expect((await http.ask('GET /v1/sys/policies/acl/reader')).json.data.policy).toBe(reader);
  });

  it('covers one operation, even if an HTTP request would run several', async () => {
    await http.ask('POST /v1/secret/data/orders/hidden', { data: { card: 'canary' } });
    const wrapped = await approved('LIST /v1/secret/detailed-metadata/orders');
    const opened = await as(http.vault.rootToken, 'POST /v1/sys/wrapping/unwrap', {
      token: wrapped.token,
    });
    expect(opened.json.data).toEqual({ keys: ['1', 'hidden'], key_info: {} });
    await http.ask('DELETE /v1/secret/metadata/orders/hidden');
  });

  it('ends when it expires, is refused, or the requester or an approver loses their rights', async () => {
    const refused = await approved();
    expect((await step('dora', 'refuse', refused.accessor)).json.data.state).toBe('refused');
    expect((await unwrap(refused.token)).status).toBe(400);

    const withdrawn = await approved();
    await put('reader', 'path "secret/data/other" { capabilities = ["read"] }');
    expect((await unwrap(withdrawn.token)).status).toBe(403);
    await put('reader', reader.replace('approvals = 2', 'approvals = 3'));
    expect((await unwrap(withdrawn.token)).status).toBe(400);
    await put('reader', reader);
    const managers = ['ana', 'bob'].map((user) => entities[user]);
    await http.ask('POST /v1/identity/group/name/managers', { member_entity_ids: managers });
    expect((await unwrap(withdrawn.token)).status).toBe(400);
    const all = [...managers, entities['cleo']];
    await http.ask('POST /v1/identity/group/name/managers', { member_entity_ids: all });
    expect((await unwrap(withdrawn.token)).status).toBe(200);

    const late = await approved();
    http.vault.clock.nowMs += 4 * 3_600_000;
    expect((await unwrap(late.token)).status).toBe(400);
    expect((await step('bob', 'request', late.accessor)).status).toBe(404);
  });
});

it('a used approval stays open until somebody else has reviewed it', async () => {
  const { token, accessor } = await approved();
  expect((await step('dora', 'review', accessor)).text).toContain('it was not used yet');
  await unwrap(token);
  expect((await step('ana', 'review', accessor)).text).toContain('the requester cannot do that');
  const states = async () => {
    const { json } = await as('dora', 'LIST /v1/sys/control-group/requests');
    expect(json.data.keys).toContain(accessor);
    // Details may be as long as a secret, and a list has many of them.
    const { requests } = await http.vault.call('approval.list', {});
    expect(requests).toContainEqual(expect.objectContaining({ accessor, details: '' }));
    return (await http.vault.call('approval.get', { accessor })).state;
  };
  expect(await states()).toBe('to-review');
  const note = { note: 'Ticket closed' };
  expect((await step('dora', 'review', accessor, note)).json.data).toMatchObject(note);
  expect(await states()).toBe('reviewed');
});

it('an approval can be requested, granted and opened over gRPC', async () => {
  const by = (who: string) => ({ authorization: `Bearer ${tokens[who]}` });
  const place = { mount: 'secret', path: 'orders/1' };
  const get = methods['kv.get'];
  const refused = grpc.call(get.path, encodeMessage(get.request, place), by('ana')).answer;
  expect((await failureOf(refused)).detail?.code).toBe('auth.approval-needed');
  const ask = methods['approval.ask'];
  const wanted = { operation: 'kv.get', request: JSON.stringify(place), reason: 'Ticket 4711' };
  const shown = await grpc.call(ask.path, encodeMessage(ask.request, wanted), by('ana')).answer;
  const { accessor, token } = decodeMessage(ask.response, shown);
  const { path, request, response } = methods['approval.approve'];
  const states: string[] = [];
  for (const who of ['bob', 'cleo']) {
    const answer = await grpc.call(path, encodeMessage(request, { accessor }), by(who)).answer;
    states.push(decodeMessage(response, answer).state);
  }
  expect(states).toEqual(['waiting', 'approved']);
  const unwrapped = methods['wrapping.unwrap'];
  const bytes = grpc.call(unwrapped.path, encodeMessage(unwrapped.request, { token }));
  const { data } = JSON.parse(decodeMessage(unwrapped.response, await bytes.answer).body);
  expect(Buffer.from(data.data, 'base64').toString()).toContain('canary');
});

it("each step of an approval is reported without the secret's path or value", async () => {
  const { token, accessor } = await approved(undefined, undefined, {
    'x-strongroom-reason': 'Why',
  });
  await unwrap(token);
  http.vault.vault.start();
  const events = () => heard.filter(({ id }) => id === accessor).map(({ event }) => event);
  const wanted = ['approved', 'approved', 'requested', 'to-review', 'used'];
  while (events().length < wanted.length) {
    http.vault.clock.advance(1_000);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
  expect(events().sort()).toEqual(wanted);
  expect(heard.find(({ id }) => id === accessor)).toMatchObject({ reason: 'Why' });
  expect(counted).toEqual(expect.arrayContaining([...wanted, 'refused', 'expired', 'reviewed']));
  expect(JSON.stringify(heard)).not.toMatch(/orders|canary/);
});

it('an approval leaves no secret and no token in the audit log', () => {
  const shown = JSON.stringify(http.vault.audit);
  expect(shown).toContain('approval.ask');
  for (const secret of ['canary', ...Object.values(tokens)]) expect(shown).not.toContain(secret);
});

it('a request names the person behind a child token', async () => {
  await put('parent', 'path "auth/token/create" { capabilities = ["update"] }');
  await http.ask('POST /v1/auth/userpass/users/emma', {
    password: 'right',
    token_policies: 'reader,parent',
  });
  const { auth } = (await http.ask('POST /v1/auth/userpass/login/emma', { password: 'right' }))
    .json;
  const child = await as(auth.client_token, 'POST /v1/auth/token/create', {
    display_name: 'terraform',
  });
  const { json } = await as(child.json.auth.client_token, 'GET /v1/secret/data/orders/1');
  const request = await step('bob', 'request', json.wrap_info.accessor);
  expect(request.json.data.request_entity.name).toBe('emma');
});
