/** The entries have the form in which OpenBao 2.6, Vault and their plug-ins store logins. */
import { createHmac } from 'node:crypto';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { ACCOUNT, startAwsApi } from '../../../harness/aws-api.ts';
import { type Issued, issue } from '../../../harness/certificates.ts';
import { VaultApi } from '../../../harness/everything/vault-api.ts';
import { startGithubUsers } from '../../../harness/servers/github-users.ts';
import { StartedServers } from '../../../harness/servers/started-servers.ts';
import { entriesOf, type MovingIn, startMovingIn } from './moving-in.ts';

const IAM = `arn:aws:iam::${ACCOUNT}`;
const UNIQUE_ID = 'AROA0123456789ABCDEF';
const ID = '11111111-2222-3333-4444-555555555555';
const EMAIL = 'web@shop-prod.iam.gserviceaccount.com';
const nowMs = Date.now();
const ca = await issue({ name: 'CN=CA', isCa: true }, nowMs);
const client = await issue({ name: 'CN=web', by: ca }, nowMs);

const aws = (role_name: string, name: string) => ({
  internal_data: { role_name, canonical_arn: `${IAM}:${name}`, client_user_id: UNIQUE_ID },
});
const azure = (role: string) => ({
  internal_data: { role },
  alias: { name: ID },
  group_aliases: [{ name: ID }],
});
const account = { service_account_email: EMAIL, service_account_id: '7' };
const instance = {
  instance_id: '1',
  instance_name: 'vm',
  instance_creation_timestamp: '1',
  project_id: 'shop-prod',
  project_number: '2',
  zone: 'us-east1-b',
};

/** Each name begins with the login's auth method. */
type Logins = Record<
  string,
  { readonly metadata?: object; readonly internal_data?: object; readonly period?: number }
>;
const complete: Logins = {
  cert: {
    metadata: { cert_name: 'web' },
    internal_data: { certificate: Buffer.from(client.x509.rawData).toString('base64') },
  },
  github: { metadata: { username: 'ana' }, internal_data: { token: 'of-ana' } },
  'aws role': aws('web', 'role/web'),
  'aws path': aws('path', 'role/web'),
  'aws user': aws('user', 'user/ana'),
  'gcp account': { metadata: { role: 'web', ...account } },
  'gcp instance': { metadata: { role: 'vm', ...account, ...instance } },
  azure: azure('web'),
  kubernetes: {
    metadata: { role: 'web', service_account_name: 'web', service_account_namespace: 'shop' },
  },
};
const incomplete: Logins = {
  'cert unknown': { metadata: { cert_name: 'web' } },
  'aws pathless user': aws('path', 'user/ana'),
  'gcp unknown instance': { metadata: { role: 'vm', ...account } },
  'azure bound resource': azure('vm'),
  'azure claimed resource': { ...azure('web'), metadata: { subscription_id: ID } },
  'ldap periodic': { metadata: { username: 'ana' }, period: 3600e9 },
};

const idOf = (name: string) => name.replaceAll(' ', '').padEnd(24, '0');
const servers = new StartedServers();
let to: MovingIn;
let outcome: Awaited<ReturnType<MovingIn['bring']>>;

async function startMounts() {
  const github = servers.use(await startGithubUsers());
  github.organizations.set(7, 'shop');
  github.users.set('of-ana', { login: 'ana', organizations: [7] });
  const { url, keys, entities } = servers.use(await startAwsApi());
  keys.set('AKIA', { secret: 's', arn: `${IAM}:user/vault`, userId: 'AIDA0123456789ABCDEF' });
  entities.set('role/web', { arn: `${IAM}:role/shop/web`, id: UNIQUE_ID });
  const bound = (name: string) => ({
    auth_type: 'iam',
    bound_iam_principal_arn_list: [`${IAM}:${name}`],
  });
  return entriesOf({
    'auth/token': {},
    'auth/kubernetes': {
      'role/web': {
        bound_service_account_names: ['web'],
        bound_service_account_namespaces: ['shop'],
      },
    },
    'auth/ldap': {},
    'auth/cert': { 'cert/web': { Certificate: ca.certificate } },
    'auth/github': { config: { organization: 'shop', organization_id: 7, base_url: github.url } },
    'auth/aws': {
      'config/client': {
        access_key: 'AKIA',
        secret_key: 's',
        sts_endpoint: url,
        iam_endpoint: url,
      },
      'role/web': bound('role/web'),
      'role/path': bound('role/shop/*'),
      'role/user': {
        ...bound('user/shop/ana'),
        resolve_aws_unique_ids: true,
        bound_iam_principal_id_list: [UNIQUE_ID],
      },
    },
    'auth/gcp': {
      'role/web': { role_type: 'iam', bound_service_accounts: [EMAIL] },
      'role/vm': { role_type: 'gce', bound_projects: ['shop-prod'], bound_zones: ['us-east1-b'] },
    },
    'auth/azure': {
      config: { tenant_id: ID, resource: 'api://vault' },
      'role/web': { bound_group_ids: [ID] },
      'role/vm': { bound_subscription_ids: [ID] },
    },
  });
}

beforeAll(async () => {
  const entries = (await startMounts()).set('sys/token/salt', 'salt');
  for (const [name, login] of Object.entries({ ...complete, ...incomplete })) {
    const [id, path] = [`s.${idOf(name)}`, `auth/${name.split(' ')[0]}/login`];
    const stored = `h${createHmac('sha256', 'salt').update(id).digest('hex')}`;
    const token = {
      id,
      path,
      accessor: idOf(name),
      parent: '',
      policies: ['default'],
      meta: login.metadata,
      display_name: name,
      num_uses: 0,
      creation_time: Math.floor(nowMs / 1000),
      ttl: 3600e9,
    };
    const lease = { expire_time: new Date(nowMs + 3_600_000), auth: { renewable: true, ...login } };
    entries.set(`sys/token/id/${stored}`, JSON.stringify(token));
    entries.set(`sys/expire/id/${path}/${stored}`, JSON.stringify(lease));
  }
  to = servers.use(await startMovingIn({ hasTls: true }));
  outcome = await to.bring(entries);
});
afterAll(() => servers[Symbol.asyncDispose]());

async function renew(name: string, { certificate, privateKey }: Issued = client) {
  using http = to.connect({ certificate, privateKey, token: `s.${idOf(name)}` });
  const { auth } = await new VaultApi(http).ask('POST auth/token/renew-self', { increment: '2h' });
  return auth.lease_duration;
}

it('the token of a certificate is renewed only with that certificate', async () => {
  expect(await renew('cert')).toBe(7200);
  const other = await issue({ name: 'CN=web', by: ca }, nowMs);
  await expect(renew('cert', other)).rejects.toThrow('not renewable');
});

it.each<[string, string, object]>([
  ['github', 'github/map/users/ana', { value: 'other' }],
  ['aws role', 'aws/role/web', { bound_iam_principal_arn: `${IAM}:role/other` }],
  ['aws path', 'aws/role/path', { bound_iam_principal_arn: `${IAM}:role/w*` }],
  ['aws user', 'aws/role/user', { bound_iam_principal_arn: `${IAM}:user/a*` }],
  ['gcp account', 'gcp/role/web', { bound_service_accounts: `other-${EMAIL}` }],
  ['gcp instance', 'gcp/role/vm', { bound_zones: 'us-east1-c' }],
  ['kubernetes', 'kubernetes/role/web', { bound_service_account_names: 'other' }],
  ['azure', 'azure/role/web', { bound_group_ids: ID.replaceAll('1', '6') }],
])('the token "%s" is renewed until %s no longer fits it', async (name, path, change) => {
  expect(await renew(name)).toBe(7200);
  await to.vault.write(`auth/${path}`, change);
  await expect(renew(name)).rejects.toThrow('not renewable');
});

it.each(Object.keys(incomplete))(
  'the token "%s" works, and is listed as not renewable',
  async (name) => {
    const token = await to.vault.as(`s.${idOf(name)}`).read('auth/token/lookup-self');
    expect(token.renewable).toBe(false);
    expect(outcome.faults).toEqual([]);
    expect(outcome.notes.join()).toContain(`auth/${name.split(' ')[0]} cannot be renewed`);
  },
);
