import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { parseDatabaseAddress } from '../../../src/formats/database-setup/index.ts';
import { databaseEngine, directoryEngine } from '../../../src/plugins/engines/index.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { hasMariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { hasMongodb, startMongodb } from '../../harness/servers/mongodb.ts';
import { serverIdentity } from '../../harness/servers/own-server.ts';
import { hasPostgres, startPostgres } from '../../harness/servers/postgres.ts';
import { hasRedis, startRedis } from '../../harness/servers/redis.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { startVault, type VaultFixture } from '../../harness/vault.ts';

let v: VaultFixture;
let identity: TestIdentity;
/** An authority that has not signed the server's certificate. */
let stranger: TestIdentity;

/** Checks that the server's certificate is verified. It is only valid for 127.0.0.1. */
async function expectLooksWhoAnswers(
  configure: (host: string, ca: string) => Promise<{ readonly warnings?: unknown }>,
): Promise<void> {
  const shown = (host: string, ca: string) =>
    configure(host, ca).then(
      ({ warnings }) => String(warnings),
      (error: Error) => error.message,
    );
  expect(await shown('127.0.0.1', identity.ca)).toBe('');
  expect(await shown('localhost', identity.ca)).toMatch(
    /CERT_ALTNAME_INVALID|is for a different host name/,
  );
  expect(await shown('127.0.0.1', stranger.ca)).toMatch(
    /SELF_SIGNED_CERT_IN_CHAIN|UNABLE_TO_VERIFY|signed by an unknown CA/,
  );
}

beforeAll(async () => {
  [identity, stranger] = await Promise.all([serverIdentity(), testIdentity()]);
  v = await startVault({ plugins: [databaseEngine(), directoryEngine()] });
  v.clock.nowMs = Date.now();
  await v.call('namespace.mount', { path: 'database', type: 'database' });
  await v.call('namespace.mount', { path: 'ldap', type: 'directory' });
});
afterAll(() => v[Symbol.asyncDispose]());

describe('over TLS the vault checks the certificate before it sends its password to', () => {
  it.runIf(hasMariadb)('a MariaDB', async () => {
    await using server = await startMariadb([], identity);
    await expectLooksWhoAnswers((host, tlsCa) =>
      v.call('database.putConnection', {
        mount: 'database',
        name: 'mariadb',
        pluginName: 'mysql-database-plugin',
        connectionUrl: `{{username}}:{{password}}@tcp(${host}:${server.port})/`,
        username: server.username,
        password: server.password,
        tlsCa,
      }),
    );
  });

  it.runIf(hasRedis)('a Redis', async () => {
    await using server = await startRedis(true, identity);
    await expectLooksWhoAnswers((host, caCert) =>
      v.call('database.putConnection', {
        mount: 'database',
        name: 'redis',
        pluginName: 'redis-database-plugin',
        host,
        port: server.securePort,
        tls: true,
        username: server.username,
        password: server.password,
        caCert,
      }),
    );
  });

  it.runIf(hasDirectory)('an OpenLDAP', async () => {
    await using server = await startDirectory(identity);
    await expectLooksWhoAnswers((host, certificate) =>
      v.call('directory.configure', {
        mount: 'ldap',
        url: server.secureUrl.replace('127.0.0.1', host),
        binddn: server.root,
        bindpass: server.rootPassword,
        certificate,
      }),
    );
  });
});

describe('without a TLS option, the vault does not log in at an unverified remote', () => {
  /** This is 127.0.0.1, in a spelling that the vault takes for another machine. */
  const REMOTE = '127.1';
  const LOGIN = '{{username}}:{{password}}';
  const mount = 'database';
  const connect = (name: string, { username, password }: Login, settings: object) =>
    v.call('database.putConnection', {
      mount,
      name: `remote-${name}`,
      pluginName: `${name}-database-plugin`,
      allowedRoles: { items: ['*'] },
      username,
      password,
      ...settings,
    });
  type Login = { readonly username: string; readonly password: string };

  it.runIf(hasPostgres).each([
    ['without TLS', false],
    ['with a certificate of an unknown CA', true],
  ])('PostgreSQL %s, not even with SCRAM', async (_, hasTls) => {
    await using server = await startPostgres([], 'scram-sha-256', hasTls ? identity : undefined);
    const connectionUrl = `postgresql://${LOGIN}@${REMOTE}:${server.port}/postgres`;
    await expect(connect('postgresql', server, { connectionUrl })).rejects.toThrow(
      /TLS.*sslmode=prefer/,
    );
    await connect('postgresql', server, { connectionUrl: `${connectionUrl}?sslmode=prefer` });
  });

  it.runIf(hasMariadb)('MariaDB', async () => {
    await using server = await startMariadb();
    const connectionUrl = `${LOGIN}@tcp(${REMOTE}:${server.port})/`;
    await expect(connect('mysql', server, { connectionUrl })).rejects.toThrow(
      /does not speak TLS.*tls=preferred/,
    );
    await connect('mysql', server, { connectionUrl: `${connectionUrl}?tls=preferred` });
  });

  it.runIf(hasRedis)('Redis', async () => {
    await using server = await startRedis(true, identity);
    const settings = { host: REMOTE, port: server.securePort, tls: false };
    await expect(connect('redis', server, settings)).rejects.toThrow(
      /not issued by a trusted CA.*insecure_tls=true/,
    );
    await connect('redis', server, { ...settings, port: server.port, insecureTls: true });
  });

  it.runIf(hasMongodb)('MongoDB', async () => {
    await using server = await startMongodb();
    const tester = { username: 'tester', password: 'tester' };
    const connectionUrl = `mongodb://${LOGIN}@${server.hosts.replace('127.0.0.1', REMOTE)}/admin`;
    await expect(connect('mongodb', tester, { connectionUrl })).rejects.toThrow('tls=false');
    await connect('mongodb', tester, { connectionUrl: `${connectionUrl}?tls=false` });
  });

  it.each([
    ['postgresql://a@127.example/shop', 'sslmode=verify-full'],
    ['mysql://a@db.example/shop', '/?tls=true'],
    ['mysql://a@db.example/shop?tls=false', '/?tls=false"'],
    ['redis://a@db.example', '"tls":true,"insecureTls":false'],
    ['redis://a@db.example?tls=false', '"tls":false,"insecureTls":true'],
    ['redis://a@localhost', '"tls":false,"insecureTls":false'],
  ])('server of `database connect`: %s gets %s', (address, setting) => {
    expect(JSON.stringify(parseDatabaseAddress(address))).toContain(setting);
  });
});
