import pg from 'pg';
import {
  readLocalPostgres,
  removeLocalPostgres,
  startLocalPostgres,
  stopLocalPostgres,
} from '../../../src/cli/local-cluster/index.ts';
import type { HealPlan } from '../../heal/heal-plan.ts';
import type { DatabaseControl, DatabaseLogin } from '../fault-controls.ts';
import { isSilentThrough } from './system-signs.ts';
import { TcpProxy } from './tcp-proxy.ts';

const INVALID_PASSWORD = '28P01';
const OBSERVER = { username: 'observer', password: 'observer' } as const;

/** A PostgreSQL server that runs next to the nodes. The vault creates its logins. */
export class ChaosDatabase implements DatabaseControl, AsyncDisposable {
  readonly #proxy: TcpProxy;
  /** The port for connections that bypass the proxy. */
  readonly #ownPort: number;
  readonly admin: DatabaseLogin;
  readonly #folder: string;
  readonly #healPlan: HealPlan;

  /** @param folder the cluster's folder, which contains the database and is deleted with it. */
  static async start(folder: string, healPlan: HealPlan): Promise<ChaosDatabase> {
    const { postgres, first } = await startLocalPostgres(folder, () => {});
    healPlan.add({
      id: 'database-folder',
      what: `remove ${postgres.folder}`,
      kind: 'remove-folder',
      folder: postgres.folder,
    });
    healPlan.add({
      id: 'database',
      what: 'end its database',
      kind: 'end-processes',
      folder: postgres.folder,
    });
    if (first === undefined) throw new Error('The database is of another run');
    const proxy = await TcpProxy.listen({ port: postgres.port });
    const database = new ChaosDatabase(folder, { proxy, port: postgres.port }, first, healPlan);
    // Observers need a separate login, because the vault changes the password of its own.
    await database.query(
      `CREATE ROLE ${OBSERVER.username} SUPERUSER LOGIN PASSWORD '${OBSERVER.password}'`,
      [],
      first,
    );
    return database;
  }

  private constructor(
    folder: string,
    { proxy, port }: { readonly proxy: TcpProxy; readonly port: number },
    admin: DatabaseLogin,
    healPlan: HealPlan,
  ) {
    this.#folder = folder;
    this.#healPlan = healPlan;
    this.#proxy = proxy;
    this.#ownPort = port;
    this.admin = admin;
  }

  get port(): number {
    return this.#proxy.port;
  }

  async query(
    text: string,
    values: readonly unknown[] = [],
    login: DatabaseLogin = OBSERVER,
  ): Promise<readonly Readonly<Record<string, unknown>>[]> {
    const client = new pg.Client({
      host: '127.0.0.1',
      port: this.#ownPort,
      database: 'shop',
      user: login.username,
      password: login.password,
      connectionTimeoutMillis: 3_000,
      query_timeout: 3_000,
    });
    client.on('error', () => {});
    try {
      await client.connect();
      return (await client.query(text, [...values])).rows as Record<string, unknown>[];
    } finally {
      client.end().catch(() => {});
    }
  }

  isDown(): Promise<boolean> {
    return this.#failsWith('ECONNREFUSED', OBSERVER);
  }

  isCutOff(): Promise<boolean> {
    return isSilentThrough(this.port, this.#ownPort);
  }

  async accepts(login: DatabaseLogin): Promise<boolean> {
    return !(await this.#failsWith(INVALID_PASSWORD, login));
  }

  /** @throws any other error of a query. */
  async #failsWith(code: string, login: DatabaseLogin): Promise<boolean> {
    try {
      await this.query('SELECT 1', [], login);
      return false;
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === code) return true;
      throw error;
    }
  }

  async kill(): Promise<void> {
    await stopLocalPostgres(this.#folder, 'immediate');
  }

  async start(): Promise<void> {
    await startLocalPostgres(this.#folder, () => {});
  }

  cutOff(): Promise<void> {
    this.#proxy.set({ kind: 'stall' });
    return Promise.resolve();
  }

  /** Discards the traffic that was held back, as after a long outage. */
  connect(): Promise<void> {
    if (this.#proxy.state('forth').kind !== 'pass') {
      this.#proxy.resetConnections();
      this.#proxy.set({ kind: 'pass' });
    }
    return Promise.resolve();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#proxy[Symbol.asyncDispose]();
    if (readLocalPostgres(this.#folder) !== undefined) await removeLocalPostgres(this.#folder);
    this.#healPlan.remove('database');
    this.#healPlan.remove('database-folder');
  }
}
