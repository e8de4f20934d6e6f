import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import type { Details } from '../../../../src/plugins/engines/database/connection-fields.ts';
import { postgresql } from '../../../../src/plugins/engines/database/postgresql/postgresql.ts';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../harness/servers/postgres.ts';
import { hasRedis, startRedis } from '../../../harness/servers/redis.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

let db: Postgres;
let v: VaultFixture;

const url = () =>
  `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}/postgres?sslmode=disable`;
const mount = 'database';
const creation = [
  `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}' IN ROLE readers`,
];
const connection = () => ({
  mount,
  name: 'app',
  pluginName: 'postgresql-database-plugin',
  connectionUrl: url(),
  username: db.username,
  password: db.password,
  allowedRoles: { items: ['*'] },
});

interface Login {
  readonly username: string;
  readonly password: string;
  readonly leaseId: string;
}
const login = async (name = 'reader') => await v.call('database.login', { mount, name });
const codeOf = (work: Promise<unknown>) =>
  work.then(
    () => 'ok',
    (error: { code?: string }) => error.code,
  );
const count = async (username: string) =>
  (await db.query('SELECT 1 FROM pg_roles WHERE rolname = $1', [username])).length;

describe.runIf(hasPostgres)('logins of PostgreSQL', () => {
  beforeAll(async () => {
    db = await startPostgres();
    await db.query(
      'CREATE ROLE readers; CREATE TABLE things (name text); GRANT SELECT ON things TO readers',
    );
    v = await startVault({ plugins: [databaseEngine()] });
    // The database uses the machine's clock.
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', connection());
    const role = { mount, name: 'reader', dbName: 'app', creationStatements: { items: creation } };
    await v.call('database.putRole', { ...role, defaultTtlMs: 3_600_000 });
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('have the rights of the role until the lease is revoked', async () => {
    const { leaseId, ...given } = await login();
    expect(leaseId).toMatch(/^database\/creds\/reader\/\w{24}$/);
    expect(await db.queryAs(given, 'SELECT count(*) FROM things')).toHaveLength(1);
    expect(await codeOf(db.queryAs(given, 'DROP TABLE things'))).toBe('42501');
    await v.call('lease.revoke', { leaseId });
    expect(await codeOf(db.queryAs(given, 'SELECT 1'))).toBe('28P01');
    expect(await count(given.username)).toBe(0);
  });

  it('are renewed within the current limits of their role, and not after its deletion', async () => {
    const name = 'tightened';
    const role = {
      mount,
      name,
      dbName: 'app',
      creationStatements: { items: creation },
      defaultTtlMs: 60_000,
    };
    await v.call('database.putRole', role);
    const { leaseId } = await login(name);
    const renew = () => v.call('lease.renew', { leaseId, incrementMs: 7_200_000 });
    await v.call('database.putRole', { ...role, maxTtlMs: 300_000 });
    expect((await renew()).leaseTtlMs).toBe(300_000);
    await v.call('database.deleteRole', { mount, name });
    expect(await codeOf(renew())).toBe('lease.not-renewable');
    await v.call('lease.revoke', { leaseId });
  });

  it('are extended by a renewal, at the database too', async () => {
    const { leaseId, username } = await login();
    const end = async () =>
      Number(
        new Date(
          String(
            (
              await db.query('SELECT rolvaliduntil AS at FROM pg_roles WHERE rolname = $1', [
                username,
              ])
            )[0]?.['at'],
          ),
        ),
      );
    const before = await end();
    v.clock.nowMs += 600_000;
    await v.call('lease.renew', { leaseId, incrementMs: 7_200_000 });
    expect((await end()) - before).toBeGreaterThan(3_600_000);
  });

  it('are created and revoked even after the server has closed the connections', async () => {
    const sessions = 'SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = $1';
    const { leaseId } = await login();
    await db.query(sessions, [db.username]);
    await login();
    await db.query(sessions, [db.username]);
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('ok');
  });

  it('are removed with everything that they own in every database, and with their sessions', async () => {
    await db.query('CREATE DATABASE other').catch(() => {});
    const { leaseId, ...given } = await login();
    await db.query(
      `ALTER ROLE "${given.username}" CREATEDB; GRANT CREATE ON SCHEMA public TO "${given.username}"`,
    );
    await db.queryAs(given, 'CREATE TABLE mine (a int)');
    const waiting = codeOf(db.queryAs(given, 'SELECT pg_sleep(60)'));
    await expect
      .poll(
        async () =>
          (
            await db.query(
              "SELECT 1 FROM pg_stat_activity WHERE usename = $1 AND query LIKE 'SELECT pg_sleep%'",
              [given.username],
            )
          ).length,
      )
      .toBe(1);
    await v.call('lease.revoke', { leaseId });
    expect(await waiting).toBe('57P01');
    expect(await db.query("SELECT tableowner FROM pg_tables WHERE tablename = 'mine'")).toEqual([
      { tableowner: db.username },
    ]);
  });

  describe('by an account that is not a superuser', () => {
    const few = { username: 'keeper', password: 'few' };
    const given = async (name: string, statements: readonly string[], more: object = {}) => {
      const role = { mount, name, dbName: 'few', creationStatements: { items: statements } };
      await v.call('database.putRole', { ...role, ...more });
      return await login(name);
    };
    beforeAll(async () => {
      await db.query("CREATE ROLE keeper LOGIN CREATEROLE PASSWORD 'few'");
      await v.call('database.putConnection', { ...connection(), name: 'few', ...few });
    });

    it.each([
      ['the usual statements', {}],
      ['its own', { revocationStatements: { items: ['DROP ROLE "{{name}}"'] } }],
    ])('end with their sessions, whatever role those have taken, by %s', async (_, more) => {
      const { leaseId, ...one } = await given('few', creation, more);
      await using session = await db.open(one);
      await session.query('SET ROLE readers');
      expect(await session.query('SELECT count(*) FROM things')).toHaveLength(1);
      await v.call('lease.revoke', { leaseId });
      expect(await codeOf(session.query('SELECT count(*) FROM things'))).not.toBe('ok');
      expect(await count(one.username)).toBe(0);
    });

    it.each([
      ['the usual statements', {}],
      ['its own', { revocationStatements: { items: ['DROP ROLE "{{name}}"'] } }],
    ])('stay blocked until a session is over that cannot be ended, by %s', async (_, more) => {
      // A login can't get the rights of a role that has its own.
      const statements = [`${creation[0]}, keeper`];
      const { leaseId, ...one } = await given('circle', statements, more);
      {
        await using session = await db.open(one);
        await expect(v.call('lease.revoke', { leaseId })).rejects.toThrow('42501');
        expect(await session.query('SELECT 1')).toHaveLength(1);
        expect(await codeOf(db.queryAs(one, 'SELECT 1'))).toBe('28000');
      }
      await expect.poll(() => v.codeOf('lease.revoke', { leaseId })).toBe('ok');
      expect(await count(one.username)).toBe(0);
    });
  });

  it('are created and removed in batches for concurrent callers, even if one is refused', async () => {
    const entries = async () =>
      Number((await db.query('SELECT pg_current_xact_id()::text AS at'))[0]?.['at']);
    const wrong = [...creation, 'GRANT nobody TO "{{name}}"'];
    const role = { mount, name: 'wrong', dbName: 'app', creationStatements: { items: wrong } };
    await v.call('database.putRole', role);
    const before = await entries();
    const given = await Promise.all(Array.from({ length: 24 }, () => login()));
    expect((await entries()) - before).toBeLessThan(24);
    for (const one of given) expect(await codeOf(db.queryAs(one, 'SELECT 1'))).toBe('ok');
    const mixed = await Promise.allSettled(
      ['reader', 'wrong', 'reader', 'reader', 'wrong'].map((name) => login(name)),
    );
    expect(mixed.map(({ status }) => status)).toEqual([
      'fulfilled',
      'rejected',
      'fulfilled',
      'fulfilled',
      'rejected',
    ]);
    // One of them owns something, and another was already deleted.
    const [owner, gone] = given;
    await db.query(`GRANT SELECT ON things TO "${owner?.username}"; DROP ROLE "${gone?.username}"`);
    await v.call('lease.revokePrefix', { prefix: 'database/creds' });
    expect(await db.query("SELECT 1 FROM pg_roles WHERE rolname LIKE 'v-%'")).toEqual([]);
  });

  it('wait for a free connection, and fail with a clear error if there is none', async () => {
    const narrow = { ...connection(), name: 'narrow', maxOpenConnections: 1 };
    await v.call('database.putConnection', narrow);
    const slow = ['SELECT pg_sleep(0.2); CREATE ROLE "{{name}}" LOGIN PASSWORD \'{{password}}\''];
    const role = { mount, name: 'narrow', dbName: 'narrow', creationStatements: { items: slow } };
    await v.call('database.putRole', role);
    const given = await Promise.all(Array.from({ length: 5 }, () => login('narrow')));
    expect(new Set(given.map(({ username }) => username)).size).toBe(5);
    const { maxOpenConnections } = narrow;
    const details = { connectionUrl: url(), maxOpenConnections } as Details;
    await using database = await postgresql.open({
      reach: anywhere,
      name: 'narrow',
      details,
      login: db,
    });
    const never = new AbortController().signal;
    const working = database.makeLogin(
      { username: 'slow', password: 'x', expiresAtMs: Date.now() },
      {
        creation: ["SELECT pg_sleep(1); CREATE ROLE {{name}} PASSWORD '{{password}}'"],
        rollback: [],
      },
      never,
    );
    const sleeping =
      "SELECT 1 FROM pg_stat_activity WHERE query LIKE '%pg_sleep(1)%' AND pid <> pg_backend_pid()";
    await expect.poll(async () => (await db.query(sleeping)).length).toBe(1);
    await expect(database.check(AbortSignal.timeout(1))).rejects.toMatchObject({
      code: 'request.overloaded',
      message: expect.stringContaining('are using its only connection'),
    });
    await working;
    await database.check(never);
  });

  it('that were removed by hand count as revoked', async () => {
    const { leaseId, username } = await login();
    await db.query(`DROP ROLE "${username}"`);
    await v.call('lease.revoke', { leaseId });
    expect(await v.codeOf('lease.lookup', { leaseId })).toBe('lease.not-found');
  });

  it('do not exist after a statement fails, nor does their lease', async () => {
    const broken = [...creation, 'GRANT nobody TO "{{name}}"'];
    await v.call('database.putRole', {
      mount,
      name: 'broken',
      dbName: 'app',
      creationStatements: { items: broken },
    });
    const before = await db.query('SELECT count(*) FROM pg_roles');
    await expect(login('broken')).rejects.toMatchObject({
      code: 'account.refused',
      details: { code: '42704' },
    });
    expect(await db.query('SELECT count(*) FROM pg_roles')).toEqual(before);
  });

  it('may have long statements, and a connection without a name', async () => {
    const long = `${creation[0]}; /* ${'-'.repeat(10_000)} */`;
    const role = { mount, name: 'long', dbName: 'app', creationStatements: { items: [long] } };
    expect(await v.codeOf('database.putRole', role)).toBe('ok');
    expect(await v.codeOf('database.login', { mount, name: 'long' })).toBe('ok');
    const longer = { ...role, creationStatements: { items: [long.repeat(10)] } };
    expect(await v.codeOf('database.putRole', longer)).toBe('request.too-large');
    const nameless = { ...connection(), name: 'nameless', username: '', verifyConnection: false };
    expect(await v.codeOf('database.putConnection', nameless)).toBe('ok');
  });

  it('are not returned if the statements create none', async () => {
    const creationStatements = { items: ['SELECT 1'] };
    await v.call('database.putRole', { mount, name: 'none', dbName: 'app', creationStatements });
    await expect(login('none')).rejects.toThrow('must contain {{name}}');
  });

  it('that the database does not remove are listed at once, with the reason', async () => {
    const role = { mount, name: 'kept', dbName: 'app', creationStatements: { items: creation } };
    const revocationStatements = { items: ['DROP ROL "{{name}}"'] };
    await v.call('database.putRole', { ...role, revocationStatements });
    const { leaseId } = await login('kept');
    const why = '42601: a statement has a syntax error';
    await expect(v.call('lease.revoke', { leaseId })).rejects.toThrow(why);
    await expect(
      v.call('lease.revokePrefix', { prefix: `${mount}/creds/kept`, inBackground: false }),
    ).rejects.toThrow(why);
    expect((await v.call('lease.listStuck')).leases).toEqual([
      { leaseId, why: expect.stringContaining(why) },
    ]);
    await v.call('lease.revokeForce', { prefix: `${mount}/creds/kept` });
    expect((await v.call('lease.listStuck')).leases).toEqual([]);
  });

  it('never take over or remove an existing account if a long name leaves no random part', async () => {
    const usernameTemplate = '{{ printf "%s-%s" .RoleName (random 8) | truncate 24 }}';
    await v.call('database.putConnection', { ...connection(), name: 'named', usernameTemplate });
    const role = { mount, dbName: 'named', creationStatements: { items: creation } };
    for (const name of ['reports-of-the-year-2026', 'reports-of-the-year-2025'])
      await v.call('database.putRole', { ...role, name });
    await db.query(`CREATE ROLE "reports-of-the-year-2025" LOGIN PASSWORD 'by hand'`);
    const first = await login('reports-of-the-year-2026');
    for (const name of ['reports-of-the-year-2026', 'reports-of-the-year-2025'])
      await expect(login(name)).rejects.toThrow(/which already exists/);
    await v.call('lease.revokePrefix', { prefix: 'database/creds/reports-of-the-year-2025' });
    const byHand = { username: 'reports-of-the-year-2025', password: 'by hand' };
    for (const one of [first, byHand]) expect(await codeOf(db.queryAs(one, 'SELECT 1'))).toBe('ok');
  });

  it('are created for people with quotes in their names, also by nested statements', async () => {
    const within = `DO $$ BEGIN EXECUTE 'CREATE ROLE "{{name}}" LOGIN PASSWORD ''{{password}}'''; END $$`;
    const role = { mount, name: 'within', dbName: 'app' };
    await v.call('database.putRole', { ...role, creationStatements: { items: [within] } });
    const policy = 'path "database/creds/within" { capabilities = ["read"] }';
    const token = await v.tokenWith(policy, { displayName: `"'` });
    const given = (await v.call('database.login', { mount, name: 'within' }, { token })) as unknown;
    expect(await codeOf(db.queryAs(given as Login, 'SELECT 1'))).toBe('ok');
  });

  it('of a deleted connection are still revoked', async () => {
    await v.call('database.putConnection', { ...connection(), name: 'old' });
    await v.call('database.putRole', {
      mount,
      name: 'old',
      dbName: 'old',
      creationStatements: { items: creation },
    });
    const { leaseId, username } = await login('old');
    await v.call('database.deleteConnection', { mount, name: 'old' });
    expect(await v.codeOf('database.getConnection', { mount, name: 'old' })).toBe(
      'database.not-found',
    );
    await v.call('lease.revoke', { leaseId });
    expect(await count(username)).toBe(0);
  });

  it.runIf(hasRedis)(
    'are revoked at their own server, even if their connection now leads to another',
    async () => {
      await using other = await startRedis();
      const moving = { ...connection(), name: 'moving' };
      await v.call('database.putConnection', moving);
      const role = {
        mount,
        name: 'moving',
        dbName: 'moving',
        creationStatements: { items: creation },
      };
      await v.call('database.putRole', role);
      const [one, two] = [await login('moving'), await login('moving')];
      // Another name for the same server has them, too.
      const connectionUrl = url().replace('127.0.0.1', 'localhost');
      await v.call('database.putConnection', { ...moving, connectionUrl });
      await v.call('lease.renew', { leaseId: one.leaseId });
      await v.call('lease.revoke', { leaseId: one.leaseId });
      expect(await count(one.username)).toBe(0);
      await v.call('database.putConnection', {
        mount,
        name: 'moving',
        pluginName: 'redis-database-plugin',
        host: '127.0.0.1',
        port: other.port,
        username: other.username,
        password: other.password,
      });
      await v.call('lease.revoke', { leaseId: two.leaseId });
      expect(await count(two.username)).toBe(0);
    },
  );

  it('are also revoked at a copy of their server, as soon as that answers', async () => {
    await using copy = await startPostgres();
    const moving = { ...connection(), name: 'copied' };
    await v.call('database.putConnection', moving);
    const statements = [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`];
    const role = { mount, name: 'copied', dbName: 'copied' };
    await v.call('database.putRole', { ...role, creationStatements: { items: statements } });
    const { leaseId, ...given } = await login('copied');
    await copy.query(`CREATE ROLE "${given.username}" LOGIN PASSWORD '${given.password}'`);
    const connectionUrl = url().replace(String(db.port), String(copy.port));
    await v.call('database.putConnection', { ...moving, connectionUrl });
    await copy.kill();
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
    expect(await count(given.username)).toBe(0);
    await copy.start();
    await v.call('database.reset', { mount, name: 'copied' });
    await v.call('lease.revoke', { leaseId });
    expect(await codeOf(copy.queryAs(given, 'SELECT 1'))).toBe('28P01');
  });

  it('of the vault itself are rotated, so that nobody else knows them', async () => {
    await db.query("CREATE ROLE manager SUPERUSER LOGIN PASSWORD 'known to many'");
    const own = { ...connection(), name: 'own', username: 'manager', password: 'known to many' };
    await v.call('database.putConnection', own);
    await v.call('database.rotateRoot', { mount, name: 'own' });
    expect(
      await codeOf(db.queryAs({ username: 'manager', password: 'known to many' }, 'SELECT 1')),
    ).toBe('28P01');
    await v.call('database.putRole', {
      mount,
      name: 'own',
      dbName: 'own',
      creationStatements: { items: creation },
    });
    expect(await codeOf(db.queryAs(await login('own'), 'SELECT 1'))).toBe('ok');
    // Tools write the original settings again.
    const { warnings } = await v.call('database.putConnection', own);
    expect(warnings).toEqual([expect.stringContaining('is no longer valid')]);
    expect(await codeOf(db.queryAs(await login('own'), 'SELECT 1'))).toBe('ok');
  });

  it('of the vault itself may be shared by many connections, also of other and deleted mounts', async () => {
    await db.query("CREATE ROLE shared SUPERUSER LOGIN PASSWORD 'first'");
    const own = { ...connection(), username: 'shared', password: 'first' };
    const role = { mount, creationStatements: { items: creation } };
    await v.call('namespace.mount', { path: 'beside', type: 'database' });
    await v.call('database.putConnection', { ...own, mount: 'beside', name: 'one' });
    for (const name of ['one', 'two', 'three']) {
      await v.call('database.putConnection', { ...own, name });
      await v.call('database.putRole', { ...role, name, dbName: name });
    }
    await v.call('database.putRole', { ...role, mount: 'beside', name: 'one', dbName: 'one' });
    const { leaseId, username } = await login('three');
    await v.call('database.deleteConnection', { mount, name: 'three' });
    await v.call('database.rotateRoot', { mount, name: 'one' });
    await v.call('namespace.unmount', { path: 'beside' });
    await v.call('database.rotateRoot', { mount, name: 'two' });
    await v.call('deleted.undelete', { item: 'beside' });
    for (const at of [mount, 'beside'])
      expect(await v.codeOf('database.login', { mount: at, name: 'one' })).toBe('ok');
    await v.call('lease.revoke', { leaseId });
    expect(await count(username)).toBe(0);
  });

  it("are refused when the connection is written, if the database rejects the vault's login", async () => {
    const wrong = { ...connection(), name: 'wrong', password: 'no' };
    await expect(v.call('database.putConnection', wrong)).rejects.toThrow(
      /error verifying connection: .*28P01: the password of the connection is wrong/,
    );
    expect(await v.codeOf('database.getConnection', { mount, name: 'wrong' })).toBe(
      'database.not-found',
    );
  });

  it('need a connection that may create roles, and a warning says so when it is written', async () => {
    await db.query("CREATE ROLE weak LOGIN PASSWORD 'weak'");
    const weak = { ...connection(), name: 'weak', username: 'weak', password: 'weak' };
    const { warnings } = await v.call('database.putConnection', weak);
    expect(warnings).toEqual([expect.stringContaining('grant it CREATEROLE')]);
  });

  it('are taken from the address if tools send the other fields empty', async () => {
    const own = url().replace('{{username}}:{{password}}', `${db.username}:${db.password}`);
    const inAddress = { ...connection(), name: 'address', connectionUrl: own, username: '' };
    await v.call('database.putConnection', { ...inAddress, password: '' });
    const { connectionDetails } = await v.call('database.getConnection', {
      mount,
      name: 'address',
    });
    expect(JSON.parse(String(connectionDetails))).toMatchObject({ username: db.username });
  });

  it('need a server with TLS if that is required, and settings that it knows', async () => {
    const put = (connectionUrl: string) =>
      v.call('database.putConnection', { ...connection(), name: 'wrong', connectionUrl });
    await expect(put(url().replace('disable', 'verify-full'))).rejects.toThrow(
      'does not speak TLS',
    );
    await expect(put(`${url()}&nonsense=1`)).rejects.toThrow('no such account or setting');
  });

  it('have unique names, whatever the template', async () => {
    const named = (usernameTemplate: string) =>
      v.call('database.putConnection', { ...connection(), name: 'named', usernameTemplate });
    await expect(named('{{.RoleName}}-{{unix_time}}')).rejects.toThrow('may get the same name');
    await expect(named(`${'a'.repeat(63)}{{random 8}}`)).rejects.toThrow('may get the same name');
    await named('{{.RoleName}}-{{random 8}}');
  });

  it('appear in no log of the server', async () => {
    const [row] = await db.query('SELECT rolpassword FROM pg_authid WHERE rolname = $1', [
      (await login()).username,
    ]);
    expect(row?.['rolpassword']).toMatch(/^SCRAM-SHA-256\$4096:/);
  });

  it("use the hashing cost that the server's administrator has set, if it has such a setting", async () => {
    const text = "SELECT current_setting('scram_iterations', true) IS NOT NULL AS is_there";
    const [setting] = await db.query(text);
    const isThere = setting?.['is_there'] === true;
    if (isThere) await db.query('ALTER ROLE tester SET scram_iterations = 500');
    const root = { username: 'tester', password: 'tester' };
    const details = { connectionUrl: url() } as Details;
    await using database = await postgresql.open({
      reach: anywhere,
      name: 'app',
      details,
      login: root,
    });
    const made = { username: 'counted', password: 'any', expiresAtMs: Date.now() + 60_000 };
    await database.makeLogin(made, { creation, rollback: [] }, AbortSignal.timeout(120_000));
    const [row] = await db.query("SELECT rolpassword FROM pg_authid WHERE rolname = 'counted'");
    expect(String(row?.['rolpassword']).split('$')[1]).toMatch(isThere ? /^500:/ : /^4096:/);
    expect(await db.queryAs(made, 'SELECT 1')).toHaveLength(1);
  });
});

describe.runIf(hasPostgres)('a static role of PostgreSQL', () => {
  const statics = async (name: string) => await v.call('database.staticLogin', { mount, name });
  const role = (name: string, username: string) => ({
    mount,
    name,
    dbName: 'app',
    username,
    rotationPeriodMs: 3_600_000,
  });

  beforeAll(async () => {
    db = await startPostgres();
    v = await startVault({ plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', connection());
    for (const name of ['app', 'app_a', 'app_b', 'late'])
      await db.query(`CREATE ROLE ${name} LOGIN PASSWORD 'first'`);
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('has its password changed at once and then on schedule, and returns the new one when it works', async () => {
    await v.call('database.putStaticRole', role('app', 'app'));
    const first = await statics('app');
    expect(await codeOf(db.queryAs({ username: 'app', password: 'first' }, 'SELECT 1'))).toBe(
      '28P01',
    );
    expect(await codeOf(db.queryAs(first, 'SELECT 1'))).toBe('ok');
    expect(first.ttlMs).toBe(3_600_000);
    v.vault.start();
    v.clock.advance(3_600_000);
    await expect
      .poll(async () => {
        v.clock.advance(1000);
        return (await statics('app')).password;
      })
      .not.toBe(first.password);
    expect(await codeOf(db.queryAs(await statics('app'), 'SELECT 1'))).toBe('ok');
  });

  it('with two alternating accounts locks nobody out, because the previous password still works', async () => {
    await v.call('database.putStaticRole', { ...role('turns', 'app_a'), otherUsername: 'app_b' });
    const first = await statics('turns');
    await v.call('database.rotateRole', { mount, name: 'turns' });
    const second = await statics('turns');
    expect([first.username, second.username]).toEqual(['app_a', 'app_b']);
    for (const one of [first, second]) expect(await codeOf(db.queryAs(one, 'SELECT 1'))).toBe('ok');
  });

  it('continues if the leader was lost after the database had accepted the new password', async () => {
    await v.call('database.putStaticRole', role('late', 'late'));
    const before = await statics('late');
    // The change is recorded and made, but its result is lost with the leader.
    let commits = 0;
    v.set.beforeCommit = async function next() {
      if (++commits === 2) throw new Error('The leader is gone');
      v.set.beforeCommit = next;
    };
    await expect(v.call('database.rotateRole', { mount, name: 'late' })).rejects.toThrow(
      'The leader is gone',
    );
    expect(await codeOf(db.queryAs(before, 'SELECT 1'))).toBe('28P01');
    const after = await v.callOther('database.staticLogin', {
      mount,
      name: 'late',
    });
    expect(await codeOf(db.queryAs(after, 'SELECT 1'))).toBe('ok');
  });

  it('ends both passwords of two alternating accounts when one has leaked', async () => {
    await db.query('CREATE ROLE leak_a LOGIN; CREATE ROLE leak_b LOGIN');
    await v.call('database.putStaticRole', { ...role('leak', 'leak_a'), otherUsername: 'leak_b' });
    const first = await statics('leak');
    await v.call('database.rotateRole', { mount, name: 'leak' });
    const second = await statics('leak');
    await v.call('database.rotateRole', { mount, name: 'leak', endsFormer: true });
    for (const one of [first, second])
      expect(await codeOf(db.queryAs(one, 'SELECT 1'))).toBe('28P01');
    expect(await codeOf(db.queryAs(await statics('leak'), 'SELECT 1'))).toBe('ok');
  });

  it('warns if its first password does not work, and again at a rotation', async () => {
    await db.query("CREATE ROLE meant LOGIN PASSWORD 'first'; CREATE ROLE mistaken LOGIN");
    const rotationStatements = { items: ["ALTER ROLE mistaken PASSWORD '{{password}}'"] };
    const warned = { warnings: [expect.stringContaining('rotation_statements')] };
    expect(
      await v.call('database.putStaticRole', { ...role('meant', 'meant'), rotationStatements }),
    ).toMatchObject(warned);
    expect(await v.call('database.rotateRole', { mount, name: 'meant' })).toMatchObject(warned);
    await v.call('database.deleteStaticRole', { mount, name: 'meant' });
  });

  it('is kept if the database was lost right after it had accepted the first password', async () => {
    await db.query("CREATE ROLE lost LOGIN PASSWORD 'first'");
    const change = `ALTER ROLE "{{name}}" PASSWORD '{{password}}'; COMMIT; SELECT pg_terminate_backend(pg_backend_pid())`;
    const asked = { ...role('lost', 'lost'), rotationStatements: { items: [change] } };
    await expect(v.call('database.putStaticRole', asked)).rejects.toMatchObject({
      code: 'account.server-unreachable',
    });
    const use = async () => codeOf(db.queryAs(await statics('lost'), 'SELECT 1'));
    await expect.poll(() => use().catch(() => 'not yet')).toBe('ok');
  });

  it('is refused for a missing account, or one that another role manages', async () => {
    const failure = { code: 'account.refused', details: { code: '42704' } };
    await expect(v.call('database.putStaticRole', role('none', 'nobody'))).rejects.toMatchObject(
      failure,
    );
    expect(await v.codeOf('database.getStaticRole', { mount, name: 'none' })).toBe(
      'database.not-found',
    );
    await expect(v.call('database.putStaticRole', role('twice', 'app'))).rejects.toThrow(
      'already rotated by static role "app"',
    );
    await expect(v.call('database.putStaticRole', role('root', db.username))).rejects.toThrow(
      "vault's own account",
    );
    // Another mount can't change it either.
    await v.call('namespace.mount', { path: 'second', type: 'database' });
    await v.call('database.putConnection', { ...connection(), mount: 'second' });
    const elsewhere = { ...role('twice', 'app'), mount: 'second' };
    await expect(v.call('database.putStaticRole', elsewhere)).rejects.toThrow(
      'leads to the same server',
    );
    // Nor can a deleted one return while another rotates its account.
    await db.query('CREATE ROLE handed LOGIN');
    await v.call('database.putStaticRole', { ...role('handed', 'handed'), mount: 'second' });
    await v.call('namespace.unmount', { path: 'second' });
    await v.call('database.putStaticRole', role('handed', 'handed'));
    await expect(v.call('deleted.undelete', { item: 'second' })).rejects.toThrow('already rotated');
  });
});
