import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { databaseEngine } from '../../../src/plugins/engines/index.ts';
import { hasMariadb, type Mariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

const mount = 'database';
const all = { items: ['*'] };
const known = 'known-to-many';

describe.runIf(hasMariadb)('a password change that MariaDB applies only partly', () => {
  let db: Mariadb;
  let v: VaultFixture;
  /** The account at localhost doesn't exist, so the second statement fails, but the first one has an effect. */
  const byHalf = {
    items: ['%', 'localhost'].map(
      (host) => `ALTER USER '{{name}}'@'${host}' IDENTIFIED BY '{{password}}'`,
    ),
  };
  const connection = (name: string, more: object) => ({
    mount,
    name,
    pluginName: 'mysql-database-plugin',
    connectionUrl: `{{username}}:{{password}}@tcp(127.0.0.1:${db.port})/`,
    allowedRoles: all,
    ...more,
  });

  beforeAll(async () => {
    db = await startMariadb();
    v = await startVault({ plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('does not lock the vault out', async () => {
    await db.query(`CREATE USER manager IDENTIFIED BY '${known}'`);
    await db.query('GRANT ALL ON *.* TO manager WITH GRANT OPTION');
    const own = connection('own', { username: 'manager', password: known });
    await v.call('database.putConnection', { ...own, rootRotationStatements: byHalf });
    await expect(v.call('database.rotateRoot', { mount, name: 'own' })).rejects.toMatchObject({
      message: expect.stringMatching(/1396: .* the vault keeps the new one/),
    });
    await v.call('database.putRole', {
      mount,
      name: 'reader',
      dbName: 'own',
      creationStatements: { items: ["CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'"] },
    });
    const given = await v.call('database.login', { mount, name: 'reader' });
    expect(await db.queryAs(given, 'SELECT 1')).toHaveLength(1);
  });

  it('does not lock an application out', async () => {
    await db.query('CREATE USER shop');
    const { username, password } = db;
    await v.call('database.putConnection', connection('shop', { username, password }));
    const role = { mount, name: 'shop', dbName: 'shop', username: 'shop' };
    await v.call('database.putStaticRole', { ...role, rotationPeriodMs: 3_600_000 });
    await v.call('database.putStaticRole', { ...role, rotationStatements: byHalf });
    await expect(v.call('database.rotateRole', { mount, name: 'shop' })).rejects.toThrow('1396');
    const given = await v.call('database.staticLogin', {
      mount,
      name: 'shop',
    });
    expect(await db.queryAs(given, 'SELECT 1')).toHaveLength(1);
  });
});
