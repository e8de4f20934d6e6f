import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  connections,
  requireConnection,
} from '../../../../src/plugins/engines/database/connections.ts';
import { databaseEngine } from '../../../../src/plugins/engines/index.ts';
import { mountsOf, ROOT_NAMESPACE } from '../../../../src/vault/index.ts';
import { changeStored } from '../../../harness/change-stored.ts';
import { serverIdentity } from '../../../harness/servers/own-server.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../harness/servers/postgres.ts';
import type { TestIdentity } from '../../../harness/tls.ts';
import { startVault, type VaultFixture } from '../../../harness/vault.ts';

const RULES = ['hostssl plain all all reject', 'hostnossl secure all all reject'];
/** The login's comment records where it was created. */
const CREATION = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'; GRANT CREATE ON SCHEMA public TO "{{name}}";
  DO $$ BEGIN EXECUTE format('COMMENT ON ROLE %I IS %L', '{{name}}',
    current_database() || (SELECT CASE WHEN ssl THEN ' with TLS' ELSE '' END FROM pg_stat_ssl WHERE pid = pg_backend_pid())); END $$`;

describe.runIf(hasPostgres)('a PostgreSQL connection', () => {
  let db: Postgres;
  let identity: TestIdentity;
  let v: VaultFixture;
  let count = 0;
  const mount = 'database';
  beforeAll(async () => {
    identity = await serverIdentity();
    db = await startPostgres([], 'scram-sha-256', identity, RULES);
    for (const name of [db.username, 'plain', 'secure']) await db.query(`CREATE DATABASE ${name}`);
    v = await startVault({ plugins: [databaseEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: mount, type: 'database' });
  });
  afterAll(async () => {
    await v[Symbol.asyncDispose]();
    await db[Symbol.asyncDispose]();
  });

  const urlWith = (rest: string) =>
    `postgresql://{{username}}:{{password}}@127.0.0.1:${db.port}${rest}`;
  async function connect(connectionUrl: string, name = `app-${++count}`) {
    const { username, password } = db;
    const settings = { pluginName: 'postgresql-database-plugin', allowedRoles: { items: ['*'] } };
    await v.call('database.putConnection', {
      mount,
      name,
      ...settings,
      connectionUrl,
      username,
      password,
    });
    await v.call('database.putRole', {
      mount,
      name,
      dbName: name,
      creationStatements: { items: [CREATION] },
    });
    return name;
  }
  async function newLogin(name: string) {
    const { username, leaseId } = await v.call('database.login', { mount, name });
    const text =
      "SELECT shobj_description(oid, 'pg_authid') AS place FROM pg_roles WHERE rolname = $1";
    return { leaseId, place: async () => (await db.query(text, [username]))[0]?.['place'] };
  }
  const placeOf = async (name: string) => await (await newLogin(name)).place();
  const shownUrl = async (name: string) =>
    JSON.parse((await v.call('database.getConnection', { mount, name })).connectionDetails)
      .connection_url;

  it.each([
    ['', 'vaultroot with TLS'],
    ['/{{username}}?sslmode=disable', 'vaultroot'],
    ['?database=secure&sslmode=', 'secure with TLS'],
    ['/postgres?dbname=secure&application_name=ana@shop', 'secure with TLS'],
    ['/plain?sslmode=prefer', 'plain'],
    ['/plain?sslmode=allow', 'plain'],
    ['/secure?sslmode=allow', 'secure with TLS'],
  ])(
    'that ends with "%s" creates logins in %s, and is shown as it was written',
    async (rest, place) => {
      const name = await connect(urlWith(rest));
      expect(await placeOf(name)).toBe(place);
      expect(await shownUrl(name)).toBe(urlWith(rest));
    },
  );

  it.each([
    ['/plain?sslmode=require', 'pg_hba.conf'],
    ['/secure?sslmode=require&sslrootcert=system', 'trusted CA'],
    ['/secure?sslmode=disable&sslmode=require', 'several values for sslmode'],
    ['/secure?database=a&dbname=b', 'several values for dbname'],
  ])('that ends with "%s" is refused', async (rest, why) => {
    await expect(connect(urlWith(rest))).rejects.toThrow(why);
  });

  it('tries the next server if the rules of one refuse it', async () => {
    const [socket] = await db.query('SHOW unix_socket_directories');
    const hosts = `127.0.0.1,${String(socket?.['unix_socket_directories'])}`;
    expect(await placeOf(await connect(urlWith(`/plain?sslmode=require&host=${hosts}`)))).toBe(
      'plain',
    );
  });

  it('with a CA does not continue without TLS', async () => {
    const name = await connect(urlWith('/plain?sslmode=prefer'));
    await expect(
      v.call('database.putConnection', { mount, name, tlsCa: identity.ca, password: db.password }),
    ).rejects.toThrow('pg_hba.conf');
  });

  it('that an earlier release stored without a database stays in "postgres", until its address names another', async () => {
    const name = await connect(urlWith('/postgres'));
    const earlier = await newLogin(name);
    await changeStored(v, async (storage) => {
      for await (const found of mountsOf(storage, ROOT_NAMESPACE, 'database')) {
        const at = { storage, mount: found };
        const stored = requireConnection(at, name);
        connections.write(at, name, {
          ...stored,
          version: 'old',
          details: { ...stored.details, connectionUrl: urlWith('') },
        });
      }
    });
    expect(await shownUrl(name)).toBe(urlWith('/postgres'));
    for (const change of [
      { maxOpenConnections: 2 },
      { connectionUrl: urlWith('') },
      { connectionUrl: urlWith('?sslmode=require') },
    ]) {
      const { warnings } = await v.call('database.putConnection', { mount, name, ...change });
      expect(String(warnings)).toContain('keeps its earlier meaning');
      expect(await placeOf(name)).toBe('postgres with TLS');
    }
    await v.call('database.putConnection', { mount, name, connectionUrl: urlWith('/secure') });
    expect(await placeOf(name)).toBe('secure with TLS');
    await v.call('lease.revoke', { leaseId: earlier.leaseId });
    expect(await earlier.place()).toBeUndefined();
  });

  it('keeps a changed user, although its address names the first one', async () => {
    const name = await connect(`postgresql://${db.username}@127.0.0.1:${db.port}/postgres`);
    await v.call('database.putConnection', { mount, name, username: 'tester', password: 'tester' });
    const { warnings } = await v.call('database.putConnection', {
      mount,
      name,
      maxOpenConnections: 2,
    });
    expect(String(warnings)).toContain('The user in connection_url has no effect');
  });
});
