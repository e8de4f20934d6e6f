import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { postgresql } from '../../../src/plugins/engines/database/postgresql/postgresql.ts';
import { databaseEngine } from '../../../src/plugins/engines/index.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../harness/servers/postgres.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const mount = 'database';
const all = { items: ['*'] };
const known = 'known-to-many';
const HOUR_MS = 3_600_000;

describe.runIf(hasPostgres)('the only valid password at a PostgreSQL server', () => {
  let db: Postgres;
  let v: VaultFixture;
  let whileChecked: () => Promise<unknown> = () => Promise.resolve();
  /** The server checks the login when a connection is written. Tests can let other things happen at that moment. */
  const kind = {
    ...postgresql,
    async open(...settings: Parameters<typeof postgresql.open>) {
      const database = await postgresql.open(...settings);
      const check = database.check.bind(database);
      return Object.assign(database, {
        async check(signal: AbortSignal) {
          const warnings = await check(signal);
          await whileChecked();
          return warnings;
        },
      });
    },
  };
  const connection = (more: object = {}) => ({
    mount,
    name: 'own',
    pluginName: 'postgresql-database-plugin',
    connectionUrl: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`,
    allowedRoles: all,
    ...more,
  });
  const isLetIn = async () => {
    await v.call('database.reset', { mount, name: 'own' });
    return await v.codeOf('database.login', { mount, name: 'reader' });
  };

  beforeAll(async () => {
    db = await startPostgres();
    await db.query(`CREATE ROLE manager LOGIN SUPERUSER PASSWORD '${known}'`);
    v = await startVault({ plugins: [databaseEngine({ databaseKinds: [kind] })] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', connection({ username: 'manager', password: known }));
    await v.call('database.putRole', {
      mount,
      name: 'reader',
      dbName: 'own',
      creationStatements: { items: [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`] },
    });
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('stays known when the connection is written while it changes', async () => {
    whileChecked = async () => {
      whileChecked = () => Promise.resolve();
      await v.call('database.rotateRoot', { mount, name: 'own' });
    };
    await v.call('database.putConnection', connection());
    expect(await isLetIn()).toBe('ok');
  });

  it('is kept if the connection is written with the first password and without verification', async () => {
    const again = connection({ username: 'manager', password: known, verifyConnection: false });
    await v.call('database.putConnection', again);
    expect(await isLetIn()).toBe('ok');
  });

  it('stays known when it changes while others use the connection', async () => {
    await db.query('CREATE ROLE busy LOGIN');
    const role = { mount, name: 'busy', dbName: 'own', username: 'busy' };
    await v.call('database.putStaticRole', { ...role, rotationPeriodMs: HOUR_MS });
    let isOver = false;
    const asking = ['database.login', 'database.login', 'database.rotateRole'].map(
      async (operation) => {
        const name = operation === 'database.login' ? 'reader' : 'busy';
        while (!isOver) await v.codeOf(operation, { mount, name });
      },
    );
    const rotated: string[] = [];
    for (let round = 0; round < 8; round++)
      rotated.push(await v.codeOf('database.rotateRoot', { mount, name: 'own' }));
    isOver = true;
    await Promise.all(asking);
    expect(rotated).toEqual(Array(8).fill('ok'));
    expect(await isLetIn()).toBe('ok');
    const given = await v.call('database.staticLogin', {
      mount,
      name: 'busy',
    });
    expect(await db.queryAs(given, 'SELECT 1')).toHaveLength(1);
  });

  it('cannot be managed by a static role', async () => {
    await db.query('CREATE ROLE shop LOGIN SUPERUSER');
    const role = { mount, name: 'shop', dbName: 'own', username: 'shop' };
    await v.call('database.putStaticRole', { ...role, rotationPeriodMs: HOUR_MS });
    const { password } = await v.call('database.staticLogin', {
      mount,
      name: 'shop',
    });
    await expect(
      v.call('database.putConnection', connection({ username: 'shop', password })),
    ).rejects.toThrow(/"shop".*static role "shop"/);
  });

  it('is returned to applications even if a rotation cannot begin', async () => {
    await db.query('CREATE ROLE "shop.app" LOGIN');
    const role = { mount, name: 'app', dbName: 'own', username: 'shop.app' };
    await v.call('database.putStaticRole', { ...role, rotationPeriodMs: HOUR_MS });
    const statements = { items: ["ALTER ROLE {{name}} PASSWORD '{{password}}'"] };
    await v.call('database.putStaticRole', { ...role, rotationStatements: statements });
    expect(await v.codeOf('database.rotateRole', { mount, name: 'app' })).toBe('request.invalid');
    const given = await v.call('database.staticLogin', {
      mount,
      name: 'app',
    });
    expect(await db.queryAs(given, 'SELECT 1')).toHaveLength(1);
  });

  it('changes only within its window', async () => {
    await db.query('CREATE ROLE late LOGIN');
    const role = { mount, name: 'late', dbName: 'own', username: 'late' };
    const plan = { rotationSchedule: '0 3 * * *', rotationWindowMs: HOUR_MS };
    await v.call('database.putStaticRole', { ...role, ...plan });
    const shown = () => v.call('database.staticLogin', { mount, name: 'late' });
    const hoursLeft = async () => {
      v.clock.advance(1000);
      return Math.ceil(Number((await shown()).ttlMs) / HOUR_MS);
    };
    const before = await shown();
    v.vault.start();
    // No node led for some days, and now it is noon.
    const noonMs = Math.ceil(v.clock.nowMs / 86_400_000 + 3) * 86_400_000 + 12 * HOUR_MS;
    v.clock.advance(noonMs - v.clock.nowMs);
    await expect.poll(hoursLeft).toBe(15);
    expect((await shown()).password).toBe(before.password);
    v.clock.advance(15 * HOUR_MS);
    await expect.poll(hoursLeft).toBe(24);
    expect((await shown()).password).not.toBe(before.password);
  });
});
