import type { Document, MongoClient, MongoClientOptions } from 'mongodb';
import { invalidRequest } from '../../../../lib/index.ts';
import { type Login, serverUnreachable } from '../../../account-rotation/index.ts';
import type { DatabaseSettings } from '../database-kind.ts';
import { endpointOf, type MongoAddress, tlsOf } from './address.ts';
import { codeOf } from './failures.ts';

const CONNECT_MS = 5_000;
const CONNECTIONS = 4;
/** Options of the address that are applied in another way. */
const NOT_IN_URL = new Set(['authmechanism', 'authsource', 'journal', 'tls', 'w', 'wtimeoutms']);

/** A login, and the database that stores it. Without one, the address decides. */
export interface MongoLogin extends Login {
  readonly db?: string;
}

/**
 * The connections of one login to a server, a replica set or a sharded cluster.
 *
 * The driver connects to every member that a server names, and has no hook to refuse an IP address or a socket. So a
 * connection that is limited to some addresses gets one direct client for each listed server, and no discovery.
 */
export class MongoServers implements AsyncDisposable {
  readonly #settings: DatabaseSettings;
  readonly #address: MongoAddress;
  readonly #login: MongoLogin;
  readonly #clients = new Map<string, Promise<MongoClient>>();

  constructor(settings: DatabaseSettings, address: MongoAddress, login: MongoLogin) {
    this.#settings = settings;
    this.#address = address;
    this.#login = login;
  }

  /** Runs a command on the primary. @throws the driver's error. */
  async run(db: string, command: Document, signal: AbortSignal): Promise<Document> {
    signal.throwIfAborted();
    const client = await this.#primary(signal);
    return await client.db(db).command(command, { signal, readPreference: 'primary' });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const clients = [...this.#clients.values()];
    await Promise.allSettled(clients.map(async (client) => await (await client).close()));
  }

  async #primary(signal: AbortSignal): Promise<MongoClient> {
    const { reach, name } = this.#settings;
    const { hosts, isSrv } = this.#address;
    if (reach === undefined)
      return await this.#client(hosts.map((one) => (isSrv ? one.host : endpointOf(one))).join(','));
    if (isSrv)
      throw invalidRequest('In a namespace, connection_url must list the servers with mongodb://');
    for (const { host } of hosts) reach.require(host);
    const attempts = hosts.map(async (host) => {
      const client = await this.#client(endpointOf(host));
      const { ismaster } = await client.db('admin').command({ isMaster: 1 }, { signal });
      if (ismaster === true) return client;
      throw serverUnreachable(
        `Cannot use database ${JSON.stringify(name)}`,
        'none of the servers in connection_url is the primary',
      );
    });
    return await Promise.any(attempts).catch(({ errors }: AggregateError) => {
      throw errors.find((error) => codeOf(error) !== undefined) ?? errors[0];
    });
  }

  /** A client that failed to connect is not cached, because it may stay closed. */
  #client(hosts: string): Promise<MongoClient> {
    let client = this.#clients.get(hosts);
    if (client === undefined) {
      client = this.#connect(hosts);
      this.#clients.set(hosts, client);
      client.catch(() => this.#clients.delete(hosts));
    }
    return client;
  }

  async #connect(hosts: string): Promise<MongoClient> {
    const { default: driver } = await import('mongodb');
    const { details, reach } = this.#settings;
    const { isSrv, options, database } = this.#address;
    const query = new URLSearchParams(
      Object.entries(options).filter(([name]) => !NOT_IN_URL.has(name)),
    );
    if (reach !== undefined && options['loadbalanced'] !== 'true')
      query.set('directconnection', 'true');
    const { tlsCa, tlsCertificateKey: pair } = details;
    const url = `mongodb${isSrv ? '+srv' : ''}://${hosts}/${encodeURIComponent(database)}?${query.toString()}`;
    const client = new driver.MongoClient(url, {
      ...this.#credentials(),
      tls: tlsOf(details, this.#address) !== 'disable',
      ...(tlsCa === '' ? {} : { ca: tlsCa }),
      ...(pair === '' ? {} : { cert: pair, key: pair }),
      ...(reach && { lookup: reach.lookup }),
      maxPoolSize: details.maxOpenConnections || CONNECTIONS,
      connectTimeoutMS: CONNECT_MS,
      serverSelectionTimeoutMS: CONNECT_MS,
    });
    client.on('error', () => {});
    try {
      return await client.connect();
    } catch (error) {
      await client.close().catch(() => {});
      throw error;
    }
  }

  #credentials(): MongoClientOptions {
    const { username, password, db } = this.#login;
    const { authmechanism: mechanism, authsource } = this.#address.options;
    const hasCertificate = this.#settings.details.tlsCertificateKey !== '';
    if (db === undefined && (mechanism === 'MONGODB-X509' || (hasCertificate && password === '')))
      return { authMechanism: 'MONGODB-X509', ...(username === '' ? {} : { auth: { username } }) };
    if (username === '') return {};
    const authSource = db ?? authsource;
    return {
      auth: { username, password },
      ...(authSource === undefined ? {} : { authSource }),
      ...(mechanism === 'SCRAM-SHA-1' || mechanism === 'SCRAM-SHA-256'
        ? { authMechanism: mechanism }
        : {}),
    };
  }
}
