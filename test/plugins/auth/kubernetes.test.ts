import { generateKeyPairSync } from 'node:crypto';
import { SignJWT } from 'jose';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { kubernetes } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';
import { type KubernetesApi, startKubernetesApi } from '../../harness/kubernetes-api.ts';
import { outageTokenLife } from '../../harness/outage.ts';

const API = 'https://kubernetes.default.svc';
let http: HttpVault;
let cluster: KubernetesApi;
const nobody = { 'x-vault-token': '' };
const at = 'auth/kubernetes';

beforeAll(async () => {
  cluster = await startKubernetesApi();
  http = await startHttpVault([kubernetes()]);
  await http.ask(`POST /v1/sys/${at}`, { type: 'kubernetes' });
  const config = { kubernetes_host: cluster.host, kubernetes_ca_cert: cluster.ca };
  await http.ask(`POST /v1/${at}/config`, config);
  await role('shop', {});
});
afterAll(async () => {
  await cluster[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

const role = (name: string, body: object) =>
  http.ask(`POST /v1/${at}/role/${name}`, {
    bound_service_account_names: 'web,worker-*',
    bound_service_account_namespaces: 'shop',
    token_policies: 'team',
    ...body,
  });
let pods = 0;
/** A pod's token. The cluster decides whether it is valid. */
const pod = (account = 'web', namespace = 'shop', audiences = [API]) => {
  const token = `a.b.${++pods}`;
  const username = `system:serviceaccount:${namespace}:${account}`;
  cluster.pods.set(token, { username, uid: `uid-${pods}`, audiences });
  return token;
};
const login = (jwt: string, name = 'shop') =>
  http.ask(`POST /v1/${at}/login`, { role: name, jwt }, nobody);
const statusOf = async (jwt: string, name?: string) => (await login(jwt, name)).status;

it('settings are tested with the API server before they are saved', async () => {
  const test = async (body: object) => {
    const asked = { kubernetes_host: cluster.host, kubernetes_ca_cert: cluster.ca, ...body };
    const { status, json } = await http.ask('POST /v1/sys/auth-test/kubernetes', asked);
    return status === 200 ? json.data : String(json.errors);
  };
  expect(await test({ token_reviewer_jwt: 'a.b.c' })).toMatchObject({ reviews: true });
  expect(await test({ kubernetes_ca_cert: '' })).toContain(
    'its certificate is not issued by a trusted CA',
  );
  expect(await test({ kubernetes_host: 'https://127.0.0.1:1' })).toContain(
    'the connection was refused',
  );
  cluster.broken = { status: 403, body: {} };
  expect(await test({ token_reviewer_jwt: 'a.b.c' })).toContain('system:auth-delegator');
  expect(await test({})).toMatchObject({ reviews: false });
  cluster.broken = undefined;
});

describe('a login of a pod', () => {
  it('issues a token to an account that the cluster knows and the role accepts', async () => {
    const { json } = await login(pod(), 'Shop');
    expect(json.auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: {
        role: 'shop',
        service_account_name: 'web',
        service_account_namespace: 'shop',
        service_account_uid: 'uid-1',
      },
    });
    expect(await statusOf(pod('worker-7'))).toBe(200);
  });

  it('is refused with the same error, whatever is wrong', async () => {
    const shown = [
      await login('x.y.z'),
      await login(''),
      await login(pod('other')),
      await login(pod('web', 'elsewhere')),
      await login(pod('web', 'shop', ['vault'])),
      await login(pod(), 'none'),
    ];
    expect(new Set(shown.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    expect(shown[0]?.status).toBe(403);
  });

  it('needs a token that was issued for the audience of the role', async () => {
    await role('aimed', { audience: 'vault' });
    expect(await statusOf(pod('web', 'shop', ['vault']), 'aimed')).toBe(200);
    expect(await statusOf(pod(), 'aimed')).toBe(403);
    // An API server that ignores audiences doesn't return any.
    const user = { username: 'system:serviceaccount:shop:web', uid: 'u' };
    cluster.broken = { status: 201, body: { status: { authenticated: true, user } } };
    expect(await statusOf(pod(), 'aimed')).toBe(403);
    expect(await statusOf(pod(), 'shop')).toBe(200);
    cluster.broken = undefined;
  });

  it('does not mistake an error, a person or an odd answer for an account', async () => {
    const answered = async (status: number, body: unknown) => {
      cluster.broken = { status, body };
      return await statusOf(pod());
    };
    const user = { username: 'system:serviceaccount:shop:web', uid: 'u' };
    const person = { username: 'ana', uid: 'u' };
    expect(await answered(201, { status: { authenticated: true, error: 'x', user } })).toBe(403);
    expect(await answered(201, { status: { authenticated: 'true', user } })).toBe(403);
    expect(await answered(201, { status: { authenticated: true, user: person } })).toBe(403);
    expect(await answered(201, {})).toBe(403);
    expect(await answered(500, {})).toBe(503);
    cluster.broken = undefined;
  });

  it("needs the CA of the cluster if the pod's own is not used", async () => {
    const config = { kubernetes_ca_cert: '', disable_local_ca_jwt: true };
    expect(await http.ask(`POST /v1/${at}/config`, config)).toMatchObject({
      status: 400,
      json: { errors: [expect.stringContaining('kubernetes_ca_cert must be given')] },
    });
  });

  it('sends the reviewer’s token to the cluster, and never returns it', async () => {
    const config = { token_reviewer_jwt: 'canary.reviewer.jwt' };
    await http.ask(`POST /v1/${at}/config`, config);
    await login(pod());
    expect(cluster.reviewers.at(-1)).toBe('canary.reviewer.jwt');
    const { text } = await http.ask(`GET /v1/${at}/config`);
    expect(text).toContain('"token_reviewer_jwt_set":true');
    expect(text).not.toContain('canary');
    const wrong = await http.ask(`POST /v1/${at}/config`, { token_reviewer_jwt: 'x' });
    expect(wrong).toMatchObject({ status: 500, text: expect.stringContaining('three parts') });
  });

  it('never accepts every account of every namespace, and such a role gets a warning', async () => {
    const any = { bound_service_account_names: '*', bound_service_account_namespaces: '*' };
    expect(warningOf(await role('any', any))).toContain('Nobody can log in');
    expect(await statusOf(pod(), 'any')).toBe(403);
    await role('any', { bound_service_account_namespaces: 'shop' });
    expect(await statusOf(pod(), 'any')).toBe(200);
    for (const field of Object.keys(any))
      expect((await role('none', { ...any, [field]: '' })).status).toBe(400);
  });
});

it('a token from an outage is valid until its role changes', async () => {
  const write = (ttl: string) => role('far', { token_ttl: ttl });
  await write('1h');
  const enter = () => login(pod(), 'far');
  expect(await outageTokenLife(http.vault, 'far', enter, () => write('2h'))).toEqual([true, false]);
});

describe('a role without an audience', () => {
  /** A token such as cert-manager and External Secrets request for their logins. */
  const forVault = async () => {
    const jwt = await new SignJWT({ aud: ['vault://shop'] })
      .setProtectedHeader({ alg: 'HS256' })
      .sign(Buffer.alloc(32));
    const username = 'system:serviceaccount:shop:web';
    cluster.pods.set(jwt, { username, uid: 'uid-web', audiences: ['vault://shop'] });
    return jwt;
  };

  it('refuses a token for another service, and names its audience in the audit log', async () => {
    expect(await statusOf(await forVault())).toBe(403);
    expect(JSON.stringify(http.vault.audit.at(-1))).toContain('vault://shop');
  });

  it('accepts it with the profile vault-compat, and says so when the role is written', async () => {
    await using lenient = await startHttpVault([kubernetes(true)]);
    await lenient.ask(`POST /v1/sys/${at}`, { type: 'kubernetes' });
    const config = { kubernetes_host: cluster.host, kubernetes_ca_cert: cluster.ca };
    await lenient.ask(`POST /v1/${at}/config`, config);
    const bound = { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' };
    const written = await lenient.ask(`POST /v1/${at}/role/shop`, bound);
    expect(warningOf(written)).toContain('audience is empty');
    const enter = async (jwt: string) =>
      (await lenient.ask(`POST /v1/${at}/login`, { role: 'shop', jwt }, nobody)).status;
    expect(await enter(await forVault())).toBe(200);
    expect(await enter('x.y.z')).toBe(403);
    await lenient.ask(`POST /v1/${at}/role/shop`, { audience: 'other' });
    expect(await enter(await forVault())).toBe(403);
  });
});

it('a renewal checks with the cluster again, and fails for a deleted or recreated account', async () => {
  const jwt = pod();
  const { json } = await login(jwt);
  const self = { 'x-vault-token': json.auth.client_token as string };
  const renew = async () => (await http.ask('POST /v1/auth/token/renew-self', {}, self)).status;
  expect(await renew()).toBe(200);
  const stored = cluster.pods.get(jwt);
  cluster.pods.delete(jwt);
  expect(await renew()).toBe(400);
  if (stored !== undefined) cluster.pods.set(jwt, { ...stored, uid: 'made-anew' });
  expect(await renew()).toBe(400);
  const looked = await http.ask('GET /v1/auth/token/lookup-self', undefined, self);
  expect(looked.text).not.toContain(jwt);
});

it("with only a cluster's keys, a token is accepted until it expires, for the audience of the role", async () => {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  await http.ask('POST /v1/sys/auth/far', { type: 'kubernetes' });
  const pem_keys = [publicKey.export({ type: 'spki', format: 'pem' })];
  await http.ask('POST /v1/auth/far/config', { pem_keys, issuer: API });
  const bound = { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' };
  await http.ask('POST /v1/auth/far/role/aimed', { ...bound, audience: 'vault' });
  await http.ask('POST /v1/auth/far/role/open', bound);
  const seconds = Math.floor(http.vault.clock.nowMs / 1000);
  const sign = (claims: object, key = privateKey) =>
    new SignJWT({
      iss: API,
      aud: ['vault'],
      exp: seconds + 600,
      sub: 'system:serviceaccount:shop:web',
      'kubernetes.io': { namespace: 'shop', serviceaccount: { name: 'web', uid: 'u9' } },
      ...claims,
    })
      .setProtectedHeader({ alg: 'RS256', kid: 'of-the-cluster' })
      .sign(key);
  const enter = async (jwt: string, name = 'aimed') =>
    (await http.ask('POST /v1/auth/far/login', { role: name, jwt }, nobody)).status;
  expect(await enter(await sign({}))).toBe(200);
  expect(await enter(await sign({}), 'open')).toBe(403);
  expect(await enter(await sign({ aud: ['other'] }))).toBe(403);
  expect(await enter(await sign({ exp: seconds - 600 }))).toBe(403);
  expect(await enter(await sign({ iss: 'other' }))).toBe(403);
  expect(await enter(await sign({ sub: 'system:serviceaccount:shop:db' }))).toBe(403);
  const other = generateKeyPairSync('rsa', { modulusLength: 2048 });
  expect(await enter(await sign({}, other.privateKey))).toBe(403);
});

it('an unreadable CA is stored unchanged, and verifies nothing', async () => {
  await http.ask('POST /v1/sys/auth/odd', { type: 'kubernetes' });
  const kubernetes_ca_cert = '-----BEGIN CERTIFICATE-----\\n.....\\n-----END CERTIFICATE-----';
  const config = { kubernetes_host: cluster.host, kubernetes_ca_cert };
  expect((await http.ask('POST /v1/auth/odd/config', config)).status).toBe(204);
  expect((await http.ask('GET /v1/auth/odd/config')).json.data).toMatchObject(config);
  const bound = { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' };
  await http.ask('POST /v1/auth/odd/role/shop', bound);
  const answer = await http.ask('POST /v1/auth/odd/login', { role: 'shop', jwt: pod() }, nobody);
  expect([answer.status, answer.json.auth]).toEqual([503, undefined]);
  const plain = { ...config, kubernetes_ca_cert: 'none' };
  expect((await http.ask('POST /v1/auth/odd/config', plain)).status).toBe(400);
});

describe('the answer of the API server', () => {
  const user = { username: 'system:serviceaccount:shop:web', uid: '1' };
  const valid = { authenticated: true, user, audiences: ['vault'] };
  const statusAfter = async (status: unknown, code = 201) => {
    cluster.broken = { status: code, body: { status } };
    try {
      return await statusOf(pod(), 'reviewed');
    } finally {
      cluster.broken = undefined;
    }
  };
  const configure = (token_reviewer_jwt: string) =>
    http.ask(`POST /v1/${at}/config`, {
      kubernetes_host: cluster.host,
      kubernetes_ca_cert: cluster.ca,
      pem_keys: [],
      token_reviewer_jwt,
    });
  beforeAll(() => role('reviewed', { audience: 'vault' }));

  it('must name an account, its id and the audience, without an error', async () => {
    await configure('');
    expect(await statusAfter({ ...valid, error: '' })).toBe(200);
    for (const status of [
      null,
      { ...valid, authenticated: false },
      { ...valid, error: 'expired' },
      { ...valid, audiences: ['other'] },
      { ...valid, audiences: 'vault' },
      { ...valid, user: { ...user, uid: '' } },
      { ...valid, user: { ...user, uid: 1 } },
      { ...valid, user: { ...user, username: 'ana' } },
    ])
      expect(await statusAfter(status)).toBe(403);
  });

  it('401 refuses the pod only if its own token asked for the review', async () => {
    await configure('');
    expect(await statusAfter({}, 401)).toBe(403);
    await configure('a.b.c');
    expect(await statusAfter({}, 401)).toBe(503);
  });

  it('is explained by the test of settings', async () => {
    const errorAfter = async (status: number) => {
      cluster.broken = { status, body: {} };
      const { text } = await http.ask('POST /v1/sys/auth-test/kubernetes', {
        kubernetes_host: cluster.host,
        kubernetes_ca_cert: cluster.ca,
        token_reviewer_jwt: 'a.b.c',
      });
      cluster.broken = undefined;
      return text;
    };
    expect(await errorAfter(401)).toContain('does not accept this token');
    expect(await errorAfter(404)).toContain('not an API server');
  });
});

describe('with keys and an API server', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem_keys = [publicKey.export({ type: 'spki', format: 'pem' })];
  const username = 'system:serviceaccount:shop:web';
  const statusWith = async (settings: object, uidNow = 'first') => {
    const server = { kubernetes_host: cluster.host, kubernetes_ca_cert: cluster.ca };
    await http.ask(`POST /v1/${at}/config`, { ...server, pem_keys, issuer: '', ...settings });
    await role('both', {});
    const account = { namespace: 'shop', serviceaccount: { name: 'web', uid: 'first' } };
    const exp = Math.floor(http.vault.clock.nowMs / 1000) + 60;
    const token = await new SignJWT({
      iss: 'cluster',
      sub: username,
      exp,
      'kubernetes.io': account,
    })
      .setProtectedHeader({ alg: 'ES256' })
      .sign(privateKey);
    cluster.pods.set(token, { username, uid: uidNow, audiences: [API] });
    return await statusOf(token, 'both');
  };

  it('a token is refused after its account was created again', async () => {
    expect([await statusWith({}), await statusWith({}, 'second')]).toEqual([200, 403]);
  });

  it('the issuer is checked unless that is switched off', async () => {
    expect(await statusWith({ issuer: 'other', disable_iss_validation: false })).toBe(403);
    expect(await statusWith({ issuer: 'other', disable_iss_validation: true })).toBe(200);
  });

  it('the test of settings sends no request if there are only keys', async () => {
    const { json } = await http.ask('POST /v1/sys/auth-test/kubernetes', { pem_keys });
    expect(json.data).toMatchObject({ reviews: false });
  });
});

describe('a namespace selector', () => {
  const selecting = (bound_service_account_namespace_selector: string) =>
    role('labelled', {
      bound_service_account_namespaces: [],
      bound_service_account_namespace_selector,
    });

  it.each([
    '{"matchLabels":{"stage":"prod","team":"a"}}',
    'matchLabels:\n  stage: prod\n  team: a\n',
  ])('accepts the namespaces that have all of its labels now: %j', async (selector) => {
    await http.ask(`POST /v1/${at}/config`, {
      kubernetes_host: cluster.host,
      kubernetes_ca_cert: cluster.ca,
      pem_keys: [],
    });
    expect((await selecting(selector)).status).toBe(204);
    cluster.namespaces.set('live', { stage: 'prod', team: 'a', more: 'b' });
    expect(await statusOf(pod('web', 'live'), 'labelled')).toBe(200);
    expect(await statusOf(pod('other', 'live'), 'labelled')).toBe(403);
    expect(await statusOf(pod('web', 'absent'), 'labelled')).toBe(403);
    cluster.namespaces.set('live', { stage: 'prod', team: 'b' });
    expect(await statusOf(pod('web', 'live'), 'labelled')).toBe(403);
  });

  it.each([
    '{}',
    '{"matchLabels":{}}',
    '{"matchLabels":{"a":"b"},"matchExpressions":[{}]}',
    'a=b',
    '{',
  ])('is refused if it would not restrict as it says: %s', async (selector) => {
    expect((await selecting(selector)).status).toBe(400);
  });
});
