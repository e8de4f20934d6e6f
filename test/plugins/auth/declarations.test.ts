import { describe, expect, it } from 'vitest';
import { allPlugins } from '../../../src/server/plugins.ts';
import type { Operation } from '../../../src/vault/index.ts';
import { startHttpVault } from '../../api/http/http-vault.ts';

const methods = allPlugins().filter(({ kind }) => kind === 'auth');
const operations = methods.flatMap((one) => one.operations);
const namesOf = (isMeant: (one: Operation) => boolean) =>
  operations
    .filter(isMeant)
    .map(({ name }) => name)
    .sort();

it('only logins that count nothing can be decided without the leader', () => {
  const types = 'approle aws azure cert gcp jwt kubernetes oidc'.split(' ');
  expect(namesOf(({ run }) => run.kind === 'login' && run.onAnyNode === true)).toEqual(
    types.map((type) => `${type}.login`),
  );
});

it('logins of people are decided without the leader only in an outage', () => {
  expect(namesOf(({ local }) => local?.needsOwnRoles === true)).toEqual([
    'github.login',
    'ldap.login',
    'userpass.login',
  ]);
});

it('every test of settings needs sudo, because the vault then contacts the server that it names', async () => {
  await using http = await startHttpVault(methods);
  const token = await http.vault.tokenWith('path "sys/auth-test/*" { capabilities = ["update"] }');
  const tests = namesOf(({ pathTemplate }) => pathTemplate.startsWith('sys/auth-test/'));
  expect(tests).toContain('ldap.test');
  for (const name of tests)
    expect(await http.vault.codeOf(name, {}, { token })).toBe('auth.permission-denied');
});

it('new secret ids and emergency requests are refused while the disk is full', () => {
  expect(namesOf(({ addsData }) => addsData)).toEqual(
    expect.arrayContaining([
      'approle.createSecretId',
      'approle.createCustomSecretId',
      'emergency.ask',
    ]),
  );
});

it('a line break after a typed secret is left out', () => {
  const typed = operations.flatMap(({ request }) =>
    Object.keys(request).filter((field) => request[field]?.isTyped === true),
  );
  expect(typed).toEqual(
    expect.arrayContaining(['bindpass', 'challenge', 'clientSecret', 'secretKey']),
  );
});

describe('an omitted setting has the safe default', () => {
  const key = { kubernetes_host: 'https://cluster.example' };
  it.each<[path: string, written: object | undefined, shown: object]>([
    [
      'approle/role/a',
      { token_ttl: 60 },
      { bind_secret_id: true, local_secret_ids: false, token_no_default_policy: false },
    ],
    ['aws/config/client', { max_retries: 0 }, { use_sts_region_from_client: false }],
    ['aws/config/identity', undefined, { iam_alias: 'role_id' }],
    [
      'aws/role/a',
      { bound_iam_principal_arn: 'arn:aws:iam::123456789012:role/*' },
      {
        resolve_aws_unique_ids: true,
        allow_instance_migration: false,
        disallow_reauthentication: false,
      },
    ],
    ['azure/config', { tenant_id: 'a', resource: 'b' }, { use_managed_identity: false }],
    ['cert/config', undefined, { disable_binding: false, enable_identity_alias_metadata: false }],
    ['gcp/config', undefined, { use_instance_identity: false }],
    ['gcp/role/a', { type: 'iam', bound_service_accounts: 'a' }, { allow_gce_inference: true }],
    [
      'jwt/role/a',
      { role_type: 'jwt', user_claim: 'a', bound_audiences: 'a' },
      { verbose_oidc_logging: false },
    ],
    [
      'kubernetes/config',
      key,
      { disable_local_ca_jwt: false, use_annotations_as_alias_metadata: false },
    ],
    [
      'ldap/config',
      undefined,
      {
        starttls: false,
        insecure_tls: false,
        discoverdn: false,
        username_as_alias: false,
        case_sensitive_names: false,
        use_token_groups: false,
        deny_null_bind: true,
      },
    ],
  ])('in %s', async (path, written, shown) => {
    const [type] = path.split('/');
    await using http = await startHttpVault(methods.filter((one) => one.type === type));
    await http.ask(`POST /v1/sys/auth/${type}`, { type });
    if (written !== undefined) await http.ask(`POST /v1/auth/${path}`, written);
    expect((await http.ask(`GET /v1/auth/${path}`)).json.data).toMatchObject(shown);
  });
});

it('"update" is enough to create users and groups of a directory, as in Vault', async () => {
  await using http = await startHttpVault(methods.filter(({ type }) => type === 'ldap'));
  await http.ask('POST /v1/sys/auth/ldap', { type: 'ldap' });
  const token = await http.vault.tokenWith('path "auth/*" { capabilities = ["update"] }');
  for (const path of ['ldap/users/a', 'ldap/groups/a', 'token/roles/a'])
    expect((await http.ask(`POST /v1/auth/${path}`, {}, { 'x-vault-token': token })).status).toBe(
      204,
    );
});
