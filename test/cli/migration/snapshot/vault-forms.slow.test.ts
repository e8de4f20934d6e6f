/** What only HashiCorp Vault or its plug-ins store. The entries follow the structs in their Go sources. */
import { createHmac, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { entriesOf, type MovingIn, startMovingIn } from './moving-in.ts';

const SECOND = 1e9;
const ARN = 'arn:aws:iam::123456789012:role/web';
const ID = '11111111-2222-3333-4444-555555555555';
const ACCOUNT = 'web@shop.iam.gserviceaccount.com';
const HMAC_KEY = Buffer.alloc(32, 1);
const rsa = generateKeyPairSync('rsa', { modulusLength: 2048 });
const private_key = rsa.privateKey.export({ type: 'pkcs1', format: 'pem' });
const googleKey = { client_email: ACCOUNT, private_key_id: 'k1', private_key, project_id: 'shop' };
const tokens = {
  token_policies: ['web'],
  token_ttl: 60 * SECOND,
  token_type: 0,
  token_bound_cidrs: null,
};

/** The entries of each mount, by its path, which ends with its type. @param url stands for all other servers. */
const mountsWith = (url: string): Record<string, Record<string, object>> => ({
  'auth/aws': {
    'config/client': {
      sts_endpoint: url,
      iam_endpoint: url,
      iam_server_id_header_value: 'vault',
      max_retries: -1,
      role_arn: ARN,
    },
    'config/identity': {
      iam_alias: 'role_id',
      iam_auth_metadata_handler: { auth_metadata: ['account_id'] },
      ec2_alias: 'image_id',
    },
    'role/web': {
      ...tokens,
      role_id: ID,
      auth_type: 'iam',
      resolve_aws_unique_ids: true,
      hmac_key: 'h',
      version: 3,
      bound_iam_principal_arn_list: ['arn:aws:iam::210987654321:*', ARN],
      bound_iam_principal_id_list: ['AROA1'],
      bound_ami_id_list: null,
      bound_region_list: [],
      role_tag: '',
    },
    'role/machine': { ...tokens, auth_type: 'ec2', bound_ami_id_list: ['ami-1'] },
  },
  'auth/gcp': {
    config: {
      credentials: googleKey,
      iam_alias: 'unique_id',
      gce_alias: 'role_id',
      iam_auth_metadata_handler: { auth_metadata: null },
      api_custom_endpoint: '',
    },
    'role/web': {
      ...tokens,
      role_id: ID,
      role_type: 'iam',
      bound_service_accounts: [ACCOUNT],
      max_jwt_exp: 600 * SECOND,
    },
    'role/vm': {
      ...tokens,
      role_id: 'vm',
      role_type: 'gce',
      bound_projects: ['shop'],
      bound_labels: { a: 'b' },
    },
  },
  'auth/azure': {
    config: {
      tenant_id: ID,
      resource: 'api://vault',
      environment: '',
      client_id: ID,
      client_secret: 's',
      max_retries: 3,
      retry_delay: 4 * SECOND,
      root_password_expiration_date: '0001-01-01T00:00:00Z',
    },
    'role/web': {
      ...tokens,
      bound_subscription_ids: [ID],
      bound_locations: null,
      policies: null,
      ttl: 0,
    },
  },
  'auth/github': {
    config: { ...tokens, organization: 'shop', organization_id: 7, base_url: `${url}/`, ttl: 0 },
    'struct/map/teams/ops': { key: 'ops', value: 'ops' },
  },
  'auth/userpass': {
    'user/early': {
      Password: 'plain',
      PasswordHash: null,
      Policies: ['web'],
      TTL: 60 * SECOND,
      BoundCIDRs: ['127.0.0.1'],
    },
  },
  aws: {
    'config/root': {
      access_key: 'AKIA',
      secret_key: 's',
      sts_endpoint: url,
      iam_endpoint: url,
      region: 'eu-west-1',
      max_retries: 0,
      rotation_period: 3600 * SECOND,
    },
    'config/lease': { Lease: 600 * SECOND, LeaseMax: 3600 * SECOND },
    'role/deploy': {
      credential_types: ['assumed_role'],
      role_arns: [ARN],
      policy_arns: null,
      iam_tags: null,
      default_sts_ttl: 900 * SECOND,
      user_path: '',
      version: 1,
    },
    'static-roles/ci': { name: 'ci', username: 'ci' },
  },
  azure: {
    config: {
      subscription_id: ID,
      tenant_id: ID,
      client_id: ID,
      client_secret: 's',
      root_password_ttl: 86_400 * SECOND,
    },
    'roles/app': {
      credential_type: 0,
      azure_roles: null,
      azure_groups: null,
      application_id: ID,
      application_object_id: ID,
      ttl: 600 * SECOND,
      persist_app: false,
    },
  },
  gcp: {
    config: {
      CredentialsRaw: JSON.stringify({ type: 'service_account', ...googleKey }),
      TTL: 600 * SECOND,
      MaxTTL: 0,
    },
    'impersonated-account/web': {
      Name: 'web',
      Project: 'shop',
      EmailOrId: ACCOUNT,
      TokenScopes: ['https://www.googleapis.com/auth/a'],
      Ttl: 600,
    },
    'static-account/web': {
      Name: 'web',
      SecretType: 'service_account_key',
      RawBindings: '',
      Bindings: null,
      Project: 'shop',
      EmailOrId: ACCOUNT,
      TokenGen: null,
    },
  },
  ldap: {
    config: {
      LDAP: {
        url: url.replace('http', 'ldaps'),
        binddn: 'cn=vault',
        bindpass: 'p',
        userdn: 'dc=example',
        schema: 'openldap',
      },
    },
    'static-role/app': {
      static_account: {
        dn: 'cn=app',
        username: 'app',
        password: 'current',
        last_password: '',
        last_vault_rotation: '2020-01-01T00:00:00Z',
        rotation_period: 3600 * SECOND,
      },
    },
  },
  ssh: {
    'config/ca_private_key': { key: private_key },
    'config/ca_public_key': { key: '' },
  },
  transit: Object.fromEntries(
    [10, 11, 12].map((type) => {
      const keys = {
        1: { key: HMAC_KEY.toString('base64'), hmac_key: Buffer.alloc(32).toString('base64') },
      };
      return [`policy/type-${type}`, { name: `type-${type}`, type, latest_version: 1, keys }];
    }),
  ),
});

const actions: string[] = [];
const outside = createServer((request, response) => {
  request.once('data', (body) =>
    actions.push(new URLSearchParams(String(body)).get('Action') ?? '?'),
  );
  request.on('end', () => response.writeHead(403).end());
});
let to: MovingIn;
let faults: readonly string[];

beforeAll(async () => {
  await once(outside.listen(0, '127.0.0.1'), 'listening');
  to = await startMovingIn();
  const url = `http://127.0.0.1:${(outside.address() as AddressInfo).port}`;
  ({ faults } = await to.bring(entriesOf(mountsWith(url))));
});
afterAll(async () => {
  await to[Symbol.asyncDispose]();
  outside.close();
});

it('lists each object and field that cannot come', () => {
  expect(faults.map((fault) => fault.replace(/(?:, because|: create) .*/, '')).sort()).toEqual([
    'auth/aws/config/client: its role_arn is left out',
    'auth/aws/role/machine: its setting auth_type is not supported',
    'aws/config/root: its rotation_period is left out',
    'aws/static-roles/ci: it has no access key',
    'transit/policy/type-10: it is in an HSM',
    'transit/policy/type-12: its type is not supported',
  ]);
});

it('asks AWS only for the account of the engine, and keeps the unique ids that Vault has looked up', async () => {
  expect(actions).toEqual(['GetCallerIdentity']);
  expect(await to.vault.read('auth/aws/role/web')).toMatchObject({
    role_id: ID,
    resolve_aws_unique_ids: true,
    bound_iam_principal_id: ['AROA1'],
    token_ttl: 60,
  });
});

it.each<[string, object]>([
  ['auth/aws/config/client', { iam_server_id_header_value: 'vault' }],
  ['auth/aws/config/identity', { iam_metadata: ['account_id'] }],
  ['auth/gcp/config', { client_email: ACCOUNT, iam_alias: 'unique_id' }],
  ['auth/gcp/role/web', { role_id: ID, max_jwt_exp: 600, bound_service_accounts: [ACCOUNT] }],
  ['auth/gcp/role/vm', { role_id: 'vm', bound_labels: { a: 'b' } }],
  ['auth/azure/config', { tenant_id: ID, resource: 'api://vault' }],
  ['auth/azure/role/web', { bound_subscription_ids: [ID], token_policies: ['web'] }],
  ['auth/github/config', { organization_id: 7, token_ttl: 60 }],
  ['auth/github/map/teams/ops', { value: 'ops' }],
  ['aws/config/root', { access_key: 'AKIA', rotation_period: 0 }],
  ['aws/config/lease', { lease: '10m0s' }],
  ['aws/roles/deploy', { credential_type: 'assumed_role', default_sts_ttl: 900 }],
  ['azure/roles/app', { application_object_id: ID, ttl: 600 }],
  ['gcp/config', { ttl: 600 }],
  ['gcp/impersonated-account/web', { service_account_email: ACCOUNT, ttl: 600 }],
  ['gcp/static-account/web', { secret_type: 'service_account_key' }],
  ['ldap/static-cred/app', { username: 'app', password: 'current' }],
  ['ssh/config/ca', { public_key: expect.stringMatching(/^ssh-rsa /) }],
])('%s has its settings', async (path, settings) => {
  expect(await to.vault.read(path)).toMatchObject(settings);
});

it('a user of an early release logs in with the settings under their older names', async () => {
  const login = await to.vault.login('userpass/login/early', { password: 'plain' });
  expect(login).toMatchObject({ token_policies: ['default', 'web'], lease_duration: 60 });
  expect((await to.vault.read('auth/userpass/users/early')).token_bound_cidrs).toEqual([
    '127.0.0.1',
  ]);
});

it('the key type 11 is HMAC, unlike in OpenBao', async () => {
  const { hmac } = await to.vault.write('transit/hmac/type-11', { input: btoa('text') });
  expect(hmac).toBe(`vault:v1:${createHmac('sha256', HMAC_KEY).update('text').digest('base64')}`);
});
