import { execFile } from 'node:child_process';
import { connect } from 'node:net';
import { promisify } from 'node:util';
import pg from 'pg';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { BrokeredService } from '../../../src/formats/broker-rules/index.ts';
import { splitAddress } from '../../../src/lib/index.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../harness/servers/postgres.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { type BrokeredDatabase, startDatabase } from './harness/start-database.ts';

const run = promisify(execFile);
const password = 'real-Passw0rd/ü';

describe.runIf(hasPostgres)('a PostgreSQL behind the broker', () => {
  let identity: TestIdentity;
  let db: Postgres;
  beforeAll(async () => {
    identity = await testIdentity(['db.test:1']);
    db = await startPostgres([], 'scram-sha-256', identity);
    await db.query(`
      REVOKE CREATE ON SCHEMA public FROM PUBLIC;
      CREATE TABLE items (name text); INSERT INTO items VALUES ('first');
      CREATE ROLE app LOGIN PASSWORD '${password}'; GRANT ALL ON items TO app;
      CREATE ROLE reader LOGIN PASSWORD '${password}'; GRANT SELECT ON items TO reader;
      CREATE ROLE sneaky LOGIN NOINHERIT PASSWORD '${password}' IN ROLE app;
      CREATE ROLE owner LOGIN PASSWORD '${password}'; CREATE TABLE owned (name text);
      ALTER TABLE owned OWNER TO owner; REVOKE ALL ON owned FROM owner;
      CREATE FUNCTION public.pg_is_in_recovery() RETURNS boolean LANGUAGE sql AS 'SELECT true'`);
    await db.query("SET password_encryption = 'md5'; CREATE ROLE old LOGIN PASSWORD 'old'");
    await db.query("CREATE ROLE plain LOGIN PASSWORD 'old'");
    const [{ setting } = {}] = await db.query(
      "SELECT setting FROM pg_settings WHERE name = 'hba_file'",
    );
    const methods = "('host all old all md5'), ('host all plain all password')";
    await db.query(
      `COPY (VALUES ${methods}, ('host all all all scram-sha-256')) TO '${String(setting)}'`,
    );
    await db.query('SELECT pg_reload_conf()');
  });
  afterAll(() => db[Symbol.asyncDispose]());

  function open(
    username: string,
    more: Partial<BrokeredService> = {},
    { address, secret = password }: { address?: string; secret?: string } = {},
  ): Promise<BrokeredDatabase> {
    const database = { port: db.port, database: 'postgres', caCert: identity.ca, ...more };
    return startDatabase('postgresql', database, { username, password: secret }, address);
  }

  async function clientOf(address: string): Promise<pg.Client & AsyncDisposable> {
    const client = new pg.Client({ ...splitAddress(address), user: 'anybody' });
    client.on('error', () => {});
    await client.connect();
    return Object.assign(client, { [Symbol.asyncDispose]: () => client.end() });
  }

  it('logs psql in without a password, and passes COPY on', async () => {
    const folder = temporaryFolder();
    await using broker = await open('app', {}, { address: `${folder}/.s.PGSQL.5432` });
    const commands = [
      'SELECT session_user, current_database()',
      '\\copy items TO STDOUT',
      'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()',
    ];
    const { stdout } = await run(
      'psql',
      ['-h', folder, '-U', 'anybody', '-XAtw', ...commands.flatMap((one) => ['-c', one])],
      { env: { PATH: process.env['PATH'] } },
    );
    expect(stdout).toBe('app|postgres\nfirst\nt\n');
    expect(broker.access.used).toEqual([
      { service: 'db', method: 'CONNECT', host: `db.test:${db.port}`, path: '/postgres' },
    ]);
    expect(broker.access.answers).toEqual([200]);
  });

  it('runs prepared statements, and cancels a query', async () => {
    await using broker = await open('app');
    await using client = await clientOf(broker.port);
    const named = { name: 'sum', text: 'SELECT $1::int + 1 AS sum', values: [41] };
    expect((await client.query(named)).rows).toEqual([{ sum: 42 }]);
    const { processID, secretKey } = client as unknown as Record<string, number>;
    const sleeping = client.query('SELECT pg_sleep(1000)');
    // Handled below, after the cancellation.
    sleeping.catch(() => {});
    await expect
      .poll(() => db.query("SELECT FROM pg_stat_activity WHERE query LIKE 'SELECT pg_sleep%'"))
      .toHaveLength(1);
    const request = Buffer.alloc(16);
    const numbers = [request.length, 80_877_102, processID ?? 0, secretKey ?? 0];
    for (const [at, number] of numbers.entries()) request.writeInt32BE(number, 4 * at);
    connect(splitAddress(broker.port)).end(request);
    await expect(sleeping).rejects.toThrow('canceling statement due to user request');
  });

  it.each(['old', 'plain'])('accepts the login "%s", which is older than SCRAM', async (name) => {
    await using old = await open(name, {}, { secret: 'old' });
    await using client = await clientOf(old.port);
    expect((await client.query('SELECT 1 AS one')).rows).toEqual([{ one: 1 }]);
  });

  it('is never sent the password itself if its certificate is not verified', async () => {
    await using broker = await open('plain', { caCert: '' }, { secret: 'old' });
    await expect(clientOf(broker.port)).rejects.toThrow('Add its CA certificate to the service');
  });

  it('reports a password that the database refuses', async () => {
    await using wrong = await open('app', {}, { secret: 'wrong' });
    await expect(clientOf(wrong.port)).rejects.toThrow(
      'The database rejected the service\'s login: password authentication failed for user "app"',
    );
    expect(wrong.access.answers).toEqual([401]);
  });

  it('is only reached if its certificate is from the CA of the service', async () => {
    const other = await testIdentity(['db.test:1']);
    await using broker = await open('app', { caCert: other.ca });
    await expect(clientOf(broker.port)).rejects.toThrow(
      /its certificate is not issued by a trusted CA/,
    );
  });

  it('is read-only for a role that can only read, whatever the session sets', async () => {
    await using broker = await open('reader', { readOnly: true });
    await using client = await clientOf(broker.port);
    expect((await client.query('SELECT * FROM items')).rows).toEqual([{ name: 'first' }]);
    expect((await client.query('SHOW search_path')).rows).toEqual([
      { search_path: '"$user", public' },
    ]);
    await client.query('SET default_transaction_read_only = off');
    await expect(client.query("INSERT INTO items VALUES ('x')")).rejects.toThrow(
      'permission denied',
    );
  });

  it.each([
    ['app', 'it can write to a table'],
    ['sneaky', 'it can write to a table'],
    ['owner', 'it can write to a table'],
    ['tester', 'it has administrator rights'],
  ])('is closed to the role "%s" if the service is read-only', async (username, reason) => {
    const secret = username === 'tester' ? 'tester' : password;
    await using broker = await open(username, { readOnly: true }, { secret });
    await expect(clientOf(broker.port)).rejects.toThrow(`but its login is not: ${reason}`);
  });

  it('checks whether a role is read-only whatever search_path the program asks for', async () => {
    await using broker = await open('app', { readOnly: true });
    const options = '-c search_path=public,pg_catalog';
    const client = new pg.Client({ ...splitAddress(broker.port), user: 'anybody', options });
    await expect(client.connect()).rejects.toThrow('it can write to a table');
  });

  it('closes its sessions as soon as the program may no longer use the service', async () => {
    await using broker = await open('app');
    const client = await clientOf(broker.port);
    const ended = new Promise((resolve) => void client.once('end', resolve));
    broker.access.end('db');
    await ended;
    await expect(client.query('SELECT 1')).rejects.toThrow('not queryable');
  });
});
