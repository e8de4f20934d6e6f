import aws4 from 'aws4';
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { aws } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';
import { ACCOUNT, type AwsApi, identity, startAwsApi } from '../../harness/aws-api.ts';
import { outageTokenLife } from '../../harness/outage.ts';
import { administratorOf } from './cloud-logins.ts';

const at = 'auth/aws';
const nobody = { 'x-vault-token': '' };
const SERVER_ID = 'X-Vault-AWS-IAM-Server-ID';
const BODY = 'Action=GetCallerIdentity&Version=2011-06-15';
const VAULT_KEY = { access_key: 'VAULT', secret_key: 'canary-of-the-vault' };
let http: HttpVault;
let cloud: AwsApi;

beforeAll(async () => {
  http = await startHttpVault([aws()]);
  cloud = await startAwsApi(() => http.vault.clock.nowMs);
  for (const name of ['web', 'worker']) {
    const id = `AROA${name.toUpperCase().padEnd(17, 'X')}`;
    cloud.keys.set(name.toUpperCase(), {
      secret: `secret-of-${name}`,
      arn: `arn:aws:sts::${ACCOUNT}:assumed-role/${name}/i-0abc`,
      userId: `${id}:i-0abc`,
    });
    const path = name === 'web' ? '' : 'team/';
    cloud.entities.set(`role/${name}`, { arn: `arn:aws:iam::${ACCOUNT}:role/${path}${name}`, id });
  }
  cloud.keys.set('ANA', {
    secret: 'secret-of-ana',
    arn: `arn:aws:iam::${ACCOUNT}:user/people/ana`,
    userId: 'AIDAANAXXXXXXXXXXXXXX',
  });
  cloud.keys.set('VAULT', {
    secret: VAULT_KEY.secret_key,
    arn: `arn:aws:iam::${ACCOUNT}:user/vault`,
    userId: 'AIDAVAULTXXXXXXXXXXXX',
  });
  await http.ask(`POST /v1/sys/${at}`, { type: 'aws' });
});
afterAll(async () => {
  await cloud[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});
// Without these addresses, the vault would ask AWS.
const ownServers = () => ({
  sts_endpoint: cloud.url,
  sts_region: 'us-east-1',
  iam_endpoint: cloud.url,
});
const configure = (body: object = {}) =>
  http.ask(`POST /v1/${at}/config/client`, {
    ...ownServers(),
    ...VAULT_KEY,
    iam_server_id_header_value: '',
    allowed_sts_header_values: [],
    max_retries: 0,
    node_identity: '',
    ...body,
  });
beforeEach(async () => {
  cloud.broken = undefined;
  cloud.refusals.clear();
  cloud.requests.length = 0;
  // No test may go on without these addresses.
  if ((await configure()).status !== 204) throw new Error('The method is not configured');
});

const role = (name: string, arns: string | readonly string[], body: object = {}) =>
  http.ask(`POST /v1/${at}/role/${name}`, {
    bound_iam_principal_arn: arns,
    token_policies: 'team',
    ...body,
  });
const arnOf = (entity: string) => `arn:aws:iam::${ACCOUNT}:${entity}`;

interface Signing {
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
  readonly agoMs?: number;
}
/** Signs a request as other programs do, with a library for AWS. */
function signed(key: string, { headers = {}, body = BODY, agoMs = 0 }: Signing = {}) {
  const date = new Date(http.vault.clock.nowMs - agoMs).toISOString().replace(/[:-]|\.\d{3}/g, '');
  const request = aws4.sign(
    {
      service: 'sts',
      region: 'us-east-1',
      method: 'POST',
      path: '/',
      body,
      headers: { Host: new URL(cloud.url).host, 'X-Amz-Date': date, ...headers },
    },
    { accessKeyId: key, secretAccessKey: cloud.keys.get(key)?.secret ?? 'none' },
  );
  return request.headers as Record<string, unknown>;
}
const base64 = (text: string) => Buffer.from(text).toString('base64');
const login = (name: string, headers: unknown, more: object = {}) =>
  http.ask(
    `POST /v1/${at}/login`,
    {
      role: name,
      iam_http_request_method: 'POST',
      iam_request_url: base64(`${cloud.url}/`),
      iam_request_body: base64(BODY),
      iam_request_headers: headers,
      ...more,
    },
    nobody,
  );
const checkThatFailed = () => JSON.stringify(http.vault.audit.at(-1));

describe('a login from AWS', () => {
  it('gives a token to the role that STS names, and to nobody else', async () => {
    expect((await role('shop', arnOf('role/web'))).status).toBe(204);
    const { json } = await login('Shop', signed('WEB'));
    expect(json.auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: { account_id: ACCOUNT, auth_type: 'iam' },
    });
    const text = base64(JSON.stringify(signed('WEB')));
    expect((await login('shop', text)).status).toBe(200);
    const lists = Object.entries(signed('WEB')).map(([name, value]) => [name, [String(value)]]);
    expect((await login('shop', Object.fromEntries(lists))).status).toBe(200);
    const refused = [
      await login('shop', signed('WORKER')),
      await login('none', signed('WEB')),
      await login('shop', {
        ...signed('WEB'),
        'X-Amz-Date': signed('WEB', { agoMs: 9_000 })['X-Amz-Date'],
      }),
    ];
    expect(new Set(refused.map(({ status, text: shown }) => `${status} ${shown}`)).size).toBe(1);
    expect(refused[0]?.status).toBe(400);
  });

  it('uses the role with the name of the caller if it names none', async () => {
    await role('web', arnOf('role/web'));
    expect((await login('', signed('WEB'))).status).toBe(200);
    expect((await login('', signed('WORKER'))).status).toBe(400);
  });

  it('never opens the URL of the client, and follows no redirect', async () => {
    await using other = await startAwsApi();
    await role('shop', arnOf('role/web'));
    const answer = await login('shop', signed('WEB'), { iam_request_url: base64(`${other.url}/`) });
    expect(answer.status).toBe(200);
    cloud.broken = { status: 302, body: '', location: `${other.url}/` };
    expect((await login('shop', signed('WEB'))).status).toBe(503);
    expect(other.requests).toEqual([]);
  });

  it.each([
    ['another action', { iam_request_body: base64('Action=GetSessionToken&Version=2011-06-15') }],
    ['a second action', { iam_request_body: base64(`${BODY}&Action=AssumeRole`) }],
    ['a GET', { iam_http_request_method: 'GET' }],
    ['a path', { iam_request_url: base64('http://127.0.0.1/x') }],
    ['a query', { iam_request_url: base64('http://127.0.0.1/?Action=AssumeRole') }],
  ])('passes on nothing but GetCallerIdentity: %s', async (_, sent) => {
    await role('shop', arnOf('role/web'));
    cloud.requests.length = 0;
    expect((await login('shop', signed('WEB'), sent)).status).toBe(400);
    expect(cloud.requests).toEqual([]);
  });

  it('refuses a request that was signed more than 15 minutes ago', async () => {
    await role('shop', arnOf('role/web'));
    expect((await login('shop', signed('WEB', { agoMs: 14 * 60_000 }))).status).toBe(200);
    expect((await login('shop', signed('WEB', { agoMs: 16 * 60_000 }))).status).toBe(400);
    expect(checkThatFailed()).toContain('15 minutes');
  });

  it('passes on only headers that are allowed, and names a signed one that is not', async () => {
    await role('shop', arnOf('role/web'));
    const more = { 'X-Company': 'canary' };
    cloud.requests.length = 0;
    expect((await login('shop', { ...signed('WEB'), ...more })).status).toBe(200);
    expect(cloud.requests[0]?.headers).not.toHaveProperty('x-company');
    expect((await login('shop', signed('WEB', { headers: more }))).status).toBe(400);
    expect(checkThatFailed()).toContain('x-company');
    await configure({ allowed_sts_header_values: 'X-Company' });
    expect((await login('shop', signed('WEB', { headers: more }))).status).toBe(200);
  });

  it('with a configured server id accepts only requests that are signed for it', async () => {
    await role('shop', arnOf('role/web'));
    await configure({ iam_server_id_header_value: 'vault.example' });
    const statusOf = async (headers: object) => (await login('shop', headers)).status;
    const id = (value: string) => ({ headers: { [SERVER_ID]: value } });
    expect(await statusOf(signed('WEB', id('vault.example')))).toBe(200);
    expect(await statusOf(signed('WEB', id('other.example')))).toBe(400);
    expect(await statusOf(signed('WEB'))).toBe(400);
    expect(await statusOf({ ...signed('WEB'), [SERVER_ID]: 'vault.example' })).toBe(400);
    const both = {
      ...signed('WEB', id('other.example')),
      [SERVER_ID.toLowerCase()]: 'vault.example',
    };
    expect(await statusOf(both)).toBe(400);
    const { Authorization: own } = signed('WEB');
    const hidden = `${String(own)}, SignedHeaders=host;x-vault-aws-iam-server-id`;
    const headers = { ...signed('WEB'), Authorization: hidden, [SERVER_ID]: 'vault.example' };
    expect(await statusOf(headers)).toBe(400);
  });

  it('accepts only a complete answer of STS, not one embedded in another', async () => {
    await role('shop', arnOf('role/web'));
    const web = cloud.keys.get('WEB');
    const [, xml] = identity(web ?? { arn: '', userId: '' });
    const answered = async (status: number, body: string) => {
      cloud.broken = { status, body };
      return (await login('shop', signed('WEB'))).status;
    };
    expect(await answered(200, xml)).toBe(200);
    expect(await answered(200, `<AssumeRoleResponse>${xml}</AssumeRoleResponse>`)).toBe(503);
    expect(await answered(200, xml.replace('</Arn>', `</Arn><Arn>${web?.arn}</Arn>`))).toBe(503);
    expect(await answered(200, xml.padEnd(70_000))).toBe(503);
    expect(await answered(500, xml)).toBe(503);
    expect(await answered(403, xml)).toBe(400);
  });

  it('is tried again while AWS is busy, as often as configured', async () => {
    await role('shop', arnOf('role/web'));
    await configure({ max_retries: 1 });
    cloud.broken = { status: 503, body: '' };
    cloud.requests.length = 0;
    expect((await login('shop', signed('WEB'))).status).toBe(503);
    expect(cloud.requests).toHaveLength(2);
  });
});

describe('a role for callers from AWS', () => {
  it('refuses a role that was deleted and created again in AWS, until it is written again', async () => {
    await role('shop', arnOf('role/web'));
    const before = cloud.keys.get('WEB');
    const entity = cloud.entities.get('role/web');
    if (before === undefined || entity === undefined) throw new Error('No such role');
    const id = 'AROANEWXXXXXXXXXXXXXX';
    cloud.keys.set('WEB', { ...before, userId: `${id}:i-0abc` });
    cloud.entities.set('role/web', { ...entity, id });
    expect((await login('shop', signed('WEB'))).status).toBe(400);
    await role('shop', arnOf('role/web'));
    expect((await login('shop', signed('WEB'))).status).toBe(200);
    cloud.keys.set('WEB', before);
    cloud.entities.set('role/web', entity);
    await role('named', arnOf('role/web'), { resolve_aws_unique_ids: false });
    expect((await login('named', signed('WEB'))).status).toBe(200);
  });

  it('can have a path that STS does not return, which is then looked up in IAM', async () => {
    await role('team', arnOf('role/team/*'));
    await role('other', arnOf('role/other/*'));
    await role('exact', arnOf('role/team/worker'), { resolve_aws_unique_ids: false });
    await role('all', arnOf('role/*'));
    const statusOf = async (name: string) => (await login(name, signed('WORKER'))).status;
    expect([await statusOf('team'), await statusOf('exact'), await statusOf('all')]).toEqual([
      200, 200, 200,
    ]);
    expect(await statusOf('other')).toBe(400);
    await configure({ access_key: '', secret_key: '' });
    expect(await statusOf('team')).toBe(400);
    expect(checkThatFailed()).toContain('iam:GetRole');
    expect(await statusOf('all')).toBe(200);
  });

  it('names what to do if the unique id cannot be looked up', async () => {
    const errorsOf = async (arn: string) => String((await role('new', arn)).json?.errors);
    expect(await errorsOf(arnOf('role/none'))).toContain('IAM has no such role');
    expect(await errorsOf('arn:aws:iam::999999999999:role/web')).toContain(
      'does not belong to the account',
    );
    expect(await errorsOf(arnOf('role/other/worker'))).toContain(arnOf('role/team/worker'));
    await configure({ access_key: '', secret_key: '' });
    expect(await errorsOf(arnOf('role/web'))).toMatch(
      /access_key.*iam:GetRole.*resolve_aws_unique_ids=false/,
    );
  });

  it.each([
    '*',
    'arn:aws:iam::*',
    `arn:aws:iam::${ACCOUNT}:root`,
    `arn:aws:sts::${ACCOUNT}:assumed-role/web/*`,
    `arn:aws:iam::${ACCOUNT}:role/*web`,
    '',
  ])('cannot be bound to %j, which names no account, role or user', async (arn) => {
    expect((await role('wide', arn)).status).toBe(400);
  });

  it('is read back as tools wrote it, and listed where they look', async () => {
    const wanted = {
      auth_type: 'iam',
      bound_iam_principal_arn: [arnOf('role/web')],
      resolve_aws_unique_ids: true,
      token_policies: ['team'],
      token_ttl: 60,
    };
    await role('tool', '', wanted);
    const { data } = (await http.ask(`GET /v1/${at}/role/tool`)).json;
    expect(data).toMatchObject({ ...wanted, bound_iam_principal_id: ['AROAWEBXXXXXXXXXXXXXX'] });
    expect((await role('tool', [arnOf('role/web')], data)).status).toBe(204);
    for (const path of ['roles', 'role'])
      expect((await http.ask(`LIST /v1/${at}/${path}`)).json.data.keys).toContain('tool');
    expect((await role('tool', arnOf('role/web'), { auth_type: 'ec2' })).status).toBe(400);
  });
});

describe('a role of another AWS account', () => {
  const OTHER = '999999999999';
  const arn = `arn:aws:iam::${OTHER}:role/web`;

  it('is looked up with a role that the vault assumes there', async () => {
    cloud.entities.set(`${OTHER}:role/web`, { arn, id: 'AROAFARXXXXXXXXXXXXXX' });
    const sts = (body: object, account = OTHER) =>
      http.ask(`POST /v1/${at}/config/sts/${account}`, body);
    const reader = `arn:aws:iam::${OTHER}:role/reader`;
    expect((await sts({ sts_role: reader, external_id: 'wrong' })).status).toBe(204);
    expect(String((await role('far', arn)).json.errors)).toContain('sts:AssumeRole');
    expect((await sts({ external_id: 'right' })).status).toBe(204);
    expect((await role('far', arn)).status).toBe(204);
    const { data } = (await http.ask(`GET /v1/${at}/role/far`)).json;
    expect(data.bound_iam_principal_id).toEqual(['AROAFARXXXXXXXXXXXXXX']);
    expect((await http.ask(`GET /v1/${at}/config/sts/${OTHER}`)).json.data.sts_role).toBe(reader);
    expect((await http.ask(`LIST /v1/${at}/config/sts`)).json.data.keys).toEqual([OTHER]);
    expect((await sts({ sts_role: reader }, ACCOUNT)).status).toBe(400);
    expect((await http.ask(`DELETE /v1/${at}/config/sts/${OTHER}`)).status).toBe(204);
    expect(String((await role('far', arn)).json.errors)).toContain(`config/sts/${OTHER}`);
  });
});

describe('a renewal of a token from AWS', () => {
  it('is refused once its role no longer names the caller', async () => {
    await role('short', arnOf('role/web'));
    const { client_token: token } = (await login('short', signed('WEB'))).json.auth;
    const renew = async () =>
      (await http.ask('POST /v1/auth/token/renew-self', {}, { 'x-vault-token': token })).status;
    cloud.requests.length = 0;
    expect(await renew()).toBe(200);
    expect(cloud.requests).toEqual([]);
    await role('short', arnOf('role/worker'));
    expect(await renew()).not.toBe(200);
  });
});

describe('the settings of the method', () => {
  it('are read back without the secret key, and deleted', async () => {
    const { text, json } = await http.ask(`GET /v1/${at}/config/client`);
    expect(json.data).toMatchObject({ ...ownServers(), access_key: 'VAULT', endpoint: '' });
    expect(text).not.toContain('canary');
    expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
    expect((await configure({ max_retries: 10 })).status).toBe(204);
    await configure({ max_retries: -1 });
    expect((await http.ask(`GET /v1/${at}/config/client`)).json.data.max_retries).toBe(-1);
    expect((await http.ask(`DELETE /v1/${at}/config/client`)).status).toBe(204);
    expect((await http.ask(`GET /v1/${at}/config/client`)).status).toBe(404);
  });

  it.each([
    { sts_endpoint: 'http://sts.example' },
    { iam_endpoint: 'nowhere' },
    { sts_region: 'Mars!' },
    { secret_key: '' },
    { max_retries: 11 },
    { sts_endpoint: '', sts_region: 'mars' },
    { node_identity: 'environment' },
    { node_identity: 'pod', access_key: '', secret_key: '' },
    { endpoint: 'https://ec2.example' },
  ])('are refused if they cannot work: %j', async (body) => {
    expect((await configure(body)).status).toBe(400);
  });

  it('decide what identifies a caller, and which metadata its token has', async () => {
    await role('people', arnOf('user/people/*'));
    const identify = (body: object) => http.ask(`POST /v1/${at}/config/identity`, body);
    const usual = (await http.ask(`GET /v1/${at}/config/identity`)).json.data;
    expect(usual).toMatchObject({
      iam_alias: 'role_id',
      iam_metadata: ['account_id', 'auth_type'],
    });
    const arn = arnOf('user/people/ana');
    expect(
      (await identify({ iam_alias: 'full_arn', iam_metadata: ['client_arn'], ec2_metadata: null }))
        .status,
    ).toBe(204);
    const { auth } = (await login('people', signed('ANA'))).json;
    expect(auth.metadata).toMatchObject({ client_arn: arn });
    expect(auth.metadata).not.toHaveProperty('account_id');
    const entity = await http.ask(`GET /v1/identity/entity/id/${auth.entity_id}`);
    expect(entity.json.data.aliases[0]).toMatchObject({ name: arn, metadata: { client_arn: arn } });
    expect((await identify({ iam_alias: 'name' })).status).toBe(400);
    expect((await identify({ iam_metadata: ['password'] })).status).toBe(400);
    expect((await identify(usual)).status).toBe(204);
  });

  it('are tested with STS before they are saved', async () => {
    const test = async (body: object) => {
      const asked = { ...ownServers(), ...body };
      const { status, json } = await http.ask('POST /v1/sys/auth-test/aws', asked);
      return status === 200 ? json.data : String(json.errors);
    };
    expect(await test(VAULT_KEY)).toMatchObject({ arn: arnOf('user/vault') });
    expect(await test({ ...VAULT_KEY, secret_key: 'wrong' })).toContain('does not accept this key');
    expect(await test({})).toMatchObject({ arn: '' });
    expect(await test({ sts_endpoint: '' })).toContain('Specify the STS endpoint');
    cloud.broken = { status: 200, body: 'Welcome' };
    expect(await test({})).toContain('response is not from STS');
  });
});

describe('a signed request', () => {
  beforeEach(() => role('limits', arnOf('role/web')));

  it('is refused before STS is asked, if its address or headers are invalid', async () => {
    const good = signed('WEB');
    cloud.requests.length = 0;
    for (const address of ['no address', cloud.url.replace(/^\w+/, 'ftp'), `${cloud.url}/other`])
      expect((await login('limits', good, { iam_request_url: base64(address) })).status).toBe(400);
    for (const more of [
      { 'User-Agent': ['a', 'b'] },
      { 'User-Agent': true },
      { 'User-Agent': 'a', 'user-agent': 'b' },
      { 'User-Agent': 'a\nb' },
    ]) {
      expect((await login('limits', { ...good, ...more })).status).toBe(400);
      expect(checkThatFailed()).toContain('A header of the signed request');
    }
    const extra = Array.from({ length: 65 - Object.keys(good).length }, (_, n) => [`x-${n}`, 'a']);
    await login('limits', { ...good, ...Object.fromEntries(extra) });
    expect(checkThatFailed()).toContain('more than 64 headers');
    expect(cloud.requests).toEqual([]);
    const most = { ...good, ...Object.fromEntries(extra.slice(1)) };
    expect((await login('limits', most)).status).toBe(200);
  });

  it('of a federated user gives no token', async () => {
    const arn = `arn:aws:sts::${ACCOUNT}:federated-user/guest`;
    cloud.keys.set('GUEST', { secret: 'secret-of-guest', arn, userId: `${ACCOUNT}:guest` });
    expect((await login('limits', signed('GUEST'))).status).toBe(400);
    expect(checkThatFailed()).toContain('neither an IAM role nor an IAM user');
  });

  it('is checked against the same ids after other settings of the role have changed', async () => {
    cloud.requests.length = 0;
    expect((await http.ask(`POST /v1/${at}/role/limits`, { token_ttl: 60 })).status).toBe(204);
    expect(cloud.requests).toEqual([]);
    expect((await login('limits', signed('WEB'))).status).toBe(200);
  });
});

it('a role is not written if IAM refuses the key of the vault', async () => {
  await configure({ secret_key: 'wrong' });
  expect((await role('unresolved', arnOf('role/web'))).text).toContain(
    'needs the permission iam:GetRole',
  );
  expect((await http.ask(`GET /v1/${at}/role/unresolved`)).status).toBe(404);
});

it('a request is accepted for exactly 15 minutes after it was signed', async () => {
  await role('timely', arnOf('role/web'));
  http.vault.clock.nowMs = Math.ceil(http.vault.clock.nowMs / 1000) * 1000;
  await login('timely', signed('WEB', { agoMs: 15 * 60_000 }));
  expect(checkThatFailed()).not.toContain('more than 15 minutes');
  await login('timely', signed('WEB', { agoMs: 15 * 60_000 + 1000 }));
  expect(checkThatFailed()).toContain('more than 15 minutes');
});

it('IAM is not asked about a caller whom no pattern of the role can match', async () => {
  await role('exact', arnOf('role/web'));
  cloud.requests.length = 0;
  expect((await login('exact', signed('WORKER'))).status).toBe(400);
  expect(cloud.requests.map(({ action }) => action)).toEqual(['GetCallerIdentity']);
});

it('ec2_metadata is read back as it was written', async () => {
  const written = async (ec2_metadata: unknown) => {
    const { status } = await http.ask(`POST /v1/${at}/config/identity`, { ec2_metadata });
    return status === 204
      ? (await http.ask(`GET /v1/${at}/config/identity`)).json.data.ec2_metadata
      : status;
  };
  expect(await written(['region'])).toEqual(['region']);
  expect(await written('default')).toEqual(['account_id', 'auth_type']);
  expect([await written(['password']), await written(null)]).toEqual([400, []]);
});

it('a login is refused with its reason before STS is asked', async () => {
  await role('shop', arnOf('role/web'));
  cloud.requests.length = 0;
  const refusalOf = async (...sent: Parameters<typeof login>) =>
    (await login(...sent)).status === 400 ? checkThatFailed() : 'not refused';
  expect(await refusalOf('none', signed('WEB'))).toContain('no such role');
  expect(await refusalOf('shop', { ...signed('WEB'), Authorization: 'Basic' })).toContain(
    'not signed for STS',
  );
  for (const Host of ['sts.example', 'sts.amazonaws.com.example'])
    expect(await refusalOf('shop', signed('WEB', { headers: { Host } }))).toContain(
      'different STS endpoint',
    );
  for (const headers of [base64('{'), '', null])
    expect(await refusalOf('shop', headers)).toContain('not a JSON object');
  for (const headers of ['canary', 7])
    expect((await login('shop', headers)).text).toContain('must be a JSON object');
  expect(cloud.requests).toEqual([]);
});

it('a proxy for STS gets requests that are signed for AWS, with the host of their header', async () => {
  await role('shop', arnOf('role/web'));
  expect(
    (await login('shop', signed('WEB', { headers: { Host: 'sts.amazonaws.com:443' } }))).status,
  ).toBe(200);
  expect((await login('shop', { ...signed('WEB'), Host: undefined })).status).toBe(200);
});

it('a caller whose role was created again under a bound path is refused', async () => {
  await role('team', arnOf('role/team/*'));
  const userId = 'AROAOLDXXXXXXXXXXXXXX:i-0abc';
  cloud.keys.set('OLD', {
    secret: 's',
    arn: `arn:aws:sts::${ACCOUNT}:assumed-role/worker/i-0abc`,
    userId,
  });
  expect((await login('team', signed('OLD'))).status).toBe(400);
});

describe('a look-up in IAM', () => {
  it('finds users, and roles by an ARN without their path', async () => {
    cloud.entities.set('user/ana', { arn: arnOf('user/people/ana'), id: 'AIDAANAXXXXXXXXXXXXXX' });
    expect((await role('both', [arnOf('user/people/ana'), arnOf('role/worker')])).status).toBe(204);
    for (const key of ['ANA', 'WORKER'])
      expect((await login('both', signed(key))).status).toBe(200);
  });

  it('is repeated when unique ids are switched on', async () => {
    const idsAfter = async (body: object) => {
      await http.ask(`POST /v1/${at}/role/switched`, body);
      return (await http.ask(`GET /v1/${at}/role/switched`)).json.data.bound_iam_principal_id;
    };
    expect(
      await idsAfter({ bound_iam_principal_arn: arnOf('role/web'), resolve_aws_unique_ids: false }),
    ).toEqual([]);
    expect(await idsAfter({ resolve_aws_unique_ids: true })).toEqual(['AROAWEBXXXXXXXXXXXXXX']);
  });

  it('names the code of a refusal, and is retried by default while IAM or STS fails', async () => {
    cloud.refusals.set('GetRole', 'AccessDenied');
    expect((await role('new', arnOf('role/web'))).text).toContain('(AccessDenied)');
    for (const part of ['<Arn>a</Arn>', '<RoleId>a</RoleId>']) {
      cloud.broken = {
        status: 200,
        body: `<GetRoleResponse><GetRoleResult><Role>${part}</Role></GetRoleResult></GetRoleResponse>`,
      };
      expect((await role('new', arnOf('role/web'))).status).toBe(503);
    }
    const far = 'arn:aws:iam::888888888888:role/web';
    await http.ask(`POST /v1/${at}/config/sts/888888888888`, {
      sts_role: far,
      external_id: 'canary',
    });
    await configure({ max_retries: -1 });
    cloud.broken = { status: 503, body: '' };
    cloud.requests.length = 0;
    expect([(await role('new', far)).status, cloud.requests.length]).toEqual([503, 3]);
    expect(JSON.stringify(http.vault.audit)).not.toMatch(
      /canary|"VAULT"|AWS4-HMAC|R2V0Q2FsbGVy|QWN0aW9u/,
    );
  });

  it('needs an endpoint for an unknown partition', async () => {
    const arn = `arn:aws-moon:iam::${ACCOUNT}:role/web`;
    expect((await role('moon', arn)).text).toContain('does not belong to the account');
    await configure({ iam_endpoint: '' });
    expect((await role('moon', arn)).text).toContain('set iam_endpoint');
  });

  it("can use the node's own role, from the source that is named", async () => {
    const written = async (node_identity: string) => {
      await configure({ access_key: '', secret_key: '', node_identity });
      return await role('of-node', arnOf('role/web'));
    };
    vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', cloud.url);
    expect((await written('instance')).text).toContain('this node has no role');
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'VAULT');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', VAULT_KEY.secret_key);
    expect((await written('environment')).status).toBe(204);
    vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'false');
    cloud.broken = { status: 500, body: '' };
    expect((await written('instance')).status).toBe(503);
  });
});

it('a role has limits, keeps its id, and warns of policies that do not exist', async () => {
  const arns = Array.from({ length: 101 }, (_, n) => arnOf(`role/${n}*`));
  expect((await role('many', arns)).text).toContain('100 ARNs at most');
  expect(warningOf(await role('many', arns.slice(1)))).toContain('team');
  const read = async () => (await http.ask(`GET /v1/${at}/role/many`)).json.data;
  const before = await read();
  expect(before).toMatchObject({
    role_id: expect.stringMatching(/^[\da-f-]{36}$/),
    allow_instance_migration: false,
    disallow_reauthentication: false,
  });
  await role('many', arns.slice(2));
  expect((await read()).role_id).toBe(before.role_id);
});

it("a tenant can name neither other servers nor the node's identity, and needs sudo to test settings", async () => {
  const inTeam = { 'x-vault-namespace': 'own' };
  await http.ask('POST /v1/sys/namespaces/own', {});
  await http.ask(`POST /v1/sys/${at}`, { type: 'aws' }, inTeam);
  const tenant = { ...inTeam, 'x-vault-token': await administratorOf(http, 'own') };
  const write = (body: object) => http.ask(`POST /v1/${at}/config/client`, body, tenant);
  expect((await write({ sts_endpoint: 'https://sts.eusc-de-east-1.amazonaws.eu' })).status).toBe(
    204,
  );
  expect((await write({ sts_endpoint: '', sts_region: 'eusc-de-east-1' })).status).toBe(204);
  expect((await write({ iam_endpoint: cloud.url })).text).toContain('only in the root namespace');
  expect((await write({ node_identity: 'environment' })).text).toContain('Only the root namespace');
  const token = await http.vault.tokenWith('path "sys/auth-test/*" { capabilities = ["update"] }');
  expect(
    (await http.ask('POST /v1/sys/auth-test/aws', ownServers(), { 'x-vault-token': token })).status,
  ).toBe(403);
});

it('a test of the settings says if STS is unreachable', async () => {
  cloud.broken = { status: 500, body: '' };
  const { status, text } = await http.ask('POST /v1/sys/auth-test/aws', ownServers());
  expect([status, text]).toEqual([400, expect.stringContaining(`unreachable at ${cloud.url}`)]);
});

it('a token from an outage is valid until its role changes', async () => {
  const write = (ttl: string) => role('web', arnOf('role/web'), { token_ttl: ttl });
  await write('1h');
  const enter = () => login('', signed('WEB'));
  expect(await outageTokenLife(http.vault, 'web', enter, () => write('2h'))).toEqual([true, false]);
});
