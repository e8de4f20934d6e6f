import { createServer } from 'node:http';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Networks } from '../../../../src/lib/index.ts';
import { kinds } from '../../../../src/plugins/engines/database/records.ts';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import {
  decodeRecord,
  encodeRecord,
  mountsOf,
  ROOT_NAMESPACE,
} from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { hasRedis, type Redis, startRedis } from '../../../harness/servers/redis.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const mount = 'database';
const MINUTE = 60_000;
let postgres: Postgres;
let redis: Redis;
let v: VaultFixture;
/** The status of the first consumers' health check. */
let health = 200;
const checked = createServer((_, answer) => answer.writeHead(health).end());

interface Login {
  readonly username: string;
  readonly password: string;
}
const read = async (name: string, consumer: string) => {
  const shown = await v.call('database.staticLogin', { mount, name }, { consumer });
  return shown;
};
const works = {
  cache: (login: Login) =>
    redis.sendAs(login, 'PING').then(
      () => true,
      () => false,
    ),
  app: (login: Login) =>
    postgres.queryAs(login, 'SELECT 1').then(
      () => true,
      () => false,
    ),
};
const rotate = (name: string, more = {}) => v.call('database.rotateRole', { mount, name, ...more });
const phase = async (name: string) =>
  (await v.call('database.getStaticRole', { mount, name })).phase;

/**
 * Advances the clock until the condition holds.
 * @returns the time that this took.
 */
async function until(isSo: () => Promise<boolean>, stepMs = 15_000): Promise<number> {
  const fromMs = v.clock.nowMs;
  await expect
    .poll(
      async () => {
        v.clock.advance(stepMs);
        return await isSo();
      },
      { interval: 20 },
    )
    .toBe(true);
  return v.clock.nowMs - fromMs;
}

describe.runIf(hasPostgres && hasRedis)('a new password of a static role', () => {
  beforeAll(async () => {
    await new Promise<void>((resolve) => checked.listen(0, '127.0.0.1', resolve));
    [postgres, redis] = await Promise.all([startPostgres(), startRedis()]);
    v = await startVault({
      plugins: [databaseEngine()],
      allowAddresses: new Networks(['127.0.0.1']),
    });
    v.clock.nowMs = Date.now();
    v.vault.start();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    const connection = { mount, allowedRoles: { items: ['*'] } };
    await v.call('database.putConnection', {
      ...connection,
      name: 'app',
      pluginName: 'postgresql-database-plugin',
      connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${postgres.port}/postgres`,
      username: postgres.username,
      password: postgres.password,
    });
    await v.call('database.putConnection', {
      ...connection,
      name: 'cache',
      pluginName: 'redis-database-plugin',
      host: `127.0.0.1:${redis.port}`,
      username: redis.username,
      password: redis.password,
    });
    for (const name of ['one', 'a', 'b']) await postgres.query(`CREATE ROLE ${name} LOGIN`);
    await redis.send('ACL', 'SETUSER', 'one', 'on', '>first', '~*', '+ping');
  });
  afterAll(async () => {
    checked.close();
    await v?.[Symbol.asyncDispose]();
    await postgres?.[Symbol.asyncDispose]();
    await redis?.[Symbol.asyncDispose]();
  });

  const role = (dbName: 'app' | 'cache', more: object = {}) => ({
    mount,
    name: dbName,
    dbName,
    username: 'one',
    rotationPeriodMs: 24 * 60 * MINUTE,
    canaryConsumers: { items: ['test-*'] },
    canaryMs: 10 * MINUTE,
    ...more,
  });

  it('needs two passwords that work at the same time, or else a canary is refused', async () => {
    await expect(v.call('database.putStaticRole', role('app'))).rejects.toThrow(
      /needs two passwords .* other_username/,
    );
    expect(await v.codeOf('database.getStaticRole', { mount, name: 'app' })).toBe(
      'database.not-found',
    );
    const own = role('app', { rotationStatements: { items: ['ALTER ROLE "{{name}}" ...'] } });
    await expect(v.call('database.putStaticRole', own)).rejects.toThrow('rotation_statements');
    await expect(v.call('database.putStaticRole', role('cache', { canaryMs: 0 }))).rejects.toThrow(
      'canary must be a duration',
    );
  });

  it.each([
    ['cache', {}],
    ['app', { username: 'a', otherUsername: 'b' }],
  ] as const)('is tried by some, and then given to all: %s', async (name, more) => {
    await v.call('database.putStaticRole', role(name, more));
    const first = await read(name, 'shop');
    await rotate(name);
    const [tried, former] = [await read(name, 'test-1'), await read(name, 'shop')];
    expect(former).toMatchObject({ username: first.username, password: first.password });
    expect(tried.password).not.toBe(first.password);
    expect([await works[name](tried), await works[name](former)]).toEqual([true, true]);
    expect(await phase(name)).toBe('trying');
    expect(await v.codeOf('database.rotateRole', { mount, name })).toBe(
      'database.rotation-under-way',
    );
    const tookMs = await until(async () => (await read(name, 'shop')).password === tried.password);
    expect(tookMs).toBeGreaterThan(9 * MINUTE);
    expect(await works[name](former)).toBe(true);
    expect(await phase(name)).toBe('resting');
  });

  it.each(['cache', 'app'] as const)(
    'is withdrawn if the consumers that try it are unhealthy: %s',
    async (name) => {
      const { port } = checked.address() as { readonly port: number };
      const canaryUrl = `http://127.0.0.1:${port}/`;
      await v.call('database.putStaticRole', { mount, name, canaryUrl });
      const before = await read(name, 'shop');
      await rotate(name);
      const tried = await read(name, 'test-1');
      health = 500;
      await until(async () => (await read(name, 'test-1')).password === before.password);
      health = 200;
      await until(async () => (await phase(name)) === 'resting');
      const { why } = await v.call('database.getStaticRole', { mount, name });
      expect(why).toBe('The new password was taken back: the health check returned status 500');
      expect(await works[name](await read(name, 'shop'))).toBe(true);
      // Other servers only accept the newest password.
      expect(name === 'cache' && (await works[name](tried))).toBe(false);
      // The next change is tested again, and can be cancelled.
      await rotate(name);
      await v.call('database.takeBackRole', { mount, name });
      expect((await read(name, 'test-1')).password).toBe(before.password);
      expect(await v.codeOf('database.takeBackRole', { mount, name })).toBe(
        'database.rotation-under-way',
      );
    },
  );

  it('goes to all consumers if an older release without canaries stored the role', async () => {
    await v.call('database.putStaticRole', {
      ...role('app', { username: 'one', canaryMs: 0 }),
      name: 'old',
      canaryConsumers: { items: [] },
    });
    await changeStored(v, async (storage) => {
      for await (const mounted of mountsOf(storage, ROOT_NAMESPACE, 'database')) {
        const area = mounted.area(kinds.staticRole);
        const stored = decodeRecord<Record<string, unknown>>(
          storage.get(area, ['old']) ?? new Uint8Array(),
        );
        const known = Object.entries(stored).filter(([field]) => !field.startsWith('canary'));
        storage.put(area, ['old'], encodeRecord(Object.fromEntries(known)));
      }
    });
    const before = await read('old', 'shop');
    await rotate('old');
    const now = await read('old', 'shop');
    expect([now.password === before.password, await works.app(now)]).toEqual([false, true]);
    expect(await phase('old')).toBe('resting');
  });

  it('goes to all consumers at once if the previous one leaked', async () => {
    await rotate('cache');
    const [tried, former] = [await read('cache', 'test-1'), await read('cache', 'shop')];
    await rotate('cache', { endsFormer: true });
    const now = await read('cache', 'shop');
    expect(await read('cache', 'test-1')).toMatchObject({ password: now.password });
    const holding = await Promise.all([tried, former, now].map(works.cache));
    expect(holding).toEqual([false, false, true]);
  });

  it('ends the previous one when its role is deleted, with a warning that this may fail', async () => {
    await v.call(
      'database.putStaticRole',
      role('cache', { canaryConsumers: { items: [] }, canaryMs: 0, canaryUrl: '' }),
    );
    const former = await read('cache', 'shop');
    await rotate('cache');
    expect(await works.cache(former)).toBe(true);
    const { warnings } = await v.call('database.deleteStaticRole', { mount, name: 'cache' });
    expect(warnings).toEqual([expect.stringContaining('tries once')]);
    await expect.poll(() => works.cache(former)).toBe(false);
  });
});
