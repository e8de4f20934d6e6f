import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { approle } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([approle()]);
  await http.vault.call('namespace.enableAuth', { path: 'approle', type: 'approle' });
});
afterAll(() => http[Symbol.asyncDispose]());

const at = 'auth/approle/role';
const nobody = { 'x-vault-token': '' };
const post = (path: string, body: object = {}) => http.ask(`POST /v1/${path}`, body);
const login = (roleId: string, secretId: string) =>
  http.ask('POST /v1/auth/approle/login', { role_id: roleId, secret_id: secretId }, nobody);
const roleIdOf = async (role: string) =>
  (await http.ask(`GET /v1/${at}/${role}/role-id`)).json.data.role_id as string;
const secretIdOf = async (role: string, body: object = {}) =>
  (await post(`${at}/${role}/secret-id`, body)).json.data.secret_id as string;

const REFUSED = { status: 400, json: { errors: ['invalid role or secret ID'] } };

describe('AppRole', () => {
  it('gives a program a token with the policies, time and uses of its role', async () => {
    const put = await post(`${at}/Web`, {
      token_policies: 'web, db',
      token_ttl: '20m',
      token_max_ttl: 1800,
      token_num_uses: 5,
      secret_id_ttl: '10m',
      secret_id_num_uses: 2,
    });
    expect(put.status).toBe(204);
    expect(warningOf(put)).toBe('Policy "web" does not exist; Policy "db" does not exist');
    const role = await http.ask(`GET /v1/${at}/web`);
    expect(role.json.data).toMatchObject({
      bind_secret_id: true,
      secret_id_ttl: 600,
      token_policies: ['db', 'web'],
      token_ttl: 1200,
      token_max_ttl: 1800,
    });
    const made = await post(`${at}/web/secret-id`, { metadata: '{"team":"shop"}' });
    expect(made.json.data).toMatchObject({ secret_id_num_uses: 2, secret_id_ttl: 600 });
    const { auth } = (await login(await roleIdOf('web'), ` ${made.json.data.secret_id}\n`)).json;
    expect(auth).toMatchObject({
      policies: ['db', 'default', 'web'],
      lease_duration: 1200,
      num_uses: 5,
      orphan: true,
      metadata: { role_name: 'web', team: 'shop' },
    });
  });

  it('has each setting of a role at a path of its own too', async () => {
    await post(`${at}/parts`, { token_ttl: '20m' });
    const told = async (field: string) =>
      (await http.ask(`GET /v1/${at}/parts/${field}`)).json.data;
    for (const [field, given, shown] of [
      ['policies', { token_policies: 'a,b' }, { policies: ['a', 'b'], token_policies: ['a', 'b'] }],
      ['secret-id-ttl', { secret_id_ttl: '5m' }, { secret_id_ttl: 300 }],
      ['secret-id-num-uses', { secret_id_num_uses: 3 }, { secret_id_num_uses: 3 }],
      ['token-ttl', { token_ttl: 60, token_num_uses: 7 }, { token_ttl: 60 }],
      ['token-max-ttl', { token_max_ttl: '1h' }, { token_max_ttl: 3600 }],
      ['period', { period: '2h' }, { token_period: 7200 }],
    ] as const) {
      expect((await post(`${at}/parts/${field}`, given)).status).toBeLessThan(300);
      expect(await told(field)).toMatchObject(shown);
    }
    const whole = (await http.ask(`GET /v1/${at}/parts`)).json.data;
    expect(whole).toMatchObject({ token_ttl: 60, token_num_uses: 0, secret_id_ttl: 300 });
    expect((await http.ask(`DELETE /v1/${at}/parts/secret-id-ttl`)).status).toBe(204);
    expect(await told('secret-id-ttl')).toEqual({ secret_id_ttl: 0 });
    expect(await told('bind-secret-id')).toEqual({ bind_secret_id: true });
    expect((await post(`${at}/parts/bind-secret-id`, { bind_secret_id: false })).status).toBe(400);
    expect((await post(`${at}/parts/token-ttl`, {})).status).toBe(400);
    for (const path of ['parts/colour', 'none/token-ttl'])
      expect((await http.ask(`GET /v1/${at}/${path}`)).status).toBe(404);
  });

  it('accepts a custom secret id only once', async () => {
    await post(`${at}/chosen`);
    const choose = (secret_id: string) => post(`${at}/chosen/custom-secret-id`, { secret_id });
    expect((await choose('abcd123')).json.data.secret_id).toBe('abcd123');
    expect((await login(await roleIdOf('chosen'), 'abcd123')).status).toBe(200);
    for (const refused of ['abcd123', '', ' ']) expect((await choose(refused)).status).toBe(400);
  });

  it('accepts a custom role id, which identifies one role', async () => {
    await post(`${at}/named`, { role_id: 'shop-1' });
    await post(`${at}/rival`, { role_id: 'shop-2' });
    expect((await login('shop-1', await secretIdOf('named'))).status).toBe(200);
    for (const [path, role_id] of [
      ['rival', 'shop-1'],
      ['rival/role-id', 'shop-1'],
      ['third', 'shop-1'],
      ['third', 'a b '],
    ] as const)
      expect((await post(`${at}/${path}`, { role_id })).status).toBe(400);
    expect(await roleIdOf('rival')).toBe('shop-2');
    // Without an id in the request, it doesn't change. The previous id is no longer valid.
    await post(`${at}/named`, { token_ttl: 60 });
    expect(await roleIdOf('named')).toBe('shop-1');
    await post(`${at}/named`, { role_id: 'shop-3' });
    expect(await login('shop-1', await secretIdOf('named'))).toMatchObject(REFUSED);
    expect((await post(`${at}/third`, { role_id: 'shop-1' })).status).toBe(204);
  });

  it('never gives a secret id more than its role allows', async () => {
    await post(`${at}/tight`, {
      secret_id_ttl: 300,
      secret_id_num_uses: 10,
      secret_id_bound_cidrs: ['127.0.0.0/16', 'fd00::/16'],
      token_bound_cidrs: '127.0.0.0/8',
    });
    for (const way of ['secret-id', 'custom-secret-id']) {
      const make = (more: object) => post(`${at}/tight/${way}`, { secret_id: `${way}-1`, ...more });
      for (const wider of [
        { ttl: 301 },
        { ttl: 0 },
        { num_uses: 11 },
        { num_uses: 0 },
        { cidr_list: '127.0.0.0/8' },
        { cidr_list: ['127.0.1.0/24', '10.0.0.1'] },
        { cidr_list: 'fd01::1' },
        { token_bound_cidrs: '0.0.0.0/0' },
      ])
        expect([wider, (await make(wider)).status]).toEqual([wider, 400]);
      const narrow = { ttl: 10, num_uses: 1, cidr_list: ['127.0.0.1', 'fd00::1/32'] };
      expect((await make(narrow)).json.data).toMatchObject({ secret_id_ttl: 10 });
    }
  });

  it('allows secret ids any networks if the role names none', async () => {
    await post(`${at}/open`, {});
    const asked = { cidr_list: ['10.0.0.0/8', 'fd00::/8'], token_bound_cidrs: '10.1.0.0/16' };
    expect((await post(`${at}/open/secret-id`, asked)).status).toBe(200);
  });

  it('finds a secret id that was pasted with blanks around it', async () => {
    await post(`${at}/pasted`, {});
    const { secret_id: secretId } = (await post(`${at}/pasted/secret-id`, {})).json.data;
    const pasted = { secret_id: ` ${secretId}\n` };
    expect((await post(`${at}/pasted/secret-id/lookup`, pasted)).status).toBe(200);
    expect((await post(`${at}/pasted/secret-id/destroy`, pasted)).status).toBe(204);
    expect((await post(`${at}/pasted/secret-id/lookup`, pasted)).status).toBe(204);
  });

  it('distinguishes a missing secret id from a missing role', async () => {
    await post(`${at}/known`, {});
    for (const what of ['lookup', 'destroy']) {
      const ask = (role: string) => post(`${at}/${role}/secret-id/${what}`, { secret_id: 'x' });
      expect((await ask('known')).status).toBe(204);
      expect(await ask('unknown')).toMatchObject({
        status: 400,
        json: { errors: ['role "unknown" does not exist'] },
      });
    }
  });

  it('binds the tokens of a secret id to the networks that it names', async () => {
    await post(`${at}/bound`, { token_bound_cidrs: '0.0.0.0/0' });
    const here = await secretIdOf('bound', { token_bound_cidrs: '127.0.0.1/32' });
    const elsewhere = await secretIdOf('bound', { token_bound_cidrs: ['10.0.0.0/8'] });
    const seen = await post(`${at}/bound/secret-id/lookup`, { secret_id: elsewhere });
    expect(seen.json.data.token_bound_cidrs).toEqual(['10.0.0.0/8']);
    const { json } = await login(await roleIdOf('bound'), here);
    const self = { 'x-vault-token': json.auth.client_token as string };
    const { data } = (await http.ask('GET /v1/auth/token/lookup-self', undefined, self)).json;
    expect(data.bound_cidrs).toEqual(['127.0.0.1/32']);
    // A deployment tool may log in for a machine, but can't use the token itself.
    const { auth } = (await login(await roleIdOf('bound'), elsewhere)).json;
    const remote = { 'x-vault-token': auth.client_token as string };
    expect((await http.ask('GET /v1/auth/token/lookup-self', undefined, remote)).status).toBe(403);
    const found = await post('auth/token/lookup', { token: auth.client_token });
    expect(found.json.data.bound_cidrs).toEqual(['10.0.0.0/8']);
  });

  it('reports that the secret ids of a role are local to the cluster', async () => {
    await post(`${at}/local`, { local_secret_ids: true });
    const told = (path: string) => http.ask(`GET /v1/${at}/${path}`);
    expect((await told('local/local-secret-ids')).json.data).toEqual({ local_secret_ids: true });
    expect((await post(`${at}/local`, { local_secret_ids: false })).status).toBe(400);
    expect((await post(`${at}/local`, { token_ttl: 60 })).status).toBe(204);
    expect((await told('web')).json.data.local_secret_ids).toBe(false);
  });

  it('accepts tidy requests, although expired secret ids are deleted automatically', async () => {
    const asked = await post('auth/approle/tidy/secret-id');
    expect([asked.status, asked.json.warnings.length]).toEqual([202, 1]);
  });

  it('has no error for a secret id that is gone already', async () => {
    await post(`${at}/tidy`);
    for (const what of ['lookup', 'destroy'])
      expect((await post(`${at}/tidy/secret-id/${what}`, { secret_id: 'none' })).status).toBe(204);
  });

  it('renews no token after its role is deleted', async () => {
    await post(`${at}/gone`, { token_ttl: 600 });
    const { json } = await login(await roleIdOf('gone'), await secretIdOf('gone'));
    const self = { 'x-vault-token': json.auth.client_token as string };
    const renew = () => http.ask('POST /v1/auth/token/renew-self', {}, self);
    expect((await renew()).status).toBe(200);
    await http.ask(`DELETE /v1/${at}/gone`);
    expect((await renew()).status).toBe(400);
  });

  it('refuses a secret id that is used up, has expired, or belongs to another role', async () => {
    await post(`${at}/once`, { secret_id_num_uses: 1 });
    await post(`${at}/other`);
    const [once, other] = [await roleIdOf('once'), await roleIdOf('other')];
    const secret = await secretIdOf('once');
    expect(await login(other, secret)).toMatchObject(REFUSED);
    expect((await login(once, secret)).status).toBe(200);
    expect(await login(once, secret)).toMatchObject(REFUSED);
    const short = await secretIdOf('other', { ttl: '1m' });
    http.vault.clock.nowMs += 60_000;
    // Expired ones are not deleted yet.
    expect(await login(other, short)).toMatchObject(REFUSED);
    for (const wrong of ['', 'x', other]) expect(await login(other, wrong)).toMatchObject(REFUSED);
    expect(await login('', '')).toMatchObject(REFUSED);
  });

  it('changes only the given settings of a role, and never grants the policy root', async () => {
    await post(`${at}/kept`, { token_policies: ['a'], secret_id_num_uses: 3 });
    await post(`${at}/kept`, { token_ttl: 60 });
    expect((await http.ask(`GET /v1/${at}/kept`)).json.data).toMatchObject({
      token_policies: ['a'],
      secret_id_num_uses: 3,
      token_ttl: 60,
    });
    for (const root of [['root'], ' rOOt ', ['a', 'ROOT']])
      expect((await post(`${at}/kept`, { token_policies: root })).status).toBe(400);
    expect((await post(`${at}/open`, { bind_secret_id: false })).status).toBe(400);
  });

  it('accepts logins only from its bound networks', async () => {
    await post(`${at}/near`, { bind_secret_id: false, secret_id_bound_cidrs: '127.0.0.0/8' });
    await post(`${at}/far`, { secret_id_bound_cidrs: ['10.0.0.0/8', 'fd00::/8'] });
    expect((await login(await roleIdOf('near'), '')).status).toBe(200);
    expect(await login(await roleIdOf('far'), await secretIdOf('far'))).toMatchObject(REFUSED);
    expect((await post(`${at}/near`, { secret_id_bound_cidrs: '300.0.0.0/8' })).status).toBe(400);
    // The networks of its tokens are enough, too, and then also apply to the login.
    await post(`${at}/here`, { bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8' });
    await post(`${at}/there`, { bind_secret_id: false, token_bound_cidrs: '10.0.0.0/8' });
    expect((await login(await roleIdOf('here'), '')).status).toBe(200);
    expect(await login(await roleIdOf('there'), '')).toMatchObject(REFUSED);
  });

  it('lists, looks up and destroys secret ids by their accessors, within one role', async () => {
    await post(`${at}/a`);
    await post(`${at}/b`);
    const secret = await secretIdOf('a');
    const { keys } = (await http.ask(`LIST /v1/${at}/a/secret-id`)).json.data;
    const named = { secret_id_accessor: keys[0] };
    expect((await post(`${at}/a/secret-id-accessor/lookup`, named)).json.data).toMatchObject({
      secret_id_accessor: keys[0],
      creation_time: expect.stringMatching(/^2026-/),
      expiration_time: '0001-01-01T00:00:00Z',
    });
    expect((await post(`${at}/b/secret-id-accessor/destroy`, named)).status).toBe(404);
    expect((await login(await roleIdOf('a'), secret)).status).toBe(200);
    expect((await post(`${at}/a/secret-id-accessor/destroy`, named)).status).toBe(204);
    expect(await login(await roleIdOf('a'), secret)).toMatchObject(REFUSED);
    expect((await http.ask(`LIST /v1/${at}/a/secret-id`)).status).toBe(404);
    expect((await http.ask(`LIST /v1/${at}`)).json.data.keys).toEqual(
      expect.arrayContaining(['a', 'b']),
    );
    await http.ask(`DELETE /v1/${at}/a`);
    expect((await http.ask(`GET /v1/${at}/a`)).status).toBe(404);
  });
});

describe('a secret id', () => {
  it.each(['team=shop, Env=Prod', btoa('{"team":"shop","env":"prod"}')])(
    'logs in with any text as role id and secret id, and the metadata %s',
    async (metadata) => {
      const role_id = 'urn:shop/web+ä@bank.example';
      const secret_id = metadata.repeat(20);
      await post(`${at}/any`, { role_id });
      await post(`${at}/any/custom-secret-id`, { secret_id, metadata });
      const { auth } = (await login(role_id, secret_id)).json;
      expect(auth.metadata).toEqual({ role_name: 'any', team: 'shop', env: 'prod' });
    },
  );

  it('has only an object of texts as metadata', async () => {
    await post(`${at}/described`);
    for (const metadata of ['{"a":1}', '["a"]', 'null', '7', 'true', 'a=', '{"a=b"'])
      expect((await post(`${at}/described/secret-id`, { metadata })).status).toBe(400);
  });

  it('is found until the moment at which it expires', async () => {
    await post(`${at}/short`, { secret_id_ttl: 60 });
    const secret_id = await secretIdOf('short');
    const isFound = async () =>
      (await post(`${at}/short/secret-id/lookup`, { secret_id })).status === 200;
    http.vault.clock.nowMs += 59_999;
    expect(await isFound()).toBe(true);
    http.vault.clock.nowMs += 1;
    expect(await isFound()).toBe(false);
  });
});

it('local_secret_ids gets a warning that keeps the status', async () => {
  const response = await post(`${at}/regional`, { local_secret_ids: true });
  expect(response.status).toBe(204);
  expect(response.headers['x-strongroom-warning']).toContain('local_secret_ids');
});

it('local_secret_ids is set only when a role is created', async () => {
  await post(`${at}/local`, { local_secret_ids: true });
  await post(`${at}/shared`);
  expect((await post(`${at}/local`, { token_ttl: 60 })).status).toBe(204);
  expect((await post(`${at}/local`, { local_secret_ids: false })).status).toBe(400);
  expect((await post(`${at}/shared`, { local_secret_ids: true })).status).toBe(400);
});
