import { expect, it } from 'vitest';
import { rootToken, startDevelopmentNode } from '../harness/development-node.ts';
import { hasMariadb, startMariadb } from '../harness/servers/mariadb.ts';
import { hasPostgres, startPostgres } from '../harness/servers/postgres.ts';
import { hasRedis, startRedis } from '../harness/servers/redis.ts';
import { temporaryFolder } from '../harness/temporary-folder.ts';

// The engines have their own tests with the sources. These test the drivers in the release.
interface Login {
  readonly username: string;
  readonly password: string;
}

async function ask(url: string, method: string, body?: object): Promise<Login> {
  const answer = await fetch(url, {
    method,
    headers: { 'x-vault-token': rootToken },
    ...(body === undefined ? {} : { body: JSON.stringify(body) }),
  });
  const text = await answer.text();
  if (!answer.ok) throw new Error(`${method} ${url}: ${answer.status} ${text}`);
  return JSON.parse(text === '' ? '{}' : text).data;
}

/** A login that the release creates on this server. */
async function loginAt(
  { username, password }: Login,
  connection: { readonly plugin_name: string; readonly [setting: string]: unknown },
  creation_statements: readonly string[],
): Promise<Login> {
  await using node = await startDevelopmentNode(['dist/cli/main.js'], temporaryFolder());
  const api = `http://${node.address}/v1`;
  const name = connection.plugin_name;
  const given = { username, password, allowed_roles: '*', ...connection };
  await ask(`${api}/sys/mounts/database`, 'POST', { type: 'database' });
  await ask(`${api}/database/config/${name}`, 'POST', given);
  await ask(`${api}/database/roles/${name}`, 'POST', { db_name: name, creation_statements });
  return await ask(`${api}/database/creds/${name}`, 'GET');
}

it.runIf(hasPostgres)('the release makes a login for PostgreSQL', async () => {
  await using server = await startPostgres();
  const login = await loginAt(
    server,
    {
      plugin_name: 'postgresql-database-plugin',
      connection_url: `postgresql://{{username}}:{{password}}@127.0.0.1:${server.port}/postgres`,
    },
    [`CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`],
  );
  expect(await server.queryAs(login, 'SELECT 1 AS one')).toEqual([{ one: 1 }]);
});

it.runIf(hasMariadb)('the release makes a login for MariaDB', async () => {
  await using server = await startMariadb();
  const login = await loginAt(
    server,
    {
      plugin_name: 'mysql-database-plugin',
      connection_url: `{{username}}:{{password}}@tcp(127.0.0.1:${server.port})/`,
    },
    ["CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'"],
  );
  expect(await server.queryAs(login, 'SELECT 1 AS one')).toEqual([{ one: 1 }]);
});

it.runIf(hasRedis)('the release makes a login for Redis', async () => {
  await using server = await startRedis();
  const login = await loginAt(
    server,
    { plugin_name: 'redis-database-plugin', host: '127.0.0.1', port: server.port },
    ['["~*", "+@read"]'],
  );
  expect(await server.sendAs(login, 'GET', 'a')).toBeNull();
});
