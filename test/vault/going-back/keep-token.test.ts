import { expect, test } from 'vitest';
import { startIdentityProvider } from '../../harness/identity-provider.ts';
import { startGithubUsers } from '../../harness/servers/github-users.ts';
import { type Rewindable, rewindableVault } from './two-states.ts';

const RESTORER = 'path "sys/storage/raft/snapshot" { capabilities = ["update", "sudo"] }';
const ORGANIZATION = 7;
const GITHUB_TOKEN = `ghp_${'x'.repeat(30)}`;

test.each([
  ['config', { token_policies: 'staff,extra' }],
  ['map/teams/ops', { value: 'restorer,extra' }],
  ['map/teams/default', { value: 'extra' }],
  ['map/teams/db', { value: 'extra,staff' }],
  ['map/users/default', { value: 'extra' }],
  ['map/users/ana', { value: 'extra' }],
])("the caller's token loses a policy that the restore takes from %s", async (path, change) => {
  await using server = await startGithubUsers();
  server.organizations.set(ORGANIZATION, 'Shop');
  const teams = ['ops', 'db'].map((slug) => ({ name: slug, slug, of: ORGANIZATION }));
  server.users.set(GITHUB_TOKEN, { login: 'Ana', organizations: [ORGANIZATION], teams });
  await using v = await rewindableVault('auth/github');
  await v.write('sys/policies/acl/restorer', { policy: RESTORER });
  const config = { organization: 'shop', base_url: server.url, token_policies: 'staff' };
  await v.write('auth/github/config', config);
  await v.write('auth/github/map/teams/ops', { value: 'restorer' });
  await v.save();
  await v.write(`auth/github/${path}`, change);
  await v.write('auth/github/map/users/bo', { value: 'restorer' });
  const login = await v.write('auth/github/login', { token: GITHUB_TOKEN });
  expect(login.policies).toContain('extra');
  expect(await keptPolicies(v, login.client_token)).toEqual(['default', 'restorer', 'staff']);
});

test.each([
  ['role_name', 'other'],
  ['role_name', 'missing'],
  ['cert_name', 'other'],
  ['username', 'other'],
])('a claim that sets the metadata %s to %s does not hide the role', async (key, claim) => {
  await using v = await rewindableVault('auth/jwt');
  const nowMs = () => v.fixture.clock.nowMs;
  await using provider = await startIdentityProvider({ clientId: 'a', clientSecret: 'b', nowMs });
  await v.write('auth/jwt/config', {
    oidc_discovery_url: provider.issuer,
    oidc_discovery_ca_pem: provider.ca,
  });
  await widenRoleAfterSnapshot(v, 'jwt', {
    role_type: 'jwt',
    user_claim: 'sub',
    bound_audiences: 'vault',
    claim_mappings: { job: key },
  });
  const jwt = await provider.sign({ sub: 'ana', aud: 'vault', job: claim });
  const login = await v.write('auth/jwt/login', { role: 'admin', jwt });
  expect(await keptPolicies(v, login.client_token)).toEqual(['default', 'restorer']);
});

test.each(['role', 'role_name'])(
  "a secret id's metadata %s does not hide the role",
  async (key) => {
    await using v = await rewindableVault('auth/approle');
    await widenRoleAfterSnapshot(v, 'approle');
    const { role_id } = await v.ask('GET auth/approle/role/admin/role-id');
    const metadata = JSON.stringify({ [key]: 'other' });
    const { secret_id } = await v.write('auth/approle/role/admin/secret-id', { metadata });
    const login = await v.write('auth/approle/login', { role_id, secret_id });
    expect(await keptPolicies(v, login.client_token)).toEqual(['default', 'restorer']);
  },
);

async function widenRoleAfterSnapshot(v: Rewindable, method: string, role: object = {}) {
  await v.write('sys/policies/acl/restorer', { policy: RESTORER });
  await v.write(`auth/${method}/role/admin`, { ...role, token_policies: 'restorer' });
  await v.write(`auth/${method}/role/other`, { ...role, token_policies: 'extra' });
  await v.save();
  await v.write(`auth/${method}/role/admin`, { ...role, token_policies: 'restorer,extra' });
}

async function keptPolicies(v: Rewindable, token: string) {
  const hash = v.fixture.vault.restores.keepableHash(token);
  await v.restore();
  await v.carry();
  expect((await v.keepToken(hash)).whyNot).toBeUndefined();
  const headers = { 'x-vault-token': token };
  return (await v.ask('GET auth/token/lookup-self', undefined, headers)).policies;
}
