import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { firstAccount } from '../../../src/plugins/account-rotation/index.ts';
import { kinds as aws, ONLY } from '../../../src/plugins/engines/aws/records.ts';
import { dropKeys, staticKeys } from '../../../src/plugins/engines/aws/static-keys.ts';
import { kinds as database } from '../../../src/plugins/engines/database/records.ts';
import { CONFIG_KEY } from '../../../src/plugins/engines/directory/config/config.ts';
import { accounts, kinds } from '../../../src/plugins/engines/directory/records.ts';
import { decodeRecord, encodeRecord } from '../../../src/vault/index.ts';
import { damageLast } from '../../harness/damage-last.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { restoreItem } from '../../harness/restore-item.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../harness/servers/postgres.ts';
import { createEverySetting, sampleVaultOptions } from '../../harness/settings/every-setting.ts';
import { startSampleServers } from '../../harness/settings/sample-servers.ts';
import type { Call } from '../../harness/settings/samples.ts';
import { startVault } from '../../harness/vault.ts';
import { type Rewindable, rewindableVault, twoStates } from './two-states.ts';

const ELSEWHERE = {
  connection_url: 'postgresql://{{username}}:{{password}}@127.0.0.1:1/postgres',
  verify_connection: false,
};

/** Takes a backup. The result restores one mount from it, without the root token, and returns the details of one kind of result. */
function backUp({ fixture, write }: Pick<Rewindable, 'fixture' | 'write'>, from: string) {
  const backup = fixture.backups.take();
  return async (choices: object = {}, wanted = 'skipped') => {
    const all = { capabilities: ['create', 'read', 'update', 'delete', 'list', 'patch', 'sudo'] };
    const policy = JSON.stringify({ path: { 'sys/*': all, [`${from}/*`]: all } });
    await write('sys/policies/acl/restorer', { policy });
    const { client_token: token } = await write('auth/token/create', { policies: ['restorer'] });
    const selection = { kind: 'mount', from, ...choices };
    const { items } = await restoreItem(fixture, backup, selection, { token });
    return items.filter(({ result }) => result === wanted).map(({ detail }) => detail);
  };
}

describe.runIf(hasPostgres)('with PostgreSQL', () => {
  let db: Postgres;
  let count = 0;
  beforeAll(async () => {
    db = await startPostgres();
  });
  afterAll(async () => await db?.[Symbol.asyncDispose]());

  const exists = async ({ username }: { readonly username: string }) =>
    (await db.query('SELECT 1 FROM pg_roles WHERE rolname = $1', [username])).length > 0;

  async function databaseVault() {
    const v = await rewindableVault('database');
    const admin = `admin${++count}`;
    const account = { db_name: 'app', username: `reports${count}`, rotation_period: '24h' };
    await db.query(
      `CREATE ROLE ${admin} SUPERUSER LOGIN PASSWORD 'first'; CREATE ROLE ${account.username} LOGIN`,
    );
    const connect = (name: string, fields: object = {}) =>
      v.write(`database/config/${name}`, {
        plugin_name: 'postgresql-database-plugin',
        connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`,
        allowed_roles: ['*'],
        username: admin,
        password: 'first',
        ...fields,
      });
    await v.save();
    await connect('app');
    await v.write('database/static-roles/reports', account);
    const creation_statements = [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`];
    await v.write('database/roles/app', { db_name: 'app', creation_statements, default_ttl: '1h' });
    const login = () => v.ask('GET database/creds/app');
    const port = async () =>
      Number(/127\.0\.0\.1:(\d+)/.exec((await v.send('GET database/config/app')).text)?.[1]);
    return { ...v, admin, account, connect, login, port };
  }

  test('passwords work again, and leases end when they should', async () => {
    await using v = await databaseVault();
    const renewed = await v.login();
    const revoked = await v.login();
    await v.save();
    await v.write('sys/leases/renew', { lease_id: renewed.lease_id, increment: '5h' });
    await v.write('sys/leases/revoke', { lease_id: revoked.lease_id });
    const issued = await v.login();
    const { client_token } = await v.write('auth/token/create');
    const orphaned = await v.ask('GET database/creds/app', undefined, {
      'x-vault-token': client_token,
    });
    await v.write('database/rotate-role/reports');
    await v.write('database/rotate-root/app');
    await v.restore();
    expect(await v.refused()).toEqual(['database/config/app', 'database/static-roles/reports']);
    expect(await v.carry()).toHaveLength(6);
    expect(await v.refused()).toEqual([]);
    await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
    await v.until(async () => !(await exists(orphaned)));
    expect((await v.send('POST sys/leases/renew', { lease_id: revoked.lease_id })).status).toBe(
      400,
    );
    expect(await exists(issued)).toBe(true);
    v.fixture.clock.advance(3_600_000);
    await v.until(async () => !(await exists(issued)));
    expect(await exists(renewed)).toBe(true);
  });

  test('a lease and a static role bring their connection', async () => {
    await using v = await databaseVault();
    const login = await v.login();
    await v.write('database/rotate-root/app');
    await v.restore();
    await v.carry();
    await v.write('sys/leases/revoke', { lease_id: login.lease_id });
    expect(await exists(login)).toBe(false);
    await v.write('database/rotate-role/reports');
  });

  test.each(['lease', 'password'])(
    'a take-back keeps the revived connection of a newer %s',
    async (newer) => {
      await using v = await databaseVault();
      await v.connect('unused', { username: 'nobody', verify_connection: false });
      await v.save();
      for (const path of ['static-roles/reports', 'config/app', 'config/unused'])
        await v.ask(`DELETE database/${path}`);
      await v.restore();
      await v.write('database/rotate-role/reports');
      const issued = newer === 'lease' ? await v.login() : undefined;
      if (!issued) await v.write('database/rotate-root/app');
      await v.takeBack();
      expect(await v.carry()).toContainEqual(
        expect.stringMatching(/database connection app.*need it/),
      );
      expect((await v.ask('LIST database/config')).keys).toEqual(['app']);
      expect((await v.send('GET database/static-roles/reports')).status).toBe(404);
      const login = issued ?? (await v.login());
      await v.write('sys/leases/revoke', { lease_id: login.lease_id });
      expect(await exists(login)).toBe(false);
    },
  );

  test('a take-back carries the newer password of a static role that both states have', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.restore();
    v.fixture.clock.advance(1000);
    await v.write('database/rotate-role/reports');
    await v.takeBack();
    await v.carry();
    expect(await v.refused()).toEqual([]);
  });

  test('an exception revives a static role, but neither a replaced connection nor its role', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/static-roles/reports');
    await v.restore();
    expect(await v.carryExcept('database')).toEqual({
      excepted: ['static role reports, deleted'],
      warnings: [],
    });

    await v.ask('DELETE database/static-roles/reports');
    await v.connect('app', ELSEWHERE);
    await v.restore();
    expect(await v.carryExcept('database')).toEqual({
      excepted: [],
      warnings: [expect.stringContaining('--except database does not apply')],
    });
    expect((await v.send('GET database/static-roles/reports')).status).toBe(404);
  });

  test.each(['moved', 'deleted'])(
    'no interruption lets an excepted static role outlast its %s connection',
    async (event) => {
      await using v = await databaseVault();
      await v.save();
      await v.ask('DELETE database/static-roles/reports');
      if (event === 'moved') await v.connect('app', ELSEWHERE);
      else await v.ask('DELETE database/config/app');
      await v.restore();
      for await (const _ of v.interruptions('database/static-roles/reports')) {
        if ((await v.send('GET database/static-roles/reports')).status === 404) continue;
        expect((await v.send('GET database/config/app')).text).toContain(`:${db.port}/`);
      }
      expect((await v.send('GET database/static-roles/reports')).status).toBe(404);
      expect(await v.differences()).toEqual([]);
    },
  );

  test.each(['moved', 'deleted', 'unchanged'])(
    'a static role that has rotated since the restore is reported, and keeps its password: %s',
    async (event) => {
      await using v = await databaseVault();
      await v.save();
      await v.ask('DELETE database/static-roles/reports');
      if (event === 'moved') await v.connect('app', ELSEWHERE);
      if (event === 'deleted') await v.ask('DELETE database/config/app');
      await v.restore();
      await v.write('database/rotate-role/reports');
      await db.query(`CREATE ROLE ${v.account.username}b LOGIN`);
      await v.write('database/static-roles/later', {
        ...v.account,
        username: `${v.account.username}b`,
      });
      const reported = await v.tryToCarry();
      expect((await v.ask('LIST database/static-roles')).keys).toEqual(['later', 'reports']);
      expect(reported).toContain('static role reports, deleted (at database)');
      expect(reported.length > 1).toBe(event === 'moved');
      if (event !== 'moved') return;

      expect(reported).toContainEqual(
        expect.stringMatching(
          /^database connection app, replaced.*\(database\/static-roles\/\w+, database\/static-roles\/\w+\)/,
        ),
      );
      expect(await v.port()).toBe(db.port);
      await v.write('database/rotate-role/reports');
      for (const name of ['later', 'reports']) await v.ask(`DELETE database/static-roles/${name}`);
      expect(await v.tryToCarry()).toEqual([]);
      expect(await v.port()).toBe(1);
    },
  );

  test.each(['moved', 'unchanged'])(
    'a static role that rotates during the comparison keeps its password and its server: %s',
    async (event) => {
      await using v = await databaseVault();
      await v.save();
      await v.ask('DELETE database/static-roles/reports');
      if (event === 'moved') await v.connect('app', ELSEWHERE);
      await v.restore();
      await v.tryToCarry(() => v.write('database/rotate-role/reports'));
      await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
      expect(await v.port()).toBe(db.port);
    },
  );

  test('a static role is only carried to its own server, also if that was configured again', async () => {
    await using v = await databaseVault();
    await v.ask('DELETE database/static-roles/reports');
    await v.save();
    await v.write('database/static-roles/reports', v.account);
    await v.restore();
    await v.connect('app', ELSEWHERE);
    expect(await v.tryToCarry()).toContainEqual(
      expect.stringMatching(/^password of the static role reports.*configure the server/),
    );
    expect((await v.send('GET database/static-roles/reports')).status).toBe(404);
    await v.connect('app');
    await v.tryToCarry();
    await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
  });

  test("the password of another server's account does not replace that of a static role", async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/static-roles/reports');
    const connection_url = `postgresql://{{username}}:{{password}}@localhost:${db.port}/template1?sslmode=disable`;
    await v.connect('app', { connection_url });
    await v.write('database/static-roles/reports', v.account);
    await v.restore();
    const { password } = await v.ask('GET database/static-creds/reports');
    await v.connect('app');
    expect(await v.tryToCarry()).toContainEqual(expect.stringContaining('configure the server'));
    expect((await v.ask('GET database/static-creds/reports')).password).toBe(password);
  });

  const urlAt = (host: string) =>
    `postgresql://{{username}}:{{password}}@${host}:${db.port}/postgres?sslmode=disable`;

  /** Creates the static role "later" on the connection, and then deletes the connection. */
  async function orphanRole(
    v: Awaited<ReturnType<typeof databaseVault>>,
    host: string,
    username = `${v.account.username}b`,
  ) {
    await v.ask('DELETE database/config/app');
    await v.connect('app', { connection_url: urlAt(host) });
    if (!(await exists({ username }))) await db.query(`CREATE ROLE ${username} LOGIN`);
    await v.write('database/static-roles/later', { ...v.account, username });
    await v.ask('DELETE database/config/app');
  }

  /** After the snapshot, a static role gets a password at another address, and the connection is deleted. */
  async function movedAndDeleted(how: string) {
    const v = await databaseVault();
    await v.save();
    const restoreMount = backUp(v, 'database');
    const login = await v.login();
    await v.write('database/rotate-root/app');
    const other = { username: `${v.admin}b`, connection_url: urlAt('localhost') };
    await db.query(`CREATE ROLE ${other.username} SUPERUSER LOGIN PASSWORD 'first'`);
    if (how !== 'rotated') await v.ask('DELETE database/static-roles/reports');
    await v.connect('app', other);
    const role = how === 'renamed' ? 'later' : 'reports';
    if (how === 'rotated') await v.write('database/rotate-role/reports');
    else await v.write(`database/static-roles/${role}`, v.account);
    const { password } = await v.ask(`GET database/static-creds/${role}`);
    await v.ask('DELETE database/config/app');
    await v.restore();
    const state = async () => ({
      hasPassword: (await v.send(`GET database/static-creds/${role}`)).text.includes(password),
      hasConnection: (await v.send('GET database/config/app')).status === 200,
    });
    return { ...v, issued: login, state, restoreMount };
  }

  describe.each(['rotated', 'recreated', 'renamed'])(
    'a static role was %s on another server, whose connection was deleted',
    (how) => {
      test('no exception gives its password to the earlier server', async () => {
        await using v = await movedAndDeleted(how);
        expect(await v.carryExcept('database/config/app')).toEqual({
          excepted: [],
          warnings: [expect.stringContaining('does not apply')],
        });
        expect(await v.state()).toEqual({ hasPassword: true, hasConnection: false });
        await v.write('sys/leases/revoke', { lease_id: v.issued.lease_id });
        expect(await exists(v.issued)).toBe(false);
      });

      test('nor does a later restore of the mount', async () => {
        await using v = await movedAndDeleted(how);
        await v.carry();
        await v.restoreMount({ sameServer: true });
        expect(await v.state()).toEqual({ hasPassword: true, hasConnection: false });
      });

      test('nor does an interruption', async () => {
        await using v = await movedAndDeleted(how);
        for await (const _ of v.interruptions())
          expect(await v.state()).not.toEqual({ hasPassword: true, hasConnection: true });
        expect(await v.state()).toEqual({ hasPassword: true, hasConnection: false });
      });
    },
  );

  test('a carried password brings its last server, if both states have deleted the connection', async () => {
    await using v = await databaseVault();
    const restoreMount = backUp(v, 'database');
    await v.ask('DELETE database/config/app');
    await v.save();
    await v.connect('app', { connection_url: urlAt('localhost') });
    await v.write('database/rotate-role/reports');
    await v.ask('DELETE database/config/app');
    await v.restore();
    await v.carry();
    await restoreMount({ sameServer: true });
    expect((await v.send('GET database/config/app')).status).toBe(404);
  });

  test('a lease of a connection that has moved gets the password that another one has rotated', async () => {
    await using v = await databaseVault();
    const login = await v.login();
    await v.save();
    await v.write('sys/leases/revoke', { lease_id: login.lease_id });
    await v.connect('app', ELSEWHERE);
    await v.ask('DELETE database/config/app');
    await v.connect('second');
    await v.write('database/rotate-root/second');
    await db.query(`CREATE ROLE "${login.username}" LOGIN`);
    await db.query(
      'SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE usename = $1',
      [v.admin],
    );
    await v.restore();
    await v.carry();
    await v.write('sys/leases/revoke', { lease_id: login.lease_id });
    expect(await exists(login)).toBe(false);
  });

  test("a connection that was written after the restore gets no other server's password", async () => {
    await using v = await movedAndDeleted('rotated');
    await v.write('database/config/app', { allowed_roles: ['reports'], verify_connection: false });
    expect(await v.tryToCarry()).toContainEqual(
      expect.stringMatching(/^password of the static role reports.*configure the server/),
    );
    expect(await v.state()).toEqual({ hasPassword: false, hasConnection: true });
  });

  test.each(['moved', 'moved and deleted'])(
    'a root password that was rotated after the restore survives a connection that was %s',
    async (event) => {
      await using v = await databaseVault();
      await v.save();
      await v.connect('app', ELSEWHERE);
      if (event !== 'moved') await v.ask('DELETE database/config/app');
      await v.restore();
      await v.write('database/rotate-root/app');
      expect(await v.tryToCarry()).toEqual([expect.stringMatching(/^database connection app, /)]);
      expect(await v.port()).toBe(db.port);
      await v.login();
    },
  );

  test.each([
    ['127.0.0.1', []],
    ['localhost', [expect.stringContaining('database/static-roles/later was written after')]],
  ])(
    'the restore of the mount gives a newer static role only its own server: %s',
    async (host, skipped) => {
      await using v = await databaseVault();
      const restore = backUp(v, 'database');
      await orphanRole(v, host);
      expect(await restore()).toEqual(skipped);
      const { status } = await v.send('POST database/rotate-role/later');
      expect(status).toBe(skipped.length === 0 ? 204 : 400);
      await v.ask('DELETE database/static-roles/later');
      expect(await restore()).toEqual([]);
      await v.write('database/rotate-role/reports');
    },
  );

  test('the restore of the mount gives no server to a newer role whose last one is unreadable', async () => {
    await using v = await databaseVault();
    const restore = backUp(v, 'database');
    await orphanRole(v, '127.0.0.1');
    await damageLast(v.fixture, database.lastServer);
    expect(await restore()).toContainEqual(expect.stringContaining('later was written after'));
    expect((await v.send('GET database/config/app')).status).toBe(404);
    await v.connect('app');
    await v.write('database/rotate-role/later');
  });

  test('the restore of the mount gives no server to a newer role with the account of an older one', async () => {
    await using v = await databaseVault();
    const restore = backUp(v, 'database');
    for (const path of ['static-roles/reports', 'config/app'])
      await v.ask(`DELETE database/${path}`);
    await v.save();
    await orphanRole(v, 'localhost', v.account.username);
    await v.restore();
    await v.carry();
    expect(await restore()).toContainEqual(expect.stringContaining('later was written after'));
    expect((await v.send('GET database/config/app')).status).toBe(404);
  });

  test('the restore of the mount names a static role that gets its earlier server back', async () => {
    await using v = await databaseVault();
    const restore = backUp(v, 'database');
    await v.connect('app', ELSEWHERE);
    await v.ask('DELETE database/config/app');
    expect(await restore({ sameServer: true })).toEqual([
      expect.stringContaining('connection app'),
    ]);
    expect(await restore({}, 'warning')).toContainEqual(
      expect.stringContaining('--same-server skips'),
    );
    expect(await v.port()).toBe(db.port);
  });

  test('a password is carried although its connection has moved and was deleted', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.connect('app', { connection_url: urlAt('localhost') });
    await v.write('database/rotate-role/reports');
    await v.ask('DELETE database/config/app');
    await v.restore();
    expect(await v.carry()).toContain('mirror: password of the static role reports, changed');
    await v.connect('app');
    await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
  });

  test('a static role whose connection was deleted is not carried to another server', async () => {
    await using v = await databaseVault();
    const restore = backUp(v, 'database');
    await v.save();
    await orphanRole(v, 'localhost');
    await v.restore();
    await v.write('database/rotate-root/app');
    expect(await v.tryToCarry()).toContainEqual(
      expect.stringMatching(/^password of the static role later.*configure the server/),
    );
    expect((await v.ask('LIST database/static-roles')).keys).toEqual(['reports']);

    await v.ask('DELETE database/config/app');
    await v.tryToCarry();
    expect(await restore()).toContainEqual(expect.stringContaining('later was written after'));
  });

  test('the restore of the mount revives a static role on a database that has moved', async () => {
    await using v = await databaseVault();
    const restore = backUp(v, 'database');
    await v.ask('DELETE database/static-roles/reports');
    await v.connect('app', { connection_url: urlAt('localhost') });
    expect(await restore({ sameServer: true })).toEqual([
      expect.stringContaining('another server'),
    ]);
    expect(await restore({}, 'warning')).toContainEqual(expect.stringContaining('--same-server'));
    await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
  });

  test.each(['rotated', 'unused'])(
    'a renamed static role never shares its account: %s',
    async (use) => {
      await using v = await databaseVault();
      await v.save();
      await v.ask('DELETE database/static-roles/reports');
      await v.write('database/static-roles/renamed', v.account);
      await v.restore();
      if (use === 'rotated') await v.write('database/rotate-role/reports');
      await v.tryToCarry();
      const name = use === 'rotated' ? 'reports' : 'renamed';
      expect((await v.ask('LIST database/static-roles')).keys).toEqual([name]);
      expect(await v.refused()).toEqual([]);
    },
  );

  test('a static role whose deletion no restore has undone holds its server back', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/static-roles/reports');
    await v.connect('app', ELSEWHERE);
    await v.restore();
    const carrying = v.compare({ wasLost: () => false }, ({ carry }) => carry?.(v));
    await expect(carrying).rejects.toThrow('in the way');
    await db.queryAs(await v.ask('GET database/static-creds/reports'), 'SELECT 1');
  });

  test("no interruption gives a static role's previous account to the new server", async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/static-roles/reports');
    const connection_url = `postgresql://{{username}}:{{password}}@localhost:${db.port}/template1?sslmode=disable`;
    await v.connect('app', { connection_url });
    const username = `${v.account.username}b`;
    await db.query(`CREATE ROLE ${username} LOGIN`);
    await v.write('database/static-roles/reports', { ...v.account, username });
    await v.restore();
    const pair = async () => [
      (await v.send('GET database/config/app')).text.includes('localhost'),
      (await v.ask('GET database/static-creds/reports')).username === username,
    ];
    for await (const _ of v.interruptions()) expect(new Set(await pair()).size).toBe(1);
    expect(await pair()).toEqual([true, true]);
    expect(await v.differences()).toEqual([]);
  });

  test('a lease is written once while a static role waits for its server', async () => {
    await using v = await databaseVault();
    await v.save();
    const login = await v.login();
    await v.login();
    await v.ask('DELETE database/static-roles/reports');
    await v.ask('DELETE database/config/app');
    await v.restore();
    const counts: number[] = [];
    await v.compare({}, async ({ carry, what }) => {
      let transactions = 0;
      await carry?.({
        transact(run) {
          transactions++;
          return v.transact(run);
        },
      });
      if (what.startsWith('lease')) counts.push(transactions);
    });
    // The first lease also brings the records that leases need.
    expect(counts.slice(1)).toEqual([1]);
    await v.write('sys/leases/revoke', { lease_id: login.lease_id });
    expect(await exists(login)).toBe(false);
  });

  test('an excepted static role survives interruptions if its server stays', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/static-roles/reports');
    await v.write('database/rotate-root/app');
    await v.connect('app', { allowed_roles: ['reports'], password: undefined });
    await v.restore();
    for await (const _ of v.interruptions('database/static-roles/reports'))
      expect((await v.send('GET database/static-roles/reports')).status).toBe(200);
    expect(await v.differences()).toEqual(['revocation: static role reports, deleted']);
    expect(await v.refused()).toEqual([]);
  });

  test.each(['repaired', 'outdated'])(
    'the server decides if a password was written after the restore: %s',
    async (password) => {
      await using v = await databaseVault();
      await v.save();
      await v.write('database/rotate-root/app');
      await v.restore();
      if (password === 'repaired') await db.query(`ALTER ROLE ${v.admin} PASSWORD 'repaired'`);
      await v.connect('app', { password, verify_connection: false });
      await v.carry();
      await v.until(async () => (await v.refused()).length === 0);
      await v.login();
      expect(await v.differences()).toEqual([]);
    },
  );

  test('a connection is not deleted again if its password was rotated after the restore', async () => {
    await using v = await databaseVault();
    await v.save();
    await v.ask('DELETE database/config/app');
    await v.restore();
    await v.write('database/rotate-root/app');
    expect(await v.carry()).toContain('revocation: database connection app, deleted');
    await v.login();
  });

  test('a wrong password that was written after the snapshot does not replace the working one', async () => {
    await using v = await databaseVault();
    await v.write('database/rotate-root/app');
    await v.save();
    await v.connect('app', { password: 'wrong', verify_connection: false });
    await v.restore();
    await v.carry();
    await v.until(async () => (await v.refused()).length === 0);
    expect(await exists(await v.login())).toBe(true);
  });

  test.each(['app', 'other'])(
    'a connection and a role that were created again as "%s" lock nobody out',
    async (name) => {
      await using v = await databaseVault();
      await v.save();
      await v.ask('DELETE database/static-roles/reports');
      await v.ask('DELETE database/config/app');
      await v.connect(name);
      await v.write('database/static-roles/renamed', { ...v.account, db_name: name });
      await v.write('database/roles/app', { db_name: name });
      await v.write(`database/rotate-root/${name}`);
      await v.restore();
      await v.carry();
      expect(await v.refused()).toEqual([]);
      expect((await v.ask('LIST database/static-roles')).keys).toEqual(['renamed']);
      await v.login();
    },
  );
});

test.runIf(hasDirectory)("a directory's passwords and check-outs are carried forward", async () => {
  await using ldap = await startDirectory();
  await using v = await rewindableVault('ldap', 'auth/ldap');
  for (const cn of ['vault', 'reports', 'shared'])
    await ldap.admin.add(`cn=${cn},${ldap.base}`, {
      objectClass: 'inetOrgPerson',
      cn,
      sn: cn,
      userPassword: 'first',
    });
  const config = {
    url: ldap.secureUrl,
    certificate: ldap.ca,
    binddn: ldap.manager,
    bindpass: 'first',
    userdn: ldap.base,
  };
  await v.write('ldap/config', config);
  await v.write('auth/ldap/config', config);
  await v.save();
  await v.write('ldap/static-role/reports', { username: 'reports', rotation_period: '24h' });
  await v.write('ldap/library/team', { service_account_names: ['shared'] });
  await v.write('ldap/library/team/check-out');
  await v.write('ldap/rotate-root');
  await v.restore();
  expect(await v.refused()).toEqual(['auth/ldap/config', 'ldap/config']);
  await v.carry();
  expect(await v.refused()).toEqual([]);
  expect((await v.ask('GET ldap/library/team/status')).shared.available).toBe(false);
  await v.write('ldap/library/team/check-in');
  await v.write('ldap/rotate-role/reports');

  await v.save();
  for (const path of ['static-role/reports', 'library/team', 'config'])
    await v.ask(`DELETE ldap/${path}`);
  await v.restore();
  await v.write('ldap/library/team/check-out');
  await v.write('ldap/rotate-role/reports');
  await v.takeBack();
  expect(await v.carry()).toContainEqual(expect.stringMatching(/setting config.*need it/));
  await v.write('ldap/library/team/check-in');
  expect((await v.send('GET ldap/static-role/reports')).status).toBe(404);
  await v.write('ldap/static-role/other', { username: 'reports', rotation_period: '24h' });

  await v.save();
  await v.ask('DELETE ldap/static-role/other');
  await v.write('ldap/config', { ...config, url: ldap.url });
  await v.restore();
  expect((await v.carryExcept('ldap/static-role/other')).excepted).toEqual([]);
  expect((await v.send('GET ldap/static-role/other')).status).toBe(404);
});

describe.runIf(hasDirectory)('with a directory that has moved', () => {
  async function directoryVault() {
    const ldap = await startDirectory();
    const v = await rewindableVault('ldap');
    for (const cn of ['vault', 'reports', 'renamed', 'shared', 'removed'])
      await ldap.admin.add(`cn=${cn},${ldap.base}`, {
        objectClass: 'inetOrgPerson',
        cn,
        sn: cn,
        userPassword: 'first',
      });
    const login = { certificate: ldap.ca, binddn: ldap.manager, bindpass: 'first' };
    const connect = (url: string) => v.write('ldap/config', { ...login, userdn: ldap.base, url });
    const addRole = (name: string, username: string) =>
      v.write(`ldap/static-role/${name}`, { username, rotation_period: '24h' });
    await connect(ldap.secureUrl);
    await addRole('reports', 'reports');
    await addRole('old', 'renamed');
    await v.write('ldap/library/team', { service_account_names: ['shared', 'removed'] });
    await v.save();
    for (const name of ['reports', 'old']) await v.ask(`DELETE ldap/static-role/${name}`);
    await v.write('ldap/library/team', { service_account_names: ['shared'] });
    await connect(ldap.url);
    await addRole('new', 'renamed');
    return {
      ...v,
      addRole,
      moveBack: () => connect(ldap.secureUrl),
      hasMoved: async () => (await v.ask('GET ldap/config')).url === ldap.url,
      accounts: async () => ({
        roles: (await v.send('LIST ldap/static-role')).json.data?.keys ?? [],
        library: (await v.ask('GET ldap/library/team')).service_account_names,
      }),
      async [Symbol.asyncDispose]() {
        await v[Symbol.asyncDispose]();
        await ldap[Symbol.asyncDispose]();
      },
    };
  }

  test.each(['interrupted', 'uninterrupted'])(
    'an %s carry-forward pairs no excepted role or library with it',
    async (how) => {
      await using v = await directoryVault();
      await v.restore();
      const except = ['ldap/static-role', 'ldap/library'];
      if (how === 'uninterrupted') await v.carryExcept(...except);
      for await (const _ of v.interruptions(...except)) {
        if (!(await v.hasMoved())) continue;
        const { roles, library } = await v.accounts();
        expect([roles.filter((name: string) => name !== 'new'), library]).toEqual([[], ['shared']]);
      }
      expect(await v.accounts()).toEqual({ roles: ['new'], library: ['shared'] });
      expect(await v.refused()).toEqual([]);
      expect(await v.differences()).toEqual([]);
      await v.addRole('new', 'renamed');
      await v.addRole('freed', 'removed');
    },
  );

  test.each([
    ['rotate-role/reports', 'static-role/reports'],
    ['library/team/check-out', 'library/team'],
  ])('after %s, it waits until %s is deleted, and so do its new roles', async (used, path) => {
    await using v = await directoryVault();
    await v.restore();
    await v.write(`ldap/${used}`);
    if (path === 'library/team') await v.write('ldap/library/team/check-out');
    const reported = (await v.tryToCarry()).join();
    expect(reported).toContain(`(ldap/${path})`);
    expect(reported).not.toContain('configure the server');
    expect(await v.hasMoved()).toBe(false);
    expect((await v.accounts()).roles).not.toContain('new');
    expect(await v.refused()).toEqual([]);

    const service_account_names = (await v.accounts()).library;
    await v.write('ldap/library/manage/team/check-in', { service_account_names });
    await v.ask(`DELETE ldap/${path}`);
    await v.tryToCarry();
    expect(await v.hasMoved()).toBe(true);
    expect((await v.ask('LIST ldap/static-role')).keys).toEqual(['new']);
  });

  test('a static role that was created again for another account releases the previous one', async () => {
    await using v = await directoryVault();
    await v.save();
    await v.ask('DELETE ldap/static-role/new');
    await v.addRole('new', 'reports');
    await v.restore();
    expect(await v.tryToCarry()).toEqual([]);
    expect((await v.ask('GET ldap/static-cred/new')).username).toBe('reports');
    await v.addRole('freed', 'renamed');
    expect(await v.refused()).toEqual([]);
  });

  test('the restore of the mount keeps newer roles and libraries, and blocks no account', async () => {
    await using v = await directoryVault();
    await v.write('ldap/library/other', { service_account_names: ['reports', 'removed'] });
    const restore = backUp(v, 'ldap');
    for (const path of ['static-role/new', 'library/other', 'library/team'])
      await v.ask(`DELETE ldap/${path}`);
    await v.addRole('new', 'reports');
    expect(await restore()).toEqual(
      expect.arrayContaining([
        expect.stringContaining('ldap/static-role/new was written after the backup'),
        expect.stringContaining('library other, set: another role now has one of its accounts'),
      ]),
    );
    expect(await v.accounts()).toEqual({ roles: ['new'], library: ['shared'] });
    expect((await v.ask('GET ldap/static-cred/new')).username).toBe('reports');
    expect((await v.send('GET ldap/library/other')).status).toBe(404);
    for (const free of ['renamed', 'removed']) await v.addRole(free, free);
  });

  test('the restore of the mount names a role whose server has moved, and can skip it', async () => {
    await using v = await directoryVault();
    const restore = backUp(v, 'ldap');
    await v.ask('DELETE ldap/static-role/new');
    await v.moveBack();
    const warning = expect.stringContaining('--same-server skips this');
    expect(await restore({ write: false }, 'warning')).toContainEqual(warning);
    expect(await restore({ sameServer: true })).toEqual([
      expect.stringContaining('another server'),
    ]);
    expect((await v.accounts()).roles).toEqual([]);
    expect(await restore({}, 'warning')).toContainEqual(warning);
    expect((await v.accounts()).roles).toEqual(['new']);
    expect(await v.refused()).toEqual([]);
  });

  test('the restore of the mount revives a role on its server, whose address is spelled differently', async () => {
    await using v = await directoryVault();
    const restore = backUp(v, 'ldap');
    await v.ask('DELETE ldap/static-role/new');
    await v.write('ldap/config', { url: `${(await v.ask('GET ldap/config')).url}/` });
    expect(await restore({ sameServer: true })).toEqual([]);
    expect((await v.accounts()).roles).toEqual(['new']);
  });

  test('an account stays with the role that got it after the restore', async () => {
    await using v = await directoryVault();
    await v.save();
    await v.addRole('before', 'reports');
    await v.restore();
    const dn = (await v.ask('GET ldap/config')).binddn.replace('cn=vault', 'cn=reports');
    await v.write('ldap/static-role/after', { username: 'alias', dn, rotation_period: '24h' });
    expect(await v.tryToCarry()).toEqual([
      expect.stringMatching(/^password of the static role before.*have used its accounts/),
    ]);
    expect((await v.accounts()).roles).toEqual(['after', 'new']);
  });

  test('many large libraries are narrowed together with it', async () => {
    await using v = await rewindableVault('ldap');
    const mount = await v.mountAt('ldap');
    const fill = async (url: string, size: number) => {
      await v.transact((storage) => {
        storage.put(mount.area(kinds.config), [CONFIG_KEY], encodeRecord({ url }));
        for (let at = 0; at < 16; at++) {
          const serviceAccountNames = Array.from({ length: size }, (_, one) => `user${at}-${one}`);
          const library = encodeRecord({ serviceAccountNames, foundAt: {} });
          storage.put(mount.area(kinds.set), [`team${at}`], library);
        }
      });
    };
    await fill('ldap://127.0.0.1:1', 256);
    await v.save();
    await fill('ldaps://127.0.0.1:1', 255);
    await v.restore();
    expect(await v.carry()).toHaveLength(17);
    expect(await v.differences()).toEqual([]);
  });

  test("a library's account without a password does not keep that of the previous server", async () => {
    await using v = await directoryVault();
    await v.write('ldap/rotate-root');
    const mount = await v.mountAt('ldap');
    await v.transact((storage) =>
      accounts.write({ storage, mount }, ['shared'], firstAccount('shared', '')),
    );
    await v.restore();
    await v.carry();
    const account = await v.transact((storage) => accounts.read({ storage, mount }, 'shared'));
    expect(account?.login.password).toBe('');
  });
});

describe('with AWS', () => {
  async function awsVault() {
    const v = await rewindableVault('aws');
    const mount = await v.mountAt('aws');
    const put = (kind: number, name: string, record: object) =>
      v.transact((storage) => storage.put(mount.area(kind), [name], encodeRecord(record)));
    const connect = (account: string) => put(aws.root, ONLY, { account });
    const setKey = (username: string, secret: string) =>
      put(aws.staticKey, username, { key: { id: secret, secret }, createdAtMs: 1 });
    const keys = () =>
      v.transact(async (storage) => {
        const read = (name: string) => staticKeys.read({ storage, mount }, name);
        return ['one', 'two'].map((name) => read(name)?.isLeaving ?? read(name)?.key?.secret);
      });
    await connect('1');
    await put(aws.staticRole, 'app', { username: 'one' });
    await setKey('one', 'first');
    await v.save();
    return { ...v, mount, put, connect, setKey, keys };
  }

  test('no interruption deletes the key of a role that was created again for another user', async () => {
    await using v = await awsVault();
    await v.transact((storage) => storage.delete(v.mount.area(aws.staticKey), ['one']));
    await v.put(aws.staticRole, 'app', { username: 'two' });
    await v.setKey('two', 'second');
    await v.restore();
    for await (const _ of v.interruptions()) expect(await v.keys()).toEqual([undefined, 'second']);
    expect(await v.keys()).toEqual([undefined, 'second']);
  });

  test('the key of a deleted role is still deleted at AWS', async () => {
    await using v = await awsVault();
    await v.transact((storage) => {
      storage.delete(v.mount.area(aws.staticRole), ['app']);
      dropKeys({ storage, mount: v.mount }, 'one');
    });
    await v.restore();
    await v.carry();
    expect(await v.keys()).toEqual([true, undefined]);
  });

  test.each([
    ['its name and its user are free', {}, '1', { app: 'one', last: 'three' }],
    ['not if its name is taken', { app: 'two' }, '1', { app: 'two', last: 'three' }],
    ['not if its user is taken', { next: 'one' }, '1', { last: 'three', next: 'one' }],
    ['not in another account', {}, '2', {}],
  ])('the restore of the mount revives a deleted role: %s', async (_, newer, account, expected) => {
    await using v = await awsVault();
    await v.put(aws.staticRole, 'last', { username: 'three' });
    await v.setKey('three', 'third');
    const restore = backUp(v, 'aws');
    const all = (kind: number) =>
      v.transact(async (storage) => {
        const records = [];
        for await (const record of storage.walk(v.mount.area(kind), [])) records.push(record);
        return records;
      });
    for (const kind of [aws.staticRole, aws.staticKey])
      for (const { path } of await all(kind))
        await v.transact((storage) => storage.delete(v.mount.area(kind), path));
    for (const [name, username] of Object.entries<string>(newer)) {
      await v.put(aws.staticRole, name, { username });
      await v.setKey(username, 'newer');
    }
    await v.connect(account);
    await restore();
    const users = (await all(aws.staticRole)).map(({ path, value }) => [
      path[0],
      decodeRecord<{ readonly username: string }>(value).username,
    ]);
    expect(Object.fromEntries(users)).toEqual(expected);
    const keys = (await all(aws.staticKey)).map(({ path }) => path[0]);
    expect(new Set(keys)).toEqual(new Set(Object.values(expected)));
    expect(await v.keys()).not.toContain(true);
  });

  test('a new role is carried to the same account at another endpoint', async () => {
    await using v = await awsVault();
    await v.put(aws.staticRole, 'other', { username: 'two' });
    await v.setKey('two', 'second');
    await v.restore();
    await v.put(aws.root, ONLY, { account: '1', iamEndpoint: 'http://127.0.0.1:1' });
    await v.tryToCarry();
    expect(await v.keys()).toEqual(['first', 'second']);
  });

  test("a static role's key is not carried to another account", async () => {
    await using v = await awsVault();
    await v.setKey('one', 'second');
    await v.restore();
    await v.connect('2');
    expect(await v.tryToCarry()).toEqual([expect.stringContaining('configure the server')]);
    expect(await v.keys()).toEqual(['first', undefined]);
  });
});

test.each([
  ['rabbitmq', 'putRole', 'login', { tags: 'management' }],
  [
    'awscredentials',
    'putRole',
    'issue',
    { credentialType: 'iam_user', iamGroups: { items: ['any'] } },
  ],
  ['azurecredentials', 'putRole', 'issue', { applicationObjectId: randomUUID() }],
  [
    'gcpcredentials',
    'putStaticAccount',
    'issueKey',
    {
      serviceAccountEmail: 'leased@any.iam.gserviceaccount.com',
      secretType: 'service_account_key',
    },
  ],
])(
  'a take-back removes the revived roles of %s, and can revoke their newer leases',
  async (mount, put, issue, fields) => {
    await using servers = await startSampleServers();
    await using vault = await startVault(sampleVaultOptions(servers));
    const call: Call = vault.call;
    const samples = await createEverySetting(call, servers, ({ put }) => put.engine === mount);
    const role = { mount, name: 'leased' };
    await call(`${mount}.${put}`, { ...role, ...fields });
    using states = twoStates(vault);
    await states.save();
    const roles = [...samples.values()]
      .filter(({ kind }) => kind.list)
      .map((one) => (one.kind.put.name === `${mount}.${put}` ? { ...one, target: role } : one));
    expect(roles.map(({ target }) => target)).toContain(role);
    for (const { kind, target } of roles) await call(kind.delete?.name ?? '', target);
    await states.restore();
    const { leaseId } = await call(`${mount}.${issue}`, role);
    await states.takeBack();
    expect(await states.carry()).toContainEqual(expect.stringMatching(/^mirror: lease/));
    for (const { kind, target } of roles)
      expect(await vault.codeOf(kind.get.name, target)).toMatch(/not-found/);
    await call('lease.revoke', { leaseId });
  },
);

test('the rotated field of a secret is carried forward, and the others go back', async () => {
  await using v = await rewindableVault('kv-v2');
  await v.write('kv-v2/data/db', { data: { host: 'right', password: 'first' } });
  await v.write('kv-v2/rotation/db', { fields: ['password'] });
  await v.save();
  await v.write('kv-v2/rotate/db');
  const { password } = (await v.ask('GET kv-v2/data/db')).data;
  await v.write('kv-v2/data/db', { data: { host: 'wrong' } });
  await v.restore();
  expect(await v.carry()).toEqual(['mirror: rotated secret db, changed']);
  expect((await v.ask('GET kv-v2/data/db')).data).toEqual({ host: 'right', password });
});
