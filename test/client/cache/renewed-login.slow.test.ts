import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { KeptLogin, type Login, type RequestOf } from '../../../src/client/index.ts';
import {
  type LeaseTokens,
  SeededRandom,
  StrongroomError,
  TokenKeeper,
} from '../../../src/lib/index.ts';
import { databaseEngine } from '../../../src/plugins/engines/index.ts';
import { hasRedis, type Redis, startRedis } from '../../harness/servers/redis.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const MINUTE_MS = 60_000;
const TTL_MS = 60 * MINUTE_MS;
const mount = 'database';
let redis: Redis;
let v: VaultFixture;
/** Running calls. */
let running = 0;
let isAway = false;
const changes = new Map<string, () => void>();

beforeAll(async () => {
  if (!hasRedis) return;
  [redis, v] = await Promise.all([startRedis(), startVault({ plugins: [databaseEngine()] })]);
  v.vault.start();
  await v.call('namespace.mount', { path: mount, type: 'database' });
  await v.call('database.putConnection', {
    mount,
    name: 'cache',
    pluginName: 'redis-database-plugin',
    host: '127.0.0.1',
    port: redis.port,
    username: redis.username,
    password: redis.password,
    allowedRoles: { items: ['*'] },
  });
  await v.call('database.putRole', {
    mount,
    name: 'reader',
    dbName: 'cache',
    creationStatements: { items: ['["~*", "+@read"]'] },
    defaultTtlMs: TTL_MS,
    maxTtlMs: 4 * TTL_MS,
  });
});
afterAll(async () => {
  await v?.[Symbol.asyncDispose]();
  await redis?.[Symbol.asyncDispose]();
});

async function call<Name extends string>(
  operation: Name,
  payload: RequestOf<Name>,
  { token = v.rootToken } = {},
) {
  if (isAway) throw new StrongroomError('client.unreachable', 'Nobody answers');
  running++;
  try {
    return await v.call(operation, payload, { token });
  } finally {
    running--;
  }
}

/** A login whose program gets tokens with these limits. */
async function keepWithTokens(limits: RequestOf<'token.create'>) {
  await v.call('policy.put', {
    name: 'app',
    policy: 'path "database/*" { capabilities = ["read"] }',
  });
  const issued: string[] = [];
  const tokens = new TokenKeeper({
    async logIn() {
      const { token, ttlMs, renewable } = await call('token.create', {
        policies: ['app'],
        ...limits,
      });
      issued.push(token);
      return { token, ttlMs, isRenewable: renewable };
    },
    upkeep: ({ token }) => ({
      renew: async () => ({ ...(await call('token.renewSelf', {}, { token })), isRenewable: true }),
    }),
    clock: v.clock,
    random: new SeededRandom(3),
  });
  const stored = keep('database/creds/reader', undefined, tokens);
  onTestFinished(() => {
    tokens.close();
    return stored.close();
  });
  const logins = [await stored.get()];
  stored.listen((login) => logins.push(login));
  return { stored, logins, issued };
}

function keep(path: string, onLeft = () => {}, tokens?: LeaseTokens): KeptLogin {
  return new KeptLogin(path, {
    call,
    tokens,
    follow(_, name, changed) {
      changes.set(name, changed);
      return { close: () => changes.delete(name) };
    },
    onLeft,
    clock: v.clock,
    random: new SeededRandom(7),
  });
}

/** Advances the clock in steps, and runs everything that is due. */
async function pass(
  totalMs: number,
  each: () => Promise<void> = async () => {},
  stepMs = 10 * MINUTE_MS,
): Promise<void> {
  for (let ms = 0; ms < totalMs; ms += stepMs) {
    v.clock.advance(stepMs);
    do await new Promise((resolve) => setImmediate(resolve));
    while (running > 0);
    await each();
  }
}

const isLetIn = (login: Login) =>
  redis.sendAs(login, 'GET', 'a').then(
    () => true,
    () => false,
  );

/** The vault revokes expired logins in the background. */
const shutOut = (login: Login) =>
  vi.waitFor(async () => {
    v.clock.advance(1_000);
    expect(await isLetIn(login)).toBe(false);
  });

describe.runIf(hasRedis)('a renewed login', () => {
  it('is shared by all callers, lives as long as it may, and is replaced before it expires', async () => {
    const stored = keep('database/creds/reader');
    const both = await Promise.all([stored.get(), stored.get()]);
    expect(both[0]).toBe(both[1]);
    const seen = new Set<string>();
    let previous = both[0];
    await pass(9 * TTL_MS, async () => {
      const login = await stored.get();
      // The previous login still works, so that its connections can be closed without errors.
      expect(await Promise.all([login, previous].map(isLetIn))).toEqual([true, true]);
      previous = login;
      seen.add(login.username);
    });
    expect(seen.size).toBe(3);
    await stored.close();
    await shutOut(previous);
  });

  it('is sent to its subscribers, and is not replaced if it has none', async () => {
    const followed = keep('database/creds/reader');
    let left = 0;
    const unused = keep('database/creds/reader', () => void left++);
    const seen: string[] = [];
    const logins = [await followed.get(), await unused.get()];
    followed.listen(({ username }) => seen.push(username));
    await pass(4 * TTL_MS);
    expect([seen.length, left]).toEqual([1, 1]);
    expect([followed.isIdle, unused.isIdle]).toEqual([false, true]);
    for (const login of logins) await shutOut(login);
    expect(await isLetIn(await unused.get())).toBe(true);
    expect(unused.isIdle).toBe(false);
    await followed.close();
    await unused.close();
  });

  it('is replaced after it was revoked', async () => {
    const stored = keep('database/creds/reader');
    const first = await stored.get();
    await v.call('lease.revokePrefix', { prefix: 'database/creds' });
    await pass(TTL_MS);
    const second = await stored.get();
    expect(second.username).not.toBe(first.username);
    expect(await isLetIn(second)).toBe(true);
    await stored.close();
  });

  it('stays in use while the vault is unreachable, but not after its expiry', async () => {
    const stored = keep('database/creds/reader');
    const login = await stored.get();
    isAway = true;
    await pass(TTL_MS - 10 * MINUTE_MS);
    expect(await stored.get()).toBe(login);
    await pass(10 * MINUTE_MS);
    await expect(stored.get()).rejects.toMatchObject({ code: 'client.unreachable' });
    isAway = false;
    expect(await isLetIn(await stored.get())).toBe(true);
    await stored.close();
  });

  it.each([
    { ttlMs: TTL_MS / 6, explicitMaxTtlMs: TTL_MS / 2 },
    { ttlMs: TTL_MS / 2, renewable: false },
    { ttlMs: TTL_MS / 2, type: 'batch' },
  ])('is replaced once for each token, before that expires: %o', async (limits) => {
    const { logins, issued } = await keepWithTokens(limits);
    const works = async () => expect(await isLetIn(logins.at(-1) as Login)).toBe(true);
    await pass(3 * TTL_MS, works, MINUTE_MS);
    expect(logins).toHaveLength(issued.length);
    expect(issued.length).toBeLessThanOrEqual(9);
  });

  it('is replaced after an outage that its token did not outlast', async () => {
    const { stored, logins } = await keepWithTokens({ ttlMs: TTL_MS / 6 });
    isAway = true;
    await pass(TTL_MS / 3);
    expect(await stored.get()).toBe(logins[0]);
    isAway = false;
    await shutOut(logins[0] as Login);
    await pass(5_000, undefined, 1_000);
    expect(await isLetIn(await stored.get())).toBe(true);
    expect(logins).toHaveLength(2);
  });

  it('is replaced within 30 seconds after its token was revoked', async () => {
    const { stored, logins, issued } = await keepWithTokens({ ttlMs: 24 * TTL_MS });
    await v.call('token.revoke', { token: issued[0] });
    await pass(30_000, undefined, 1_000);
    expect([logins.length, issued.length]).toEqual([2, 2]);
    expect(await isLetIn(await stored.get())).toBe(true);
  });

  it('spends no uses of its token on lookups', async () => {
    const { issued } = await keepWithTokens({ ttlMs: 24 * TTL_MS, numUses: 3 });
    await pass(10 * MINUTE_MS, undefined, MINUTE_MS);
    expect(await v.call('token.lookup', { token: issued[0] })).toMatchObject({ numUses: 2 });
  });

  it('gets the new password of a static account at once', async () => {
    await redis.send('ACL', 'SETUSER', 'billing', 'on', '>first', '~*', '+@read');
    const role = { name: 'billing', dbName: 'cache', username: 'billing' };
    await v.call('database.putStaticRole', { mount, ...role, rotationPeriodMs: 24 * TTL_MS });
    const stored = keep('database/static-creds/billing');
    const first = await stored.get();
    expect(await isLetIn(first)).toBe(true);
    const changed = new Promise<Login>((resolve) => stored.listen(resolve));
    await v.call('database.rotateRole', { mount, name: 'billing' });
    changes.get('billing')?.();
    const second = await changed;
    expect(second.password).not.toBe(first.password);
    expect(await stored.get()).toBe(second);
    await stored.close();
  });

  it('is refused with a hint if no engine issues logins at the path', async () => {
    await expect(keep('secret/creds/reader').get()).rejects.toThrow(/such as database\/creds/);
  });
});
