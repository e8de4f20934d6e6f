import { existsSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { signChallenge } from '../../../src/plugins/engines/database/mysql/ed25519-login.ts';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

const SERVER = systemFile('/usr/sbin/mariadbd');
const INSTALLER = systemFile('/usr/bin/mariadb-install-db');
const BASE = dirname(dirname(SERVER));

export const hasMariadb = requirement(
  'MariaDB',
  existsSync(SERVER) && existsSync(INSTALLER),
  'install mariadb-server',
);

type Login = { readonly username: string; readonly password: string };
type Rows = readonly Record<string, unknown>[];

export interface MariadbSession extends AsyncDisposable {
  query(text: string): Promise<Rows>;
}

export interface Mariadb extends AsyncDisposable {
  readonly port: number;
  readonly username: string;
  readonly password: string;
  /** Runs a query as the administrator. */
  query(text: string, values?: readonly unknown[]): Promise<Rows>;
  /** Runs one query with another login; rejects if it is refused. */
  queryAs(login: Login, text: string): Promise<Rows>;
  /** A session that stays open. */
  open(login: Login): Promise<MariadbSession>;
  /** Stops it like a crash. */
  kill(): Promise<void>;
  /** Starts it again with the same data and port. Changed settings override the first ones. */
  start(changed?: readonly string[]): Promise<void>;
}

/**
 * A real MariaDB server on loopback, which is deleted at the end of its scope.
 * @param settings such as `--sql-mode=ANSI_QUOTES`.
 */
export async function startMariadb(
  settings: readonly string[] = [],
  identity?: TestIdentity,
): Promise<Mariadb> {
  const folder = new ServerFolder('mariadb');
  const [username, password] = ['vaultroot', 'first-root-password'];
  const port = await freePort();
  // One statement per line. The tests have their own administrator, because the vault changes the password of
  // its login.
  const boot = [
    "DELETE FROM mysql.global_priv WHERE User='';",
    'FLUSH PRIVILEGES;',
    ...[`${username} IDENTIFIED BY '${password}'`, "tester IDENTIFIED BY 'tester'"].flatMap(
      (one) => [
        `CREATE USER IF NOT EXISTS ${one};`,
        `GRANT ALL ON *.* TO ${one.split(' ')[0]} WITH GRANT OPTION;`,
      ],
    ),
  ];
  writeFileSync(folder.file('boot.sql'), boot.join('\n'));
  const files = identity && folder.writeIdentity(identity);
  folder.give();
  folder.run(INSTALLER, [
    '--no-defaults',
    `--basedir=${BASE}`,
    `--datadir=${folder.file('data')}`,
    '--skip-test-db',
    '--auth-root-authentication-method=normal',
  ]);
  const args = [
    '--no-defaults',
    `--basedir=${BASE}`,
    `--datadir=${folder.file('data')}`,
    `--socket=${folder.file('s')}`,
    `--pid-file=${folder.file('pid')}`,
    '--bind-address=127.0.0.1',
    `--port=${port}`,
    `--init-file=${folder.file('boot.sql')}`,
    '--innodb-buffer-pool-size=16M',
    '--skip-name-resolve',
    `--log-error=${folder.file('log')}`,
    ...(files === undefined
      ? []
      : [
          `--ssl-ca=${files.ca}`,
          `--ssl-cert=${files.certificate}`,
          `--ssl-key=${files.privateKey}`,
        ]),
    ...settings,
  ];
  let child = folder.spawn(SERVER, args);
  const open = async (login: Login) => {
    const connection = await createConnection({
      host: '127.0.0.1',
      port,
      user: login.username,
      password: login.password,
      authPlugins: {
        client_ed25519: () => (challenge: Buffer) => signChallenge(login.password, challenge),
      },
    });
    connection.on('error', () => {});
    return {
      async query(text: string, values: readonly unknown[] = []) {
        const [rows] = await connection.query(text, [...values]);
        return Array.isArray(rows) ? (rows as Rows) : [];
      },
      async [Symbol.asyncDispose]() {
        connection.destroy();
      },
    };
  };
  const ask = async (login: Login, text: string, values: readonly unknown[] = []) => {
    await using session = await open(login);
    return await session.query(text, values);
  };
  const query: Mariadb['query'] = (text, values) =>
    ask({ username: 'tester', password: 'tester' }, text, values);
  await untilAnswering(child, () => query('SELECT 1'));
  return {
    port,
    username,
    password,
    query,
    queryAs: ask,
    open,
    async kill() {
      await ended(child, 'SIGKILL');
    },
    async start(changed = []) {
      child = folder.spawn(SERVER, [...args, ...changed]);
      await untilAnswering(child, () => query('SELECT 1'));
    },
    async [Symbol.asyncDispose]() {
      await ended(child, 'SIGKILL');
      folder[Symbol.dispose]();
    },
  };
}
