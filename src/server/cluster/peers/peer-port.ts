import type { Socket } from 'node:net';
import { createServer, type TLSSocket } from 'node:tls';
import type { Server, ServiceDefinition, UntypedServiceImplementation } from '@grpc/grpc-js';
import type { ConnectionGate } from '../../../api/index.ts';
import { type Clock, TcpPort } from '../../../lib/index.ts';
import type { NodeTls } from '../certificates/index.ts';
import { CallPort, type ResponseCall } from './call-port.ts';
import { answerExpired, EXPIRED_PREFACE, type PeerStatement } from './expired-callers.ts';
import type { PeerConnection } from './incoming-call.ts';
import { peerContext } from './peer-credentials.ts';
import type { PeerGate } from './peer-gate.ts';

const HTTP2 = 'h2';

export interface PeerPortOptions {
  readonly tls: NodeTls;
  /** Decides which nodes may call. By default, every node with a certificate of the CA may. */
  readonly members?: PeerGate;
  readonly clock: Clock;
}

/**
 * The port for other nodes: HTTP/2 over mutual TLS 1.3. Without a valid certificate of the cluster's CA, not even
 * the handshake succeeds. `expired-callers.ts` has the one exception.
 */
export class PeerPort implements Pick<Server, 'addService'>, Disposable {
  readonly #members: PeerGate | undefined;
  readonly #calls: CallPort;
  readonly #tls;
  /** The connected callers, by address and port. */
  readonly #callers = new Map<string, PeerConnection>();
  #own: NodeTls;
  #statement: (() => PeerStatement) | undefined;
  #gate: ConnectionGate | undefined;
  #tcp: TcpPort | undefined;

  constructor({ tls, members, clock }: PeerPortOptions) {
    this.#members = members;
    this.#own = tls;
    this.#calls = new CallPort({
      clock,
      callerAt: (peer) => this.#callers.get(peer),
      refusalOf: (from) => members?.refusalOf(from.certificate),
      onGreeting: (from) => this.#gate?.greeted(from),
    });
    const demands = { requestCert: true, rejectUnauthorized: true, ALPNProtocols: [HTTP2] };
    this.#tls = createServer({ ...peerContext(tls), ...demands }, (socket) =>
      this.#connect(socket),
    );
    // A failed handshake closes this connection, and has no other effect.
    this.#tls.on('tlsClientError', (_, socket) => socket.destroy());
  }

  /** See `CallPort.answer`. */
  answer(path: string, answer: ResponseCall): void {
    this.#calls.answer(path, answer);
  }

  /** See `CallPort.addService`. */
  addService(methods: ServiceDefinition, handlers: UntypedServiceImplementation): void {
    this.#calls.addService(methods, handlers);
  }

  /** Sets the statement for members whose certificate has expired. Until then, their connections are closed. */
  answerExpired(statement: () => PeerStatement): void {
    this.#statement = statement;
  }

  /** Sets the certificate for new connections. */
  renew(tls: NodeTls): void {
    this.#own = tls;
    this.#tls.setSecureContext(peerContext(tls));
  }

  /**
   * @param gate decides which connections may stay.
   * @param after connections wait for this before their handshake.
   * @returns the address that it listens at, with the port.
   * @throws StrongroomError `node.address-unavailable`
   */
  async listen(address: string, gate: ConnectionGate, after?: Promise<void>): Promise<string> {
    this.#gate = gate;
    this.#tcp = await TcpPort.open(address, 'other nodes', (socket) => {
      if (!gate.enter(socket)) return;
      const take = () => socket.destroyed || socket.once('readable', () => this.#route(socket));
      if (after === undefined) take();
      else void after.then(take);
    });
    return this.#tcp.address;
  }

  /** See `CallPort.holdEarlyCalls`. */
  holdEarlyCalls(): () => void {
    return this.#calls.holdEarlyCalls();
  }

  /** Stops listening, and closes all connections. */
  [Symbol.dispose](): void {
    this.#calls.cut();
    this.#tcp?.[Symbol.dispose]();
  }

  #route(socket: Socket): void {
    const first: Buffer | null = socket.read(1);
    const statement = this.#statement;
    if (first !== null && first[0] !== EXPIRED_PREFACE) {
      socket.unshift(first);
      this.#tls.emit('connection', socket);
    } else if (first === null || statement === undefined) socket.destroy();
    else {
      answerExpired(socket, this.#own, (caller) => {
        const refusal = this.#members?.refusal(caller)?.code;
        return refusal === undefined
          ? statement()
          : { wallMs: statement().wallMs, refusal, logins: {} };
      });
    }
  }

  #connect(socket: TLSSocket): void {
    // Nothing else listens for errors between the handshake and the protocol.
    socket.on('error', () => {});
    const calling = { address: addressOf(socket), certificate: socket.getPeerCertificate() };
    this.#callers.set(calling.address, calling);
    socket.once('close', () => {
      if (this.#callers.get(calling.address) === calling) this.#callers.delete(calling.address);
    });
    this.#members?.meet(socket, calling.certificate);
    this.#calls.take(socket);
  }
}

function addressOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress}:${remotePort}`;
}
