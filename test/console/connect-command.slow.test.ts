import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { connectCommand, type DatabaseAddress } from '../../console/src/engines/connect-command.ts';
import { databaseEngine } from '../../src/plugins/engines/index.ts';
import { hasMariadb, startMariadb } from '../harness/servers/mariadb.ts';
import { hasRedis, startRedis } from '../harness/servers/redis.ts';
import { libraryEnvironment, systemFile } from '../harness/system-files.ts';
import { startTlsVault, type TlsVault } from '../harness/tls-vault.ts';

let tls: TlsVault;
let folder: string;
beforeAll(async () => {
  tls = await startTlsVault([databaseEngine()]);
  await tls.ask('POST sys/mounts/database', { type: 'database' });
  folder = mkdtempSync(join(tmpdir(), 'strongroom-connect-'));
  writeFileSync(join(folder, 'ca.pem'), tls.identity.ca);
});
afterAll(async () => {
  await tls?.[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true, force: true });
});

/** Connects a database, and returns a function that runs the console's command for a new login. */
async function clientOf(name: string, connection: object, creation_statements: string) {
  const { ask, vault } = tls;
  const { json } = await ask(`POST database/config/${name}`, {
    ...connection,
    allowed_roles: name,
  });
  expect(json?.errors).toBeUndefined();
  await ask(`POST database/roles/${name}`, { db_name: name, creation_statements });
  const token = await vault.tokenWith(`path "database/creds/${name}" { capabilities = ["read"] }`);
  const login = (await ask(`GET database/creds/${name}`, undefined, { token })).json.data;
  const address = (await ask(`GET database/address/${name}`, undefined, { token })).json.data;
  const [program, ...args] = connectCommand(address as DatabaseAddress, login.username) ?? [];
  return async (...more: readonly string[]) => {
    // Without a terminal of its own, the client reads the password from its input.
    const options = { env: libraryEnvironment, detached: true };
    const client = spawn(systemFile(`/usr/bin/${program}`), [...args, ...more], options);
    client.stdin.end(`${login.password}\n`);
    return (await Promise.all([text(client.stdout), text(client.stderr)])).join('');
  };
}

it.skipIf(!hasMariadb)('the command for MariaDB connects with TLS', async () => {
  await using db = await startMariadb([], tls.identity);
  const connection = {
    plugin_name: 'mysql-database-plugin',
    connection_url: `{{username}}:{{password}}@tcp(localhost:${db.port})/`,
    username: db.username,
    password: db.password,
    tls_ca: tls.identity.ca,
  };
  const mysql = await clientOf(
    'my',
    connection,
    "CREATE USER '{{name}}' IDENTIFIED BY '{{password}}'",
  );
  const query = ['-e', "SHOW STATUS LIKE 'Ssl_version'"];
  expect(await mysql(`--ssl-ca=${folder}/ca.pem`, ...query)).toContain('TLSv1');
});

it.skipIf(!hasRedis)('the command for Redis connects, and checks the certificate', async () => {
  await using db = await startRedis(true, tls.identity);
  const connection = {
    plugin_name: 'redis-database-plugin',
    host: 'localhost',
    port: db.securePort,
    tls: true,
    ca_cert: tls.identity.ca,
    username: db.username,
    password: db.password,
  };
  const redis = await clientOf('cache', connection, '["+acl|whoami"]');
  expect(await redis('--cacert', `${folder}/ca.pem`, 'ACL', 'WHOAMI')).toMatch(/v[-_].*cache/i);
  expect(await redis('ACL', 'WHOAMI')).toContain('certificate verify failed');
});

it('the command for PostgreSQL names all servers, and quotes odd names', () => {
  const at = { servers: ['db.example:1', '::1:2'], database: "o'a b", tls: 'verify-full' };
  expect(connectCommand({ ...at, kind: 'postgresql' }, 'v-ana')).toEqual([
    'psql',
    "host=db.example,::1 port=1,2 dbname='o\\'a b' user=v-ana sslmode=verify-full",
  ]);
});
