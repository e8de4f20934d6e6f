import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { userpass } from '../../../src/plugins/auth/index.ts';
import { Passwords } from '../../../src/plugins/auth/userpass/password.ts';
import { type HttpVault, startHttpVault, warningOf } from '../../api/http/http-vault.ts';

let http: HttpVault;
beforeAll(async () => {
  http = await startHttpVault([userpass()]);
  await http.vault.call('namespace.enableAuth', { path: 'userpass', type: 'userpass' });
});
afterAll(() => http[Symbol.asyncDispose]());

const at = 'auth/userpass/users';
const put = (user: string, body: object) => http.ask(`POST /v1/${at}/${user}`, body);
const login = (user: string, password: string) =>
  http.ask(`POST /v1/auth/userpass/login/${user}`, { password }, { 'x-vault-token': '' });

const REFUSED = { status: 400, json: { errors: ['invalid username or password'] } };

describe('a deleted user', () => {
  const as = (token: string) => ({ 'x-vault-token': token });
  const statuses = (tokens: readonly string[]) =>
    Promise.all(
      tokens.map(
        async (token) =>
          (await http.ask('GET /v1/auth/token/lookup-self', undefined, as(token))).status,
      ),
    );
  const tokenOf = async (user: string): Promise<string> =>
    (await login(user, 'pw')).json.auth.client_token;

  it('loses their tokens, children and batch tokens, and a new user of that name revives none', async () => {
    const policy = 'path "auth/token/create" { capabilities = ["update"] }';
    await http.ask('PUT /v1/sys/policies/acl/parent', { policy });
    const user = 'Gus@example.com';
    await put(user, { password: 'pw', token_policies: 'parent' });
    await put('stays', { password: 'pw' });
    const own = await tokenOf(user);
    const tokens = [own];
    for (const type of ['service', 'batch'])
      tokens.push(
        (await http.ask('POST /v1/auth/token/create', { type }, as(own))).json.auth.client_token,
      );
    http.vault.clock.advance(1);
    await put(user, { password: 'pw', token_type: 'batch' });
    tokens.push(await tokenOf(user), await tokenOf('stays'));
    expect(await statuses(tokens)).toEqual([200, 200, 200, 200, 200]);

    await http.ask(`DELETE /v1/${at}/${user}`);
    expect(await statuses(tokens)).toEqual([403, 403, 403, 403, 200]);
    await put(user, { password: 'pw' });
    tokens.push(await tokenOf(user));
    expect(await statuses(tokens)).toEqual([403, 403, 403, 403, 200, 200]);
  });
});

describe('names and passwords', () => {
  it('give people a token, however the name is spelled and whichever tool wrote the password', async () => {
    // An "é" as one character, and as two, as other systems encode it.
    await put('Ana', { password: 'caf\u00e9 au lait', token_policies: 'team', token_ttl: '1h' });
    const { json } = await login('aNA', 'cafe\u0301 au lait');
    expect(json.auth).toMatchObject({
      policies: ['default', 'team'],
      lease_duration: 3600,
      metadata: { username: 'ana' },
    });
  });

  it('are never returned, and stay unchanged while other settings change', async () => {
    await put('bob', { password: 'first one' });
    await put('bob', { token_ttl: 60 });
    const { text } = await http.ask(`GET /v1/${at}/bob`);
    expect(text).toContain('"token_ttl":60');
    expect(text).not.toContain('password');
    expect((await login('bob', 'first one')).status).toBe(200);
    expect((await put('nobody', { token_ttl: 60 })).status).toBe(400);
  });

  it('cannot have contradictory token settings', async () => {
    const refused = async (body: object) => (await put('gil', { password: 'x', ...body })).text;
    expect(await refused({ token_ttl: '2h', token_max_ttl: '1h' })).toContain('token_max_ttl');
    expect(await refused({ token_type: 'batch', token_period: '1h' })).toContain('periodic');
    expect(await refused({ token_type: 'batch', token_num_uses: 3 })).toContain('use count');
    expect((await http.ask(`GET /v1/${at}/gil`)).status).toBe(404);
    expect((await put('gil', { password: 'x', token_max_ttl: '1h' })).status).toBe(204);
    expect(await refused({ token_ttl: '2h' })).toContain('token_max_ttl');
  });

  it('and policies are changed at separate paths, so that people can be allowed only one', async () => {
    await put('fay', { password: 'first', token_policies: 'team' });
    const policy = `path "${at}/fay/password" { capabilities = ["update"] }`;
    const own = { 'x-vault-token': await http.vault.tokenWith(policy) };
    const change = (path: string, body: object) => http.ask(`POST /v1/${at}/${path}`, body, own);
    expect((await change('fay', { password: 'other' })).status).toBe(403);
    expect((await change('fay/policies', { policies: 'other' })).status).toBe(403);
    expect((await change('Fay/password', { password: 'second' })).status).toBe(204);
    expect((await login('fay', 'first')).status).toBe(400);
    expect((await login('fay', 'second')).json.auth.policies).toEqual(['default', 'team']);
    expect(warningOf(await put('fay/policies', { policies: 'a, b' }))).toBe(
      'Policy "a" does not exist; Policy "b" does not exist',
    );
    expect((await http.ask(`GET /v1/${at}/fay`)).json.data).toMatchObject({
      policies: ['a', 'b'],
      token_policies: ['a', 'b'],
    });
    expect((await put('fay/policies', { policies: 'Root' })).status).toBe(400);
    expect((await login('fay', 'second')).json.auth.policies).toEqual(['a', 'b', 'default']);
    expect((await put('none/password', { password: 'x' })).status).toBe(404);
    expect((await put('fay/password', {})).status).toBe(400);
  });

  it('are refused with the same error, whether or not the user exists', async () => {
    await put('cleo', { password: 'right' });
    for (const [user, password] of [
      ['cleo', 'wrong'],
      ['cleo', ''],
      ['no.one', 'right'],
      ['a%20b', 'right'],
    ] as const)
      expect(await login(user, password)).toMatchObject(REFUSED);
  });

  it('are refused for a quarter of an hour after five wrong ones', async () => {
    await put('dora', { password: 'right' });
    await put('ed', { password: 'right' });
    const names = ['dora', 'DORA', 'Dora', 'dora', 'dorA'];
    const guesses = await Promise.all(names.map((name) => login(name, 'wrong')));
    for (const guess of guesses) expect(guess).toMatchObject(REFUSED);
    // The correct password is refused, too, and so is any password of an unknown name.
    const locked = await login('dora', 'right');
    expect([locked.status, locked.json.errors[0].trim()]).toEqual([403, 'permission denied']);
    expect(locked.json.errors[1]).toContain('Retry in 15 min');
    for (let at = 0; at < 5; at++) await login('no.one', 'wrong');
    expect((await login('no.one', 'wrong')).status).toBe(403);
    expect((await login('ed', 'right')).status).toBe(200);
    http.vault.clock.nowMs += 15 * 60_000;
    expect((await login('dora', 'right')).status).toBe(200);
  });

  it('are accepted again once an administrator has unlocked the name in its own namespace', async () => {
    await put('hana', { password: 'right' });
    for (let failed = 0; failed < 5; failed++) await login('Hana', 'wrong');
    const { json } = await http.ask('GET /v1/sys/locked-users');
    const [{ mount_accessor: accessor }] = json.data.by_namespace[0].mount_accessors;
    expect(json.data).toMatchObject({
      total: 1,
      names: [{ name: 'hana', method: 'userpass' }],
      by_namespace: [{ counts: 1, mount_accessors: [{ alias_identifiers: ['hana'] }] }],
    });
    await http.vault.call('namespace.create', { path: 'n' });
    const elsewhere = { 'x-vault-namespace': 'n' };
    const unlock = `POST /v1/sys/locked-users/${accessor}/unlock/Hana`;
    expect((await http.ask(unlock, {}, elsewhere)).status).toBe(204);
    expect((await login('hana', 'right')).status).toBe(403);
    expect((await http.ask(unlock, {})).status).toBe(204);
    expect((await login('hana', 'right')).status).toBe(200);
    expect((await http.ask('GET /v1/sys/locked-users')).json.data.total).toBe(0);
  });

  it('lock names out as the auth method is configured, or not at all', async () => {
    await put('ivy', { password: 'right' });
    const tune = (rule: object) =>
      http.vault.call('namespace.tuneAuth', { path: 'userpass', ...rule });
    const set = { lockoutFailures: 2, lockoutMs: 30 * 60_000 };
    expect(await tune(set)).toMatchObject(set);
    // The same with Vault's names.
    const at = 'v1/sys/auth/userpass/tune';
    const config = { lockout_threshold: '2', lockout_duration: '30m' };
    expect((await http.ask(`POST /${at}`, { user_lockout_config: config })).status).toBe(204);
    expect((await http.ask(`GET /${at}`)).json.data).toMatchObject({
      user_lockout_threshold: 2,
      user_lockout_duration: 1800,
    });
    for (let failed = 0; failed < 2; failed++) await login('ivy', 'wrong');
    http.vault.clock.nowMs += 29 * 60_000;
    expect((await login('ivy', 'right')).status).toBe(403);
    http.vault.clock.nowMs += 60_000;
    expect((await login('ivy', 'right')).status).toBe(200);
    await tune({ lockoutOff: true });
    for (let failed = 0; failed < 3; failed++) await login('ivy', 'wrong');
    expect((await login('ivy', 'right')).status).toBe(200);
    await tune({ lockoutOff: false, lockoutFailures: 0, lockoutMs: 0 });
  });

  it('are accepted for any number of concurrent logins, while guesses among them are refused', async () => {
    await put('shop', { password: 'right' });
    const many = await Promise.all(Array.from({ length: 12 }, () => login('shop', 'right')));
    expect(many.map(({ status }) => status)).toEqual(Array(12).fill(200));
    const guesses = await Promise.all(Array.from({ length: 12 }, () => login('shop', 'wrong')));
    const heard = guesses.filter(({ status }) => status === 400);
    expect(heard).toHaveLength(5);
    http.vault.clock.nowMs += 15 * 60_000;
  });

  it('are checked again at a renewal, which fails if the user is gone or has other rights', async () => {
    const renewed = async (user: string, change: () => Promise<unknown>) => {
      await put(user, { password: 'right', token_policies: 'team' });
      const { json } = await login(user, 'right');
      const self = { 'x-vault-token': json.auth.client_token as string };
      const renew = () => http.ask('POST /v1/auth/token/renew-self', {}, self);
      const before = await renew();
      await change();
      return [before.status, (await renew()).status];
    };
    expect(await renewed('finn', () => put('finn', { password: 'other' }))).toEqual([200, 200]);
    expect(await renewed('gail', () => http.ask(`DELETE /v1/${at}/gail`))).toEqual([200, 403]);
    const more = () => put('hugo', { token_policies: 'team,ops' });
    expect(await renewed('hugo', more)).toEqual([200, 400]);
  });

  it('that a cluster has stored stay valid in later releases, and cost a thief a tenth of a second for each guess', async () => {
    // With N = 32768, r = 8 and p = 1.
    const stored = 'BwcHBwcHBwcHBwcHBwcHBw.C-NMmUCJ4mgEFvYgj6GeLSz-OfPZz0B_MjGUYRxI2U0';
    const { signal } = new AbortController();
    const requester = { remoteAddress: '192.0.2.1:1', user: 'a', signal };
    const passwords = new Passwords(1, 15, () => 3);
    // The first is hashed in Node's pool, and the others in threads.
    const typed = ['cafe\u0301 au lait', 'cafe\u0301 au lait', 'cafe au lait'];
    const results = await Promise.all(
      typed.map((one) => passwords.isRight(one, stored, requester)),
    );
    expect(results).toEqual([true, true, false]);
  });

  it('wait in bounded queues, so that a flooding client only delays itself', async () => {
    const passwords = new Passwords(4, 4, () => 1);
    const order: string[] = [];
    const { signal } = new AbortController();
    const ask = async (remoteAddress: string, user: string) => {
      await passwords.isRight('x', undefined, { remoteAddress, user, signal });
      order.push(user);
    };
    const flood = Array.from({ length: 9 }, (_, port) => ask(`192.0.2.1:${port}`, 'batch'));
    // One user at another address, and one at the same address as the flood.
    const others = [ask('192.0.2.2:1', 'ana'), ask('192.0.2.1:99', 'bob')];
    const ended = await Promise.allSettled([...flood, ...others]);
    expect(ended.filter(({ status }) => status === 'rejected')).toHaveLength(4);
    expect(order).toHaveLength(7);
    expect(order.indexOf('ana')).toBeLessThan(4);
    expect(order.indexOf('bob')).toBeLessThan(4);
  });

  it('of one tenant fill only its own queue, and take turns with those of others', async () => {
    const passwords = new Passwords(4, 4, () => 1);
    const order: string[] = [];
    const set = (tenant: string) => passwords.hash('x', { tenant }).then(() => order.push(tenant));
    const ended = await Promise.allSettled('a a a a a a b'.split(' ').map(set));
    expect(ended.filter(({ status }) => status === 'rejected')).toHaveLength(1);
    expect(order.join('')).toBe('abaaaa');
  });

  it('are not checked for a client that has disconnected', async () => {
    const passwords = new Passwords();
    const requester = (signal: AbortSignal) => ({
      remoteAddress: '192.0.2.1:1',
      user: 'a',
      signal,
    });
    const first = passwords.isRight('x', undefined, requester(new AbortController().signal));
    const gone = passwords.isRight('x', undefined, requester(AbortSignal.abort(new Error('gone'))));
    await expect(gone).rejects.toThrow('gone');
    expect(await first).toBe(false);
  });
});

describe('a hash of bcrypt', () => {
  // Computed by crypt(3) of libxcrypt, for the password "U*U".
  const password_hash = '$2a$05$CCCCCCCCCCCCCCCCCCCCC.E5YPO9kmyuRGyh0XouQYb4YMJKvyOeW';

  it('stands for its password, also after the first login has replaced it', async () => {
    expect((await put('hashed', { password_hash })).status).toBe(204);
    for (const wrong of ['U*V', password_hash])
      expect(await login('hashed', wrong)).toMatchObject(REFUSED);
    for (let logins = 0; logins < 2; logins++)
      expect((await login('hashed', 'U*U')).status).toBe(200);
    expect(await login('hashed', 'U*V')).toMatchObject(REFUSED);
    expect(JSON.stringify(http.vault.audit)).not.toContain(password_hash);
  });

  it('replaces the previous password', async () => {
    await put('changed', { password: 'previous' });
    await put('changed/password', { password_hash });
    expect(await login('changed', 'previous')).toMatchObject(REFUSED);
    expect((await login('changed', 'U*U')).status).toBe(200);
  });

  it.each([
    { password_hash: 'plain' },
    { password_hash: password_hash.replace('$05$', '$04$') },
    { password_hash: password_hash.replace('$05$', '$13$') },
    { password_hash, password: 'both' },
  ])('is refused if it is invalid, too weak, too slow or beside a password: %j', async (body) => {
    expect((await put('unhashed', body)).status).toBe(400);
  });
});
