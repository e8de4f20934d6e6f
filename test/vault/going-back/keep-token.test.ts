import { expect, test } from 'vitest';
import { startGithubUsers } from '../../harness/servers/github-users.ts';
import { rewindableVault } from './two-states.ts';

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
  const hash = v.fixture.vault.restores.keepableHash(login.client_token);
  await v.restore();
  await v.carry();
  expect((await v.keepToken(hash)).whyNot).toBeUndefined();
  const headers = { 'x-vault-token': login.client_token };
  const { policies } = await v.ask('GET auth/token/lookup-self', undefined, headers);
  expect(policies).toEqual(['default', 'restorer', 'staff']);
});
