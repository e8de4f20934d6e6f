import type { Socket } from 'node:net';
import { createServer, type SecureContextOptions, type TLSSocket } from 'node:tls';
import { type Clock, deferred, TcpPort } from '../../lib/index.ts';
import type { ConnectionGate } from '../connection-gate.ts';
import type { HttpResponder } from '../http/message.ts';
import type { ClientAddresses } from './client-addresses.ts';
import type { ClientCertificates } from './client-certificates.ts';
import { whenRelayed, whenSpoken } from './first-bytes.ts';
import { Http1Connections } from './http1-connections.ts';
import { Http2Connections, type Http2ConnectionsOptions } from './http2-connections.ts';
import type { PortIdentity } from './port-identity.ts';
import { refusePlainHttp } from './refuse-plain-http.ts';

const HTTP2 = 'h2';
const HTTP1 = 'http/1.1';

/** The settings for TLS 1.2: only ciphers with forward secrecy that are considered safe (RFC 9325 4.2). */
const TLS_12: SecureContextOptions = {
  minVersion: 'TLSv1.2',
  ciphers: [
    'TLS_AES_256_GCM_SHA384',
    'TLS_CHACHA20_POLY1305_SHA256',
    'TLS_AES_128_GCM_SHA256',
    'ECDHE-ECDSA-AES256-GCM-SHA384',
    'ECDHE-RSA-AES256-GCM-SHA384',
    'ECDHE-ECDSA-CHACHA20-POLY1305',
    'ECDHE-RSA-CHACHA20-POLY1305',
    'ECDHE-ECDSA-AES128-GCM-SHA256',
    'ECDHE-RSA-AES128-GCM-SHA256',
  ].join(':'),
};

type Connection = Pick<Socket, 'remoteAddress' | 'remotePort'>;

export interface ClientPortOptions {
  /** The TLS certificate of the port. Without one, the port serves plain text. */
  readonly identity: PortIdentity | undefined;
  /** Also accept TLS 1.2, for proxies that can't speak TLS 1.3 to servers. */
  readonly speaksTls12?: boolean;
  /** CA certificates as PEM. If set, only clients with a certificate from one of them can connect. */
  readonly clientCa?: string | undefined;
  /** How long a connection of HTTP/1.1 stays open between two requests. */
  readonly idleMs?: number;
  /** Finds the addresses of clients behind a proxy. */
  readonly addresses?: ClientAddresses;
  /**
   * Passes a new connection to another process of this node.
   * @returns false if this process should serve it.
   */
  readonly passOn?: (socket: Socket, gate: ConnectionGate, isPlain: boolean) => boolean;
  /** Called when a client has sent its first bytes. */
  readonly onGreeting?: (from: Connection) => void;
  /** Stores the certificates that clients present. */
  readonly certificates?: Pick<ClientCertificates, 'store'>;
  readonly clock: Clock;
  readonly connectionStreamsMax: number;
  readonly requestMsMax: number;
  readonly onStream: Http2ConnectionsOptions['onStream'];
  /** Answers HTTP/1.1. */
  readonly http: HttpResponder;
  readonly bodyBytesMax: number;
}

/**
 * The port for clients. It speaks HTTP/2 and HTTP/1.1 with one certificate. The client chooses in the TLS handshake
 * (ALPN, RFC 7301), or in plain text by its first bytes.
 */
export class ClientPort {
  readonly #clock: Clock;
  readonly #addresses: ClientAddresses | undefined;
  readonly #certificates: ClientPortOptions['certificates'];
  readonly #passOn: ClientPortOptions['passOn'];
  readonly #http2: Http2Connections;
  readonly #http1: Http1Connections;
  readonly #secure: ((socket: Socket) => void) | undefined;
  readonly #forget: () => void;
  #gate: ConnectionGate | undefined;
  #tcp: TcpPort | undefined;

  constructor(options: ClientPortOptions) {
    const onGreeting = (from: Connection) => {
      this.#gate?.greeted(from);
      options.onGreeting?.(from);
    };
    this.#clock = options.clock;
    this.#addresses = options.addresses;
    this.#certificates = options.certificates;
    this.#passOn = options.passOn;
    this.#http2 = new Http2Connections({ ...options, onGreeting });
    this.#http1 = new Http1Connections({ ...options, onGreeting });
    const { identity } = options;
    if (identity === undefined) {
      this.#forget = () => {};
      return;
    }
    const { clientCa } = options;
    // Without `clientCa`, a client certificate is optional, and only the auth method `cert` checks it.
    const clientAuth = { requestCert: true, rejectUnauthorized: clientCa !== undefined };
    const speaking: SecureContextOptions = {
      ...(options.speaksTls12 === true ? TLS_12 : {}),
      ...(clientCa === undefined ? {} : { ca: clientCa }),
    };
    const tls = createServer(
      {
        ...identity.context,
        ...speaking,
        ...clientAuth,
        ALPNProtocols: [HTTP2, HTTP1],
        SNICallback: (name, answer) => answer(null, identity.contextFor(name)),
      },
      (socket) => this.#takeSecure(socket),
    );
    // A failed handshake affects only its own connection.
    tls.on('tlsClientError', (error: NodeJS.ErrnoException, socket) => {
      if (error.code === 'ERR_SSL_HTTP_REQUEST') refusePlainHttp(socket);
      socket.destroy();
    });
    this.#forget = identity.onReplace((context) =>
      tls.setSecureContext({ ...context, ...speaking }),
    );
    this.#secure = (socket) => void tls.emit('connection', socket);
  }

  /**
   * Listens on an address.
   * @param address such as "0.0.0.0:8200"; port 0 takes any.
   * @param gate decides who may stay connected.
   * @returns the address that is listened on, with its port.
   * @throws StrongroomError `node.address-unavailable`
   */
  async listen(address: string, gate: ConnectionGate): Promise<string> {
    this.#gate = gate;
    const passOn = this.#passOn;
    const take = (socket: Socket) => {
      if (!gate.enter(socket)) return;
      if (passOn?.(socket, gate, this.#secure === undefined) !== true) this.take(socket);
    };
    this.#tcp = await TcpPort.open(address, 'API calls', take, passOn !== undefined);
    return this.#tcp.address;
  }

  /** Serves a connection that another process has accepted on the same kind of port. */
  take(socket: Socket): void {
    if (this.#addresses?.hasRelays === true)
      whenRelayed(socket, this.#addresses, () => this.#take(socket));
    else this.#take(socket);
  }

  /** Accepts no more connections, lets current requests finish, and after `graceMs` closes what is left. */
  async close(graceMs: number): Promise<void> {
    this.#tcp?.stopAccepting();
    const { promise: isOver, resolve } = deferred<void>();
    const grace = this.#clock.after(graceMs, resolve);
    await Promise.race([isOver, Promise.all([this.#http2.close(), this.#http1.close()])]);
    grace.cancel();
    this.cut();
    this.#forget();
    this.#tcp?.[Symbol.dispose]();
  }

  /** Makes this fraction of the clients reconnect, without losing a request. */
  shed(share: number): void {
    this.#http2.shed(share);
    this.#http1.shed(share);
  }

  /** Closes all connections: clients have to connect again. */
  cut(): void {
    this.#http2.cut();
    this.#http1.cut();
  }

  #take(socket: Socket): void {
    if (this.#secure !== undefined) return this.#secure(socket);
    whenSpoken(socket, (isHttp2) => (isHttp2 ? this.#http2 : this.#http1).take(socket));
  }

  #takeSecure(socket: TLSSocket): void {
    // Nothing else handles errors between the handshake and the protocol.
    socket.on('error', () => {});
    this.#certificates?.store(socket);
    (socket.alpnProtocol === HTTP2 ? this.#http2 : this.#http1).take(socket);
  }
}
