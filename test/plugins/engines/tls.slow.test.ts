import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { databaseEngine, directoryEngine } from '../../../src/plugins/engines/index.ts';
import { hasDirectory, startDirectory } from '../../harness/directory.ts';
import { hasMariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { serverIdentity } from '../../harness/servers/own-server.ts';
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

describe('over TLS the vault checks the certificate before it sends its password to', () => {
  beforeAll(async () => {
    [identity, stranger] = await Promise.all([serverIdentity(), testIdentity()]);
    v = await startVault({ plugins: [databaseEngine(), directoryEngine()] });
    v.clock.nowMs = Date.now();
    await v.call('namespace.mount', { path: 'database', type: 'database' });
    await v.call('namespace.mount', { path: 'ldap', type: 'directory' });
  });
  afterAll(() => v[Symbol.asyncDispose]());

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
