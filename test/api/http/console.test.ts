import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { systemClock } from '../../../src/lib/index.ts';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { codeAt, keyIn } from '../../harness/second-factor.ts';
import { type HttpVault, type Shown, startHttpVault } from './http-vault.ts';

/** Headers that the console's script and its browser send. */
const FROM_PAGE = {
  'x-vault-token': '',
  'x-strongroom-console': '1',
  'sec-fetch-site': 'same-origin',
  'content-type': 'application/json',
  origin: 'https://vault.example',
};
let http: HttpVault;

beforeAll(async () => {
  http = await startHttpVault([userpass()]);
  await http.ask('POST /v1/sys/auth/people', { type: 'userpass' });
  const policy = 'path "secret/data/*" { capabilities = ["read", "create", "update"] }';
  await http.ask('POST /v1/sys/policies/acl/team', { policy });
  await http.ask('POST /v1/auth/people/users/ana', { password: 'ink', token_policies: 'team' });
  await http.ask('POST /v1/secret/data/db', { data: { password: 'canary' } });
});
afterAll(() => http[Symbol.asyncDispose]());

const post = (path: string, body: object = {}, headers: Readonly<Record<string, string>> = {}) =>
  http.ask(`POST /ui/api/${path}`, body, { ...FROM_PAGE, ...headers });
const cookieOf = ({ headers }: Shown) => (headers['set-cookie'] ?? '').split(';')[0] ?? '';

async function logIn(): Promise<{ readonly cookie: string }> {
  const shown = await post('login/userpass.login', {
    mount: 'people',
    user: 'ana',
    password: 'ink',
  });
  expect(shown).toMatchObject({ status: 200, json: {} });
  return { cookie: cookieOf(shown) };
}

it("the console stores a login's token in an HttpOnly cookie, and never returns it", async () => {
  const shown = await post('login/userpass.login', {
    mount: 'people',
    user: 'ana',
    password: 'ink',
  });
  const [pair = '', ...terms] = (shown.headers['set-cookie'] ?? '').split('; ');
  expect(pair).toMatch(/^__Host-strongroom-session=/);
  expect(terms.sort()).toEqual(['HttpOnly', 'Path=/', 'SameSite=Strict', 'Secure']);
  const token = new URLSearchParams(pair.slice(pair.indexOf('=') + 1)).get('token') ?? '';
  expect(token).not.toBe('');
  const own = await post('call/token.lookupSelf', {}, { cookie: pair });
  expect(own.json).toMatchObject({ displayName: 'userpass-ana', policies: ['default', 'team'] });
  for (const { text } of [shown, own, await post('session', {}, { cookie: pair })])
    expect(text).not.toContain(token);
});

it('the console hides the token itself, but not other fields of the same name', async () => {
  await http.ask('POST /v1/auth/token/create', { id: 'team', policies: ['team'] });
  const session = { cookie: cookieOf(await post('login/token', { token: 'team' })) };
  const own = await post('call/token.lookupSelf', {}, session);
  expect(own.json).toMatchObject({ token: '', policies: ['default', 'team'] });
});

it('the console runs an operation as the logged-in user, and returns all its fields', async () => {
  const session = await logIn();
  const shown = await post('call/kv.get', { mount: 'secret', path: 'db' }, session);
  expect(Buffer.from(shown.json.data, 'base64').toString()).toBe('{"password":"canary"}');
  expect(shown.json).toMatchObject({ customMetadata: {}, version: { version: 1, deletedAtMs: 0 } });
  const refused = await post('call/kv.list', { mount: 'secret', path: '' }, session);
  expect(refused).toMatchObject({
    status: 403,
    json: { code: 'auth.permission-denied', isEnded: false },
  });
  const odd = await post('call/kv.get', { mount: 'secret', paht: 'db' }, session);
  expect(odd).toMatchObject({ status: 400, json: { code: 'request.invalid' } });
  const unknown = await post('call/kv.steal', {}, session);
  expect(unknown.json).toMatchObject({ code: 'request.unknown-operation' });
});

it('the console serves its page at any address that people type, while files and the API return errors', async () => {
  for (const address of ['/ui/nowhere', '/ui/discount-100%', '/ui/secret/secret/%zz', '/ui/%ff']) {
    const { status, headers } = await http.ask(`GET ${address}`);
    expect([status, headers['content-type']]).toEqual([200, 'text/html; charset=utf-8']);
  }
  expect((await http.ask('GET /ui/files/100%')).status).toBe(404);
  const api = await http.ask('GET /v1/secret/data/100%');
  expect(api).toMatchObject({
    status: 400,
    text: expect.stringContaining('not correctly percent-encoded'),
  });
});

it('the console accepts a session only from its own pages', async () => {
  const { cookie } = await logIn();
  const message = { mount: 'secret', path: 'db' };
  const asked = async (headers: Readonly<Record<string, string>>) =>
    (await post('call/kv.get', message, { cookie, ...headers })).status;
  expect(await asked({})).toBe(200);
  for (const site of ['cross-site', 'same-site', 'none', ''])
    expect(await asked({ 'sec-fetch-site': site })).toBe(403);
  const { 'x-strongroom-console': _, ...bare } = { ...FROM_PAGE, cookie };
  expect((await http.ask('POST /ui/api/call/kv.get', message, bare)).status).toBe(403);
  const encoded = await http.ask('POST /%75i/api/call/kv.get', message, bare);
  expect(encoded.status).toBe(403);
  // The API ignores cookies, and the console ignores other tokens.
  const api = await http.ask('GET /v1/secret/data/db', undefined, { ...FROM_PAGE, cookie });
  expect(api.status).toBe(403);
  const other = await post('call/kv.get', message, { 'x-vault-token': http.vault.rootToken });
  expect(other).toMatchObject({ status: 401, json: { isEnded: true } });
});

it('the console gives a page no token except through a session', async () => {
  const shown = await post('call/userpass.login', {
    mount: 'people',
    user: 'ana',
    password: 'ink',
  });
  expect(shown).toMatchObject({ status: 400, json: { code: 'request.invalid' } });
  const odd = await post('login/token.create', {}, await logIn());
  expect(odd).toMatchObject({
    status: 400,
    headers: expect.not.objectContaining({ 'set-cookie': '' }),
  });
  expect(odd.headers['set-cookie']).toBeUndefined();
});

it('the console ignores malformed cookies', async () => {
  for (const value of ['told=%7B', 'token=a%20b', '%', '='])
    for (const name of ['session', 'visit']) {
      const shown = await post(
        'session',
        {},
        { cookie: `a=b; __Host-strongroom-${name}=${value}` },
      );
      expect(shown).toMatchObject({ status: 200, json: { session: null, visit: null } });
    }
});

it("logging out revokes a login's token, and a user's own token only on request", async () => {
  const session = await logIn();
  const out = await post('logout', {}, session);
  expect(out.headers['set-cookie']).toMatch(/^__Host-strongroom-session=;.*Max-Age=0/);
  expect((await post('session', {}, session)).json.session).toBeNull();
  const made = await http.ask('POST /v1/auth/token/create', { policies: ['team'] });
  const token = made.json.auth.client_token as string;
  const brought = { cookie: cookieOf(await post('login/token', { token: ` ${token}\n` })) };
  expect((await post('session', {}, brought)).json).toMatchObject({ by: 'token' });
  await post('logout', {}, brought);
  expect((await post('session', {}, brought)).json.session).not.toBeNull();
  await post('logout', { revoke: true }, brought);
  expect((await post('session', {}, brought)).json.session).toBeNull();
  expect((await post('login/token', { token })).json).toMatchObject({ isEnded: true });
});

it('a second factor comes before the session', async () => {
  const made = await http.ask('POST /v1/identity/mfa/method/totp', { issuer: 'bank' });
  const method = made.json.data.method_id as string;
  const { entityId } = (await post('call/token.lookupSelf', {}, await logIn())).json;
  const keyed = await http.ask('POST /v1/identity/mfa/method/totp/admin-generate', {
    method_id: method,
    entity_id: entityId,
  });
  const rule = { mfa_method_ids: [method], identity_entity_ids: [entityId] };
  await http.ask('POST /v1/identity/mfa/login-enforcement/people', rule);
  const waiting = await post('login/userpass.login', {
    mount: 'people',
    user: 'ana',
    password: 'ink',
  });
  expect(waiting.headers['set-cookie']).toBeUndefined();
  const codes = { [method]: codeAt(keyIn(keyed.json.data.url), http.vault.clock.nowMs) };
  const { mfaRequestId: requestId } = waiting.json;
  const done = await post('login/mfa.validate', { requestId, codes });
  expect((await post('session', {}, { cookie: cookieOf(done) })).json.session).toMatchObject({
    displayName: 'userpass-ana',
  });
  await http.ask('DELETE /v1/identity/mfa/login-enforcement/people');
});

it('the console reports the operations that a user may call, and the rule that a refused one needs', async () => {
  const session = await logIn();
  const operations = [
    'cluster.status',
    'wrapping.wrap',
    'inventory.list',
    'emergency.ask',
    'no.such',
  ];
  const shown = await post('rights', { operations }, session);
  expect(shown.json.allowed).toEqual(['wrapping.wrap', 'inventory.list']);
  const root = { cookie: cookieOf(await post('login/token', { token: http.vault.rootToken })) };
  expect((await post('rights', { operations }, root)).json.allowed).toContain('cluster.status');
  const refused = await post('call/cluster.top', {}, session);
  expect(refused.json.details).toMatchObject({
    needsPath: 'sys/top',
    needsCapabilities: 'read, sudo',
  });
  expect((await post('rights', { operations: 'all' }, session)).json).toEqual({ allowed: [] });
});

it('the console refuses an idle session whatever it requests, and leaves a pasted token valid', async () => {
  const { clock, rootToken: token } = http.vault;
  using _time = vi.spyOn(systemClock, 'wallMs').mockImplementation(() => clock.nowMs);
  const cookie = cookieOf(await post('login/token', { token }));
  const read = (cookies: string) =>
    post('call/kv.get', { mount: 'secret', path: 'db' }, { cookie: cookies });
  clock.nowMs += 29 * 60_000;
  const polled = await read(cookie);
  expect([polled.status, cookieOf(polled)]).toEqual([200, '']);
  const active = cookieOf(await post('active', {}, { cookie }));
  clock.nowMs += 2 * 60_000;
  expect(await read(cookie)).toMatchObject({ status: 401, json: { isEnded: true } });
  expect((await post('session', {}, { cookie })).json.session).toBeNull();
  expect(cookieOf(await post('active', {}, { cookie }))).toBe('__Host-strongroom-session=');
  expect((await read(`${cookie}; ${active}`)).status).toBe(200);
  const again = await post('login/token', { token }, { cookie });
  expect((await read(cookieOf(again))).status).toBe(200);
});

it('the activity of an earlier session does not end one that a 0.3.0 node has opened', async () => {
  const { clock, rootToken: token } = http.vault;
  using _time = vi.spyOn(systemClock, 'wallMs').mockImplementation(() => clock.nowMs);
  const earlier = cookieOf(await post('login/token', { token }));
  const active = cookieOf(await post('active', {}, { cookie: earlier }));
  clock.nowMs += 31 * 60_000;
  const { auth } = (await http.ask('POST /v1/auth/token/create', {})).json;
  const cookie = `__Host-strongroom-session=by=login&in=&token=${auth.client_token}; ${active}`;
  expect((await post('session', {}, { cookie })).json.session).toMatchObject({
    accessor: auth.accessor,
  });
});
