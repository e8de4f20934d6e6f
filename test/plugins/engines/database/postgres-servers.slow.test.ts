import { connect, createServer, type Server, type Socket } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { anywhere } from '../../../../src/outbound/reach/index.ts';
import {
  type Details,
  NO_IDLE,
} from '../../../../src/plugins/engines/database/connection-fields.ts';
import type { Database, NewLogin } from '../../../../src/plugins/engines/database/database-kind.ts';
import { postgresql } from '../../../../src/plugins/engines/database/postgresql/postgresql.ts';
import { takenPasswords } from '../../../../src/plugins/engines/database/postgresql/taken-passwords.ts';
import { serverIdentity } from '../../../harness/servers/own-server.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../harness/servers/postgres.ts';

const root = { username: 'tester', password: 'tester' };
const creation = [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`];
const limit = () => AbortSignal.timeout(60_000);
const open = (address: string, more: Partial<Details> = {}) =>
  postgresql.open({
    reach: anywhere,
    name: 'app',
    details: {
      connectionUrl: `postgresql://{{username}}:{{password}}@${address}`,
      ...more,
    } as Details,
    login: root,
  });
const loginNamed = (username: string): NewLogin => ({
  username,
  password: `${username}'s own`,
  expiresAtMs: Date.now() + 60_000,
});
const make = (database: Database, login: NewLogin, statements = creation) =>
  database.makeLogin(login, { creation: statements, rollback: [] }, limit());

/** Refuses what PgBouncer refuses, and forwards everything else. */
async function startPooler(port: number): Promise<Server> {
  const server = createServer((client: Socket) => {
    client.on('error', () => {});
    client.once('data', (first) => {
      const [name] = /statement_timeout/.exec(first.toString('latin1')) ?? [];
      if (name !== undefined) {
        const fields = `SFATAL\0C08P01\0Munsupported startup parameter: ${name}\0\0`;
        const head = Buffer.from('E\0\0\0\0', 'latin1');
        head.writeInt32BE(fields.length + 4, 1);
        client.end(Buffer.concat([head, Buffer.from(fields)]));
        return;
      }
      const behind = connect(port, '127.0.0.1');
      behind.on('error', () => client.destroy());
      behind.write(first);
      client.pipe(behind).pipe(client);
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return server;
}

describe.runIf(hasPostgres)('logins of PostgreSQL are created', () => {
  let one: Postgres;
  let other: Postgres;
  beforeAll(async () => {
    // With MD5, the stored value shows whether the server received a password or a verifier.
    [one, other] = await Promise.all([
      startPostgres(['password_encryption=md5'], 'trust'),
      startPostgres(['password_encryption=md5', 'credcheck.password_min_length=8'], 'trust'),
    ]);
  });
  afterAll(async () => {
    await one?.[Symbol.asyncDispose]();
    await other?.[Symbol.asyncDispose]();
  });
  const has = async (server: Postgres, name: string) =>
    (await server.query('SELECT 1 FROM pg_roles WHERE rolname = $1', [name])).length === 1;
  const passwordOf = async (server: Postgres, name: string) =>
    (await server.query('SELECT rolpassword AS is FROM pg_authid WHERE rolname = $1', [name]))[0]?.[
      'is'
    ];

  it('and removed at the writable server, also after a failover', async () => {
    const become = async (server: Postgres, mode: 'on' | 'off') => {
      await server.query(`ALTER SYSTEM SET default_transaction_read_only = ${mode}`);
      await server.query('SELECT pg_reload_conf()');
      const shown = async () => (await server.query('SHOW default_transaction_read_only'))[0];
      await expect.poll(shown).toEqual({ default_transaction_read_only: mode });
    };
    const hosts = `127.0.0.1:${one.port},127.0.0.1:${other.port}`;
    await become(one, 'on');
    await using database = await open(
      `${hosts}/postgres?sslmode=disable&target_session_attrs=read-write`,
    );
    await make(database, loginNamed('before'));
    expect(await has(other, 'before')).toBe(true);
    await become(other, 'on');
    await become(one, 'off');
    await make(database, loginNamed('after'));
    expect(await has(one, 'after')).toBe(true);
    await become(one, 'on');
    await become(other, 'off');
    // The standby has not received this login.
    await database.dropLogin('before', [], limit());
    expect(await has(other, 'before')).toBe(false);
    await become(other, 'on');
    await using standby = await open(`127.0.0.1:${one.port}/postgres?sslmode=disable`);
    await expect(standby.dropLogin('before', [], limit())).rejects.toThrow('25006');
    await expect(make(database, loginNamed('nowhere'))).rejects.toThrow('25006');
    for (const server of [one, other]) await become(server, 'off');
  });

  it('at the next server, as soon as the primary has crashed', async () => {
    await using primary = await startPostgres([], 'trust');
    await using database = await open(
      `127.0.0.1:${primary.port},127.0.0.1:${other.port}/postgres?sslmode=disable`,
      { maxIdleConnections: NO_IDLE },
    );
    await make(database, loginNamed('early'));
    await primary.kill();
    await Promise.all(['a', 'b', 'c'].map((name) => make(database, loginNamed(`late-${name}`))));
    expect([await has(other, 'early'), await has(other, 'late-a')]).toEqual([false, true]);
    await primary.start();
  });

  it('through PgBouncer, which accepts few settings', async () => {
    const pooler = await startPooler(one.port);
    const { port } = pooler.address() as { port: number };
    try {
      await using database = await open(`127.0.0.1:${port}/postgres?sslmode=disable`);
      await make(database, loginNamed('pooled'));
      expect(await has(one, 'pooled')).toBe(true);
    } finally {
      pooler.close();
    }
  });

  it('with the settings that libpq and pgx accept in an address', async () => {
    const settings = `sslmode=disable&channel_binding=prefer&sslsni=0&keepalives_idle=30&pool_max_conns=4&options=-c%20search_path%3Dpublic`;
    await using database = await open(`127.0.0.1:${one.port}/postgres?${settings}`);
    await make(database, loginNamed('set'));
    expect(await has(one, 'set')).toBe(true);
  });

  it('only with channel binding, if that is required', async () => {
    await using database = await open(
      `127.0.0.1:${one.port}/postgres?sslmode=disable&channel_binding=require`,
    );
    await expect(make(database, loginNamed('unbound'))).rejects.toThrow('NO_CHANNEL_BINDING');
    const identity = await serverIdentity();
    await using server = await startPostgres([], 'scram-sha-256', identity);
    const address = `127.0.0.1:${server.port}/postgres?channel_binding=require&sslmode=`;
    await using plain = await open(`${address}disable`);
    await expect(make(plain, loginNamed('unbound'))).rejects.toThrow('NO_CHANNEL_BINDING');
    await using bound = await open(`${address}verify-full`, { tlsCa: identity.ca });
    await make(bound, loginNamed('bound'));
    expect(await has(server, 'bound')).toBe(true);
  });

  it('with a verifier of the password, and with the password itself for other servers', async () => {
    await one.query(`CREATE EXTENSION postgres_fdw;
      CREATE SERVER remote FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '127.0.0.1')`);
    await using database = await open(`127.0.0.1:${one.port}/postgres?sslmode=disable`);
    const login = loginNamed('mapped');
    const mapping = `CREATE USER MAPPING FOR "{{name}}" SERVER remote
      OPTIONS (user '{{name}}', password '{{password}}')`;
    await make(database, login, [...creation, mapping]);
    expect(await passwordOf(one, 'mapped')).toMatch(/^SCRAM-SHA-256\$/);
    const [found] = await one.query(
      "SELECT umoptions FROM pg_user_mappings WHERE usename = 'mapped'",
    );
    expect(found?.['umoptions']).toContain(`password=${login.password}`);
    await database.dropLogin('mapped', [], limit());
    expect(await has(one, 'mapped')).toBe(false);
  });

  it('with the password itself if an extension has to check it', async () => {
    const address = `127.0.0.1:${other.port}/postgres?sslmode=disable`;
    await using database = await open(address);
    await make(database, loginNamed('checked'));
    expect(await passwordOf(other, 'checked')).toMatch(/^md5/);
    await using insisting = await open(address, { passwordAuthentication: 'scram-sha-256' });
    await make(insisting, loginNamed('hashed'));
    expect(await passwordOf(other, 'hashed')).toMatch(/^SCRAM-SHA-256\$/);
  });
});

describe('a password is sent', () => {
  const formAt = async (settings: Readonly<Record<string, string>>) =>
    (await takenPasswords(() => Promise.resolve(settings))).form;

  it.each([
    ['plain', 'Greenplum 6', { release: '90426', version: '9.4.26', encryption: 'on' }],
    [
      'plain',
      'an older YugabyteDB',
      { release: '110002', version: '11.2-YB-2024.1.0.0-b0', encryption: 'md5' },
    ],
    [
      'verifier',
      'a newer YugabyteDB',
      { release: '150012', version: '15.12-YB-2025.2.0.0-b0', encryption: 'scram-sha-256' },
    ],
    ['verifier', 'PostgreSQL', { release: '130000', version: '13.0', encryption: 'md5' }],
    ['verifier', 'a server that answers no such question', {}],
  ])('as %s to %s', async (form, _, settings) => {
    expect(await formAt(settings)).toBe(form);
  });
});
