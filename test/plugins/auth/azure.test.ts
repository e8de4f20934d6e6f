import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { type AzureConfig, pauseAfter } from '../../../src/plugins/auth/azure/config.ts';
import { roles } from '../../../src/plugins/auth/azure/roles.ts';
import { azure } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';
import { type AzureApi, startAzureApi } from '../../harness/azure-api.ts';
import { outageTokenLife } from '../../harness/outage.ts';
import { administratorOf } from './cloud-logins.ts';

const at = 'auth/azure';
const nobody = { 'x-vault-token': '' };
const VAULT = 'api://vault.example';
const CREDENTIALS = { client_id: 'vault', client_secret: 'right' };
const OWN = { bound_subscription_ids: 'sub-1' };
const GROUP = '/subscriptions/sub-1/resourcegroups/shop';
const MACHINE = `${GROUP}/providers/Microsoft.Compute/virtualMachines/web_1a2b`;
const SET = `${GROUP}/providers/Microsoft.Compute/virtualMachineScaleSets/pool`;
const IDENTITY = `${GROUP}/providers/Microsoft.ManagedIdentity/userAssignedIdentities/shared`;
let http: HttpVault;
let cloud: AzureApi;

beforeAll(async () => {
  http = await startHttpVault([azure()]);
  cloud = await startAzureApi(() => http.vault.clock.nowMs);
  await http.ask(`POST /v1/sys/${at}`, { type: 'azure' });
});
afterAll(async () => {
  await cloud[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});
const configure = (body: object = {}) =>
  http.ask(`POST /v1/${at}/config`, {
    tenant_id: 'tenant',
    resource: VAULT,
    client_id: '',
    client_secret: '',
    use_managed_identity: false,
    environment: '',
    max_retries: 0,
    // Without these addresses, the vault would ask Azure.
    custom_endpoint: { authority: cloud.url, management: cloud.url },
    ...body,
  });
beforeEach(async () => {
  cloud.broken = undefined;
  cloud.requests.length = 0;
  cloud.resources.set(MACHINE.toLowerCase(), {
    location: 'westeurope',
    identity: { principalId: 'oid-web' },
    properties: { virtualMachineScaleSet: { id: `${GROUP}/x/y/virtualMachineScaleSets/web` } },
  });
  // No test may go on without these addresses.
  if ((await configure()).status !== 204) throw new Error('The method is not configured');
});

const role = (name: string, body: object) =>
  http.ask(`POST /v1/${at}/role/${name}`, { token_policies: 'team', ...body });
const web = (claims: object = {}, audience = VAULT) =>
  cloud.token(audience, { oid: 'oid-web', appid: 'app-web', xms_mirid: MACHINE, ...claims });
const login = (name: string, jwt = web()) =>
  http.ask(`POST /v1/${at}/login`, { role: name, jwt }, nobody);
const statusOf = async (...asked: Parameters<typeof login>) => (await login(...asked)).status;
const failedCheck = () => JSON.stringify(http.vault.audit.at(-1));

describe('a login from Azure', () => {
  it('accepts the token of a service principal that the role names', async () => {
    expect((await role('shop', { bound_service_principal_ids: 'OID-web' })).status).toBe(204);
    const { auth } = (await login('Shop')).json;
    expect(auth).toMatchObject({
      policies: ['default', 'team'],
      metadata: {
        subscription_id: 'sub-1',
        resource_group_name: 'shop',
        vm_name: 'web_1a2b',
        app_id: 'app-web',
      },
    });
    expect(cloud.requests).toEqual(['GET /tenant/discovery/keys']);
    const newer = { ver: '2.0', iss: 'https://login.microsoftonline.com/tenant/v2.0' };
    expect(await statusOf('shop', web(newer))).toBe(200);
  });

  it('is refused with the same error, whatever is wrong', async () => {
    await role('shop', { bound_service_principal_ids: 'oid-web' });
    const answers = [
      await login('shop', web({ oid: 'oid-other' })),
      await login('shop', web({ oid: undefined })),
      await login('shop', web({ iss: 'https://sts.windows.net/other/' })),
      await login('shop', web({}, 'https://management.azure.com/')),
      await login('shop', web({ exp: Math.floor(http.vault.clock.nowMs / 1000) - 120 })),
      await login('shop', `${web().slice(0, -4)}AAAA`),
      await login('shop', 'canary'),
      await login('none'),
    ];
    expect(new Set(answers.map(({ status, text }) => `${status} ${text}`)).size).toBe(1);
    expect(answers[0]?.status).toBe(400);
    expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
  });

  it('is bound to subscriptions and resource groups by what the token says, not the client', async () => {
    await role('group', { bound_resource_groups: 'Shop', bound_subscription_ids: 'sub-1' });
    expect(await statusOf('group')).toBe(200);
    const elsewhere = web({ xms_mirid: MACHINE.replace('shop', 'other') });
    const claimed = { role: 'group', jwt: elsewhere, resource_group_name: 'shop', vm_name: 'web' };
    expect((await http.ask(`POST /v1/${at}/login`, claimed, nobody)).status).toBe(400);
    // An identity can be assigned to resources of other groups.
    expect(await statusOf('group', web({ xms_mirid: IDENTITY }))).toBe(400);
    expect(failedCheck()).toContain('names no resource');
    expect(await statusOf('group', web({ xms_mirid: IDENTITY, xms_az_rid: MACHINE }))).toBe(200);
  });

  it('is bound to groups, which become groups of the vault', async () => {
    await role('people', { bound_group_ids: ['g-1'] });
    expect(await statusOf('people', web({ groups: ['g-2'] }))).toBe(400);
    expect(await statusOf('people')).toBe(400);
    expect(failedCheck()).toContain('lists no groups');
    expect(await statusOf('people', web({ hasgroups: true }))).toBe(400);
    const group = { name: 'one', type: 'external', policies: ['of-the-group'] };
    const { id } = (await http.ask('POST /v1/identity/group', group)).json.data;
    const { accessor } = (await http.ask('GET /v1/sys/auth')).json.data['azure/'];
    const alias = { name: 'g-1', mount_accessor: accessor, canonical_id: id };
    await http.ask('POST /v1/identity/group-alias', alias);
    const { auth } = (await login('people', web({ groups: ['g-1', 'g-2'] }))).json;
    expect(auth.identity_policies).toEqual(['of-the-group']);
  });

  it('asks Azure for locations and scale sets, and needs an identity for it', async () => {
    await role('place', { ...OWN, bound_locations: 'westeurope' });
    await role('set', { ...OWN, bound_scale_sets: 'web' });
    expect([await statusOf('place'), await statusOf('set')]).toEqual([400, 400]);
    expect(failedCheck()).toContain('client_secret');
    // The token itself names a scale set whose machines are all alike.
    await role('pool', { ...OWN, bound_scale_sets: 'pool' });
    expect(await statusOf('pool', web({ xms_mirid: SET }))).toBe(200);
    await configure(CREDENTIALS);
    expect([await statusOf('place'), await statusOf('set')]).toEqual([200, 200]);
    expect(await statusOf('pool')).toBe(400);
    await role('place', { bound_locations: 'eastus' });
    expect(await statusOf('place')).toBe(400);
  });

  it('is refused and its token not renewed once the machine is gone or has lost the identity', async () => {
    await configure(CREDENTIALS);
    await role('vm', { ...OWN, bound_resource_groups: 'shop' });
    const { client_token: token } = (await login('vm')).json.auth;
    const renew = async () =>
      (await http.ask('POST /v1/auth/token/renew-self', {}, { 'x-vault-token': token })).status;
    expect(await renew()).toBe(200);
    cloud.resources.set(MACHINE.toLowerCase(), { identity: { principalId: 'oid-new' } });
    expect([await statusOf('vm'), await renew()]).toEqual([400, 400]);
    cloud.resources.delete(MACHINE.toLowerCase());
    expect([await statusOf('vm'), await renew()]).toEqual([400, 400]);
  });

  it('fails with a retryable status while Azure does not answer, and names a missing permission', async () => {
    await configure(CREDENTIALS);
    await role('vm', { ...OWN, bound_resource_groups: 'shop' });
    expect(await statusOf('vm')).toBe(200);
    cloud.broken = { status: 503, body: '' };
    expect(await statusOf('vm')).toBe(503);
    cloud.broken = { status: 403, body: '{}' };
    expect(await statusOf('vm')).toBe(400);
    expect(failedCheck()).toContain('Microsoft.Compute/virtualMachines/read');
  });
});

describe('a role for callers from Azure', () => {
  it.each([
    {},
    { bound_service_principal_ids: '*' },
    { bound_service_principal_ids: '*', bound_group_ids: '*' },
    { bound_resource_groups: 'shop' },
    { bound_scale_sets: 'web', bound_subscription_ids: '*' },
    { bound_locations: 'westeurope', bound_service_principal_ids: '*' },
  ])('is refused if it would let in callers from the whole tenant: %j', async (body) => {
    expect((await role('wide', body)).status).toBe(400);
  });

  it('is read back as tools wrote it', async () => {
    const wanted = { bound_service_principal_ids: ['a'], bound_locations: ['b'], token_ttl: 60 };
    await role('tool', wanted);
    const { data } = (await http.ask(`GET /v1/${at}/role/tool`)).json;
    expect(data).toMatchObject(wanted);
    expect((await role('tool', data)).status).toBe(204);
    expect((await http.ask(`LIST /v1/${at}/role`)).json.data.keys).toContain('tool');
  });
});

describe('the settings of the method for Azure', () => {
  it('let only the root namespace use the identity of the node', async () => {
    const inTeam = { 'x-vault-namespace': 'team' };
    await http.ask('POST /v1/sys/namespaces/team', {});
    await http.ask(`POST /v1/sys/${at}`, { type: 'azure' }, inTeam);
    const own = { tenant_id: 'tenant', resource: VAULT, use_managed_identity: true };
    const { status, json } = await http.ask(`POST /v1/${at}/config`, own, inTeam);
    expect([status, String(json.errors)]).toEqual([400, expect.stringContaining('root namespace')]);
  });

  it('are read back without the secret, and deleted', async () => {
    await configure({ ...CREDENTIALS, client_secret: 'canary' });
    const { json, text } = await http.ask(`GET /v1/${at}/config`);
    expect(json.data).toMatchObject({ tenant_id: 'tenant', resource: VAULT, client_id: 'vault' });
    expect(text).not.toContain('canary');
    expect(JSON.stringify(http.vault.audit)).not.toContain('canary');
    expect((await http.ask(`DELETE /v1/${at}/config`)).status).toBe(204);
    expect((await http.ask(`GET /v1/${at}/config`)).status).toBe(404);
    expect(await statusOf('shop')).toBe(400);
  });

  it('warn of tokens with which the vault could manage Azure', async () => {
    const answer = await configure({ resource: 'https://management.azure.com/' });
    expect(warningOf(answer)).toContain('Register an application');
  });

  it.each([
    { tenant_id: '' },
    { tenant_id: '../other' },
    { tenant_id: 'common' },
    { max_retries: 101 },
    { retry_delay: 'soon' },
    { ...CREDENTIALS, use_managed_identity: true },
    { custom_endpoint: { graph: 'https://azure.example' } },
    { resource: '' },
    { environment: 'Moon' },
    { client_secret: 'canary' },
    { custom_endpoint: { management: 'http://azure.example' } },
    // The access token of the node would go there.
    { use_managed_identity: true, custom_endpoint: { management: 'https://azure.example' } },
  ])('are refused if they cannot work: %j', async (body) => {
    const { status, text } = await configure(body);
    expect(status).toBe(400);
    expect(text).not.toContain('canary');
  });
});

it('a login needs an existing role, an object id, and a subscription of the role', async () => {
  await role('one', { bound_subscription_ids: 'sub-1' });
  await role('two', { bound_subscription_ids: 'sub-2' });
  expect(await statusOf('one')).toBe(200);
  expect(await statusOf('two')).toBe(400);
  expect(await statusOf('unknown')).toBe(400);
  expect(await statusOf('one', web({ oid: '' }))).toBe(400);
});

it('a machine whose identity was assigned to it must still have it', async () => {
  await configure(CREDENTIALS);
  await role('located', { bound_subscription_ids: 'sub-1', bound_locations: 'westeurope' });
  const statusWith = (assigned: object) => {
    const identity = { userAssignedIdentities: { [IDENTITY]: assigned } };
    cloud.resources.set(MACHINE.toLowerCase(), { location: 'westeurope', identity });
    return statusOf('located');
  };
  expect(await statusWith({ principalId: 'oid-web' })).toBe(200);
  expect(await statusWith({ principalId: 'oid-other' })).toBe(400);
  // Azure leaves out the id for flexible scale sets.
  expect(await statusWith({})).toBe(200);
});

/** The reason for the refusal of a login, which only the audit log has. */
async function refusalOf(...asked: Parameters<typeof login>): Promise<string> {
  return (await statusOf(...asked)) === 400 ? failedCheck() : 'not refused';
}

describe('the issuer of tokens', () => {
  const V2 = { ver: '2.0', iss: 'https://login.microsoftonline.com/tenant/v2.0' };
  beforeEach(() => role('shop', { bound_service_principal_ids: 'oid-web' }));

  it("comes from the tenant's metadata if tenant_id is a domain", async () => {
    await configure({ tenant_id: 'Shop.example' });
    expect([await statusOf('shop'), await statusOf('shop', web(V2))]).toEqual([200, 200]);
    expect(await statusOf('shop', web({ iss: 'https://sts.windows.net/other/' }))).toBe(400);
    expect(await statusOf('shop', web({ iss: V2.iss }))).toBe(400);
    await configure({ tenant_id: 'unknown.example' });
    expect(await statusOf('shop')).toBe(503);
  });

  it.each([undefined, '', 7])('is not guessed if the metadata has %j', async (issuer) => {
    const body = await (await fetch(`${cloud.url}/tenant/discovery/keys`)).json();
    cloud.broken = { status: 200, body: JSON.stringify({ ...(body as object), issuer }) };
    await configure({ tenant_id: 'broken.example' });
    expect(await statusOf('shop', web({ iss: issuer }))).toBe(503);
  });

  it('is another host than the authority in China', async () => {
    await configure({ environment: 'AzureChinaCloud' });
    const iss = 'https://login.partner.microsoftonline.cn/tenant/v2.0';
    expect([await statusOf('shop', web({ ...V2, iss })), await statusOf('shop', web(V2))]).toEqual([
      200, 400,
    ]);
  });
});

describe('a failed request to Azure', () => {
  const readsOf = async (status: number, settings: object) => {
    await configure({ ...CREDENTIALS, ...settings });
    await role('vm', OWN);
    cloud.broken = undefined;
    await login('vm');
    cloud.broken = { status, body: '{}' };
    cloud.requests.length = 0;
    return [await statusOf('vm'), cloud.requests.length];
  };

  it('is retried as often as configured, unless it was refused or the login has no time for the pause', async () => {
    expect(await readsOf(503, { max_retries: 2, retry_delay: 0 })).toEqual([503, 3]);
    expect(await readsOf(401, { max_retries: 2 })).toEqual([400, 1]);
    expect(await readsOf(503, { max_retries: -1 })).toEqual([503, 1]);
    expect(await readsOf(503, { max_retries: 2, retry_delay: 13 })).toEqual([503, 1]);
  });

  it('is retried after pauses that double up to their limit', () => {
    const config = { maxRetries: 3, retryDelayMs: 4, maxRetryDelayMs: 10 } as AzureConfig;
    expect([1, 2, 3, 4].map((failures) => pauseAfter(failures, config))).toEqual([
      4,
      8,
      10,
      undefined,
    ]);
  });

  it('has settings that are read back as Terraform expects them', async () => {
    await configure({ max_retries: 100, retry_delay: '1s', max_retry_delay: 60 });
    for (const retry_delay of [1e9, null, ''])
      expect((await configure({ max_retries: 100, retry_delay })).status).toBe(204);
    const { data } = (await http.ask(`GET /v1/${at}/config`)).json;
    expect(data).toMatchObject({ max_retries: 100, retry_delay: 1e9, max_retry_delay: 60e9 });
  });
});

describe('a refusal names its reason for', () => {
  it('a missing role, configuration or object id', async () => {
    await role('shop', { bound_service_principal_ids: 'oid-web' });
    expect(await refusalOf('none', 'no token')).toContain('no such role');
    for (const oid of [7, '']) expect(await refusalOf('shop', web({ oid }))).toContain('(oid)');
    expect(await refusalOf('shop', web({ hasgroups: true }))).toContain('more groups than fit');
    const { client_token: token } = (await login('shop')).json.auth;
    await http.ask(`DELETE /v1/${at}/role/shop`);
    const renewed = await http.ask(
      'POST /v1/auth/token/renew-self',
      {},
      { 'x-vault-token': token },
    );
    expect(renewed.status).toBe(400);
  });

  it('a location or scale set that is wrong, or cannot be checked', async () => {
    await role('east', { ...OWN, bound_locations: 'eastus' });
    await role('other-set', { ...OWN, bound_scale_sets: 'other' });
    expect(await refusalOf('east')).toContain('Cannot check bound_locations');
    expect(await refusalOf('other-set')).toContain('Cannot check bound_scale_sets');
    expect(await refusalOf('other-set', web({ xms_mirid: SET }))).toContain(
      'in none of bound_scale_sets',
    );
    await configure(CREDENTIALS);
    expect(await refusalOf('east')).toContain('another location');
    cloud.resources.set(MACHINE.toLowerCase(), { identity: { principalId: 'oid-web' } });
    expect(await refusalOf('other-set')).toContain('in none of bound_scale_sets');
    await configure({ ...CREDENTIALS, client_secret: 'wrong' });
    expect(await refusalOf('east')).toContain('rejected the credentials');
  });
});

it('a scale set is read from Azure, and other resources are not', async () => {
  await configure(CREDENTIALS);
  await role('any', OWN);
  cloud.resources.set(SET.toLowerCase(), { identity: { principalId: 'oid-web' } });
  const metadataOf = async (claims: object) => (await login('any', web(claims))).json.auth.metadata;
  expect(await metadataOf({ xms_mirid: SET, appid: undefined, azp: 'app-v2' })).toEqual({
    role: 'any',
    app_id: 'app-v2',
    subscription_id: 'sub-1',
    resource_group_name: 'shop',
    resource_id: SET,
    vmss_name: 'pool',
  });
  const site = `${GROUP}/providers/Microsoft.Web/sites/shop`;
  expect(await metadataOf({ xms_mirid: site, appid: undefined })).not.toHaveProperty('app_id');
  expect(await refusalOf('any', web({ xms_mirid: undefined }))).toContain('names no resource');
});

it("the vault reads machines with the node's managed identity only if it is told to", async () => {
  vi.stubEnv('AZURE_POD_IDENTITY_AUTHORITY_HOST', cloud.url);
  await role('any', OWN);
  await http.ask(`DELETE /v1/${at}/config`);
  await configure({ use_managed_identity: undefined });
  expect(await statusOf('any')).toBe(200);
  await configure({ use_managed_identity: true });
  expect(await refusalOf('any')).toContain("rejected the vault's own identity");
  expect(cloud.requests.join()).toContain('/metadata/identity/oauth2/token');
});

it('other servers can be named, but not by a tenant of the vault', async () => {
  const management = 'https://management.azure.com';
  expect(
    (await configure({ custom_endpoint: { management: 'https://azure.example' } })).status,
  ).toBe(204);
  expect(
    (await configure({ use_managed_identity: true, custom_endpoint: { management } })).status,
  ).toBe(204);
  const inTeam = { 'x-vault-namespace': 'own' };
  await http.ask('POST /v1/sys/namespaces/own', {});
  await http.ask(`POST /v1/sys/${at}`, { type: 'azure' }, inTeam);
  const tenant = { ...inTeam, 'x-vault-token': await administratorOf(http, 'own') };
  const write = (body: object) =>
    http.ask(`POST /v1/${at}/config`, { tenant_id: 'tenant', resource: VAULT, ...body }, tenant);
  expect((await write({})).status).toBe(204);
  expect((await write({ custom_endpoint: { management } })).text).toContain(
    'only in the root namespace',
  );
});

describe('the bounds of a role', () => {
  it('are limited, and a refusal says what is missing', async () => {
    const ids = Array.from({ length: 101 }, (_, n) => `id-${n}`);
    expect((await role('many', { bound_group_ids: ids })).text).toContain('at most 100');
    expect((await role('many', { bound_group_ids: ids.slice(1) })).status).toBe(204);
    expect((await role('wide', {})).text).toContain('at least one bound');
    expect((await role('wide', { bound_group_ids: '*' })).text).toContain('every caller');
  });

  it('cannot lose their last id, and a role that was stored with names alone admits nobody until it has one', async () => {
    await role('named', { ...OWN, bound_resource_groups: 'shop' });
    expect((await role('named', { bound_subscription_ids: [] })).text).toContain(
      'also set bound_subscription_ids',
    );
    const write = roles.write.bind(roles);
    vi.spyOn(roles, 'write').mockImplementationOnce((c, name, stored) =>
      write(c, name, { ...stored, boundSubscriptionIds: [] }),
    );
    await role('named', {});
    expect((await http.ask(`GET /v1/${at}/role/named`)).json.data.bound_subscription_ids).toEqual(
      [],
    );
    expect([(await role('named', { token_ttl: 60 })).status, await statusOf('named')]).toEqual([
      400, 400,
    ]);
    await role('named', OWN);
    expect(await statusOf('named')).toBe(200);
  });
});

it('a token from an outage is valid until its role changes', async () => {
  const write = (ttl: string) =>
    role('far', { bound_service_principal_ids: 'oid-web', token_ttl: ttl });
  await write('1h');
  const enter = () => login('far');
  expect(await outageTokenLife(http.vault, 'far', enter, () => write('2h'))).toEqual([true, false]);
});
