import { hashSync } from 'bcryptjs';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import { approle, userpass } from '../../../src/plugins/auth/index.ts';
import { type HttpVault, startHttpVault } from '../../api/http/http-vault.ts';
import { withoutLeader } from '../../harness/outage.ts';

const nobody = { 'x-vault-token': '' };
let http: HttpVault;
let mounts = 0;
/** Each test has its own auth method. */
let at: string;

const post = async (path: string, body: object = {}) => {
  const { status, json } = await http.ask(`POST /v1/${path}`, body);
  expect(status, `${path}: ${JSON.stringify(json)}`).toBeLessThan(300);
  return json?.data;
};
const allow = (mount: string, ...items: string[]) =>
  http.vault.call('consistency.set', { mount, outageMs: 86_400_000, outageRoles: { items } });
const login = (password = 'right', user = 'ana') =>
  http.ask(`POST /v1/${at}/login/${user}`, { password }, nobody);
const cutOffLogin = (password?: string, user?: string) =>
  withoutLeader(http.vault, () => login(password, user));
const guess = async (count: number, attempt = cutOffLogin) => {
  for (let i = 0; i < count; i++) await attempt(`wrong ${i}`);
};

beforeAll(async () => {
  http = await startHttpVault([userpass(), approle()]);
});
afterAll(() => http[Symbol.asyncDispose]());
beforeEach(async () => {
  at = `auth/m${++mounts}`;
  await post(`sys/${at}`, { type: 'userpass' });
  await post(`${at}/users/ana`, { password: 'right', token_policies: 'operator' });
  await allow('', '*');
  await allow(at, 'Ana');
});

describe('a password in an outage', () => {
  it('gets a listed user a short batch token', async () => {
    expect((await cutOffLogin('right', 'ANA')).json.auth).toMatchObject({
      token_type: 'batch',
      lease_duration: 900,
      policies: ['default', 'operator'],
    });
  });

  it('works with an imported hash that no login has replaced yet', async () => {
    await post(`${at}/users/ana`, { password_hash: hashSync('imported', 5) });
    expect((await cutOffLogin('imported')).status).toBe(200);
  });

  it('gets the same refusal if it is wrong, or its user is unknown or not listed', async () => {
    await post(`${at}/users/bob`, { password: 'right', token_type: 'batch' });
    await http.vault.call('consistency.set', { mount: at, stalenessMs: 3_600_000 });
    const { status, json } = await cutOffLogin('wrong');
    expect(status).toBe(503);
    for (const user of ['bob', 'eve'])
      expect(await cutOffLogin('right', user)).toMatchObject({
        status,
        json: { errors: [json.errors[0], expect.stringContaining('strongroom why')] },
      });
  });

  it.each<[string, () => Promise<unknown>]>([
    ['a new password', () => post(`${at}/users/ana/password`, { password: 'new' })],
    ['a deleted user', () => http.ask(`DELETE /v1/${at}/users/ana`)],
    ["only the cluster's rule", () => http.vault.call('consistency.delete', { mount: at })],
    [
      "a rule that inherits the cluster's roles",
      async () => {
        await http.vault.call('consistency.delete', { mount: at });
        await http.vault.call('consistency.set', { mount: at, outageMs: 3_600_000 });
      },
    ],
    [
      'a second factor',
      async () => {
        const { method_id: id } = await post('identity/mfa/method/totp', { issuer: 'test' });
        await post('identity/mfa/login-enforcement/all', {
          mfa_method_ids: [id],
          auth_method_accessors: [(await http.ask(`GET /v1/sys/${at}`)).json.data.accessor],
        });
      },
    ],
  ])('is refused with %s, and so is its earlier token', async (_, change) => {
    const token = (await cutOffLogin()).json.auth.client_token;
    expect(http.vault.other.knows(token)).toBe(true);
    await change();
    expect(http.vault.other.knows(token)).toBe(false);
    expect((await cutOffLogin()).status).toBe(503);
  });

  it('is left to a leader that still responds', async () => {
    const response = await withoutLeader(http.vault, () => {
      http.vault.set.forward = () =>
        Promise.reject(new StrongroomError('auth.wrong-credentials', 'Changed at the leader'));
      return login();
    });
    expect(response.status).toBe(400);
  });
});

describe('the lockout in an outage', () => {
  it.each([
    [5, 0, 503],
    [3, 2, 503],
    [0, 5, 503],
    [3, 1, 200],
    [0, 4, 200],
  ])(
    'adds %i failures before the cut and %i after it: status %i',
    async (before, after, status) => {
      await guess(before, login);
      await guess(after);
      expect((await cutOffLogin()).status).toBe(status);
    },
  );

  it('holds across healing and the next cut, and ends after its time', async () => {
    await guess(5);
    await post(`${at}/users/bob`, { password: 'any' });
    expect((await cutOffLogin()).status).toBe(503);
    http.vault.clock.nowMs += 900_000;
    expect((await cutOffLogin()).status).toBe(200);
  });

  it('gives parallel guesses no more attempts', async () => {
    const attempt = (password: string) =>
      http.vault.codeOf('userpass.login', { mount: at.slice(5), user: 'ana', password });
    const passwords = ['1', '2', '3', '4', '5', 'right'];
    const codes = await withoutLeader(http.vault, () => Promise.all(passwords.map(attempt)));
    expect(codes).toEqual(passwords.map(() => 'replication.unreachable'));
  });

  it("counts a client's retries of one wrong password once", async () => {
    await guess(8, () => cutOffLogin('typo'));
    expect((await cutOffLogin()).status).toBe(200);
  });
});

it.each(['replication.outcome-unknown', 'replication.unreachable', 'raft.no-leader'] as const)(
  'a login that meets %s as an outage begins gets an outage token',
  async (code) => {
    await post(`sys/${at}-role`, { type: 'approle' });
    await post(`${at}-role/role/web`, { role_id: 'id' });
    const { secret_id } = await post(`${at}-role/role/web/secret-id`);
    const ofProgram = () =>
      http.ask(`POST /v1/${at}-role/login`, { role_id: 'id', secret_id }, nobody);
    const { set } = http.vault;
    for (const attempt of [login, ofProgram]) {
      const interrupted = () => {
        set.forward = () => {
          set.stateAge = { ageMs: 3_500, inOutage: true };
          return Promise.reject(new StrongroomError(code, 'The link is silent'));
        };
        return attempt();
      };
      const { json } = await withoutLeader(http.vault, interrupted, 100);
      expect(json).toMatchObject({ auth: { token_type: 'batch' } });
    }
  },
);

it.each([
  ['replication.unreachable', 400],
  ['replication.outcome-unknown', 503],
] as const)(
  'after %s, a login is sent again, and its refusal has status %i',
  async (code, status) => {
    const { set } = http.vault;
    const failures = [
      new StrongroomError(code, 'The link is silent'),
      new StrongroomError('auth.wrong-credentials', 'Spent'),
    ];
    const interrupted = () => {
      set.forward = () => Promise.reject(failures.shift());
      return login('wrong');
    };
    set.reconnects = true;
    const response = await withoutLeader(http.vault, interrupted, 100);
    set.reconnects = false;
    expect([failures, response.status]).toEqual([[], status]);
  },
);
