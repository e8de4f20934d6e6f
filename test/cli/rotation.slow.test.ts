import { afterAll, beforeAll, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { databaseEngine, kvEngine } from '../../src/plugins/engines/index.ts';
import { hasRedis, startRedis } from '../harness/servers/redis.ts';
import { json, startVault, type VaultFixture } from '../harness/vault.ts';
import { run } from './fake-io.ts';

let v: VaultFixture;

beforeAll(async () => {
  v = await startVault({ plugins: [databaseEngine()] });
  for (const path of ['app', 'team/db', 'team/left']) {
    await v.call('kv.put', { mount: 'secret', path, data: json({ password: 'first' }) });
    if (path !== 'team/left')
      await v.call('kv.putRotation', { mount: 'secret', path, rotationPeriodMs: 3_600_000 });
  }
});
afterAll(() => v[Symbol.asyncDispose]());

const answers = Object.fromEntries(
  [...kvEngine().operations, ...databaseEngine().operations, { name: 'namespace.findMount' }].map(
    ({ name }) => [name, (payload: Payload) => v.call(name, payload)],
  ),
);
const rotation = (line: string) => run(['rotation', ...line.split(' ')], answers);

it('rotations of all folders are listed, with their next time and the last result', async () => {
  expect((await rotation('run secret/team/db')).out).toMatch(/^state +resting$/m);
  const { out } = await rotation('list secret');
  expect(out).toMatch(/^secret\/app +resting +n\/a +2026-01-01T01:00:00.000Z/m);
  expect(out).toMatch(/^secret\/team\/db +resting +2026-01-01T00:00:00.000Z +2026-01-01T01:00/m);
  expect(out).not.toContain('left');
  expect((await rotation('list secret/team')).out).not.toContain('secret/app');
  expect((await rotation('list secret/none')).out).toBe('None.\n');
});

it('an impossible rotation is explained in a sentence', async () => {
  expect(await rotation('run secret/team/left')).toMatchObject({
    err: expect.stringContaining('the secret has none'),
  });
  expect(await rotation('back secret/app')).toMatchObject({
    err: expect.stringContaining('rotate the secret to get another value'),
  });
});

it.runIf(hasRedis)('static roles are changed and listed by the same commands', async () => {
  await using redis = await startRedis();
  await redis.send('ACL', 'SETUSER', 'app', 'on', '>first', '~*', '+ping');
  await v.call('namespace.mount', { path: 'team/logins', type: 'database' });
  await v.call('database.putConnection', {
    mount: 'team/logins',
    name: 'cache',
    pluginName: 'redis-database-plugin',
    host: `127.0.0.1:${redis.port}`,
    username: redis.username,
    password: redis.password,
    allowedRoles: { items: ['*'] },
  });
  const place = { mount: 'team/logins', name: 'app' };
  const plan = { rotationPeriodMs: 3_600_000, canaryConsumers: { items: ['a'] }, canaryMs: 60_000 };
  await v.call('database.putStaticRole', { ...place, dbName: 'cache', username: 'app', ...plan });
  const path = 'team/logins/static-roles/app';
  expect((await rotation(`state ${path}`)).out).toMatch(/^state +resting$/m);
  expect((await rotation(`run ${path}`)).out).toMatch(/^state +trying$/m);
  expect((await rotation(`run ${path}`)).err).toContain('a canary trial is running');
  expect((await rotation(`back ${path}`)).out).toContain('somebody stopped it');
  expect((await rotation('list team/logins')).out).toMatch(
    /^team\/logins\/static-roles\/app +resting +2026-01-01T00:00:00.000Z +2026-01-01T01:00/m,
  );
});
