import { Socket, type SocketConnectOpts } from 'node:net';
import type { ConnectionOptions } from 'node:tls';
import type pg from 'pg';
import type { Reach } from '../../../../lib/index.ts';
import type { Login } from '../../../account-rotation/index.ts';
import type { DatabaseSettings } from '../database-kind.ts';
import { type PostgresAddress, readAddress } from './address.ts';
import { codeOf, isRefusedByRules } from './failures.ts';

const CONNECT_MS = 5_000;
/** The server cancels a statement after this time, so that none continues after the vault has given up. */
const STATEMENT_MS = 15_000;
const PLUS = 'SCRAM-SHA-256-PLUS';

export type Target = PostgresAddress['hosts'][number];

/** Opens connections to one PostgreSQL server with the settings of its address and certificates. */
export class ClientOpener {
  readonly address: PostgresAddress;
  readonly #details: DatabaseSettings['details'];
  readonly #reach: DatabaseSettings['reach'];
  /** Whether `statement_timeout` may be sent when connecting. PgBouncer rejects connections with it. */
  #takesTimeout = true;

  constructor({ details, reach }: DatabaseSettings) {
    this.#details = details;
    this.#reach = reach;
    this.address = readAddress(details);
  }

  /** Connects to one server. Returns the client, and the options for a pool. @throws the driver's error. */
  async open(host: Target, login: Login, database?: string) {
    const { sslmode } = this.address;
    // PostgreSQL never offers TLS at a socket, and libpq ignores `sslmode` there.
    if (sslmode === 'disable' || host.host.startsWith('/'))
      return await this.#openBy(host, login, false, database);
    try {
      return await this.#openBy(host, login, this.#tls(), database);
    } catch (error) {
      // The driver has no error code for a server without TLS, so its message is matched.
      const hasNoTls = codeOf(error) === undefined && /does not support SSL/.test(String(error));
      // With a CA, an impostor must not get past the check by offering no TLS.
      const isOptional = ['prefer', 'allow'].includes(sslmode) && this.#details.tlsCa === '';
      if (isOptional && (hasNoTls || isRefusedByRules(error)))
        return await this.#openBy(host, login, false, database);
      if (!hasNoTls) throw error;
      throw Object.assign(new Error('It does not support TLS'), { code: 'NO_SSL_SUPPORT' });
    }
  }

  async #openBy(host: Target, login: Login, ssl: ConnectionOptions | false, database?: string) {
    const Client = await this.#driver();
    const options = () => ({
      ...this.#options(host, login, ssl),
      ...(database === undefined ? {} : { database }),
    });
    const open = async () => {
      const client = new Client(options());
      client.on('error', () => {});
      await client.connect();
      return { client, settings: { ...options(), Client } };
    };
    try {
      return await open();
    } catch (error) {
      const isRefusedSetting = codeOf(error) === '08P01' && /startup parameter/.test(String(error));
      if (!isRefusedSetting || !this.#takesTimeout) throw error;
      this.#takesTimeout = false;
      return await open();
    }
  }

  /** Loads the driver's client class, with the checks that it has no options for. */
  async #driver(): Promise<typeof pg.Client> {
    const { default: driver } = await import('pg');
    const { isBoundToTls } = this.address;
    const { isUnlimited } = this.#reach;
    return class extends driver.Client {
      constructor(options: pg.ClientConfig = {}) {
        super(options);
        if (!isUnlimited) dropEnvironment(this, options);
        if (isBoundToTls) requireChannelBinding(this.connection);
      }
    };
  }

  #options(
    { host, port }: Target,
    { username, password }: Login,
    ssl: ConnectionOptions | false,
  ): pg.ClientConfig {
    const { database, session, options, applicationName, isBoundToTls } = this.address;
    const all = Object.entries(session).map(
      ([name, value]) => `-c ${name}=${value.replace(/[\\ ]/g, '\\$&')}`,
    );
    if (options !== '') all.unshift(options);
    return {
      host,
      port,
      user: username,
      // The password is passed as a function, because for an empty one the driver would look in files of this machine.
      password: () => password,
      database,
      ssl,
      connectionTimeoutMillis: CONNECT_MS,
      ...(this.#takesTimeout ? { statement_timeout: STATEMENT_MS } : {}),
      application_name: applicationName,
      ...(all.length === 0 ? {} : { options: all.join(' ') }),
      ...(isBoundToTls ? { enableChannelBinding: true } : {}),
      // The driver would otherwise follow the node's `PGSSLNEGOTIATION`.
      ...(this.#reach.isUnlimited ? {} : { sslnegotiation: 'postgres' }),
      stream: socketTo(this.#reach.to(host)),
    };
  }

  #tls(): ConnectionOptions {
    const { sslmode } = this.address;
    const { tlsCa, tlsCertificate, privateKey } = this.#details;
    return {
      rejectUnauthorized: sslmode.startsWith('verify') || tlsCa !== '',
      ...(sslmode === 'verify-full' ? {} : { checkServerIdentity: () => undefined }),
      ...(tlsCa === '' ? {} : { ca: tlsCa }),
      ...(tlsCertificate === '' ? {} : { cert: tlsCertificate, key: privateKey }),
    };
  }
}

/** Makes sockets that only reach allowed addresses, because the driver has no option for name lookups. */
function socketTo({ host, lookup }: ReturnType<Reach['to']>): () => Socket {
  return () => {
    const socket = new Socket();
    if (host.startsWith('/')) return socket;
    const connect = socket.connect.bind(socket) as (options: SocketConnectOpts) => Socket;
    return Object.assign(socket, { connect: (port: number) => connect({ port, host, lookup }) });
  };
}

/** The driver fills empty options from the node's environment, such as `PGUSER`, and would send them to the server. */
function dropEnvironment(client: pg.Client, config: pg.ClientConfig): void {
  const { user = '', options, application_name } = config;
  const login = { user, database: config.database || user };
  const sent = { ...login, options, application_name, replication: undefined };
  Object.assign(Reflect.get(client, 'connectionParameters'), sent);
  Object.assign(client, login);
}

/**
 * Ends the connection unless the login is bound to the server's certificate (RFC 5929 4). The driver alone would
 * continue without channel binding if the server doesn't offer it.
 */
function requireChannelBinding(connection: pg.Connection): void {
  let [isOffered, isBound] = [false, false];
  // The driver's own listeners run after ours, and can't send anything over a closed connection.
  const refuseUnbound = () => {
    const error = new Error('The server is not trusted');
    connection.emit('error', Object.assign(error, { code: 'NO_CHANNEL_BINDING' }));
    connection.stream.destroy();
  };
  connection.on('authenticationCleartextPassword', refuseUnbound);
  connection.on('authenticationMD5Password', refuseUnbound);
  connection.on('authenticationSASL', ({ mechanisms }: { readonly mechanisms: string[] }) => {
    isOffered = mechanisms.includes(PLUS);
    if (!isOffered) refuseUnbound();
  });
  connection.on('authenticationSASLFinal', () => {
    isBound = isOffered;
  });
  connection.on('authenticationOk', () => {
    if (!isBound) refuseUnbound();
  });
}
