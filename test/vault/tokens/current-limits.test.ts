import { beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { plugins } from '../../../src/server/plugins.ts';
import { commonNetworks } from '../../../src/vault/tokens/bound-addresses.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';

let http: HttpVault;
const post = async (path: string, body: object) => (await http.ask(`POST /v1/${path}`, body)).json;
const renew = (token: string, increment = '700h') => post('auth/token/renew', { token, increment });

beforeEach(async () => {
  http = await startHttpVault(plugins().filter(({ kind }) => kind === 'auth'));
  onTestFinished(() => http[Symbol.asyncDispose]());
});

describe.each([
  ['approle', 'role/app', 'login', { role_id: 'app' }, { bind_secret_id: false }],
  ['userpass', 'users/app', 'login/app', { password: 'a long password' }, {}],
])('the renewal of a token from %s', (type, rolePath, loginPath, credentials, own) => {
  const change = (settings: object) => post(`auth/${type}/${rolePath}`, settings);
  async function login(settings = {}): Promise<string> {
    await post(`sys/auth/${type}`, { type });
    const usual = { token_ttl: 60, token_policies: 'a,b', token_bound_cidrs: '127.0.0.0/8' };
    await change({ ...credentials, ...own, ...usual, ...settings });
    return (await post(`auth/${type}/${loginPath}`, credentials)).auth.client_token;
  }

  it.each([
    [{}, { token_max_ttl: 300 }],
    [{}, { token_explicit_max_ttl: 300 }],
    [{ token_period: 900 }, { token_period: 300 }],
    [{ token_period: 900 }, { token_period: 0, token_max_ttl: 300 }],
    [{ token_period: 900 }, { token_max_ttl: 300 }],
    [{ token_period: 900, token_max_ttl: 100 }, { token_max_ttl: 300 }],
    [{}, { token_period: 900, token_max_ttl: 300 }],
  ])('follows a change from %j to %j', async (before, after) => {
    const token = await login(before);
    await change(after);
    expect((await renew(token)).auth.lease_duration).toBe(300);
  });

  it('grants a period of at most the maximum TTL, as the login does, but for ever', async () => {
    const token = await login({ token_period: '24h', token_max_ttl: 600 });
    expect((await post('auth/token/lookup', { token })).data.ttl).toBe(600);
    for (let round = 0; round < 3; round++) {
      http.vault.clock.nowMs += 500_000;
      const { auth, warnings } = await renew(token, '');
      expect([auth.lease_duration, warnings.length]).toEqual([600, 1]);
    }
  });

  it.each([{}, { token_period: 900 }])('follows the maximum of the mount with %j', async (role) => {
    const token = await login(role);
    await post(`sys/auth/${type}/tune`, { max_lease_ttl: 300 });
    expect((await renew(token)).auth.lease_duration).toBe(300);
  });

  it('regains its lifetime when a lowered maximum is raised again', async () => {
    const token = await login();
    await change({ token_max_ttl: 300 });
    await renew(token);
    await change({ token_max_ttl: 900 });
    expect((await renew(token)).auth.lease_duration).toBe(900);
  });

  it('applies a shorter TTL, fewer uses and narrower networks', async () => {
    const token = await login();
    await change({ token_ttl: 30, token_num_uses: 2, token_bound_cidrs: '127.0.0.0/24' });
    await renew(token, '');
    expect((await post('auth/token/lookup', { token })).data).toMatchObject({
      ttl: 30,
      creation_ttl: 60,
      num_uses: 2,
      bound_cidrs: ['127.0.0.0/24'],
    });
  });

  it.each([
    { token_policies: 'a' },
    { token_no_default_policy: true },
    { token_bound_cidrs: '10.0.0.0/8' },
  ])('is refused after a change to %j', async (after) => {
    const token = await login();
    await change(after);
    expect((await renew(token)).errors).toHaveLength(1);
  });
});

it("a created token is renewed within the mount's current maximum", async () => {
  const { auth } = await post('auth/token/create', { ttl: 60, policies: ['a'] });
  await post('sys/auth/token/tune', { max_lease_ttl: 300 });
  expect((await renew(auth.client_token)).auth.lease_duration).toBe(300);
});

it('the built-in maximum does not cut the first TTL of a token, even after a short renewal', async () => {
  await post('sys/auth/token/tune', { max_lease_ttl: '2000h' });
  const { auth } = await post('auth/token/create', { ttl: '2000h', policies: ['a'] });
  await post('sys/auth/token/tune', { max_lease_ttl: 'system' });
  await renew(auth.client_token, '1h');
  expect((await renew(auth.client_token, '1000h')).auth.lease_duration).toBe(3_600_000);
});

it('every auth method that has a login checks renewals', () => {
  for (const { type, operations } of plugins()) {
    const logins = operations.flatMap(({ run }) => (run.kind === 'login' ? [run] : []));
    expect(logins.length === 0 || logins.some((run) => 'renew' in run), `the method ${type}`).toBe(
      true,
    );
  }
});

it("a role's wider network never widens that of a token", () => {
  expect(commonNetworks(['10.0.0.0/24', '10.1.2.3', '::1'], ['10.0.0.0/8'])).toEqual([
    '10.0.0.0/24',
    '10.1.2.3',
  ]);
});
