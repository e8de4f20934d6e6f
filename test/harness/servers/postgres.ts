import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import pg from 'pg';
import { freePort } from '../free-port.ts';
import { requirement } from '../requirements.ts';
import { systemFile } from '../system-files.ts';
import type { TestIdentity } from '../tls.ts';
import { ended, ServerFolder, untilAnswering } from './own-server.ts';

const VERSIONS = systemFile('/usr/lib/postgresql');
const [newest = ''] = existsSync(VERSIONS)
  ? readdirSync(VERSIONS).sort((a, b) => Number(b) - Number(a))
  : [];
/** To test another release, set this to its folder of programs. */
const programs = process.env['STRONGROOM_TEST_POSTGRES'] ?? `${VERSIONS}/${newest}/bin`;
const bin = (name: string) => `${programs}/${name}`;

export const hasPostgres = requirement(
  'PostgreSQL',
  existsSync(bin('initdb')),
  'install postgresql',
);

type Login = { readonly username: string; readonly password: string };
type Rows = readonly Record<string, unknown>[];

export interface PostgresSession extends AsyncDisposable {
  query(text: string, values?: readonly unknown[]): Promise<Rows>;
}

export interface Postgres extends AsyncDisposable {
  readonly port: number;
  readonly username: string;
  readonly password: string;
  /** Runs a query as the administrator. */
  query(text: string, values?: readonly unknown[]): Promise<Rows>;
  /** Runs one query with another login; rejects if it is refused. */
  queryAs(login: Login, text: string, database?: string): Promise<Rows>;
  /** A session that stays open. */
  open(login: Login): Promise<PostgresSession>;
  /** Stops it like a crash. */
  kill(): Promise<void>;
  /** Starts it again with the same data and port. */
  start(): Promise<void>;
}

/**
 * A real PostgreSQL server on loopback, which is deleted at the end of its scope.
 * @param method how it checks passwords.
 * @param identity its certificate. Clients may use TLS, but don't have to.
 * @param rules lines of pg_hba.conf, which come before those that allow every login.
 */
export async function startPostgres(
  settings: readonly string[] = [],
  method: 'scram-sha-256' | 'password' | 'trust' = 'scram-sha-256',
  identity?: TestIdentity,
  rules: readonly string[] = [],
): Promise<Postgres> {
  const folder = new ServerFolder('postgres');
  const [username, password] = ['vaultroot', 'first-root-password'];
  const port = await freePort();
  writeFileSync(folder.file('password'), password);
  const files = identity && folder.writeIdentity(identity);
  folder.give();
  folder.run(bin('initdb'), [
    '-D',
    folder.file('data'),
    '-U',
    username,
    `--pwfile=${folder.file('password')}`,
    '-A',
    method,
    '--no-sync',
    '--no-locale',
    '-E',
    'UTF8',
  ]);
  const hba = folder.file('data/pg_hba.conf');
  writeFileSync(hba, [...rules, readFileSync(hba, 'utf8')].join('\n'));
  const local = ['listen_addresses=127.0.0.1', 'fsync=off', 'max_connections=60'];
  if (files !== undefined)
    local.push('ssl=on', `ssl_cert_file=${files.certificate}`, `ssl_key_file=${files.privateKey}`);
  const args = [
    '-D',
    folder.file('data'),
    '-p',
    String(port),
    '-k',
    folder.path,
    ...local.concat(settings).flatMap((one) => ['-c', one]),
  ];
  let child = folder.spawn(bin('postgres'), args);
  const open = async (login: Login, database = 'postgres') => {
    const client = new pg.Client({
      host: '127.0.0.1',
      port,
      user: login.username,
      password: login.password,
      database,
    });
    client.on('error', () => {});
    await client.connect();
    return {
      async query(text: string, values?: readonly unknown[]): Promise<Rows> {
        const answer = await (values === undefined
          ? client.query(text)
          : client.query(text, [...values]));
        return (Array.isArray(answer) ? answer.at(-1) : answer)?.rows ?? [];
      },
      [Symbol.asyncDispose]: () => client.end(),
    };
  };
  const ask = async (
    login: Login,
    text: string,
    values?: readonly unknown[],
    database?: string,
  ) => {
    await using session = await open(login, database);
    return await session.query(text, values);
  };
  let root = { username, password };
  const query: Postgres['query'] = (text, values) => ask(root, text, values);
  await untilAnswering(child, () => query('SELECT 1'));
  // The tests have their own administrator, because the vault changes the password of its login.
  await query("CREATE ROLE tester SUPERUSER LOGIN PASSWORD 'tester'");
  root = { username: 'tester', password: 'tester' };
  return {
    port,
    username,
    password,
    query,
    queryAs: (login, text, database) => ask(login, text, undefined, database),
    open: (login) => open(login),
    async kill() {
      await ended(child, 'SIGQUIT');
    },
    async start() {
      child = folder.spawn(bin('postgres'), args);
      await untilAnswering(child, () => query('SELECT 1'));
    },
    async [Symbol.asyncDispose]() {
      await ended(child, 'SIGINT');
      folder[Symbol.dispose]();
    },
  };
}
