import type pg from 'pg';
import type { StrongroomError } from '../../../../lib/index.ts';
import { Semaphore } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import { firstWorking } from '../addresses.ts';
import { busy } from '../busy.ts';
import { NO_IDLE } from '../connection-fields.ts';
import type { DatabaseSettings } from '../database-kind.ts';
import { PrimaryPool } from '../primary-pool.ts';
import { codeOf, failureOf, isRefusedByRules, READ_ONLY } from './failures.ts';
import { ClientOpener, type Target } from './open-client.ts';

const OPEN_MAX = 4;
const IDLE_MS = 60_000;
const STILL_THERE_MS = 2_000;

type Rows = readonly Readonly<Record<string, unknown>>[];
/** Runs one or more SQL statements in one transaction, and returns the rows of the last one. */
export type Query = (text: string, values?: readonly unknown[]) => Promise<Rows>;

/** Connections to one PostgreSQL server or cluster. Uses the first address that accepts writes. */
export class PostgresConnections implements AsyncDisposable {
  /** The error for a request that found no free connection in time. */
  readonly busy: () => StrongroomError;
  readonly #settings: DatabaseSettings;
  readonly #opener: ClientOpener;
  /** The connection's name in quotes, for error messages. */
  readonly #name: string;
  /** Limits concurrent queries. The driver's own queue would have the same timeout as a connection attempt. */
  readonly #semaphore: Semaphore;
  /** The servers, with the one in use first. A new password is tested there, because replicas may get it later. */
  #hosts: readonly Target[];
  readonly #pool = new PrimaryPool(() => this.#open());

  constructor(settings: DatabaseSettings) {
    this.#settings = settings;
    this.#name = JSON.stringify(settings.name);
    const most = settings.details.maxOpenConnections || OPEN_MAX;
    this.busy = () => busy(settings.name, most);
    this.#semaphore = new Semaphore(most, this.busy);
    this.#opener = new ClientOpener(settings);
    this.#hosts = this.#opener.address.hosts;
  }

  /**
   * Runs one query with a free connection.
   * @throws StrongroomError
   */
  query(
    what: string,
    text: string,
    signal: AbortSignal,
    values?: readonly unknown[],
  ): Promise<Rows> {
    return this.use(what, signal, (query) => query(text, values));
  }

  /**
   * Runs several queries with one connection, without a transaction around them. After a failover, `work` runs again
   * at the new primary, so it must be one transaction, or safe to repeat.
   * @throws StrongroomError `request.overloaded` if no connection is free in time, and the errors of the queries.
   */
  async use<T>(what: string, signal: AbortSignal, work: (query: Query) => Promise<T>): Promise<T> {
    const failure = (error: unknown) => failureOf(`${what} at database ${this.#name}`, error);
    const attempt = async (pool: pg.Pool, leave: () => void) => {
      const client = await readyClient(pool, signal).catch((error: unknown) => {
        const isGone = this.#hosts.length > 1 && !signal.aborted && !isLoginRejected(error);
        if (isGone || codeOf(error) === READ_ONLY) leave();
        throw error;
      });
      // A connection stays usable after a refusal, unless the server closed it.
      let isBroken = false;
      const query: Query = async (text, values) => {
        try {
          return await queried(client, text, signal, values);
        } catch (error) {
          const why = failure(error);
          isBroken = why.code !== 'account.refused';
          if (why.details['code'] === READ_ONLY) leave();
          throw why;
        }
      };
      try {
        return await work(query);
      } finally {
        client.release(isBroken);
      }
    };
    return await this.#semaphore.use(signal, () =>
      this.#pool.use(attempt).catch((error: unknown) => {
        throw failure(error);
      }),
    );
  }

  /** Runs a statement in another database of the server, with a new connection. */
  async queryIn(database: string, what: string, text: string, signal: AbortSignal): Promise<void> {
    try {
      const { client } = await firstWorking(this.#hosts, isLoginRejected, (host) =>
        this.#opener.open(host, this.#settings.login, database),
      );
      try {
        await aborting(client.query(text), signal);
      } finally {
        client.end().catch(() => {});
      }
    } catch (error) {
      throw failureOf(`${what} at database ${this.#name}`, error);
    }
  }

  /** Logs in once. @returns the server's error code if it refuses. @throws StrongroomError if it does not answer. */
  async tryLogin(login: Login): Promise<string | undefined> {
    try {
      const { client } = await firstWorking(this.#hosts, isLoginRejected, (host) =>
        this.#opener.open(host, login),
      );
      client.end().catch(() => {});
      return undefined;
    } catch (error) {
      const code = codeOf(error);
      if (code !== undefined && /^(?:28|3D|42)/.test(code)) return code;
      throw failureOf(`Cannot test the credentials at database ${this.#name}`, error);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pool[Symbol.asyncDispose]();
  }

  async #open(): Promise<pg.Pool> {
    const { default: driver } = await import('pg');
    const { login, details } = this.#settings;
    const { hosts } = this.#opener.address;
    // Each server has its own pg_hba.conf.
    const isForAll = (error: unknown) => isLoginRejected(error) && !isRefusedByRules(error);
    const { host, options } = await firstWorking(this.#hosts, isForAll, async (server) => {
      const opened = await this.#opener.open(server, login);
      try {
        if (hosts.length > 1) await requireWritable(opened.client);
      } finally {
        opened.client.end().catch(() => {});
      }
      return { host: server, options: opened.settings };
    });
    this.#hosts = [host, ...hosts.filter((candidate) => candidate !== host)];
    const most = details.maxOpenConnections || OPEN_MAX;
    const lifetimeMs = details.maxConnectionLifetimeMs;
    const pool = new driver.Pool({
      ...options,
      max: most,
      min: 0,
      ...(details.maxIdleConnections === NO_IDLE ? { maxUses: 1 } : {}),
      idleTimeoutMillis: IDLE_MS,
      maxLifetimeSeconds: Math.ceil(lifetimeMs / 1000),
      // An idle pool must not keep the process running.
      allowExitOnIdle: true,
    });
    // Errors of idle connections are ignored, because the pool replaces such a connection when it is needed.
    pool.on('error', () => {});
    // Every client gets an error listener, because an unhandled 'error' event would crash the node.
    pool.on('connect', (client) => client.on('error', () => {}));
    return pool;
  }
}

/**
 * Checks that a server is the primary. A standby may lack a recent login, whose revocation would then seem to be done.
 * PostgreSQL-compatible servers that don't support the query pass.
 * @throws the error that a read-only server sends for a write.
 */
async function requireWritable(client: pg.ClientBase, timeoutMs?: number): Promise<void> {
  const query = { text: 'SHOW transaction_read_only', query_timeout: timeoutMs };
  const { rows } = await client.query<Rows[number]>(query).catch((error: unknown) => {
    if (failureOf('', error).code !== 'account.refused') throw error;
    return { rows: [] };
  });
  if (rows[0]?.['transaction_read_only'] === 'on')
    throw Object.assign(new Error('The database is a read-only standby'), { code: READ_ONLY });
}

/** The pooled connections that were used before, which a server or firewall may have closed since. */
const used = new WeakSet<pg.PoolClient>();

/** Takes a working connection to the primary from the pool. */
async function readyClient(pool: pg.Pool, signal: AbortSignal): Promise<pg.PoolClient> {
  for (;;) {
    signal.throwIfAborted();
    const client = await pool.connect();
    const isReused = used.has(client);
    used.add(client);
    try {
      await aborting(requireWritable(client, isReused ? STILL_THERE_MS : undefined), signal);
      return client;
    } catch (error) {
      client.release(true);
      if (!isReused || codeOf(error) === READ_ONLY) throw error;
    }
  }
}

async function queried(
  client: pg.PoolClient,
  text: string,
  signal: AbortSignal,
  values?: readonly unknown[],
): Promise<Rows> {
  const response = await aborting(
    values === undefined ? client.query(text) : client.query(text, [...values]),
    signal,
  );
  const last = Array.isArray(response) ? response.at(-1) : response;
  return last?.rows ?? [];
}

async function aborting<T>(response: Promise<T>, signal: AbortSignal): Promise<T> {
  let stop: (() => void) | undefined;
  const aborted = new Promise<never>((_, reject) => {
    stop = () => reject(new Error('The request timed out'));
    signal.addEventListener('abort', stop, { once: true });
  });
  try {
    return await Promise.race([response, aborted]);
  } finally {
    if (stop !== undefined) signal.removeEventListener('abort', stop);
  }
}

function isLoginRejected(error: unknown): boolean {
  return /^(?:28|3D|42)/.test(codeOf(error) ?? '');
}
