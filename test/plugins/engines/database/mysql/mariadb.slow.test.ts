import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { databaseEngine } from '../../../../../src/plugins/engines/index.ts';
import { hasMariadb, type Mariadb, startMariadb } from '../../../../harness/servers/mariadb.ts';
import { startVault, type VaultFixture } from '../../../../harness/vault.ts';

let db: Mariadb;
let v: VaultFixture;

const mount = 'database';
const creation = `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; # it's made
  GRANT SELECT ON shop.* TO '{{name}}'@'%';`;
const connection = (more: object = {}) => ({
  mount,
  name: 'shop',
  pluginName: 'mysql-database-plugin',
  connectionUrl: `{{username}}:{{password}}@tcp(127.0.0.1:1,127.0.0.1:${db.port})/`,
  username: db.username,
  password: db.password,
  allowedRoles: { items: ['*'] },
  ...more,
});
const role = (name: string, statements: readonly string[] = [creation], more: object = {}) => ({
  mount,
  name,
  dbName: 'shop',
  creationStatements: { items: statements },
  ...more,
});

const login = async (name = 'reader') => await v.call('database.login', { mount, name });
/** The server's error number. */
const numberOf = (work: Promise<unknown>) =>
  work.then(
    () => 0,
    (error: { errno?: number }) => error.errno,
  );
const accounts = (username: string) =>
  db.query('SELECT 1 FROM mysql.user WHERE User = ?', [username]);

async function roleAtOneServer(name: string, statements: readonly string[]): Promise<void> {
  const connectionUrl = `{{username}}:{{password}}@tcp(127.0.0.1:${db.port})/`;
  await v.call('database.putConnection', connection({ name, connectionUrl }));
  await v.call('database.putRole', role(name, statements, { dbName: name }));
}

describe.runIf(hasMariadb)('with a MariaDB', () => {
  beforeAll(async () => {
    // Passwords work with any setting for backslashes.
    db = await startMariadb([
      '--sql-mode=NO_BACKSLASH_ESCAPES,ANSI_QUOTES',
      '--plugin-load-add=auth_ed25519',
    ]);
    await db.query('CREATE DATABASE shop');
    await db.query('CREATE TABLE shop.things (name text)');
    v = await startVault({ plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
    await v.call('database.putConnection', connection());
    await v.call('database.putRole', role('reader'));
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('logins are created and revoked even after the server has closed the connections', async () => {
    const { leaseId } = await login();
    await db.query(`KILL CONNECTION USER '${db.username}'`);
    await login();
    await db.query(`KILL CONNECTION USER '${db.username}'`);
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('ok');
  });

  it('a login has the rights of its role, and is gone with its lease and its sessions', async () => {
    const { leaseId, ...given } = await login();
    expect(given.username).toMatch(/^v-.{1,30}$/);
    expect(await db.queryAs(given, 'SELECT * FROM shop.things')).toEqual([]);
    expect(await numberOf(db.queryAs(given, 'DROP TABLE shop.things'))).toBe(1142);
    const waiting = db.queryAs(given, 'SELECT SLEEP(60)').then(
      () => 'went on',
      () => 'ended',
    );
    const sessions = () =>
      db.query('SELECT 1 FROM information_schema.PROCESSLIST WHERE USER = ? AND INFO IS NOT NULL', [
        given.username,
      ]);
    await expect.poll(async () => (await sessions()).length).toBe(1);
    await v.call('lease.revoke', { leaseId });
    expect(await waiting).toBe('ended');
    expect(await numberOf(db.queryAs(given, 'SELECT 1'))).toBe(1045);
    expect(await accounts(given.username)).toEqual([]);
  });

  it.each([['CREATE USER'], ['CREATE USER, PROCESS'], ['CREATE USER, CONNECTION ADMIN']])(
    'sessions end with their login if the account of the vault has only %s',
    async (rights) => {
      const name = rights.toLowerCase().replace(/\W+/g, '-');
      await db.query(`CREATE USER '${name}' IDENTIFIED BY 'few'`);
      await db.query(`GRANT ${rights} ON *.* TO '${name}'`);
      await db.query(`GRANT SELECT ON shop.* TO '${name}' WITH GRANT OPTION`);
      await v.call('database.putConnection', connection({ name, username: name, password: 'few' }));
      await v.call('database.putRole', role(name, [creation], { dbName: name }));
      const { leaseId, ...given } = await login(name);
      await using session = await db.open(given);
      expect(await session.query('SELECT * FROM shop.things')).toEqual([]);
      await v.call('lease.revoke', { leaseId });
      expect(await numberOf(session.query('SELECT * FROM shop.things'))).not.toBe(0);
      expect(await accounts(given.username)).toEqual([]);
    },
  );

  it('a login whose session cannot be ended stays partly revoked until the session is over', async () => {
    await db.query("CREATE USER blind IDENTIFIED BY 'few'");
    await db.query('GRANT CREATE USER, PROCESS ON *.* TO blind');
    const own = connection({ name: 'blind', username: 'blind', password: 'few' });
    await v.call('database.putConnection', own);
    // With a certificate that the vault doesn't have, it can't log in to end the session.
    const creationStatements = ["CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'"];
    await v.call('database.putRole', role('blind', creationStatements, { dbName: 'blind' }));
    const { leaseId, ...given } = await login('blind');
    {
      await using session = await db.open(given);
      await db.query(`ALTER USER '${given.username}' REQUIRE X509`);
      await expect(v.call('lease.revoke', { leaseId })).rejects.toThrow(
        'grant it CONNECTION ADMIN',
      );
      expect(await session.query('SELECT 1')).toHaveLength(1);
      expect(await numberOf(db.queryAs(given, 'SELECT 1'))).toBe(1045);
    }
    await expect.poll(() => v.codeOf('lease.revoke', { leaseId })).toBe('ok');
    expect(await accounts(given.username)).toEqual([]);
  });

  it('sessions of Amazon RDS are ended by its own procedure', async () => {
    await db.query("CREATE USER rds IDENTIFIED BY 'few'");
    await db.query('GRANT CREATE USER, PROCESS ON *.* TO rds');
    await db.query('CREATE PROCEDURE mysql.rds_kill(session BIGINT) KILL session');
    await db.query('GRANT EXECUTE ON PROCEDURE mysql.rds_kill TO rds');
    const own = connection({ name: 'rds', username: 'rds', password: 'few' });
    await v.call('database.putConnection', own);
    const creationStatements = ["CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'"];
    await v.call('database.putRole', role('rds', creationStatements, { dbName: 'rds' }));
    const { leaseId, ...given } = await login('rds');
    await using session = await db.open(given);
    // The vault can't log in as this one, so only the procedure helps.
    await db.query(`ALTER USER '${given.username}' REQUIRE X509`);
    await v.call('lease.revoke', { leaseId });
    expect(await numberOf(session.query('SELECT 1'))).not.toBe(0);
    expect(await accounts(given.username)).toEqual([]);
  });

  it('logins are created and revoked at the primary after a switchover, although the account may write to replicas', async () => {
    await using replica = await startMariadb();
    const hosts = `127.0.0.1:${replica.port},127.0.0.1:${db.port}`;
    const connectionUrl = `{{username}}:{{password}}@tcp(${hosts})/`;
    const become = (server: Mariadb, isReadOnly: number) =>
      server.query(`SET GLOBAL read_only = ${isReadOnly}`);
    const has = async (server: Mariadb, { username }: { readonly username: string }) =>
      (await server.query('SELECT 1 FROM mysql.user WHERE User = ?', [username])).length === 1;
    await become(replica, 1);
    await v.call('database.putConnection', connection({ name: 'pair', connectionUrl }));
    const creationStatements = ["CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'"];
    await v.call('database.putRole', role('pair', creationStatements, { dbName: 'pair' }));
    await roleAtOneServer('alone', creationStatements);
    const early = await login('pair');
    const alone = await login('alone');
    expect(await has(db, early)).toBe(true);
    await replica.query(`CREATE USER '${early.username}'`);
    await become(db, 1);
    await become(replica, 0);
    try {
      await v.call('lease.revoke', { leaseId: early.leaseId });
      expect(await has(replica, early)).toBe(false);
      expect(await has(replica, await login('pair'))).toBe(true);
      // This connection only knows the replica.
      await expect(v.call('lease.revoke', { leaseId: alone.leaseId })).rejects.toThrow('read-only');
      expect(await has(db, alone)).toBe(true);
    } finally {
      await become(db, 0);
    }
    await replica.kill();
    expect(await has(db, await login('pair'))).toBe(true);
    await replica.start();
  });

  it('a login is not handed out if the server became a replica while it was created', async () => {
    await roleAtOneServer('late', ['SET GLOBAL read_only = 1', creation]);
    const code = await v.codeOf('database.login', { mount, name: 'late' });
    await db.query('SET GLOBAL read_only = 0');
    expect(code).not.toBe('ok');
  });

  it('a placeholder that has no value in its statements gets a warning', async () => {
    const both = { items: ["SELECT '{{name}}', '{{ password }}', '{{expiration}}'"] };
    const ofRole = { renewStatements: both, revocationStatements: both, rollbackStatements: both };
    const account = {
      mount,
      name: 'odd-account',
      dbName: 'odd',
      username: 'odd',
      rotationPeriodMs: 86_400_000_000,
    };
    const responses = [
      await v.call('database.putRole', role('odd', both.items, ofRole)),
      await v.call(
        'database.putConnection',
        connection({ name: 'odd', rootRotationStatements: both }),
      ),
      await v.call('database.putStaticRole', {
        ...account,
        rotationStatements: both,
        skipImportRotation: true,
      }),
    ];
    expect(responses.flatMap(({ warnings }) => warnings).map((text) => text.split(',')[0])).toEqual(
      [
        '{{password}} has no value in renew_statements',
        '{{password}} has no value in revocation_statements',
        '{{expiration}} has no value in revocation_statements',
        '{{expiration}} has no value in root_rotation_statements',
        '{{expiration}} has no value in rotation_statements',
      ],
    );
    await v.call('database.deleteStaticRole', { mount, name: account.name });
    await v.call('database.deleteConnection', { mount, name: 'odd' });
  });

  it('a login that was removed by hand counts as revoked, even if its statements then fail', async () => {
    const revocationStatements = {
      items: ["REVOKE ALL PRIVILEGES, GRANT OPTION FROM '{{name}}'; DROP USER '{{name}}'"],
    };
    await v.call('database.putRole', role('careful', [creation], { revocationStatements }));
    for (const name of ['reader', 'careful']) {
      const { leaseId, username } = await login(name);
      await db.query(`DROP USER '${username}'@'%'`);
      await v.call('lease.revoke', { leaseId });
      expect(await v.codeOf('lease.lookup', { leaseId })).toBe('lease.not-found');
    }
    const { leaseId, username } = await login('careful');
    await v.call('lease.revoke', { leaseId });
    expect(await accounts(username)).toEqual([]);
  });

  it('a login that is restricted to some addresses is removed too', async () => {
    const local = "CREATE USER '{{name}}'@'127.%' IDENTIFIED BY '{{password}}'";
    await v.call('database.putRole', role('local', [local]));
    const { leaseId, ...given } = await login('local');
    expect(await numberOf(db.queryAs(given, 'SELECT 1'))).toBe(0);
    await v.call('lease.revoke', { leaseId });
    expect(await accounts(given.username)).toEqual([]);
  });

  it('nothing is left of a login whose second statement fails, although the first commits by itself', async () => {
    const broken = [
      "CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'",
      "CREATE TABLE shop.made (a int); GRANT SELECT ON nowhere.nothing TO 'nobody'",
    ];
    const rollbackStatements = { items: ['DROP TABLE shop.made'] };
    await v.call('database.putRole', role('broken', broken, { rollbackStatements }));
    const before = await db.query('SELECT COUNT(*) AS n FROM mysql.user');
    await expect(login('broken')).rejects.toMatchObject({ code: 'account.refused' });
    expect(await db.query('SELECT COUNT(*) AS n FROM mysql.user')).toEqual(before);
    expect(await db.query('SHOW TABLES FROM shop')).toHaveLength(1);
  });

  it('a password may have quotes and backslashes', async () => {
    const policy = String.raw`length = 24
      rule "charset" { charset = "'\"\\;?{}%a" min-chars = 1 }`;
    await v.call('policy.putPassword', { name: 'odd', policy });
    const credentialConfig = { entries: { password_policy: 'odd' } };
    await v.call('database.putRole', role('odd', [creation], { credentialConfig }));
    for (let turn = 0; turn < 5; turn++)
      expect(await numberOf(db.queryAs(await login('odd'), 'SELECT 1'))).toBe(0);
  });

  it('a static role has its password changed, even if two accounts share the name', async () => {
    await db.query("CREATE USER app IDENTIFIED BY 'first'");
    const asked = { mount, dbName: 'shop', rotationPeriodMs: 3_600_000 };
    await v.call('database.putStaticRole', { ...asked, name: 'app', username: 'app' });
    const first = await v.call('database.staticLogin', {
      mount,
      name: 'app',
    });
    expect(await numberOf(db.queryAs(first, 'SELECT 1'))).toBe(0);
    expect(await numberOf(db.queryAs({ ...first, password: 'first' }, 'SELECT 1'))).toBe(1045);
    // For connections from here, the server now expects the password of the other account, which the vault
    // doesn't manage.
    await db.query("CREATE USER app@'127.0.0.1' IDENTIFIED BY 'of another'");
    await v.call('database.rotateRole', { mount, name: 'app' });
    const { password } = await v.call('database.staticLogin', { mount, name: 'app' });
    expect(password).not.toBe(first.password);
    await db.query("DROP USER app@'127.0.0.1'");
    expect(await numberOf(db.queryAs({ username: 'app', password: password }, 'SELECT 1'))).toBe(0);
    await expect(
      v.call('database.putStaticRole', { ...asked, name: 'none', username: 'nobody' }),
    ).rejects.toMatchObject({ details: { code: '1396' } });
  });

  it.each([
    [
      "needs a certificate, which the vault doesn't have",
      "BY 'first' REQUIRE X509",
      'REQUIRE NONE',
    ],
    ['uses ed25519', "VIA ed25519 USING PASSWORD('first')", ''],
  ])('a static role has the password of an account that %s', async (why, method, after) => {
    const username = `static-${why.length}`;
    await db.query(`CREATE USER '${username}' IDENTIFIED ${method}`);
    const asked = { mount, name: username, dbName: 'shop', username };
    await v.call('database.putStaticRole', { ...asked, rotationPeriodMs: 3_600_000 });
    await v.call('database.rotateRole', { mount, name: username });
    const [found] = await db.query('SELECT plugin FROM mysql.user WHERE User = ?', [username]);
    expect(found?.['plugin']).toBe(/ed25519/.exec(method)?.[0] ?? 'mysql_native_password');
    if (after !== '') await db.query(`ALTER USER '${username}' ${after}`);
    const given = await v.call('database.staticLogin', { mount, name: username });
    expect(await numberOf(db.queryAs(given, 'SELECT 1'))).toBe(0);
  });

  it('the vault itself can log in with ed25519', async () => {
    const known = { username: 'modern', password: 'known to many' };
    await db.query("CREATE USER modern IDENTIFIED VIA ed25519 USING PASSWORD('known to many')");
    await db.query('GRANT ALL ON *.* TO modern WITH GRANT OPTION');
    await v.call('database.putConnection', connection({ name: 'modern', ...known }));
    await v.call('database.rotateRoot', { mount, name: 'modern' });
    expect(await numberOf(db.queryAs(known, 'SELECT 1'))).toBe(1045);
    await v.call('database.putRole', role('modern', [creation], { dbName: 'modern' }));
    expect(await numberOf(db.queryAs(await login('modern'), 'SELECT 1'))).toBe(0);
  });

  it('the vault changes its own password, wherever its login may come from', async () => {
    await db.query("CREATE USER manager@'127.%' IDENTIFIED BY 'known to many'");
    await db.query("GRANT ALL ON *.* TO manager@'127.%' WITH GRANT OPTION");
    const known = { username: 'manager', password: 'known to many' };
    await v.call('database.putConnection', connection({ name: 'own', ...known }));
    await v.call('database.rotateRoot', { mount, name: 'own' });
    expect(await numberOf(db.queryAs(known, 'SELECT 1'))).toBe(1045);
    await v.call('database.putRole', role('own', [creation], { dbName: 'own' }));
    expect(await numberOf(db.queryAs(await login('own'), 'SELECT 1'))).toBe(0);
  });

  it('a connection that may not create logins gets a warning when it is written', async () => {
    await db.query("CREATE USER weak IDENTIFIED BY 'weak'");
    const weak = connection({ name: 'weak', username: 'weak', password: 'weak' });
    const { warnings } = await v.call('database.putConnection', weak);
    expect(warnings).toEqual([expect.stringContaining('grant it CREATE USER')]);
  });

  it('a wrong login or address is refused when the connection is written, without a password in the answer', async () => {
    const wrong = connection({ name: 'wrong', password: "it's wrong" });
    await expect(v.call('database.putConnection', wrong)).rejects.toThrow(
      /error verifying connection: .*1045: the password of the connection is wrong/,
    );
    const away = { ...wrong, connectionUrl: 'root:secret@tcp(127.0.0.1:1)/' };
    await expect(v.call('database.putConnection', away)).rejects.toThrow(
      /^(?!.*secret).*the connection was refused \(ECONNREFUSED\)/,
    );
    expect(await v.codeOf('database.getConnection', { mount, name: 'wrong' })).toBe(
      'database.not-found',
    );
  });

  it('a lease that expires during an outage of the server is revoked once that is back', async () => {
    const { leaseId, username } = await login();
    await db.kill();
    expect(await v.codeOf('lease.revoke', { leaseId })).toBe('lease.not-ended');
    expect(await v.codeOf('database.login', { mount, name: 'reader' })).toBe(
      'account.server-unreachable',
    );
    await db.start();
    await v.call('database.reset', { mount, name: 'shop' });
    await v.call('lease.revoke', { leaseId });
    expect(await accounts(username)).toEqual([]);
  });
});
