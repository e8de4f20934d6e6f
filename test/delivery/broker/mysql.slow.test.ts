import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { proofOf } from '../../../src/delivery/broker/databases/mysql-login.ts';
import type { BrokeredService } from '../../../src/formats/broker-rules/index.ts';
import { splitAddress } from '../../../src/lib/index.ts';
import { hasMariadb, type Mariadb, startMariadb } from '../../harness/servers/mariadb.ts';
import { temporaryFolder } from '../../harness/temporary-folder.ts';
import { type TestIdentity, testIdentity } from '../../harness/tls.ts';
import { type BrokeredDatabase, startDatabase } from './harness/start-database.ts';

const run = promisify(execFile);
const password = 'real-Passw0rd/ü';

it('a login with caching_sha2_password proves the password to a server that only has its double hash', () => {
  const nonce = Buffer.from('12345678901234567890');
  const sha256 = (...parts: Uint8Array[]) =>
    createHash('sha256').update(Buffer.concat(parts)).digest();
  const stored = sha256(sha256(Buffer.from(password)));
  const proof = proofOf('caching_sha2_password', password, nonce) ?? Buffer.alloc(0);
  const salted = sha256(stored, nonce);
  const once = Buffer.from(proof.map((byte, at) => byte ^ (salted[at] ?? 0)));
  expect(sha256(once)).toEqual(stored);
});

describe.runIf(hasMariadb)('a MariaDB behind the broker', () => {
  let identity: TestIdentity;
  let db: Mariadb;
  beforeAll(async () => {
    identity = await testIdentity(['db.test:1']);
    db = await startMariadb([], identity);
    for (const statement of [
      'CREATE DATABASE shop',
      'CREATE TABLE shop.items (name text)',
      "INSERT INTO shop.items VALUES ('first')",
      `CREATE USER app IDENTIFIED BY '${password}'`,
      'GRANT ALL ON shop.* TO app',
      `CREATE USER reader IDENTIFIED BY '${password}'`,
      'GRANT SELECT, SHOW VIEW ON shop.* TO reader',
      `CREATE USER sneaky IDENTIFIED BY '${password}'`,
      'GRANT SELECT ON shop.* TO sneaky',
      'CREATE ROLE writers',
      'GRANT INSERT ON shop.* TO writers',
      'GRANT writers TO sneaky',
    ])
      await db.query(statement);
  });
  afterAll(() => db[Symbol.asyncDispose]());

  function open(
    username: string,
    more: Partial<BrokeredService> = {},
    { address, secret = password }: { address?: string; secret?: string } = {},
  ): Promise<BrokeredDatabase> {
    const database = { port: db.port, database: 'shop', caCert: identity.ca, ...more };
    return startDatabase('mysql', database, { username, password: secret }, address);
  }

  async function clientOf(address: string): Promise<Connection & AsyncDisposable> {
    const client = await createConnection({ ...splitAddress(address), user: 'anybody' });
    client.on('error', () => {});
    return Object.assign(client, { [Symbol.asyncDispose]: async () => client.destroy() });
  }

  it('logs the command-line client in without a password', async () => {
    const socket = `${temporaryFolder()}/db.sock`;
    await using broker = await open('app', {}, { address: socket });
    const query = "SELECT user(), database(), name FROM items; SHOW STATUS LIKE 'Ssl_version'";
    const { stdout } = await run(
      'mariadb',
      ['--no-defaults', `--socket=${socket}`, '-uanybody', '-BNe', query],
      { env: { PATH: process.env['PATH'] } },
    );
    expect(stdout).toMatch(/^app@\S+\tshop\tfirst\nSsl_version\tTLSv1\.[23]\n$/);
    expect(broker.access.used).toEqual([
      { service: 'db', method: 'CONNECT', host: `db.test:${db.port}`, path: '/shop' },
    ]);
    expect(broker.access.answers).toEqual([200]);
  });

  it('runs prepared statements', async () => {
    await using broker = await open('app');
    await using client = await clientOf(broker.port);
    const [rows] = await client.execute('SELECT name FROM items WHERE name = ?', ['first']);
    expect(rows).toEqual([{ name: 'first' }]);
  });

  it('reports a password that the database refuses', async () => {
    await using broker = await open('app', {}, { secret: 'wrong' });
    await expect(clientOf(broker.port)).rejects.toThrow(
      /The database rejected the service's login: Access denied for user 'app'/,
    );
    expect(broker.access.answers).toEqual([401]);
  });

  it('is only reached if its certificate is from the CA of the service', async () => {
    const other = await testIdentity(['db.test:1']);
    await using broker = await open('app', { caCert: other.ca });
    await expect(clientOf(broker.port)).rejects.toThrow(
      /its certificate is not issued by a trusted CA/,
    );
  });

  it('is read-only for a login that can only read', async () => {
    await using broker = await open('reader', { readOnly: true });
    await using client = await clientOf(broker.port);
    expect((await client.query('SELECT name FROM items'))[0]).toEqual([{ name: 'first' }]);
    await expect(client.query("INSERT INTO items VALUES ('x')")).rejects.toThrow('denied');
  });

  it.each([
    ['app', 'GRANT ALL PRIVILEGES ON `shop`.*'],
    ['sneaky', 'GRANT `writers`'],
  ])('is closed to the login "%s" if the service is read-only', async (username, grant) => {
    await using broker = await open(username, { readOnly: true });
    await expect(clientOf(broker.port)).rejects.toThrow(`but its login is not: ${grant}`);
  });
});
