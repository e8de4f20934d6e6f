import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { gcp } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { type GoogleApi, startGoogleApi } from '../../harness/google-api.ts';
import { outageTokenLife } from '../../harness/outage.ts';
import { administratorOf } from './cloud-logins.ts';

const at = 'auth/gcp';
const nobody = { 'x-vault-token': '' };
const WEB = 'web@shop-prod.iam.gserviceaccount.com';
const WORKER = 'worker@shop-prod.iam.gserviceaccount.com';
const OTHER = 'web@elsewhere.iam.gserviceaccount.com';
const ZONE = 'us-east1-b';
let http: HttpVault;
let cloud: GoogleApi;
let vaultKey: string;

beforeAll(async () => {
  http = await startHttpVault([gcp()]);
  cloud = await startGoogleApi(() => http.vault.clock.nowMs);
  for (const email of [WEB, WORKER, OTHER]) cloud.keyFile(email);
  vaultKey = cloud.keyFile('vault@shop-prod.iam.gserviceaccount.com');
  await http.ask(`POST /v1/sys/${at}`, { type: 'gcp' });
});
afterAll(async () => {
  await cloud[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});
const configure = (body: object = {}) =>
  http.ask(`POST /v1/${at}/config`, {
    // Without these addresses, the vault would ask Google.
    custom_endpoint: { api: cloud.url, iam: cloud.url, crm: cloud.url, compute: cloud.url },
    credentials: '',
    use_instance_identity: false,
    iam_metadata: 'default',
    iam_alias: 'role_id',
    gce_alias: 'role_id',
    ...body,
  });
beforeEach(async () => {
  cloud.broken = undefined;
  cloud.requests.length = 0;
  // No test may go on without these addresses.
  if ((await configure()).status !== 204) throw new Error('The method is not configured');
});

const role = (name: string, body: object) =>
  http.ask(`POST /v1/${at}/role/${name}`, { token_policies: 'team', ...body });
const login = (name: string, jwt: string) =>
  http.ask(`POST /v1/${at}/login`, { role: name, jwt }, nobody);
const statusOf = async (name: string, jwt: string) => (await login(name, jwt)).status;
const failedCheck = () => JSON.stringify(http.vault.audit.at(-1));

/** The token of an instance, which exists in Compute Engine. */
function instance(
  name: string,
  {
    role: wanted,
    email = WEB,
    project = 'shop-prod',
  }: { role: string; email?: string; project?: string },
) {
  const selfLink = `https://compute.example/projects/${project}/zones/${ZONE}/instances/${name}`;
  const id = String(7_000_000_000_000_000_000n + BigInt(name.length));
  const path = `${project}/zones/${ZONE}/instances/${name}`;
  if (!cloud.instances.has(path))
    cloud.instances.set(path, { id, name, zone: ZONE, selfLink, labels: { team: 'shop' } });
  const compute_engine = {
    instance_id: id,
    instance_name: name,
    instance_creation_timestamp: 1_700_000_000,
    project_id: project,
    project_number: 42,
    zone: ZONE,
  };
  return cloud.identity(email, `http://vault/${wanted}`, { google: { compute_engine } });
}

describe('a login of a service account', () => {
  it('accepts a token that Google has signed, without an account of the vault', async () => {
    expect((await role('shop', { type: 'iam', bound_service_accounts: WEB })).status).toBe(204);
    const { auth } = (await login('Shop', cloud.identity(WEB, 'https://x/vault/shop'))).json;
    expect(auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: { service_account_email: WEB, project_id: 'shop-prod', role: 'shop' },
    });
    expect(cloud.requests).toEqual(['GET /oauth2/v3/certs']);
  });

  it('accepts a token that the account has signed itself, for a limited time', async () => {
    await role('own', { type: 'iam', bound_service_accounts: WEB });
    expect(await statusOf('own', cloud.selfSigned(WEB, { aud: 'vault/own' }))).toBe(200);
    const exp = Math.floor(http.vault.clock.nowMs / 1000) + 1800;
    const long = () => cloud.selfSigned(WEB, { aud: 'vault/own', exp });
    expect(await statusOf('own', long())).toBe(400);
    expect(failedCheck()).toContain('15 minutes');
    await role('own', { max_jwt_exp: '30m' });
    expect(await statusOf('own', long())).toBe(200);
  });

  it('is refused with the same error, whatever is wrong', async () => {
    await role('shop', { type: 'iam', bound_service_accounts: WEB });
    const good = cloud.selfSigned(WEB, { aud: 'vault/shop' });
    const answers = [
      await login('shop', cloud.identity(WORKER, 'vault/shop')),
      await login('shop', cloud.selfSigned(WORKER, { aud: 'vault/shop' })),
      // Signed with the key of another account.
      await login('shop', cloud.selfSigned(WORKER, { aud: 'vault/shop', sub: WEB })),
      // Signed by an account that says it were Google.
      await login(
        'shop',
        cloud.selfSigned(WEB, { aud: 'vault/shop', iss: 'https://accounts.google.com' }),
      ),
      await login('shop', cloud.identity(WEB, 'vault/other')),
      await login('shop', cloud.identity(WEB, 'https://othervault/shop')),
      await login('shop', cloud.selfSigned(WEB, { aud: ['vault/shop', 'other'] })),
      await login('shop', cloud.selfSigned(WEB, { aud: 'vault/shop', exp: undefined })),
      await login('shop', cloud.identity(WEB, 'vault/shop', { email: 'ana@example.com' })),
      await login('shop', cloud.identity(WEB, 'vault/shop', { email_verified: false })),
      await login('shop', `${good.slice(0, -4)}AAAA`),
      await login('shop', 'canary'),
      await login('none', good),
    ];
    expect(new Set(answers.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    expect(answers[0]?.status).toBe(400);
    expect(await statusOf('shop', good)).toBe(200);
    expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
  });

  it('with an account of the vault is refused once IAM has disabled or replaced the caller', async () => {
    await configure({ credentials: vaultKey, iam_alias: 'unique_id' });
    await role('shop', { type: 'iam', bound_service_accounts: WEB });
    const token = () => cloud.identity(WEB, 'vault/shop');
    const { auth } = (await login('shop', cloud.selfSigned(WEB, { aud: 'vault/shop' }))).json;
    const web = cloud.accounts.get(WEB);
    if (web === undefined) throw new Error('No such account');
    expect(auth.metadata.service_account_id).toBe(web.uniqueId);
    const renew = async () =>
      (await http.ask('POST /v1/auth/token/renew-self', {}, { 'x-vault-token': auth.client_token }))
        .status;
    expect(await renew()).toBe(200);
    web.disabled = true;
    expect([await statusOf('shop', token()), await renew()]).toEqual([400, 400]);
    web.disabled = false;
    const old = token();
    cloud.accounts.set(WEB, { ...web, uniqueId: '999' });
    expect(await statusOf('shop', old)).toBe(400);
    expect(await renew()).toBe(400);
    cloud.accounts.set(WEB, web);
  });

  it('can be bound to projects, which IAM knows if the address does not name them', async () => {
    const bound = { type: 'iam', bound_service_accounts: '*', bound_projects: 'shop-prod' };
    await role('all', bound);
    expect(await statusOf('all', cloud.identity(WORKER, 'vault/all'))).toBe(200);
    expect(await statusOf('all', cloud.identity(OTHER, 'vault/all'))).toBe(400);
    const builtIn = '42-compute@developer.gserviceaccount.com';
    cloud.keyFile(builtIn);
    const account = cloud.accounts.get(builtIn);
    if (account !== undefined) cloud.accounts.set(builtIn, { ...account, projectId: 'shop-prod' });
    expect(await statusOf('all', cloud.identity(builtIn, 'vault/all'))).toBe(400);
    expect(failedCheck()).toContain('iam.serviceAccounts.get');
    await configure({ credentials: vaultKey });
    expect(await statusOf('all', cloud.identity(builtIn, 'vault/all'))).toBe(200);
  });

  it('puts callers into groups with the names of their project and organisation', async () => {
    await role('grouped', { type: 'iam', bound_service_accounts: WEB, add_group_aliases: true });
    const token = () => cloud.identity(WEB, 'vault/grouped');
    expect(await statusOf('grouped', token())).toBe(400);
    expect(failedCheck()).toContain('add_group_aliases');
    await configure({ credentials: vaultKey });
    const group = { name: 'org', type: 'external', policies: ['of-the-org'] };
    const { id } = (await http.ask('POST /v1/identity/group', group)).json.data;
    const mounts = (await http.ask('GET /v1/sys/auth')).json.data;
    const mount_accessor = mounts['gcp/'].accessor;
    const alias = { name: 'organization-42', mount_accessor, canonical_id: id };
    await http.ask('POST /v1/identity/group-alias', alias);
    const { auth } = (await login('grouped', token())).json;
    expect(auth.identity_policies).toEqual(['of-the-org']);
  });

  it('fails with a retryable status while Google does not answer', async () => {
    await configure({ credentials: vaultKey });
    await role('shop', { type: 'iam', bound_service_accounts: WEB });
    const token = cloud.identity(WEB, 'vault/shop');
    expect(await statusOf('shop', token)).toBe(200);
    cloud.broken = { status: 503, body: '' };
    expect(await statusOf('shop', token)).toBe(503);
    cloud.broken = { status: 200, body: 'Welcome' };
    expect(await statusOf('shop', token)).toBe(503);
  });
});

describe('a login of an instance', () => {
  it('is bound to a project, a zone or a region without an account of the vault', async () => {
    const project = { type: 'gce', bound_projects: 'shop-prod' };
    await role('vm', { ...project, bound_zones: ZONE });
    const { auth } = (await login('vm', instance('web-1', { role: 'vm' }))).json;
    expect(auth.metadata).toMatchObject({ instance_name: 'web-1', zone: ZONE });
    expect(await statusOf('vm', instance('web-1', { role: 'vm', project: 'other-one' }))).toBe(400);
    expect(await statusOf('vm', cloud.identity(WEB, 'vault/vm'))).toBe(400);
    await role('region', { ...project, bound_regions: 'us-east1' });
    expect(await statusOf('region', instance('web-1', { role: 'region' }))).toBe(200);
    await role('far', { ...project, bound_regions: 'us-east', bound_service_accounts: WEB });
    expect(await statusOf('far', instance('web-1', { role: 'far' }))).toBe(400);
  });

  it('with an account of the vault is bound to labels and groups, and ends with the instance', async () => {
    const bounds = { type: 'gce', bound_projects: 'shop-prod', bound_zones: ZONE };
    await role('labelled', { ...bounds, bound_labels: 'team:shop' });
    const token = () => instance('web-22', { role: 'labelled' });
    expect(await statusOf('labelled', token())).toBe(400);
    expect(failedCheck()).toContain('neither credentials nor use_instance_identity');
    await configure({ credentials: vaultKey, gce_alias: 'instance_id' });
    expect(await statusOf('labelled', token())).toBe(200);
    await role('labelled', { bound_labels: { team: 'other' } });
    expect(await statusOf('labelled', token())).toBe(400);

    await role('members', { ...bounds, bound_instance_groups: ['web'] });
    const member = () => instance('web-22', { role: 'members' });
    expect(await statusOf('members', member())).toBe(400);
    const path = `shop-prod/zones/${ZONE}/instances/web-22`;
    const { selfLink = '' } = cloud.instances.get(path) ?? {};
    cloud.groups.set('shop-prod/regions/us-east1/instanceGroups/web', [selfLink]);
    expect(await statusOf('members', member())).toBe(200);
    const old = member();
    cloud.instances.delete(path);
    expect(await statusOf('members', old)).toBe(400);
  });

  it('can be refused for roles of service accounts', async () => {
    await role('people', { type: 'iam', bound_service_accounts: WEB });
    expect(await statusOf('people', instance('web-1', { role: 'people' }))).toBe(200);
    await role('people', { allow_gce_inference: false });
    expect(await statusOf('people', instance('web-1', { role: 'people' }))).toBe(400);
  });
});

describe('a role for callers from Google Cloud', () => {
  it.each([
    [{ type: 'iam' }, 'at least one service account'],
    [{ type: 'iam', bound_service_accounts: '*' }, 'bound_projects'],
    [{ type: 'iam', bound_service_accounts: WEB, bound_zones: ZONE }, 'gce'],
    [{ type: 'iam', bound_service_accounts: WEB, max_jwt_exp: '2h' }, '60 minutes'],
    [{ type: 'gce', bound_zones: ZONE }, 'anybody could log in'],
    [{ type: 'gce', bound_projects: 'a', bound_instance_groups: 'b' }, 'bound_zones'],
    [{ type: 'gce', bound_projects: 'a', bound_labels: 'team' }, 'team:shop'],
    [{ bound_projects: 'a' }, 'type'],
  ])('is refused if it would accept the wrong callers: %j', async (body, why) => {
    const { status, json } = await role('wrong', body);
    expect([status, String(json.errors)]).toEqual([400, expect.stringContaining(why)]);
  });

  it('is read back as tools wrote it, and changed in parts', async () => {
    const wanted = { type: 'gce', bound_projects: ['a'], bound_labels: { team: 'shop' } };
    await role('tool', { ...wanted, bound_labels: ['team:shop'], token_ttl: 60 });
    const read = async (name: string) => (await http.ask(`GET /v1/${at}/role/${name}`)).json.data;
    expect(await read('tool')).toMatchObject({ ...wanted, token_ttl: 60 });
    expect((await role('tool', await read('tool'))).status).toBe(204);
    await http.ask(`POST /v1/${at}/role/tool/labels`, { add: 'zone:a', remove: 'team' });
    expect((await read('tool')).bound_labels).toEqual({ zone: 'a' });
    await role('accounts', { type: 'iam', bound_service_accounts: [WEB] });
    const edit = { add: [WORKER], remove: [WEB] };
    await http.ask(`POST /v1/${at}/role/accounts/service-accounts`, edit);
    expect((await read('accounts')).bound_service_accounts).toEqual([WORKER]);
    const last = { remove: [WORKER] };
    const refused = await http.ask(`POST /v1/${at}/role/accounts/service-accounts`, last);
    expect(refused.status).toBe(400);
    expect((await role('accounts', { type: 'gce' })).status).toBe(400);
    for (const path of ['roles', 'role'])
      expect((await http.ask(`LIST /v1/${at}/${path}`)).json.data.keys).toContain('tool');
  });
});

describe('the settings of the method for Google', () => {
  it('let only the root namespace use the identity of the node', async () => {
    const inTeam = { 'x-vault-namespace': 'team' };
    await http.ask('POST /v1/sys/namespaces/team', {});
    await http.ask(`POST /v1/sys/${at}`, { type: 'gcp' }, inTeam);
    const own = { use_instance_identity: true };
    const { status, json } = await http.ask(`POST /v1/${at}/config`, own, inTeam);
    expect([status, String(json.errors)]).toEqual([400, expect.stringContaining('root namespace')]);
  });

  it('are read back with the account, and without its key', async () => {
    await configure({ credentials: vaultKey });
    const { text, json } = await http.ask(`GET /v1/${at}/config`);
    expect(json.data).toMatchObject({
      client_email: 'vault@shop-prod.iam.gserviceaccount.com',
      project_id: 'shop-prod',
      iam_alias: 'role_id',
      custom_endpoint: { api: cloud.url },
    });
    expect(text).not.toContain('PRIVATE');
    expect(JSON.stringify(http.vault.audit)).not.toContain('PRIVATE');
  });

  it.each([
    { credentials: 'canary' },
    { iam_alias: 'name' },
    { gce_alias: 'name' },
    { iam_metadata: ['password'] },
    { custom_endpoint: { moon: 'https://moon.example' } },
    { custom_endpoint: { iam: 'http://iam.example' } },
    // The access token of the node would go there.
    { use_instance_identity: true, custom_endpoint: { iam: 'https://iam.example' } },
  ])('are refused if they cannot work: %j', async (body) => {
    const { status, text } = await configure(body);
    expect(status).toBe(400);
    expect(text).not.toContain('canary');
  });
});

describe('a machine', () => {
  it('is refused after another one has taken its name', async () => {
    await configure({ credentials: vaultKey });
    await role('named', { type: 'gce', bound_projects: 'shop-prod', bound_labels: 'team:shop' });
    const token = instance('replaced', { role: 'named' });
    expect(await statusOf('named', token)).toBe(200);
    const path = `shop-prod/zones/${ZONE}/instances/replaced`;
    cloud.instances.set(path, {
      id: '1',
      name: 'replaced',
      zone: ZONE,
      selfLink: '',
      labels: { team: 'shop' },
    });
    expect(await statusOf('named', token)).toBe(400);
  });

  it('is refused by a role with groups if the vault cannot ask Google', async () => {
    const bounds = { bound_projects: 'shop-prod', bound_zones: ZONE, bound_instance_groups: 'web' };
    expect((await role('in-group', { type: 'gce', ...bounds })).status).toBe(204);
    expect(await statusOf('in-group', instance('alone', { role: 'in-group' }))).toBe(400);
  });

  it('is refused if its token lacks its id or its project', async () => {
    await role('any', { type: 'gce', bound_service_accounts: WEB });
    const whole = { instance_id: '7', project_id: 'shop-prod', instance_name: 'a', zone: ZONE };
    const statusWith = (compute_engine: unknown) =>
      statusOf('any', cloud.identity(WEB, 'http://vault/any', { google: { compute_engine } }));
    await role('any', { bound_zones: ZONE });
    expect(await statusWith(whole)).toBe(200);
    for (const part of [null, { ...whole, instance_id: '' }, { ...whole, project_id: '' }])
      expect(await statusWith(part)).toBe(400);
  });
});

it('a token of neither Google nor a service account is refused without a request', async () => {
  await role('strict', { type: 'iam', bound_service_accounts: WEB });
  const token = cloud.identity(WEB, 'vault/strict', { iss: 'other', sub: '../other' });
  expect(await statusOf('strict', token)).toBe(400);
  expect(cloud.requests).toEqual([]);
});

it('a change of the accounts of a role names at least one', async () => {
  await role('edited', { type: 'iam', bound_service_accounts: WEB });
  expect((await http.ask(`POST /v1/${at}/role/edited/service-accounts`, {})).status).toBe(400);
});

/** The reason for the refusal of a login, which only the audit log has. */
async function refusalOf(name: string, jwt: string): Promise<string> {
  return (await statusOf(name, jwt)) === 400 ? failedCheck() : 'not refused';
}

describe("the older names of a role's bounds", () => {
  it.each([
    ['service_accounts', 'bound_service_accounts', WORKER],
    ['project_id', 'bound_projects', 'other-one'],
    ['bound_zone', 'bound_zones', 'us-west1-a'],
    ['bound_region', 'bound_regions', 'us-west1'],
    ['bound_instance_group', 'bound_instance_groups', 'none'],
  ])('restrict it: %s', async (older, name, value) => {
    await role(older, { type: 'gce', bound_projects: 'shop-prod', bound_regions: 'us-east1' });
    const token = () => instance('web-1', { role: older });
    expect(await statusOf(older, token())).toBe(200);
    expect((await role(older, { [older]: value, [name]: 'a' })).text).toContain('not both');
    expect((await role(older, { [older]: value, [name]: [] })).status).toBe(204);
    expect((await http.ask(`GET /v1/${at}/role/${older}`)).json.data[name]).toEqual([value]);
    expect(await statusOf(older, token())).toBe(400);
  });
});

describe('the limits of a role', () => {
  const accounts = Array.from({ length: 101 }, (_, n) => String(n));
  it.each([
    [{ type: 'iam', bound_service_accounts: accounts }, 'at most 100'],
    [{ type: 'iam', bound_service_accounts: ['*', WEB], bound_projects: 'a' }, 'only entry'],
    [{ type: 'gce', bound_service_accounts: '*' }, 'anybody could log in'],
    [{ type: 'vm', bound_service_accounts: WEB }, 'type must be'],
    [{ type: 'gce', bound_projects: 'a', bound_labels: ':shop' }, 'team:shop'],
    [{ type: 'gce', bound_projects: 'a', bound_labels: { team: 1 } }, 'team:shop'],
  ])('are enforced: %j', async (body, why) => {
    expect((await role('wrong', body)).text).toContain(why);
  });

  it('can be reached', async () => {
    const most = { type: 'iam', bound_service_accounts: accounts.slice(1), max_jwt_exp: '1h' };
    expect((await role('most', most)).status).toBe(204);
  });
});

it('a role keeps its id when it is changed, and its labels can be cleared', async () => {
  const read = async () => (await http.ask(`GET /v1/${at}/role/cleared`)).json.data;
  await role('cleared', { type: 'gce', bound_projects: 'a' });
  const { role_id } = await read();
  expect(role_id).toMatch(/^[\da-f-]{36}$/);
  for (const none of [null, '']) {
    await role('cleared', { bound_labels: 'a:b,c:d' });
    expect((await read()).bound_labels).toEqual({ a: 'b', c: 'd' });
    await role('cleared', { bound_labels: none });
    expect([(await read()).bound_labels, (await read()).role_id]).toEqual([{}, role_id]);
  }
});

describe('a refusal names its reason for', () => {
  beforeEach(() => role('shop', { type: 'iam', bound_service_accounts: WEB }));

  it('a token without an account, keys or an audience', async () => {
    const aud = 'vault/shop';
    expect(await refusalOf('shop', cloud.selfSigned(WEB, { aud, sub: '7' }))).toContain(
      'no keys for this',
    );
    expect(await refusalOf('shop', cloud.selfSigned(WEB, { aud: [] }))).toContain(
      'not for this role',
    );
    expect(await refusalOf('shop', cloud.identity(WEB, aud, { email_verified: false }))).toContain(
      'names no service account',
    );
    expect(await refusalOf('shop', cloud.selfSigned(WORKER, { aud }))).toContain(
      'as far as its token',
    );
    expect(await refusalOf('shop', cloud.identity(WORKER, aud))).not.toContain(
      'as far as its token',
    );
    await configure({ iam_alias: 'unique_id' });
    expect(await refusalOf('shop', cloud.selfSigned(WEB, { aud }))).toContain(
      'which iam_alias needs',
    );
  });

  it('an account that IAM does not know like this, or a project without ancestors', async () => {
    await configure({ credentials: vaultKey });
    const token = (claims: object = {}) => cloud.identity(WEB, 'vault/shop', claims);
    expect(await refusalOf('shop', token({ sub: '7' }))).toContain('no such service account');
    expect(await refusalOf('shop', token({ email: WORKER }))).toContain('created again');
    await role('orphan', { type: 'iam', bound_service_accounts: WEB, add_group_aliases: true });
    const { email, uniqueId } = cloud.accounts.get(WEB) ?? {};
    cloud.broken = { status: 200, body: JSON.stringify({ email, uniqueId }) };
    expect(await refusalOf('orphan', cloud.identity(WEB, 'vault/orphan'))).toContain(
      'project of the caller is unknown',
    );
    cloud.broken = undefined;
    await configure({ credentials: vaultKey.replace('key-of', 'other-key-of') });
    expect(await refusalOf('shop', token())).toContain('rejected the credentials');
  });
});

it('a self-signed token can name its account by id, and may last exactly as long as the role allows', async () => {
  const sub = cloud.accounts.get(WORKER)?.uniqueId ?? '';
  await role('by-id', { type: 'iam', bound_service_accounts: sub });
  http.vault.clock.nowMs = Math.ceil(http.vault.clock.nowMs / 1000) * 1000;
  const exp = http.vault.clock.nowMs / 1000 + 16 * 60;
  expect(await statusOf('by-id', cloud.selfSigned(WORKER, { aud: 'vault/by-id', sub, exp }))).toBe(
    200,
  );
  expect(
    await statusOf('by-id', cloud.selfSigned(WORKER, { aud: 'vault/by-id', sub, exp: exp + 1 })),
  ).toBe(400);
});

it('a login can be retried if Google does not serve the keys, even with 404 for its own', async () => {
  await role('shop', { type: 'iam', bound_service_accounts: WEB });
  await configure({ custom_endpoint: { api: `${cloud.url}/none` } });
  expect(await statusOf('shop', cloud.identity(WEB, 'vault/shop'))).toBe(503);
  cloud.broken = { status: 500, body: '' };
  expect(await statusOf('shop', cloud.selfSigned(WEB, { aud: 'vault/shop' }))).toBe(503);
});

it('the settings choose the alias and the metadata of a caller, and its token is named after it', async () => {
  await role('account', { type: 'iam', bound_service_accounts: WEB });
  await role('machine', { type: 'gce', bound_service_accounts: WEB });
  const callerOf = async (name: string, jwt: string) => {
    const { auth } = (await login(name, jwt)).json;
    const { aliases } = (await http.ask(`GET /v1/identity/entity/id/${auth.entity_id}`)).json.data;
    const own = await http.ask('GET /v1/auth/token/lookup-self', undefined, {
      'x-vault-token': auth.client_token,
    });
    return { alias: aliases[0].name, metadata: auth.metadata, name: own.json.data.display_name };
  };
  const account = () => callerOf('account', cloud.identity(WEB, 'vault/account'));
  const machine = () => callerOf('machine', instance('web-1', { role: 'machine' }));
  const { role_id } = (await http.ask(`GET /v1/${at}/role/account`)).json.data;
  await configure({ gce_alias: 'instance_id', iam_metadata: 'role' });
  expect(await account()).toEqual({
    alias: role_id,
    metadata: { role: 'account' },
    name: `gcp-${WEB}`,
  });
  expect(await machine()).toMatchObject({
    alias: 'gce-7000000000000000005',
    metadata: { project_number: '42' },
    name: 'gcp-web-1',
  });
  await configure({ iam_alias: 'unique_id' });
  expect((await account()).alias).toBe(cloud.accounts.get(WEB)?.uniqueId);
  expect(
    await refusalOf('machine', instance('web-1', { role: 'machine', email: WORKER })),
  ).toContain('not in bound_service_accounts');
});

it("the vault calls Google with the node's identity only if it is told to", async () => {
  vi.stubEnv('GCE_METADATA_HOST', cloud.url);
  await role('shop', { type: 'iam', bound_service_accounts: WEB });
  expect((await configure({ use_instance_identity: true, credentials: vaultKey })).text).toContain(
    'not both',
  );
  await configure({ use_instance_identity: true });
  expect(await statusOf('shop', cloud.identity(WEB, 'vault/shop'))).toBe(200);
  expect(cloud.requests.join()).toMatch(/computeMetadata.*serviceAccounts/);
});

it('other servers can be named, but not by a tenant of the vault', async () => {
  const custom_endpoint = { iam: 'https://iam-shop.p.googleapis.com' };
  expect((await configure({ custom_endpoint: { iam: 'https://iam.example' } })).status).toBe(204);
  expect((await configure({ use_instance_identity: true, custom_endpoint })).status).toBe(204);
  const inTeam = { 'x-vault-namespace': 'own' };
  await http.ask('POST /v1/sys/namespaces/own', {});
  await http.ask(`POST /v1/sys/${at}`, { type: 'gcp' }, inTeam);
  const tenant = { ...inTeam, 'x-vault-token': await administratorOf(http, 'own') };
  expect((await http.ask(`GET /v1/${at}/config`, undefined, tenant)).json.data).toMatchObject({
    use_instance_identity: false,
    disable_automated_rotation: false,
  });
  const write = (body: object) => http.ask(`POST /v1/${at}/config`, body, tenant);
  expect((await write({ disable_automated_rotation: true })).status).toBe(204);
  expect((await write({ custom_endpoint })).text).toContain('only in the root namespace');
});

it('a token from an outage is valid until its role changes', async () => {
  const write = (ttl: string) =>
    role('out', { type: 'iam', bound_service_accounts: WEB, token_ttl: ttl });
  await write('1h');
  const enter = () => login('out', cloud.identity(WEB, 'https://x/vault/out'));
  expect(await outageTokenLife(http.vault, 'out', enter, () => write('2h'))).toEqual([true, false]);
});
