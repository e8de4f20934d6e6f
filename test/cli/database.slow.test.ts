import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Payload } from '../../src/lib/index.ts';
import { databaseEngine } from '../../src/plugins/engines/index.ts';
import { hasMariadb, startMariadb } from '../harness/servers/mariadb.ts';
import { hasMongodb, startMongodb } from '../harness/servers/mongodb.ts';
import { hasPostgres, type Postgres, startPostgres } from '../harness/servers/postgres.ts';
import { hasRedis, startRedis } from '../harness/servers/redis.ts';
import { startVault, type VaultFixture } from '../harness/vault.ts';
import { type Answers, run, type World } from './fake-io.ts';

let db: Postgres;
let v: VaultFixture;

const OPERATIONS = [
  'namespace.mount',
  'database.getConnection',
  'database.getRole',
  'database.putConnection',
  'database.putRole',
  'database.rotateRoot',
  'database.login',
];

/** Runs one command with the vault of the test. */
function strongroom(args: readonly string[], world: World = {}, token = v.rootToken) {
  const answers: Answers = Object.fromEntries(
    OPERATIONS.map((name) => [name, (payload: Payload) => v.call(name, payload, { token })]),
  );
  return run(['database', ...args], answers, world);
}

const IN_USE = { status: 2, err: expect.stringContaining('is for another database') };

async function expectOnlyRepeat(name: string, address: string, other: string): Promise<void> {
  const connect = (to: string) => strongroom(['connect', name, to, '--known-account']);
  expect(await connect(address)).toMatchObject({ status: 0 });
  expect(await connect(other)).toMatchObject(IN_USE);
}

describe.runIf(hasPostgres)('PostgreSQL logins for a team', () => {
  beforeAll(async () => {
    db = await startPostgres();
    await db.query('CREATE TABLE orders (customer text)');
    v = await startVault({ plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
  });
  afterAll(async () => {
    await v?.[Symbol.asyncDispose]();
    await db?.[Symbol.asyncDispose]();
  });

  it('are set up with two commands, after which only the vault knows its own password', async () => {
    const address = `postgresql://${db.username}@127.0.0.1:${db.port}/postgres`;
    const connected = await strongroom(['connect', 'app', address], { typed: db.password });
    expect(connected).toMatchObject({ status: 0, err: '' });
    expect(connected.out).toContain('strongroom database login app-read');
    await expect(db.queryAs(db, 'SELECT 1')).rejects.toMatchObject({ code: '28P01' });

    // Another database on the same server, with the same administrator.
    const second = address.replace(/postgres$/, 'template1');
    const known = await strongroom(['connect', 'second', second, '--known-account']);
    expect(known).toMatchObject({ status: 0, err: '' });

    const { out } = await strongroom(['login', 'app-read', '--env']);
    const [, username = '', password = ''] =
      /PGUSER=(\S+)\nexport PGPASSWORD=(\S+)\n$/.exec(out) ?? [];
    expect(await db.queryAs({ username, password }, 'SELECT * FROM orders')).toEqual([]);
    await expect(db.queryAs({ username, password }, 'DELETE FROM orders')).rejects.toMatchObject({
      code: '42501',
    });

    const writer = JSON.parse((await strongroom(['login', 'app-write', '--format', 'json'])).out);
    expect(await db.queryAs(writer, "INSERT INTO orders VALUES ('Ana')")).toEqual([]);
  });

  it('have rights only in the database of the address, also for tables that are created later', async () => {
    await db.query("CREATE ROLE keeper CREATEROLE LOGIN PASSWORD 'kept'");
    await db.query('CREATE DATABASE shop OWNER keeper');
    await db.query('CREATE TABLE salaries (amount int)');
    const admin = { username: 'keeper', password: 'kept' };
    const inShop = (text: string, login = admin) => db.queryAs(login, text, 'shop');
    await inShop('CREATE SCHEMA "Old Orders"; CREATE TABLE "Old Orders"."2025" (id serial)');
    const address = `postgresql://keeper@127.0.0.1:${db.port}/shop`;
    const connected = await strongroom(['connect', 'shop', address, '--keep-password'], {
      typed: admin.password,
    });
    expect(connected).toMatchObject({ status: 0, err: '' });
    const [reader, writer] = await Promise.all(
      ['shop-read', 'shop-write'].map(async (role) =>
        JSON.parse((await strongroom(['login', role, '--format', 'json'])).out),
      ),
    );
    await inShop('CREATE SCHEMA later; CREATE TABLE later.orders (id serial)');
    for (const table of ['"Old Orders"."2025"', 'later.orders']) {
      expect(await inShop(`INSERT INTO ${table} DEFAULT VALUES`, writer)).toEqual([]);
      expect(await inShop(`SELECT id FROM ${table}`, reader)).toEqual([{ id: 1 }]);
      await expect(inShop(`DELETE FROM ${table}`, reader)).rejects.toMatchObject({ code: '42501' });
    }
    for (const one of [reader, writer]) {
      for (const text of ['SELECT * FROM salaries', 'INSERT INTO salaries VALUES (1)'])
        await expect(db.queryAs(one, text)).rejects.toMatchObject({ code: '42501' });
      const hashes = inShop('SELECT rolpassword FROM pg_authid', one);
      await expect(hashes).rejects.toMatchObject({ code: '42501' });
      await v.call('lease.revoke', { leaseId: one.leaseId });
      await expect(inShop('SELECT 1', one)).rejects.toMatchObject({ code: '28P01' });
    }
  });

  it('never lead to another database because its name was used again', async () => {
    await using production = await startPostgres();
    const connect = (server: Postgres, words: string, token?: string) => {
      const line = words
        .replace('@', `postgresql://${server.username}@`)
        .replace('PORT', `${server.port}`);
      return strongroom(
        ['connect', ...line.split(' '), '--keep-password'],
        { typed: server.password },
        token,
      );
    };
    const at = { mount: 'database', name: 'ledger' };
    const details = async () => (await v.call('database.getConnection', at)).connectionDetails;
    for (const same of [
      '@127.0.0.1:PORT/postgres',
      '@localhost:PORT/postgres?sslmode=disable --ttl 2h',
    ])
      expect(await connect(production, `ledger ${same}`)).toMatchObject({ status: 0, err: '' });
    const before = await details();
    expect(await connect(db, 'ledger @127.0.0.1:PORT/postgres')).toMatchObject(IN_USE);
    expect(await connect(production, 'ledger @127.0.0.1:PORT/template1')).toMatchObject(IN_USE);
    const role = {
      name: 'books-write',
      dbName: 'ledger',
      creationStatements: { items: ['SELECT 1'] },
    };
    await v.call('database.putRole', { ...at, ...role });
    expect(await connect(production, 'books @127.0.0.1:PORT/template1')).toMatchObject(IN_USE);
    expect(await details()).toBe(before);

    const moved = 'ledger @127.0.0.1:PORT/template1';
    expect(await connect(production, `${moved} --replace`)).toMatchObject({ status: 0 });
    expect(await details()).toContain('template1');
    const writer = await v.tokenWith('path "*" { capabilities = ["create", "update"] }');
    expect(await connect(production, moved, writer)).toMatchObject({
      status: 0,
      err: expect.stringContaining('Did not check'),
    });
  });

  it.runIf(hasMariadb)('have rights only in the database of the address with MariaDB', async () => {
    await using server = await startMariadb();
    for (const name of ['shop_eu', 'shopXeu']) {
      await server.query(`CREATE DATABASE ${name}`);
      await server.query(`CREATE TABLE ${name}.orders (id int)`);
    }
    const address = `mysql://${server.username}@127.0.0.1:${server.port}/shop_eu`;
    await strongroom(['connect', 'maria', address], { typed: server.password });
    await expectOnlyRepeat('maria', address, address.replace('shop_eu', 'shopXeu'));
    for (const role of ['maria-read', 'maria-write']) {
      const login = JSON.parse((await strongroom(['login', role, '--format', 'json'])).out);
      expect(await server.queryAs(login, 'SELECT * FROM shop_eu.orders')).toEqual([]);
      for (const table of ['shopXeu.orders', 'mysql.global_priv'])
        await expect(server.queryAs(login, `SELECT * FROM ${table}`)).rejects.toMatchObject({
          errno: 1142,
        });
    }
  });

  it.runIf(hasMongodb)('reach one database of MongoDB', async () => {
    await using server = await startMongodb();
    const admin = { username: 'admin', password: 'typed once' };
    const roles = ['userAdminAnyDatabase'];
    await server.run('admin', { createUser: admin.username, pwd: admin.password, roles });
    const address = `mongodb://admin@${server.hosts}/orders`;
    await strongroom(['connect', 'orders', address], { typed: admin.password });
    await expectOnlyRepeat('orders', address, `${address}2`);
    await expect(server.runAs(admin, 'admin', { ping: 1 })).rejects.toThrow('Authentication');
    const loginOf = async (role: string) =>
      JSON.parse((await strongroom(['login', role, '--format', 'json'])).out);
    const [reader, writer] = [await loginOf('orders-read'), await loginOf('orders-write')];
    const insert = { insert: 'a', documents: [{}] };
    await server.runAs(writer, 'orders', insert);
    expect(await server.runAs(reader, 'orders', { count: 'a' })).toMatchObject({ n: 1 });
    await expect(server.runAs(reader, 'orders', insert)).rejects.toThrow('not authorized');
    await using client = server.clientOf(writer, 'orders');
    await expect(client.db('other').command({ count: 'a' })).rejects.toThrow('not authorized');
  });

  it.runIf(hasRedis)('reach one database of Redis, and no connections of other users', async () => {
    await using server = await startRedis();
    const address = `redis://${server.username}@127.0.0.1:${server.port}`;
    await strongroom(['connect', 'cache', address], { typed: server.password });
    await expectOnlyRepeat('cache', `${address}/0`, `${address}/1`);
    const loginOf = async (role: string) =>
      JSON.parse((await strongroom(['login', role, '--format', 'json'])).out);
    const [reader, writer] = [await loginOf('cache-read'), await loginOf('cache-write')];
    expect(await server.sendAs(writer, 'SET', 'a', 'b')).toBe('OK');
    expect(await server.sendAs(writer, 'EXPIRE', 'a', '600')).toBe(1);
    expect(await server.sendAs(reader, 'GET', 'a')).toBe('b');
    const refused = [
      ['CLIENT', 'PAUSE', '1'],
      ['CLIENT', 'KILL', 'TYPE', 'normal'],
      ['CLIENT', 'LIST'],
      ['SELECT', '1'],
      ['MOVE', 'a', '1'],
      ['COPY', 'a', 'b', 'DB', '1'],
      ['FLUSHALL'],
      ['FUNCTION', 'FLUSH'],
    ];
    for (const login of [reader, writer])
      for (const command of refused)
        await expect(server.sendAs(login, ...command)).rejects.toThrow('NOPERM');
    await expect(server.sendAs(reader, 'SET', 'a', 'c')).rejects.toThrow('NOPERM');
  });
});

it.each([
  ['postgresql://ana:secret@db.example/app', 'it contains a password'],
  ['postgresql://db.example/app', 'it has no user name'],
  ['oracle://ana@db.example', 'mysql://, redis:// and mongodb:// are supported too'],
  ['mysql://ana@db.example', 'it has no database'],
  ['redis://ana@db.example/shop', 'Redis databases are numbers'],
  ['postgresql://ana@db.example/app', 'without a terminal: pass "--password-from -"'],
])('an invalid address is refused before any request: %s', async (address, why) => {
  const { status, err, calls } = await run(['database', 'connect', 'app', address]);
  expect({ status, calls }).toEqual({ status: 1, calls: [] });
  expect(err).toContain(why);
  expect(err).not.toContain('secret');
});
