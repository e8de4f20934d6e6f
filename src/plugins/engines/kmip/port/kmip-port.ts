import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import { type KeyPairType, newKeyPair } from '../../../../formats/key-pairs/index.ts';
import {
  ANY_CODE,
  CancelSource,
  errorMessage,
  rethrowUnless,
  sleep,
  TcpPort,
  withTimeout,
} from '../../../../lib/index.ts';
import { mountAt } from '../../../../vault/index.ts';
import {
  type Client,
  clientOf,
  faultOf,
  type InMount,
  portSettings,
  trustedCas,
} from '../clients.ts';
import { missing } from '../records.ts';
import { ClientSession, type SessionDeps } from './client-session.ts';
import { Connection } from './connection.ts';
import { RENEWAL_MS, serverKeyType, tlsOptions } from './tls-options.ts';

interface PortConfig {
  readonly listen: string;
  readonly namespace: string;
  readonly mount: string;
  readonly listener: string;
  /** The node's own names and addresses, for its certificate. */
  readonly hosts: readonly string[];
}

interface PortDeps extends SessionDeps {
  /** Limits connections, and closes those that aren't greeted in time. */
  readonly gate: { enter(socket: Socket): boolean; greeted(socket: Socket): void };
}

const CATCH_UP_MS = 1_000;
const GRACE_MS = 3_000;
const LOG_MS = 10_000;

/** A port that serves one mount. It looks the mount up for each connection, so nothing has to watch for changes. */
export class KmipPort implements AsyncDisposable {
  readonly #config: PortConfig;
  readonly #deps: PortDeps;
  readonly #connections = new Set<Connection>();
  #port: TcpPort | undefined;
  #tls:
    | { readonly settings: string; readonly atMs: number; readonly server: Promise<Server> }
    | undefined;
  #key:
    | { readonly type: KeyPairType; readonly atMs: number; readonly pkcs8: Promise<Uint8Array> }
    | undefined;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  constructor(config: PortConfig, deps: PortDeps) {
    this.#config = { ...config, mount: config.mount.replace(/^\/|\/$/g, '') };
    this.#deps = deps;
  }

  /** @returns the address. @throws StrongroomError `node.address-unavailable` */
  async listen(): Promise<string> {
    const take = (socket: Socket) => {
      if (this.#deps.gate.enter(socket))
        this.#accept(socket).catch((error: unknown) => this.#refuse(socket, error));
    };
    this.#port = await TcpPort.open(this.#config.listen, 'KMIP clients', take, true);
    return this.#port.address;
  }

  /** Issues the server's certificate if it is due, so that no client has to wait for its key. */
  async prepare(): Promise<void> {
    try {
      await this.#server();
    } catch (error) {
      // The next client's connection tries again, and logs the failure.
      rethrowUnless(error, ANY_CODE);
    }
  }

  /** Why the port would refuse every connection; empty if it has its mount and settings. */
  fault(): string {
    try {
      this.#read((c) => portSettings(c, this.#config.listener));
      return '';
    } catch (error) {
      rethrowUnless(error, ANY_CODE);
      return errorMessage(error);
    }
  }

  /** Drops the server's key. Call it when the node is sealed. */
  forget(): void {
    this.#key = undefined;
    this.#tls = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#port?.stopAccepting();
    for (const connection of this.#connections) connection.stop();
    const done = new CancelSource();
    const served = Promise.all([...this.#connections].map((connection) => connection.served));
    await Promise.race([served, sleep(this.#deps.clock, GRACE_MS, done)]);
    done.abort(undefined);
    this.#port?.[Symbol.dispose]();
  }

  async #accept(socket: Socket): Promise<void> {
    socket.setKeepAlive(true, 60_000);
    if (!this.#servesOutage()) await this.#catchUp();
    const server = await this.#server();
    if (!socket.destroyed) server.emit('connection', socket);
  }

  async #catchUp(): Promise<void> {
    using limit = withTimeout(new CancelSource(), CATCH_UP_MS);
    try {
      await this.#deps.core.backend.freshen({ kind: 'linearizable' }, limit);
    } catch (error) {
      // Older settings will do during an election, because each request is checked on current ones.
      if (this.#deps.core.freshness.outageOutlastsElections()) throw error;
    }
  }

  #servesOutage(): boolean {
    const { backend, freshness } = this.#deps.core;
    if (!backend.stateAge().inOutage || backend.barrier() === undefined) return false;
    return this.#read((c) => freshness.allows(freshness.limitsFor({ by: 'own-outage' }, c.mount)));
  }

  #server(): Promise<Server> {
    const { clock, random } = this.#deps;
    const nowMs = clock.wallMs();
    const current = this.#read((c) => portSettings(c, this.#config.listener));
    const settings = JSON.stringify(current, (key, value: unknown) =>
      key === 'privateKey' ? '' : value,
    );
    if (this.#tls?.settings === settings && isCurrent(this.#tls, nowMs)) return this.#tls.server;
    const server = this.#keyOf(serverKeyType(current.ca), nowMs)
      .then((key) => tlsOptions({ nowMs, random }, current, this.#config.hosts, key))
      .then((options) =>
        createServer(options, (socket) => this.#serve(socket)).on(
          'tlsClientError',
          (error, socket) => this.#refuse(socket, error),
        ),
      );
    server.catch(() => {
      this.#tls = undefined;
    });
    this.#tls = { settings, atMs: nowMs, server };
    return server;
  }

  /** The key outlasts changes of the settings, because an RSA key can take seconds. */
  #keyOf(type: KeyPairType, nowMs: number): Promise<Uint8Array> {
    if (this.#key?.type !== type || !isCurrent(this.#key, nowMs)) {
      this.#key = { type, atMs: nowMs, pkcs8: newKeyPair(type) };
      this.#key.pkcs8.catch(() => this.forget());
    }
    return this.#key.pkcs8;
  }

  #serve(socket: TLSSocket): void {
    const { namespace, mount, listener } = this.#config;
    try {
      const certificate = socket.getPeerX509Certificate()?.raw;
      if (certificate === undefined)
        return this.#refuse(socket, 'The client has sent no certificate');
      const client = this.#read((c) => clientOf(trustedCas(c, listener), certificate));
      if (!socket.authorized) return this.#refuse(socket, socket.authorizationError, client);
      // A revoked client gets its refusal, but can't hold a connection.
      if (client && !this.#read((c) => faultOf(c, client, this.#deps.clock.wallMs())))
        this.#deps.gate.greeted(socket);
      const servesOutage = () => this.#servesOutage();
      const remoteAddress = `${socket.remoteAddress}:${socket.remotePort}`;
      const peer = { namespace, mount, listener, client, certificate, remoteAddress, servesOutage };
      const connection = new Connection(socket, new ClientSession(this.#deps, peer));
      this.#connections.add(connection);
      socket.once('close', () => this.#connections.delete(connection));
    } catch (error) {
      this.#refuse(socket, error);
    }
  }

  #read<T>(read: (c: InMount) => T): T {
    const { core } = this.#deps;
    using storage = core.storage.view();
    const namespace = core.namespaces.find(this.#config.namespace);
    if (namespace.isAbsent === true) missing('namespace');
    const found = mountAt(storage, namespace.uuid, this.#config.mount);
    if (found?.mount.type !== 'kmip' || found.path !== '')
      missing('mount', 'no KMIP engine is enabled there');
    return read({ storage, mount: found.mount });
  }

  /** Closes a connection that can't get a KMIP error, and logs why for the operator. */
  #refuse(socket: Socket, error: unknown, client?: Client): void {
    const from = socket.remoteAddress;
    socket.destroy();
    const nowMs = this.#deps.clock.monotonicMs();
    // Health checks of load balancers connect and hang up.
    const isHangUp = error instanceof Error && 'code' in error && error.code === 'ECONNRESET';
    if (isHangUp || nowMs - this.#loggedAtMs < LOG_MS) return;
    this.#loggedAtMs = nowMs;
    const { listen, namespace, mount } = this.#config;
    const named = client && {
      scope: client.scope,
      role: client.role,
      serialNumber: client.facts.serial,
    };
    this.#deps.log.warn(
      { listen, namespace, mount, from, ...named, error: errorMessage(error) },
      'Refused a KMIP connection',
    );
  }
}

/** After the clock was set back, a certificate may not be valid yet. */
function isCurrent({ atMs }: { readonly atMs: number }, nowMs: number): boolean {
  return nowMs > atMs - 60_000 && nowMs < atMs + RENEWAL_MS;
}
