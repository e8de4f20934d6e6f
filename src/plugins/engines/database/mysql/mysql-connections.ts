import { connect, type Socket } from 'node:net';
import type {
  Connection,
  ConnectionOptions,
  Pool,
  PoolConnection,
  SslOptions,
} from 'mysql2/promise';
import { type Reach, Semaphore } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { firstWorking } from '../addresses.ts';
import { busy } from '../busy.ts';
import { NO_IDLE } from '../connection-fields.ts';
import type { DatabaseSettings } from '../database-kind.ts';
import { PrimaryPool } from '../primary-pool.ts';
import { type MysqlAddress, type MysqlHost, readAddress } from './address.ts';
import { signChallenge } from './ed25519-login.ts';
import { failureOf, hasNumber, numberOf, READ_ONLY } from './failures.ts';

const CONNECT_MS = 5_000;
/** How long the server lets a statement wait for locks on the grant tables, such as those that a backup holds. */
const LOCK_SECONDS = 15;
const OPEN_MAX = 4;
const IDLE_MS = 60_000;
const STILL_THERE_MS = 2_000;

/** Matches statements that only affect their session. */
const SESSION_ONLY = /^(?:USE\s|PREPARE\s|SET\s+@\w)/i;
/** The pooled connections that were used before, and so have to be tested before their next use. */
const used = new WeakSet<object>();

export type Row = Readonly<Record<string, unknown>>;

/** Connections to one MySQL or MariaDB server or cluster. Uses the first address that accepts writes. */
export class MysqlConnections implements AsyncDisposable {
  readonly #settings: DatabaseSettings;
  readonly #address: MysqlAddress;
  readonly #semaphore: Semaphore;
  /** The servers, with the one in use first. A new password is tested there, because replicas may get it later. */
  #hosts: readonly MysqlHost[];
  readonly #pool = new PrimaryPool(() => this.#open());

  constructor(settings: DatabaseSettings, more: Partial<MysqlAddress> = {}) {
    this.#settings = settings;
    const most = settings.details.maxOpenConnections || OPEN_MAX;
    this.#semaphore = new Semaphore(most, () => busy(settings.name, most));
    const { connectionUrl, tlsCa, tlsCertificateKey } = settings.details;
    const address = readAddress(connectionUrl, tlsCa !== '' || tlsCertificateKey !== '');
    this.#address = { ...address, ...more };
    this.#hosts = address.hosts;
  }

  /** Connections to the same server with another login, which may have no right to the database of the address. */
  as(login: Login): MysqlConnections {
    return new MysqlConnections({ ...this.#settings, login }, { database: '' });
  }

  /** Runs one statement. @returns its rows. @throws StrongroomError */
  async query(
    what: string,
    text: string,
    signal: AbortSignal,
    values: readonly unknown[] = [],
  ): Promise<readonly Row[]> {
    return await this.#using(what, signal, async (connection) => {
      const [rows] = await connection.query(text, [...values]);
      return Array.isArray(rows) ? (rows as Row[]) : [];
    });
  }

  /**
   * Runs statements one by one in the same session, so that later ones can use the variables of earlier ones.
   * @throws StrongroomError for the first that fails. The earlier ones stay in effect, because most commit by
   * themselves.
   */
  async run(
    what: string,
    statements: readonly string[],
    signal: AbortSignal,
    onDone?: () => void,
  ): Promise<void> {
    let hasEffect = false;
    const runAll = async (connection: PoolConnection) => {
      for (const text of statements) {
        // Without a list of values, the driver leaves each "?" as it is.
        await connection.query(text);
        hasEffect ||= !SESSION_ONLY.test(text);
        onDone?.();
      }
      // A switchover may have happened meanwhile.
      await requireWritable(connection);
    };
    await this.#using(what, signal, runAll, () => !hasEffect);
  }

  /** Ids of the other sessions of an account, as far as the server shows them to this one. */
  async sessionsOf(
    what: string,
    username: string,
    signal: AbortSignal,
  ): Promise<readonly number[]> {
    return await this.#using(what, signal, async (connection) => {
      const [rows] = await connection.query('SHOW PROCESSLIST');
      const sessions = (Array.isArray(rows) ? (rows as Row[]) : []).filter(
        ({ User, Id }) => User === username && Id !== connection.threadId,
      );
      return sessions.map(({ Id }) => Number(Id));
    });
  }

  /** Logs in once. @returns the server's error number if it refuses. @throws StrongroomError if it does not answer. */
  async tryLogin(login: Login): Promise<number | undefined> {
    try {
      // Logs in without a database, because an account may have no right to any.
      await firstWorking(this.#hosts, isLoginRejected, (host) => this.#probe(host, login, ''));
      return undefined;
    } catch (error) {
      const failure = failureOf(this.#at('Cannot test the credentials'), error);
      if (failure.code !== 'account.refused') throw failure;
      return numberOf(error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
  }

  #at(what: string): string {
    return `${what} at database ${JSON.stringify(this.#settings.name)}`;
  }

  /** Runs work with a pooled connection. @throws StrongroomError `request.overloaded` if none is free in time. */
  #using<T>(
    what: string,
    signal: AbortSignal,
    work: (connection: PoolConnection) => Promise<T>,
    isRepeatable?: () => boolean,
  ): Promise<T> {
    const attempt = (pool: Pool, leave: () => void) => this.#use(pool, leave, signal, work);
    return this.#semaphore.use(signal, () =>
      this.#pool.use(attempt, isRepeatable).catch((error: unknown) => {
        throw failureOf(this.#at(what), error);
      }),
    );
  }

  async #use<T>(
    pool: Pool,
    leave: () => void,
    signal: AbortSignal,
    work: (connection: PoolConnection) => Promise<T>,
  ): Promise<T> {
    let connection: PoolConnection | undefined;
    // A cancelled request closes its connection, which is still busy.
    const stop = () => connection?.destroy();
    signal.addEventListener('abort', stop, { once: true });
    try {
      signal.throwIfAborted();
      connection = await this.#ready(pool, signal);
      await requireWritable(connection);
      const result = await work(connection);
      connection.release();
      return result;
    } catch (error) {
      const failure = failureOf('', error);
      // A connection stays usable after a refusal.
      if (failure.code === 'account.refused') connection?.release();
      else connection?.destroy();
      const isGone =
        connection === undefined && !signal.aborted && failure.code !== 'account.refused';
      if (hasNumber(failure, READ_ONLY) || (isGone && this.#hosts.length > 1)) leave();
      throw error;
    } finally {
      signal.removeEventListener('abort', stop);
    }
  }

  /** Takes a connection from the pool, and tests a used one, because a server or firewall may have closed it. */
  async #ready(pool: Pool, signal: AbortSignal): Promise<PoolConnection> {
    for (;;) {
      signal.throwIfAborted();
      const connection = await pool.getConnection();
      const isReused = used.has(connection.connection);
      used.add(connection.connection);
      try {
        await connection.query({ sql: this.#prelude(), timeout: STILL_THERE_MS });
        return connection;
      } catch (error) {
        connection.destroy();
        if (!isReused || failureOf('', error).code === 'account.refused') throw error;
      }
    }
  }

  /** The statement that begins each session. It makes backslashes escape, regardless of the server's settings. */
  #prelude(): string {
    const variables = Object.entries(this.#address.session).map(
      ([name, value]) => `${name}=${value}`,
    );
    return `SET SESSION ${[
      ...variables,
      `lock_wait_timeout=${LOCK_SECONDS}`,
      "sql_mode=REPLACE(@@SESSION.sql_mode,'NO_BACKSLASH_ESCAPES','')",
    ].join(', ')}`;
  }

  async #open(): Promise<Pool> {
    const { default: driver } = await import('mysql2/promise');
    const { login, details } = this.#settings;
    const { options, inUse } = await firstWorking(this.#hosts, isLoginRejected, async (host) => ({
      options: await this.#probe(host, login, this.#address.database, requireWritable),
      inUse: host,
    }));
    this.#hosts = [inUse, ...this.#address.hosts.filter((host) => host !== inUse)];
    const most = details.maxOpenConnections || OPEN_MAX;
    const pool = driver.createPool({
      ...options,
      connectionLimit: most,
      maxIdle:
        details.maxIdleConnections === NO_IDLE
          ? 0
          : Math.min(details.maxIdleConnections || most, most),
      idleTimeout: Math.min(details.maxConnectionLifetimeMs || IDLE_MS, IDLE_MS),
      // Variables that a role's statements have set must not affect the next session.
      resetOnRelease: true,
    });
    return pool;
  }

  /** Logs in and out again. @returns the options that worked. @throws the driver's error. */
  async #probe(
    host: MysqlHost,
    login: Login,
    database: string,
    check?: (connection: Connection) => Promise<void>,
  ): Promise<ConnectionOptions> {
    const { default: driver } = await import('mysql2/promise');
    const enter = async (ssl: SslOptions | undefined) => {
      const options = this.#options(host, login, ssl, database);
      const connection = await driver.createConnection(options);
      try {
        await check?.(connection);
      } finally {
        connection.end().catch(() => {});
      }
      return options;
    };
    try {
      return await enter(this.#tls());
    } catch (error) {
      // The server doesn't support TLS, and the connection doesn't require it.
      const { code } = error as { readonly code?: unknown };
      const isOptional = this.#address.tls === 'preferred' && this.#settings.details.tlsCa === '';
      if (code !== 'HANDSHAKE_NO_SSL_SUPPORT' || !isOptional) throw error;
      return await enter(undefined);
    }
  }

  #options(
    target: MysqlHost,
    { username, password }: Login,
    ssl: SslOptions | undefined,
    database: string,
  ): ConnectionOptions {
    const common = {
      user: username,
      password,
      ...(database === '' ? {} : { database }),
      authPlugins: {
        client_ed25519: () => (challenge: Buffer) => signChallenge(password, challenge),
      },
      connectTimeout: CONNECT_MS,
      charset: 'utf8mb4',
      multipleStatements: false,
      ...(ssl === undefined ? { allowPublicKeyRetrieval: true } : { ssl }),
    };
    const { reach } = this.#settings;
    if ('socketPath' in target) {
      // Every spelling leads to this machine: a relative path does, and Node takes a number for a local port.
      reach.to('/');
      return { ...common, socketPath: target.socketPath };
    }
    const { host, port } = target;
    const allowed = reach.to(host);
    const expected = this.#settings.details.tlsServerName || host;
    return {
      ...common,
      // The driver expects this name in the server's certificate.
      host: expected,
      port,
      stream: () => socketTo(allowed, port, expected),
    };
  }

  #tls(): SslOptions | undefined {
    const { tlsCa, tlsCertificateKey, tlsSkipVerify } = this.#settings.details;
    const hasCertificates = tlsCa !== '' || tlsCertificateKey !== '';
    const { tls } = this.#address;
    if (tls === 'false' && !hasCertificates) return undefined;
    const isVerified = !tlsSkipVerify && (hasCertificates || tls === 'true');
    return {
      rejectUnauthorized: isVerified,
      verifyIdentity: isVerified,
      ...(tlsCa === '' ? {} : { ca: tlsCa }),
      ...(tlsCertificateKey === '' ? {} : { cert: tlsCertificateKey, key: tlsCertificateKey }),
    };
  }
}

/**
 * Checks that a server is the primary. A replica may lack a recent login, and lets accounts with `CONNECTION_ADMIN` write
 * although the primary never learns of it. MySQL-compatible servers that don't support the query pass.
 * @throws the error that a read-only server sends for a write.
 */
async function requireWritable(connection: Connection): Promise<void> {
  // Both variables are read, because replicas of Amazon Aurora may only set `innodb_read_only`.
  const text = 'SELECT @@GLOBAL.read_only AS own, @@GLOBAL.innodb_read_only AS storage';
  const [rows] = await connection.query(text).catch((error: unknown) => {
    if (failureOf('', error).code !== 'account.refused') throw error;
    return [[]];
  });
  const [{ own = 0, storage = 0 } = {}] = rows as Row[];
  if ([own, storage].some((value) => !['0', 'OFF'].includes(String(value))))
    throw Object.assign(new Error('The database is a read-only standby'), {
      errno: READ_ONLY[0],
      sqlState: 'HY000',
    });
}

function socketTo(
  { host, lookup }: ReturnType<Reach['to']>,
  port: number,
  expected: string,
): Socket {
  const socket = connect({
    host,
    port,
    noDelay: true,
    keepAlive: true,
    lookup,
  });
  // The driver names no server for an IP address, and Node then checks the certificate against this field.
  return Object.assign(socket, { _host: expected });
}

function isLoginRejected(error: unknown): boolean {
  const refusal = failureOf('', error);
  return refusal.code === 'account.refused' && !hasNumber(refusal, READ_ONLY);
}
