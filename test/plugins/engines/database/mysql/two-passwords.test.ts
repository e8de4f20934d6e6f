import { once } from 'node:events';
import type { AddressInfo, Server } from 'node:net';
import { createServer } from 'mysql2';
import { expect, it } from 'vitest';
import { anywhere } from '../../../../../src/outbound/reach/index.ts';
import type { Details } from '../../../../../src/plugins/engines/database/connection-fields.ts';
import { mysql } from '../../../../../src/plugins/engines/database/mysql/mysql.ts';

/**
 * Simulates a release of MySQL, which Debian doesn't have, and records its statements.
 * @param unknown statements that it doesn't understand.
 */
async function startTalker(version: string, unknown = /^$/) {
  const told: string[] = [];
  const server = createServer((connection) => {
    // The sequence numbers start again with each query.
    const countAnew = () =>
      (connection as unknown as { _resetSequenceId(): void })._resetSequenceId();
    connection.serverHandshake({
      protocolVersion: 10,
      serverVersion: version,
      connectionId: 1,
      statusFlags: 2,
      characterSet: 45,
      // All features except TLS.
      capabilityFlags: 0xffffff - 0x800,
      authCallback(_: unknown, admit: (error: null) => void) {
        admit(null);
        setImmediate(countAnew);
      },
    });
    connection.on('error', () => {});
    const answer = (write: () => void) => {
      write();
      countAnew();
    };
    const done = () => answer(() => connection.writeOk());
    // The driver's server code treats SET as the first half of a prepared statement.
    connection.on('stmt_prepare', done);
    connection.on('packet', (_: unknown, isKnown: boolean) => {
      if (!isKnown) done();
    });
    connection.on('query', (text: string) => {
      if (text.startsWith('ALTER')) told.push(text);
      if (unknown.test(text))
        return answer(() => connection.writeError({ code: 1064, message: 'syntax error' }));
      if (!text.startsWith('SELECT')) return done();
      const column = { catalog: 'def', schema: '', table: '', orgTable: '', orgName: '' };
      const form = { characterSet: 33, columnLength: 384, columnType: 253, flags: 0, decimals: 0 };
      const columns = [{ ...column, ...form, name: 'version' }];
      const value = text.includes('character_set') ? 'utf8mb4' : version;
      return answer(() => connection.writeTextResult([{ version: value }], columns));
    });
  });
  const tcp = (server as unknown as { readonly _server: Server })._server;
  await once(tcp.listen(0, '127.0.0.1'), 'listening');
  return {
    told,
    port: (tcp.address() as AddressInfo).port,
    [Symbol.dispose]: () => void tcp.close(),
  };
}

const TRIED = "ALTER USER IF EXISTS 'strongroom-tries'@'192.0.2.0' DISCARD OLD PASSWORD";
const ONE = [
  "ALTER USER 'app'@'%' IDENTIFIED BY 'new'",
  "ALTER USER 'app'@'%' IDENTIFIED BY 'new'",
];

it.each([
  [
    '8.0.36',
    /^$/,
    [
      TRIED,
      "ALTER USER 'app'@'%' IDENTIFIED BY 'new' RETAIN CURRENT PASSWORD",
      "ALTER USER 'app'@'%' DISCARD OLD PASSWORD",
      "ALTER USER 'app'@'%' IDENTIFIED BY 'new'",
      "ALTER USER 'app'@'%' DISCARD OLD PASSWORD",
    ],
  ],
  ['5.7.44', /^$/, ONE],
  // Some services speak MySQL's protocol and only claim to be MySQL.
  ['8.0.31', /OLD PASSWORD|CURRENT PASSWORD/, [TRIED, ...ONE]],
])(
  "MySQL %s keeps the applications' password valid as long as it can",
  async (version, unknown, expected) => {
    using server = await startTalker(version, unknown);
    const connectionUrl = `{{username}}:{{password}}@tcp(127.0.0.1:${server.port})/?tls=false`;
    const empty = { tlsCa: '', tlsCertificateKey: '', tlsServerName: '' };
    await using database = await mysql.open({
      reach: anywhere,
      name: 'shop',
      details: { ...empty, connectionUrl } as Details,
      login: { username: 'vault', password: 'any' },
    });
    const [former, current] = ['old', 'new'].map((password) => ({ username: 'app', password }));
    if (former === undefined || current === undefined) throw new Error('There are two');
    const signal = AbortSignal.timeout(120_000);
    await database.setPassword(current, signal, { statements: [], former });
    await database.dropPassword?.(former, current, signal);
    await database.setPassword(current, signal, { statements: [] });
    expect(server.told).toEqual(expected);
  },
);
