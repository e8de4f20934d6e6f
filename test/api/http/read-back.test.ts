import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { type Issued, issue } from '../../harness/certificates.ts';
import { type HttpVault, startHttpVault, warningOf } from './http-vault.ts';

/** Declarative tools write settings, read them, and write them again if they differ. */
let http: HttpVault;
let own: Issued;

beforeAll(async () => {
  http = await startHttpVault(plugins().filter(({ type }) => type !== 'kv'));
  own = await issue({ name: 'CN=own', isCa: true }, Date.now());
  for (const type of ['approle', 'userpass', 'cert', 'jwt', 'kubernetes', 'aws', 'ldap'])
    await http.ask(`POST /v1/sys/auth/${type}`, { type });
  await http.ask('POST /v1/sys/mounts/kv', { type: 'kv-v2' });
});
afterAll(() => http[Symbol.asyncDispose]());

const tokens = {
  token_ttl: 60,
  token_max_ttl: 3600,
  token_policies: ['a', 'b'],
  token_bound_cidrs: ['10.0.0.0/8', '127.0.0.1'],
  token_explicit_max_ttl: 7200,
  token_no_default_policy: true,
  token_num_uses: 5,
  token_period: 0,
  token_type: 'service',
};
const older = { ttl: 60, max_ttl: 3600, policies: ['a'], bound_cidrs: ['10.0.0.0/8'] };
const claims = { bound_audiences: ['a'], user_claim: 'sub', role_type: 'jwt' };
const pods = { bound_service_account_names: ['a'], bound_service_account_namespaces: ['b'] };

interface Row {
  readonly path: string;
  readonly body: object;
  /** Fields that are written but never returned. */
  readonly secret?: object;
}
// biome-ignore format: a row each
const rows: readonly Row[] = [
  { path: 'auth/approle/role/a', body: { ...tokens, bind_secret_id: true, secret_id_bound_cidrs: ['10.0.0.0/8'], secret_id_num_uses: 4, secret_id_ttl: 600, local_secret_ids: false } },
  { path: 'auth/approle/role/b', body: { policies: ['a'], period: 60, bound_cidr_list: ['10.0.0.0/8'] } },
  { path: 'auth/userpass/users/a', body: tokens, secret: { password: 'x' } },
  { path: 'auth/userpass/users/b', body: older, secret: { password: 'x' } },
  { path: 'auth/jwt/role/a', body: { ...tokens, ...claims, user_claim_json_pointer: true, clock_skew_leeway: 10, expiration_leeway: 20, not_before_leeway: 30, bound_subject: 's', bound_claims: { a: 'b', l: ['x', 'y'] }, bound_claims_type: 'string', groups_claim: 'g', claim_mappings: { m: 'n' }, oidc_scopes: ['s'], allowed_redirect_uris: [], verbose_oidc_logging: false, max_age: 0 } },
  { path: 'auth/jwt/role/b', body: { ...older, ...claims, num_uses: 3, period: 120 } },
  { path: 'auth/jwt/role/c', body: { ...claims, clock_skew_leeway: -1, expiration_leeway: -1, not_before_leeway: -1 } },
  { path: 'auth/kubernetes/role/a', body: { ...tokens, ...pods, audience: 'x', alias_name_source: 'serviceaccount_name', bound_service_account_namespace_selector: '' } },
  { path: 'auth/kubernetes/role/b', body: { ...older, ...pods, num_uses: 3, period: 120 } },
  { path: 'auth/kubernetes/config', body: { kubernetes_host: 'https://127.0.0.1:1', issuer: 'i', disable_iss_validation: true, disable_local_ca_jwt: false, use_annotations_as_alias_metadata: false } },
  { path: 'auth/aws/role/a', body: { ...tokens, auth_type: 'iam', bound_iam_principal_arn: ['arn:aws:iam::123456789012:role/*'], resolve_aws_unique_ids: true, inferred_entity_type: '', inferred_aws_region: '' } },
  { path: 'auth/aws/config/client', body: { access_key: 'a', endpoint: '', iam_endpoint: 'https://127.0.0.1:1', sts_endpoint: 'https://127.0.0.1:1', sts_region: 'eu-west-1', use_sts_region_from_client: false, iam_server_id_header_value: 'i', allowed_sts_header_values: ['X-A'], max_retries: -1 }, secret: { secret_key: 'x' } },
  { path: 'auth/aws/config/identity', body: { iam_alias: 'unique_id', iam_metadata: ['client_arn'], ec2_alias: 'role_id', ec2_metadata: [] } },
  { path: 'auth/ldap/config', body: { ...tokens, url: 'ldap://127.0.0.1:1', starttls: false, tls_min_version: 'tls12', tls_max_version: 'tls12', insecure_tls: false, binddn: 'cn=a', userdn: 'ou=u', userattr: 'uid', discoverdn: false, deny_null_bind: true, upndomain: '', groupfilter: '(m={{.UserDN}})', groupdn: 'ou=g', groupattr: 'cn', use_token_groups: false, username_as_alias: true, case_sensitive_names: true, request_timeout: 5, connection_timeout: 3, dereference_aliases: 'never', anonymous_group_search: false, max_page_size: -1 }, secret: { bindpass: 'x' } },
  { path: 'auth/token/roles/a', body: { allowed_policies: ['a'], disallowed_policies: ['b'], allowed_policies_glob: ['c*'], disallowed_policies_glob: ['d*'], orphan: true, renewable: true, path_suffix: 'x', allowed_entity_aliases: ['z'], token_period: 60, token_explicit_max_ttl: 60, token_bound_cidrs: ['10.0.0.0/8'], token_no_default_policy: true, token_num_uses: 3, token_type: 'default-service' } },
  { path: 'auth/token/roles/b', body: { period: 60, explicit_max_ttl: 60, bound_cidrs: ['10.0.0.0/8'] } },
  { path: 'sys/mounts/kv/tune', body: { default_lease_ttl: 60, max_lease_ttl: 120, description: 'd', audit_non_hmac_request_keys: ['a'], audit_non_hmac_response_keys: ['b'], listing_visibility: 'unauth', passthrough_request_headers: ['X-A'], allowed_response_headers: ['X-B'], options: { version: '2' } } },
  { path: 'sys/mounts/kv/tune', body: { listing_visibility: 'hidden' } },
  { path: 'identity/oidc/role/r', body: { key: 'default', template: '{"name": {{identity.entity.name}}}\n' } },
  { path: 'identity/oidc/scope/s', body: { template: '{"groups":"{{identity.entity.groups.names}}"}\n' } },
  { path: 'identity/oidc/client/c', body: { key: 'default', access_token_ttl: 172_800 } },
  { path: 'auth/jwt/config', body: { jwks_url: 'https://127.0.0.1:1/keys', oidc_response_types: ['code'] } },
  { path: 'sys/auth/approle/tune', body: { default_lease_ttl: 60, max_lease_ttl: 120, token_type: 'default-service' } },
  { path: 'sys/quotas/rate-limit/q', body: { path: 'kv/', rate: 5000.5, interval: 3, block_interval: 0, role: '' } },
  { path: 'sys/quotas/lease-count/q', body: { path: 'kv/', max_leases: 5, role: '' } },
  { path: 'sys/namespaces/n', body: { custom_metadata: { a: 'b' } } },
  { path: 'identity/entity/name/e', body: { metadata: { a: 'b' }, policies: ['p'], disabled: true } },
  { path: 'identity/group/name/g', body: { type: 'internal', metadata: { a: 'b' }, policies: ['p'], member_entity_ids: [] } },
  { path: 'kv/config', body: { max_versions: 3, cas_required: true, delete_version_after: '1h0m0s', offline_ttl: '8h0m0s' } },
  { path: 'kv/config', body: { delete_version_after: '-1s' } },
  { path: 'kv/metadata/a', body: { max_versions: 3, cas_required: true, delete_version_after: '1h0m0s', offline_ttl: '0s', custom_metadata: { a: 'b' } } },
];

describe('settings are read back as they were written', () => {
  it.each(rows)('$path', async ({ path, body, secret }) => {
    const written = await http.ask(`POST /v1/${path}`, { ...body, ...secret });
    expect([200, 204]).toContain(written.status);
    const { json, text } = await http.ask(`GET /v1/${path}`);
    expect(json.data).toMatchObject(body);
    for (const name of Object.keys(secret ?? {})) expect(text).not.toContain(`"${name}"`);
  });

  it('for a database without idle connections', async () => {
    await http.ask('POST /v1/sys/mounts/db', { type: 'database' });
    await http.ask('POST /v1/db/config/a', {
      plugin_name: 'mysql-database-plugin',
      connection_url: '{{username}}:{{password}}@tcp(127.0.0.1:1)/',
      username: 'a',
      password: 'b',
      max_idle_connections: -1,
      verify_connection: false,
    });
    const { json } = await http.ask('GET /v1/db/config/a');
    expect(json.data.connection_details.max_idle_connections).toBe(-1);
  });

  it("with a warning if a role's logins cannot last so long", async () => {
    await http.ask('POST /v1/sys/mounts/logins', { type: 'database' });
    const write = async (default_ttl: string) =>
      warningOf(await http.ask('POST /v1/logins/roles/a', { db_name: 'a', default_ttl }));
    expect(await write('768h')).toBe('');
    expect(await write('72000h')).toContain('its tokens expire before 259200000 s');
  });

  it('for certificates of any purpose', async () => {
    const certificate = own.certificate;
    const settings: readonly (readonly [string, object])[] = [
      ['auth/cert/certs/a', { ...tokens, certificate, allowed_names: ['a.b'], display_name: 'd' }],
      ['auth/cert/certs/b', { ...older, certificate, period: 120 }],
      [
        'auth/jwt/config',
        { jwks_url: '', jwt_validation_pubkeys: [certificate], bound_issuer: 'i' },
      ],
      [
        'auth/kubernetes/config',
        { kubernetes_ca_cert: certificate, pem_keys: [certificate], disable_local_ca_jwt: true },
      ],
      ['auth/ldap/config', { certificate }],
    ];
    for (const [path, body] of settings) {
      await http.ask(`POST /v1/${path}`, body);
      expect((await http.ask(`GET /v1/${path}`)).json.data).toMatchObject(body);
    }
  });

  it('except for a role whose settings are all empty texts, which has none', async () => {
    const empty = { ttl: '', max_ttl: '', explicit_max_ttl: '', period: '', path_suffix: '' };
    expect((await http.ask('POST /v1/auth/token/roles/c', empty)).status).toBe(204);
    const { data } = (await http.ask('GET /v1/auth/token/roles/c')).json;
    expect(data).toMatchObject({ token_period: 0, token_explicit_max_ttl: 0, path_suffix: '' });
  });
});

describe('an unsupported setting is refused instead of ignored', () => {
  it.each([
    ['auth/ldap/config', { max_page_size: 100 }, 'max_page_size can only be -1'],
    ['auth/jwt/role/a', { verbose_oidc_logging: true }, 'verbose_oidc_logging can only be false'],
    ['sys/mounts/x', { type: 'kv', local: true }, 'local can only be false'],
    ['sys/mounts/x', { type: 'kv', config: { plugin_version: 'v1' } }, 'Cannot use plugin_version'],
    ['sys/mounts/secret/tune', { user_lockout_config: { lockout_disable: true } }, 'only auth'],
    ['auth/jwt/role/a', { callback_mode: 'direct' }, 'callback_mode can only be "client"'],
    ['auth/approle/role/c', { token_strictly_bind_ip: true }, 'token_bound_cidrs'],
    ['auth/token/roles/c', { token_strictly_bind_ip: 'true' }, 'token_bound_cidrs'],
    ['kv/config', { metadata_cas_required: true }, 'can only be false'],
    ['kv/metadata/a', { metadata_cas_required: true }, 'can only be false'],
    [
      'sys/policies/acl/brief',
      { policy: 'path "a" { policy = "read" }', ttl: '1h' },
      'do not expire',
    ],
  ])('%s %j', async (path, body, why) => {
    const { status, json } = await http.ask(`POST /v1/${path}`, body);
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining(why)]);
    const stranger = { 'x-vault-token': 'nobody' };
    expect((await http.ask(`POST /v1/${path}`, body, stranger)).status).toBe(403);
  });
});

it('no read needs the settings that have only one value', async () => {
  const { json } = await http.ask('GET /v1/sys/internal/specs/openapi');
  for (const path of ['jwt/config', 'jwt/role/{name}', 'kubernetes/role/{name}', 'ldap/config']) {
    const { parameters } = json.paths[`/auth/${path}`].get;
    expect(parameters.filter((one: { in: string }) => one.in === 'query')).toEqual([]);
  }
});

it('user-defined names are returned unchanged', async () => {
  const role = 'POST /v1/auth/approle/role/named';
  await http.ask(role, {});
  const made = await http.ask(`${role}/secret-id`, { metadata: '{"teamName":"a"}' });
  const { secret_id } = made.json.data;
  const { json } = await http.ask(`${role}/secret-id/lookup`, { secret_id });
  expect(json.data.metadata).toEqual({ teamName: 'a' });
});

it('a missing secret id gets the error text that tools look for', async () => {
  for (const what of ['lookup', 'destroy']) {
    const path = `auth/approle/role/a/secret-id-accessor/${what}`;
    const { status, json } = await http.ask(`POST /v1/${path}`, { secret_id_accessor: 'x' });
    expect([status, json.data.error]).toEqual([
      404,
      expect.stringContaining('failed to find accessor entry'),
    ]);
  }
});

it('each engine is shown with the type with which it was mounted', async () => {
  const types = plugins().flatMap(({ mountedAs }) => mountedAs ?? []);
  expect(types).toContain('aws');
  for (const type of types) {
    expect((await http.ask(`POST /v1/sys/mounts/of-${type}`, { type })).status).toBe(204);
    const { json } = await http.ask(`GET /v1/sys/mounts/of-${type}`);
    expect(json.data.type).toBe(type);
    const listed = await http.ask('GET /v1/sys/mounts');
    expect(listed.json.data[`of-${type}/`].type).toBe(type);
  }
});

it('the configuration for AWS keeps what a later request leaves out', async () => {
  // Nothing listens there, so the key is only stored.
  const nowhere = { iam_endpoint: 'http://127.0.0.1:1', sts_endpoint: 'http://127.0.0.1:1' };
  const key = { access_key: 'AKIA1', secret_key: 's' };
  const root = { ...nowhere, region: 'eu-west-1', max_retries: 0 };
  await http.ask('POST /v1/sys/mounts/cloud', { type: 'aws' });
  for (const sent of [{ ...root, ...key }, { sts_region: 'eu-central-1' }])
    expect((await http.ask('POST /v1/cloud/config/root', sent)).json?.errors).toBeUndefined();
  const { json } = await http.ask('GET /v1/cloud/config/root');
  expect(json.data).toMatchObject({ ...root, access_key: 'AKIA1', sts_region: 'eu-central-1' });
  await http.ask('POST /v1/cloud/config/lease', { lease: '1h', lease_max: '36h' });
  const lease = await http.ask('GET /v1/cloud/config/lease');
  expect(lease.json.data).toEqual({ lease: '1h0m0s', lease_max: '36h0m0s' });
});

it('servers of Google can be configured by their names alone', async () => {
  await http.ask('POST /v1/sys/auth/google', { type: 'gcp' });
  const custom_endpoint = { iam: 'iam.googleapis.com', compute: 'https://compute.googleapis.com' };
  const config = 'auth/google/config';
  expect((await http.ask(`POST /v1/${config}`, { custom_endpoint })).status).toBe(204);
  expect((await http.ask(`GET /v1/${config}`)).json.data.custom_endpoint).toEqual(custom_endpoint);
});
