import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

/**
 * Requests of Terraform's provider for Vault, with all unset fields, and the values that it then compares. A
 * difference would be a change in every plan.
 */
let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => type !== 'kv'));
});
afterAll(() => http[Symbol.asyncDispose]());

const put = async (path: string, body: object) => {
  const { status, text } = await http.ask(`PUT /v1/${path}`, body);
  expect([path, status, text]).toEqual([path, expect.toSatisfy((one) => one < 300), text]);
};
const shown = async (path: string) => (await http.ask(`GET /v1/${path}`)).json.data;

const limits = { default_lease_ttl: '', max_lease_ttl: '', force_no_cache: false, options: null };
const fixed = { local: false, seal_wrap: false, external_entropy_access: false };
/** Unset lists are sent as a list with an empty text. */
const noLists = {
  audit_non_hmac_request_keys: [''],
  audit_non_hmac_response_keys: [''],
  passthrough_request_headers: [''],
  allowed_response_headers: [''],
};

describe('a mount that Terraform manages', () => {
  it.each([
    [
      { type: 'kv', options: { version: '1' } },
      { type: 'kv', options: { version: '1' } },
    ],
    [
      { type: 'kv-v2', options: { type: 'kv-v2', version: '2' } },
      { type: 'kv', options: { type: 'kv-v2', version: '2' } },
    ],
    [
      { type: 'kv', options: {} },
      { type: 'kv', options: {} },
    ],
  ])('%j is read back as it was created', async (asked, expected) => {
    const config = { ...limits, default_lease_ttl: '600s', max_lease_ttl: '7200s' };
    await put('sys/mounts/tf', { ...asked, ...fixed, description: 'one', config });
    expect(await shown('sys/mounts/tf')).toMatchObject({
      ...expected,
      ...fixed,
      description: 'one',
      config: { default_lease_ttl: 600, max_lease_ttl: 7200 },
    });
    await http.ask('DELETE /v1/sys/mounts/tf');
  });

  it('can have options that its type does not know, as in the example for transit', async () => {
    const options = { convergent_encryption: 'false' };
    const made = await http.ask('POST /v1/sys/mounts/free', { type: 'totp', options });
    expect([made.status, warningOf(made)]).toEqual([200, expect.stringContaining('no effect')]);
    expect((await shown('sys/mounts/free')).options).toEqual(options);
  });

  it('also shows its type among its options, even after an upgrade to versions', async () => {
    await put('sys/mounts/grows', { type: 'kv', options: { type: 'kv-v1', version: '1' } });
    for (const description of ['first', 'second'])
      await put('sys/mounts/grows/tune', { options: { version: '2' }, description });
    expect(await shown('sys/mounts/grows')).toMatchObject({
      description: 'second',
      options: { type: 'kv-v1', version: '2' },
    });
  });

  it('has its description changed at the path of its configuration', async () => {
    await put('sys/auth/cloud', { type: 'gcp', description: 'one' });
    await put('sys/mounts/auth/cloud/config/tune', { description: 'two' });
    expect(await shown('sys/auth/cloud')).toMatchObject({ description: 'two' });
    await http.ask('DELETE /v1/sys/auth/cloud');
    const gone = await http.ask('POST /v1/sys/mounts/auth/cloud/config/tune', { description: 'a' });
    expect([gone.status, gone.json.errors]).toEqual([
      400,
      ['tune of path "auth/cloud/config/" failed: no mount entry found'],
    ]);
  });

  it('of an auth method is set and read below sys/mounts', async () => {
    const made = { type: 'userpass', ...fixed, description: 'people', options: null };
    await put('sys/auth/people', { ...made, config: limits });
    const tune = {
      ...limits,
      ...noLists,
      default_lease_ttl: '30m0s',
      token_type: 'default-service',
    };
    await put('sys/mounts/auth/people/tune', tune);
    expect(await shown('sys/mounts/auth/people/tune')).toEqual({
      ...noLists,
      description: 'people',
      default_lease_ttl: 1800,
      max_lease_ttl: 2764800,
      force_no_cache: false,
      token_type: 'default-service',
    });
    await http.ask('DELETE /v1/sys/auth/people');
  });
});

describe('a setting that Terraform removes', () => {
  const nobody = { token_policies: null, token_bound_cidrs: null };

  it('is cleared when it sends null for an empty list', async () => {
    await put('sys/auth/people', { type: 'userpass' });
    const rights = { token_policies: ['a'], token_bound_cidrs: ['10.0.0.0/8'], token_num_uses: 3 };
    await put('auth/people/users/ann', { password: 'correct horse', ...rights });
    await put('auth/people/users/ann', { ...nobody, token_num_uses: null, token_ttl: 300 });
    expect(await shown('auth/people/users/ann')).toMatchObject({
      token_policies: [],
      token_bound_cidrs: [],
      token_num_uses: 0,
      token_ttl: 300,
    });
    const login = { password: 'correct horse' };
    expect((await http.ask('PUT /v1/auth/people/login/ann', login)).json.auth.policies).toEqual([
      'default',
    ]);
  });

  it.each([
    ['auth/approle/role/a', {}],
    ['auth/jwt/role/a', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'a' }],
    [
      'auth/kubernetes/role/a',
      { bound_service_account_names: 'a', bound_service_account_namespaces: 'b' },
    ],
    ['auth/aws/role/a', { bound_iam_principal_arn: ['arn:aws:iam::123456789012:role/*'] }],
  ])('is cleared in every kind of role: %s', async (path, needed) => {
    const [, type = ''] = path.split('/');
    await put(`sys/auth/${type}`, { type });
    await put(path, { ...needed, token_policies: ['a'], token_bound_cidrs: ['10.0.0.0/8'] });
    await put(path, { ...needed, ...nobody });
    expect(await shown(path)).toMatchObject({ token_policies: [], token_bound_cidrs: [] });
  });

  it('is cleared in entities, groups and the audit settings of a mount', async () => {
    const set = { policies: ['a'], metadata: { a: 'b' } };
    for (const path of ['identity/entity/name/tf', 'identity/group/name/tf']) {
      await put(path, set);
      await put(path, { policies: null, metadata: null });
      expect(await shown(path)).toMatchObject({ policies: [], metadata: null });
    }
    await put('sys/mounts/secret/tune', { audit_non_hmac_request_keys: ['a'] });
    await put('sys/mounts/secret/tune', { audit_non_hmac_request_keys: null });
    expect(await shown('sys/mounts/secret/tune')).not.toHaveProperty('audit_non_hmac_request_keys');
  });

  it('never clears a secret, or a restriction of access', async () => {
    await put('auth/approle/role/kept', { secret_id_ttl: '10m' });
    await put('auth/approle/role/kept', { bind_secret_id: null, secret_id_ttl: null });
    expect(await shown('auth/approle/role/kept')).toMatchObject({
      bind_secret_id: true,
      secret_id_ttl: 600,
    });
  });
});

it('a role for devices has its name, which the provider reads back', async () => {
  await put('sys/auth/scep', { type: 'scep' });
  const role = { auth_type: 'static-challenge', display_name: 'Devices', token_type: 'batch' };
  await put('auth/scep/role/web', { ...role, name: 'web', challenge: 'canary-of-the-devices' });
  expect(await shown('auth/scep/role/web')).toMatchObject({ ...role, name: 'web' });
});

it('a secret id of a deleted role gets the status and text that the provider expects', async () => {
  const role = 'auth/approle/role/gone/secret-id-accessor/lookup';
  const { status, json } = await http.ask(`POST /v1/${role}`, { secret_id_accessor: 'a' });
  expect([status, json.errors[0]]).toEqual([
    500,
    expect.stringContaining('role "gone" does not exist'),
  ]);
});

it('the groups of a directory user are one text, which the provider splits', async () => {
  await put('sys/auth/ldap', { type: 'ldap' });
  await put('auth/ldap/users/ann', { policies: ['a'], groups: 'g,h' });
  expect(await shown('auth/ldap/users/ann')).toMatchObject({ policies: ['a'], groups: 'g,h' });
  await put('auth/ldap/users/ann', { policies: null, groups: '' });
  expect(await shown('auth/ldap/users/ann')).toMatchObject({ policies: [], groups: '' });
});

describe('cluster settings that Terraform manages', () => {
  it("accept the provider's defaults", async () => {
    const autopilot = {
      cleanup_dead_servers: false,
      dead_server_last_contact_threshold: '24h0m0s',
      last_contact_threshold: '10s',
      max_trailing_logs: 1000,
      min_quorum: 3,
      server_stabilization_time: '10s',
    };
    const at = 'sys/storage/raft/autopilot/configuration';
    await put(at, autopilot);
    expect(await shown(at)).toEqual(autopilot);
    const own = { last_contact_threshold: '20s', min_quorum: 5, max_trailing_logs: 500 };
    await put(at, own);
    expect(await shown(at)).toEqual({ ...autopilot, ...own });
    const removing = await http.ask(`POST /v1/${at}`, { cleanup_dead_servers: true });
    expect([removing.status, removing.json.errors[0]]).toEqual([
      400,
      expect.stringContaining('no member is ever removed'),
    ]);
  });
});

describe('the reported version', () => {
  it('is 2.0.3, and cannot be any other', async () => {
    expect(await shown('sys/config/vault-version')).toEqual({ version: '2.0.3' });
    await put('sys/config/vault-version', { version: '2.0.3' });
    const older = await http.ask('PUT /v1/sys/config/vault-version', { version: '1.17.0' });
    expect(older.status).toBe(400);
  });

  it('has mounts of the type "generic"', async () => {
    await put('sys/mounts/as-generic', { type: 'generic' });
    expect((await shown('sys/mounts/as-generic')).type).toBe('generic');
  });
});

it.each([
  ['kv', 'generic'],
  ['kv1', 'generic'],
  ['ldap', 'openldap'],
])('a policy that denies the type %s also denies %s', async (denied, type) => {
  const policy = `path "sys/mounts/*" {
    capabilities = ["create", "update"]
    denied_parameters = { type = ["${denied}"] }
  }`;
  await put('sys/policies/acl/mounting', { policy });
  const { token } = await http.vault.call('token.create', { policies: ['mounting'] });
  const mount = (body: object) =>
    http.ask(`PUT /v1/sys/mounts/no-${denied}`, body, { 'x-vault-token': token });
  expect((await mount({ type })).status).toBe(403);
  expect((await mount({ type: 'transit' })).status).toBe(204);
});

it('a deletion that needs approval fails for Terraform, which would take status 200 for success', async () => {
  const policy = `path "auth/token/create" { capabilities = ["update"] }
  path "sys/policies/acl/*" {
    capabilities = ["delete"]
    control_group = { factor "a" { identity { group_names = ["a"], approvals = 1 } } }
  }`;
  await put('sys/policies/acl/guarded', { policy });
  await put('sys/auth/pipeline', { type: 'approle' });
  await put('auth/pipeline/role/ci', { token_policies: ['guarded'] });
  const { role_id } = await shown('auth/pipeline/role/ci/role-id');
  const { secret_id } = (await http.ask('POST /v1/auth/pipeline/role/ci/secret-id', {})).json.data;
  const { auth } = (await http.ask('POST /v1/auth/pipeline/login', { role_id, secret_id })).json;
  const run = { displayName: 'terraform', renewable: false, explicitMaxTtlMs: 1_200_000 };
  const child = await http.vault.call('token.create', run, { token: auth.client_token });
  const remove = (token: string) =>
    http.ask('DELETE /v1/sys/policies/acl/guarded', undefined, { 'x-vault-token': token });
  expect((await remove(child.token)).json.errors[0]).toContain('Terraform would report');
  expect((await remove(auth.client_token)).status).toBe(200);
});

it("an AppRole shows the capitals in Terraform's policies, and grants them in lower case", async () => {
  await put('sys/auth/spelled', { type: 'approle' });
  const run = { displayName: 'terraform', renewable: false, explicitMaxTtlMs: 1_200_000 };
  const { token } = await http.vault.call('token.create', run);
  const path = 'auth/spelled/role/web';
  const role = { token_policies: ['A', 'b'], role_id: 'web' };
  await http.ask(`PUT /v1/${path}`, role, { 'x-vault-token': token });
  await put(path, { token_ttl: 60 });
  expect((await shown(path)).token_policies).toEqual(['A', 'b']);
  const { secret_id } = (await http.ask(`POST /v1/${path}/secret-id`, {})).json.data;
  const login = await http.ask('POST /v1/auth/spelled/login', { role_id: 'web', secret_id });
  expect(login.json.auth.policies).toEqual(['a', 'b', 'default']);
  await put(path, role);
  expect((await shown(path)).token_policies).toEqual(['a', 'b']);
});

it.each([
  ['userpass', 'users/ana', { password: 'a long password' }],
  ['jwt', 'role/web', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'web' }],
  [
    'aws',
    'role/web',
    { bound_iam_principal_arn: 'arn:aws:iam::123456789012:*', resolve_aws_unique_ids: false },
  ],
  ['oidc', 'role/web', { role_type: 'jwt', user_claim: 'sub', bound_audiences: 'web' }],
  [
    'kubernetes',
    'role/web',
    { bound_service_account_names: 'web', bound_service_account_namespaces: 'shop' },
  ],
  ['gcp', 'role/web', { type: 'iam', bound_service_accounts: 'web@shop.example' }],
  ['azure', 'role/web', { bound_service_principal_ids: '11111111-1111-1111-1111-111111111111' }],
  ['scep', 'role/web', { auth_type: 'static-challenge', challenge: 'a long challenge' }],
  ['ldap', 'config', { url: 'ldap://127.0.0.1:1', userdn: 'dc=example' }],
  [
    'github',
    'config',
    { organization: 'shop', organization_id: 1, base_url: 'https://127.0.0.1:1' },
  ],
])("the method %s shows the capitals in Terraform's policies", async (type, name, fields) => {
  await put(`sys/auth/spelled-${type}`, { type });
  const run = { displayName: 'terraform', renewable: false, explicitMaxTtlMs: 1_200_000 };
  const { token } = await http.vault.call('token.create', run);
  const path = `auth/spelled-${type}/${name}`;
  const role = { ...fields, token_policies: ['A', 'b'] };
  await http.ask(`PUT /v1/${path}`, role, { 'x-vault-token': token });
  await put(path, { ...fields, token_ttl: 60 });
  expect((await shown(path)).token_policies).toEqual(['A', 'b']);
  expect(await shown(path)).not.toHaveProperty('spellings');
  await put(path, role);
  expect((await shown(path)).token_policies).toEqual(['a', 'b']);
});
