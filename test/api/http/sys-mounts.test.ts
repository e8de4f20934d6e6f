import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { github, userpass } from '../../../src/plugins/auth/index.ts';
import { kv1Engine } from '../../../src/plugins/engines/index.ts';
import { type HttpVault, startHttpVault } from './http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([kv1Engine(), github(), userpass()]);
});
afterAll(() => http[Symbol.asyncDispose]());

describe('a mount over HTTP', () => {
  it('is returned with the fields that clients expect, inside and beside the data', async () => {
    const { json } = await http.ask('GET /v1/sys/mounts');
    expect(Object.keys(json.data)).toEqual(['cubbyhole/', 'identity/', 'sys/', 'secret/']);
    expect(json['secret/']).toEqual(json.data['secret/']);
    expect(json.data['secret/']).toMatchObject({
      type: 'kv',
      accessor: expect.stringMatching(/^kv_[0-9a-f]{8}$/),
      uuid: expect.stringMatching(/^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/),
      options: { version: '2' },
      config: { default_lease_ttl: 0, max_lease_ttl: 0, force_no_cache: false },
    });
    const one = (await http.ask('GET /v1/sys/mounts/secret')).json;
    expect(one.data).toEqual(json.data['secret/']);
    expect((await http.ask('GET /v1/sys/auth')).json.data['token/'].type).toBe('token');
  });

  it('is tuned as requested, and shows the effective defaults', async () => {
    await http.ask('POST /v1/sys/mounts/team/kv', {
      type: 'kv-v2',
      config: { max_lease_ttl: '1h' },
    });
    const tune = async () => (await http.ask('GET /v1/sys/mounts/team/kv/tune')).json.data;
    expect(await tune()).toMatchObject({ default_lease_ttl: 3600, max_lease_ttl: 3600 });
    const set = {
      default_lease_ttl: '1800s',
      description: 'of the team',
      listing_visibility: 'unauth',
      audit_non_hmac_request_keys: 'a,b',
    };
    expect((await http.ask('POST /v1/sys/mounts/team/kv/tune', set)).status).toBe(204);
    await http.ask('POST /v1/sys/mounts/team/kv/tune', { max_lease_ttl: 7200 });
    expect(await tune()).toEqual({
      options: { version: '2' },
      description: 'of the team',
      default_lease_ttl: 1800,
      max_lease_ttl: 7200,
      force_no_cache: false,
      listing_visibility: 'unauth',
      audit_non_hmac_request_keys: ['a', 'b'],
    });
    const system = { default_lease_ttl: 'system', max_lease_ttl: 'system' };
    await http.ask('POST /v1/sys/mounts/team/kv/tune', system);
    expect(await tune()).toMatchObject({ default_lease_ttl: 2764800, max_lease_ttl: 2764800 });
  });

  it.each([
    ['sys/mounts/secret', { type: 'kv' }],
    ['sys/auth/github', { type: 'github' }],
    ['sys/mounts/auth/github', { type: 'github' }],
    ['sys/mounts/auth/token', { type: 'token' }],
  ])(
    '%s keeps the settings that a Go client sends empty because they were omitted',
    async (path, shown) => {
      await http.ask('POST /v1/sys/auth/github', { type: 'github' });
      const tune = async (body: object) => (await http.ask(`POST /v1/${path}/tune`, body)).status;
      const limits = { default_lease_ttl: '60s', max_lease_ttl: '120s' };
      expect(await tune({ ...limits, description: 'first' })).toBe(204);
      const others = {
        options: null,
        default_lease_ttl: '',
        max_lease_ttl: '',
        force_no_cache: false,
      };
      expect(await tune({ ...others, description: 'second' })).toBe(204);
      expect((await http.ask(`GET /v1/${path}/tune`)).json.data).toMatchObject({
        description: 'second',
        default_lease_ttl: 60,
        max_lease_ttl: 120,
      });
      expect((await http.ask(`GET /v1/${path}`)).json.data).toMatchObject(shown);
      await tune({ default_lease_ttl: 'system', max_lease_ttl: 'system', description: '' });
    },
  );

  it('of an auth method is also read and tuned below sys/mounts, with the rights for auth methods', async () => {
    await http.ask('POST /v1/sys/auth/people', { type: 'github' });
    const policy = 'path "sys/mounts/auth/people*" { capabilities = ["read", "update", "sudo"] }';
    await http.ask('POST /v1/sys/policies/acl/tuner', { policy });
    const made = await http.ask('POST /v1/auth/token/create', { policies: ['tuner'] });
    const own = { 'x-vault-token': made.json.auth.client_token };
    const tuned = { description: 'of people' };
    for (const [path, status] of [
      ['sys/mounts/auth/people/tune', 204],
      ['sys/auth/people/tune', 403],
      ['sys/mounts/auth/token/tune', 403],
    ] as const)
      expect([path, (await http.ask(`POST /v1/${path}`, tuned, own)).status]).toEqual([
        path,
        status,
      ]);
    const stored = 'path "sys/mounts/*" { capabilities = ["update"] }';
    await http.ask('POST /v1/sys/policies/acl/mounter', { policy: stored });
    const mounter = await http.ask('POST /v1/auth/token/create', { policies: ['mounter'] });
    const other = { 'x-vault-token': mounter.json.auth.client_token };
    for (const [path, status] of [
      ['sys/mounts/secret/tune', 204],
      ['sys/mounts/auth/people/tune', 403],
    ] as const)
      expect([path, (await http.ask(`POST /v1/${path}`, {}, other)).status]).toEqual([
        path,
        status,
      ]);
    const one = await http.ask('GET /v1/sys/mounts/auth/people', undefined, own);
    expect(one.json.data).toEqual((await http.ask('GET /v1/sys/auth/people')).json.data);
    expect(one.json.data).toMatchObject({ ...tuned, type: 'github' });
    expect((await http.ask('GET /v1/sys/mounts/auth/nobody')).status).toBe(400);
  });

  it('shows its lockout settings where clients look for them', async () => {
    await http.ask('POST /v1/sys/auth/locked', { type: 'userpass' });
    const sent = { lockout_threshold: '3', lockout_counter_reset_duration: '10m' };
    await http.ask('POST /v1/sys/auth/locked/tune', { user_lockout_config: sent });
    const shown = {
      user_lockout_threshold: 3,
      user_lockout_duration: 0,
      user_lockout_counter_reset_duration: 600,
      user_lockout_disable: false,
    };
    expect((await http.ask('GET /v1/sys/auth/locked/tune')).json.data).toMatchObject(shown);
    const { config } = (await http.ask('GET /v1/sys/auth')).json.data['locked/'];
    expect(config.user_lockout_config).toEqual(shown);
  });

  it.each([
    [{ default_lease_ttl: '2h', max_lease_ttl: '1h' }, 'its default TTL of 7200 s is over'],
    [{ default_lease_ttl: 'soon' }, 'field "default_lease_ttl" is not a duration'],
    [{ listing_visibility: 'all' }, 'its listing visibility must be'],
    [{ token_type: 'batch' }, 'only auth methods have a token type'],
    [{ options: { color: 'red' } }, 'it supports no option'],
  ])('refuses invalid settings, and stays unchanged: %j', async (asked, why) => {
    const before = (await http.ask('GET /v1/sys/mounts/secret')).json.data;
    const { status, json } = await http.ask('POST /v1/sys/mounts/secret/tune', asked);
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining(why)]);
    expect((await http.ask('GET /v1/sys/mounts/secret')).json.data).toEqual(before);
  });

  it('of type "kv" has versions only on request, as in Vault', async () => {
    const made = async (path: string, body: object) => {
      await http.ask(`POST /v1/sys/mounts/${path}`, body);
      return (await http.ask(`GET /v1/sys/mounts/${path}`)).json.data.options;
    };
    expect(await made('plain', { type: 'kv' })).toEqual({});
    expect(await made('older', { type: 'generic' })).toEqual({});
    expect(await made('two', { type: 'kv', options: { version: 2 } })).toEqual({ version: '2' });
    expect(await made('named', { type: 'kv-v2' })).toEqual({ version: '2' });
    expect((await http.ask('GET /v1/sys/mounts')).json.data['sys/'].options).toBeNull();
  });

  it.each([
    ['POST /v1/sys/mounts/x', {}, 'backend type must be specified as a string'],
    ['POST /v1/sys/mounts/x', { type: 'aws' }, 'plugin not found in the catalog: aws'],
    ['POST /v1/sys/auth/x', { type: 'aws' }, 'plugin not found in the catalog: aws'],
    ['DELETE /v1/sys/mounts/sys', undefined, 'cannot unmount "sys/"'],
    ['DELETE /v1/sys/auth/token', undefined, 'cannot unmount "token/"'],
  ])('says what is wrong in the words that clients know: %s %j', async (line, body, why) => {
    const { status, json } = await http.ask(line, body);
    expect([status, json.errors[0]]).toEqual([400, expect.stringContaining(why)]);
  });

  it('that does not exist can be deleted without an error, but not read', async () => {
    expect((await http.ask('DELETE /v1/sys/mounts/none')).status).toBe(204);
    for (const path of ['none', 'none/tune'])
      expect(await http.ask(`GET /v1/sys/mounts/${path}`)).toMatchObject({
        status: 400,
        json: { errors: ['No secret engine mount at none/'] },
      });
  });

  it('moves with all its data at once, without reading any secret', async () => {
    await http.ask('POST /v1/sys/mounts/old', { type: 'kv', options: { version: '1' } });
    await http.ask('POST /v1/old/a/b', { pin: '1' });
    const { accessor } = (await http.ask('GET /v1/sys/mounts/old')).json.data;
    const before = http.vault.proposals.length;
    const moved = await http.ask('POST /v1/sys/remount', { from: 'old/', to: 'old/deeper' });
    expect(http.vault.proposals.slice(before).flatMap(({ writes }) => writes)).toHaveLength(2);
    expect((await http.ask('GET /v1/old/deeper/a/b')).json.data).toEqual({ pin: '1' });
    expect((await http.ask('GET /v1/old/a/b')).status).toBe(404);
    expect((await http.ask('GET /v1/sys/mounts/old/deeper')).json.data.accessor).toBe(accessor);
    const { migration_id: id } = moved.json;
    expect((await http.ask(`GET /v1/sys/remount/status/${id}`)).json.data).toEqual({
      migration_id: id,
      migration_info: {
        source_mount: 'old/',
        target_mount: 'old/deeper/',
        status: 'success',
      },
    });
  });

  it.each([
    [{ from: 'none', to: 'x' }, 'no matching mount at "none/"'],
    [{ from: 'secret', to: 'auth/x' }, 'an engine cannot be moved'],
    [{ from: 'secret', to: 'sys/x' }, 'paths with this prefix are reserved'],
    [{ from: 'secret', to: 'team/kv/x' }, 'another mount exists at this path or above it'],
    [{ from: 'secret', to: '../x' }, '"path" has a "." or ".." segment'],
  ])('is not moved to an invalid path: %j', async (asked, why) => {
    const { json } = await http.ask('POST /v1/sys/remount', asked);
    expect(json.errors.join()).toContain(why);
    expect((await http.ask('GET /v1/sys/mounts/secret')).status).toBe(200);
  });
});

it('moving a mount to or from another namespace is refused with the reason', async () => {
  await http.ask('POST /v1/sys/namespaces/tenant');
  await http.ask('POST /v1/tenant/sys/mounts/kv', { type: 'kv' });
  for (const [from, to] of [
    ['tenant/kv', 'kv'],
    ['secret', 'tenant/secret'],
    ['tenant/auth/a', 'auth/a'],
  ]) {
    const { status, text } = await http.ask('POST /v1/sys/remount', { from, to });
    expect([status, text]).toEqual([
      400,
      expect.stringContaining('a mount stays in its namespace'),
    ]);
  }
});
