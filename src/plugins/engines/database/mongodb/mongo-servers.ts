import type { LookupFunction } from 'node:net';
import type { Document, MongoClient, MongoClientOptions } from 'mongodb';
import { endpointOf, type Server } from '../../../../formats/connection-strings/index.ts';
import { deferred, sleep, systemClock } from '../../../../lib/index.ts';
import { type Login, serverUnreachable } from '../../../account-rotation/index.ts';
import type { DatabaseSettings } from '../database-kind.ts';
import { hostOf, type MongoAddress, tlsOf } from './address.ts';
import { codeOf } from './failures.ts';
import { listedInDns } from './seed-list.ts';

const CONNECT_MS = 5_000;
const GREET_AGAIN_MS = 250;
const CONNECTIONS = 4;
/** A server could name another primary each time. */
const CLIENTS_MAX = 100;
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
 * connection that is limited to some addresses gets one direct client for each server, and finds the primary itself.
 */
export class MongoServers implements AsyncDisposable {
  readonly #settings: DatabaseSettings;
  readonly #address: MongoAddress;
  readonly #login: MongoLogin;
  #listed: Promise<MongoAddress> | undefined;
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
    const { hosts, isSrv } = this.#address;
    if (!this.#settings.reach.isUnlimited) return await this.#findPrimary(signal);
    return await this.#client(hosts.map((one) => (isSrv ? one.host : endpointOf(one))).join(','));
  }

  async #findPrimary(signal: AbortSignal): Promise<MongoClient> {
    const { reach, name } = this.#settings;
    const { options } = this.#address;
    const seeds = (await this.#seeds()).hosts;
    const primary = deferred<MongoClient>();
    const errors: unknown[] = [];
    const found = new AbortController();
    const over = AbortSignal.any([signal, found.signal]);
    const deadlineMs = systemClock.monotonicMs() + CONNECT_MS;
    /** @returns the primary that the server names. */
    const greet = async (server: Server): Promise<unknown> => {
      const client = await this.#client(endpointOf(server), reach.to(server.host).lookup);
      const hello = await client.db('admin').command({ isMaster: 1 }, { signal });
      if (hello['ismaster'] !== true) return hello['primary'];
      found.abort();
      return primary.resolve(client);
    };
    // During an election a server names no primary, or one that is gone, so it is asked again in the meantime.
    const watch = async (seed: Server) => {
      const following = new Map<string, Promise<unknown>>();
      do {
        const named = await greet(seed);
        const mayFollow =
          options['directconnection'] !== 'true' && this.#clients.size < CLIENTS_MAX;
        if (typeof named === 'string' && mayFollow && !over.aborted && !following.has(named)) {
          const greeting = greet(hostOf(named)).then(
            () => following.delete(named),
            (error: unknown) => errors.push(error),
          );
          following.set(named, greeting);
        }
        await sleep(systemClock, GREET_AGAIN_MS, over);
      } while (!over.aborted && systemClock.monotonicMs() < deadlineMs);
      await Promise.all(following.values());
    };
    const watches = seeds.map((seed) => watch(seed).catch((error: unknown) => errors.push(error)));
    const client = await Promise.race([
      primary.promise,
      Promise.all(watches).then(() => undefined),
    ]);
    if (client !== undefined) return client;
    throw (
      errors.find((error) => codeOf(error) !== undefined) ??
      errors[0] ??
      serverUnreachable(
        `Cannot use database ${JSON.stringify(name)}`,
        'none of the servers in connection_url is the primary',
      )
    );
  }

  /** The address with the servers and options that its DNS records name, unless the driver reads those itself. */
  #seeds(): Promise<MongoAddress> {
    const address = this.#address;
    if (!address.isSrv || this.#settings.reach.isUnlimited) return Promise.resolve(address);
    this.#listed ??= listedInDns(address).catch((error: unknown) => {
      this.#listed = undefined;
      throw error;
    });
    return this.#listed;
  }

  /** A client that failed to connect is not cached, because it may stay closed. */
  #client(hosts: string, lookup?: LookupFunction): Promise<MongoClient> {
    let client = this.#clients.get(hosts);
    if (client === undefined) {
      client = this.#connect(hosts, lookup);
      this.#clients.set(hosts, client);
      client.catch(() => this.#clients.delete(hosts));
    }
    return client;
  }

  async #connect(hosts: string, lookup: LookupFunction | undefined): Promise<MongoClient> {
    const { default: driver } = await import('mongodb');
    const { details, reach } = this.#settings;
    const { isSrv, options, database } = await this.#seeds();
    const query = new URLSearchParams(
      Object.entries(options).filter(([name]) => !NOT_IN_URL.has(name)),
    );
    if (!reach.isUnlimited && options['loadbalanced'] !== 'true')
      query.set('directconnection', 'true');
    const { tlsCa, tlsCertificateKey: pair } = details;
    const url = `mongodb${isSrv ? '+srv' : ''}://${hosts}/${encodeURIComponent(database)}?${query.toString()}`;
    const client = new driver.MongoClient(url, {
      ...this.#credentials(options),
      tls: tlsOf(details, this.#address) !== 'disable',
      ...(tlsCa === '' ? {} : { ca: tlsCa }),
      ...(pair === '' ? {} : { cert: pair, key: pair }),
      ...(lookup && { lookup }),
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

  #credentials(options: MongoAddress['options']): MongoClientOptions {
    const { username, password, db } = this.#login;
    const { authmechanism: mechanism, authsource } = options;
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
