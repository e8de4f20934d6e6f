import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { github } from '../../../src/plugins/auth/index.ts';
import { githubEngine } from '../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { outageLoginsOf } from '../../harness/outage.ts';
import {
  type GithubUser,
  type GithubUsers,
  startGithubUsers,
} from '../../harness/servers/github-users.ts';

const [SHOP, OTHER] = [7, 8];
const ops = { name: 'Site Ops', slug: 'site-ops', of: SHOP };
const at = 'auth/github';
let http: HttpVault;
let server: GithubUsers;
let tokens = 0;

const configure = (body: object, mount = at) =>
  http.ask(`POST /v1/${mount}/config`, { organization: 'shop', base_url: server.url, ...body });
const tokenOf = (user: Partial<GithubUser>) => {
  const token = `ghp_${++tokens}${'x'.repeat(30)}`;
  server.users.set(token, { login: 'Ana', organizations: [SHOP], ...user });
  return token;
};
const login = (token: string, mount = at) =>
  http.ask(`POST /v1/${mount}/login`, { token }, { 'x-vault-token': '' });
const policiesOf = async (user: Partial<GithubUser>) =>
  (await login(tokenOf(user))).json.auth?.policies;

beforeAll(async () => {
  server = await startGithubUsers();
  server.organizations.set(SHOP, 'Shop');
  http = await startHttpVault([githubEngine(), github()]);
  await http.ask('POST /v1/sys/mounts/github', { type: 'github' });
  await http.ask(`POST /v1/sys/${at}`, { type: 'github' });
  await configure({ token_policies: 'staff', ttl: '1h' });
  await http.ask(`POST /v1/${at}/map/teams/site-ops`, { value: 'ops,db' });
  await http.ask(`POST /v1/${at}/map/users/bob`, { value: 'own' });
});
beforeEach(() => {
  server.organizations.set(SHOP, 'Shop').set(OTHER, 'other');
  server.isRateLimited = false;
});
afterAll(async () => {
  await server[Symbol.asyncDispose]();
  await http[Symbol.asyncDispose]();
});

describe('a login with a token of GitHub', () => {
  it('gets the policies of the mount, the teams and the user', async () => {
    const token = tokenOf({ login: 'Bob', teams: [ops] });
    expect((await login(`${token}\n`)).json.auth).toMatchObject({
      policies: ['db', 'default', 'ops', 'own', 'staff'],
      metadata: { username: 'Bob', org: 'Shop' },
      lease_duration: 3600,
    });
    expect(JSON.stringify(http.vault.audit)).not.toContain(token);
  });

  it('gets nothing for a team of the same name in another organization', async () => {
    const teams = [{ ...ops, of: OTHER }];
    expect(await policiesOf({ organizations: [OTHER, SHOP], teams })).toEqual(['default', 'staff']);
  });

  it('finds the organization and the teams on later pages', async () => {
    const others = Array.from({ length: 150 }, (_, at) => 100 + at);
    const teams = [...others.map((of) => ({ ...ops, of })), ops];
    expect(await policiesOf({ organizations: [...others, SHOP], teams })).toContain('ops');
  });

  it('works in an outage for a listed user', async () => {
    const { listed, unlisted } = await outageLoginsOf(http.vault, at, 'ana', () =>
      login(tokenOf({ teams: [ops] })),
    );
    expect(listed.json.auth).toMatchObject({
      token_type: 'batch',
      policies: expect.arrayContaining(['ops']),
    });
    expect(unlisted.status).toBe(503);
  });

  it('works with a fine-grained token', async () => {
    expect(await policiesOf({ resourceOwner: SHOP, teams: [ops] })).toContain('ops');
  });

  it.each<[string, Partial<GithubUser>]>([
    ['a member of another organization', { organizations: [OTHER] }],
    ['somebody who is only invited', { organizations: [], invitedTo: [SHOP] }],
    ['a token without the scope', { scopes: [] }],
  ])('is refused for %s, like an unknown token', async (_, user) => {
    const { status, text } = await login(tokenOf(user));
    expect([status, text]).toEqual([400, (await login('unknown')).text]);
  });

  it('follows the organization when it is renamed, and not its previous name', async () => {
    server.organizations.set(SHOP, 'store').set(OTHER, 'shop');
    expect(await policiesOf({})).toContain('staff');
    expect(await policiesOf({ organizations: [OTHER] })).toBeUndefined();
    expect(await policiesOf({ organizations: [OTHER], resourceOwner: OTHER })).toBeUndefined();
  });

  it('fails with 503 while GitHub limits requests, which says nothing about the token', async () => {
    server.isRateLimited = true;
    expect((await login(tokenOf({}))).status).toBe(503);
  });

  it('puts the person into the external groups of their teams', async () => {
    const group = { name: 'operators', type: 'external', policies: ['of-group'] };
    const { id } = (await http.ask('POST /v1/identity/group', group)).json.data;
    const { accessor } = (await http.ask(`GET /v1/sys/${at}`)).json.data;
    const alias = { name: 'site-ops', canonical_id: id, mount_accessor: accessor };
    await http.ask('POST /v1/identity/group-alias', alias);
    const { json } = await login(tokenOf({ login: 'cleo', teams: [ops] }));
    expect(json.auth.identity_policies).toEqual(['of-group']);
    await http.ask(`DELETE /v1/identity/group/id/${id}`);
  });

  it('never issues a root token, and the mapping warns about that', async () => {
    const { json } = await http.ask(`POST /v1/${at}/map/users/dan`, { value: 'Root' });
    expect(json.warnings).toEqual([expect.stringContaining('Nobody with this mapping')]);
    expect((await login(tokenOf({ login: 'dan' }))).status).toBe(400);
  });
});

it.each<[string, Partial<GithubUser> | undefined, number]>([
  ['nothing has changed', {}, 200],
  ['the user has left a team', { teams: [] }, 400],
  ['the user has left the organization', { organizations: [OTHER] }, 400],
  ['the user has another name', { login: 'eve' }, 400],
  ['the token of GitHub was revoked', undefined, 400],
])('a renewal asks GitHub again: %s', async (_, change, status) => {
  const user = { login: 'Ana', organizations: [SHOP], teams: [ops] };
  const token = tokenOf(user);
  const own = { 'x-vault-token': (await login(token)).json.auth.client_token };
  if (change === undefined) server.users.delete(token);
  else server.users.set(token, { ...user, ...change });
  expect((await http.ask('POST /v1/auth/token/renew-self', {}, own)).status).toBe(status);
  expect((await http.ask('GET /v1/auth/token/lookup-self', undefined, own)).text).not.toContain(
    token,
  );
});

describe('the settings', () => {
  it('are read back as Vault shows them, apart from those of the engine', async () => {
    expect((await http.ask(`GET /v1/${at}/config`)).json.data).toMatchObject({
      organization: 'shop',
      organization_id: SHOP,
      base_url: `${server.url}/`,
      token_ttl: 3600,
    });
    expect((await http.ask('GET /v1/github/config')).json.data.base_url).toBe('');
    const mapping = async (team: string) =>
      (await http.ask(`GET /v1/${at}/map/teams/${team}`)).json.data;
    expect(await mapping('site-ops')).toEqual({ key: 'site-ops', value: 'ops,db' });
    expect(await mapping('absent')).toEqual({ value: '' });
    expect((await http.ask(`LIST /v1/${at}/map/teams`)).json.data.keys).toEqual(['site-ops']);
  });

  it('get the id of another organization when its name is written, also beside the previous id', async () => {
    await http.ask('POST /v1/sys/auth/moved', { type: 'github' });
    await configure({}, 'auth/moved');
    await configure({ organization: 'other', organization_id: SHOP }, 'auth/moved');
    expect((await login(tokenOf({}), 'auth/moved')).status).toBe(400);
    await http.ask('POST /v1/auth/moved/map/teams/default', { value: 'everybody' });
    const { json } = await login(tokenOf({ organizations: [OTHER] }), 'auth/moved');
    expect(json.auth.policies).toEqual(['default', 'everybody']);
  });

  it.each([
    [{ organization: '' }, 'organization is a required'],
    [{ organization: 'absent' }, 'no such organization'],
    [{ base_url: 'http://github.example/api/v3' }, 'base_url must start with https://'],
  ])('are refused if they cannot work: %j', async (body, why) => {
    expect(await configure(body)).toMatchObject({
      status: 400,
      text: expect.stringContaining(why),
    });
  });

  it("of a tenant cannot lead to the node's own machine", async () => {
    await http.ask('POST /v1/sys/namespaces/tenant');
    const tenant = { 'x-vault-namespace': 'tenant' };
    await http.ask(`POST /v1/sys/${at}`, { type: 'github' }, tenant);
    const policy = 'path "auth/*" { capabilities = ["update"] }';
    await http.ask('POST /v1/sys/policies/acl/admin', { policy }, tenant);
    const { json } = await http.ask('POST /v1/auth/token/create', { policies: ['admin'] }, tenant);
    const admin = { ...tenant, 'x-vault-token': json.auth.client_token };
    const config = { organization: 'shop', organization_id: SHOP, base_url: server.url };
    expect((await http.ask(`POST /v1/${at}/config`, config, admin)).status).toBe(204);
    expect((await login(tokenOf({}), `tenant/${at}`)).status).toBe(503);
  });
});
