import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { StrongroomError } from '../errors/strongroom-error.ts';
import { withoutBrackets } from './ip-address.ts';

/**
 * Connections that may wait to be accepted, as far as the system allows. Beyond Node's 511, clients that all reconnect
 * after a fail-over would wait seconds for TCP to try again.
 */
const BACKLOG = 16_384;

/** Splits `host:port`. An IPv6 host is in brackets. */
export function splitAddress(address: string): { readonly host: string; readonly port: number } {
  const colon = address.lastIndexOf(':');
  const host = withoutBrackets(address.slice(0, colon));
  return { host, port: Number(address.slice(colon + 1)) };
}

/**
 * A listening port and all of its incoming connections. An HTTP/2 server knows a connection only after the TLS
 * handshake. If the server shut down during the handshake, the connection would survive, and the old server would
 * answer on it for as long as the process lives, next to the one that serves the port by then.
 */
export class TcpPort implements Disposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly address: string;

  private constructor(server: Server, address: string) {
    this.#server = server;
    this.address = address;
  }

  /**
   * @param address such as "0.0.0.0:8200" or "[::]:8200"; port 0 takes any.
   * @param purpose what the port is for; part of the error message.
   * @param isPassedOn whether `take` may pass a connection to another process, so that nothing is read from it before.
   * @throws StrongroomError `node.address-unavailable`
   */
  static async open(
    address: string,
    purpose: string,
    take: (socket: Socket) => void,
    isPassedOn = false,
  ): Promise<TcpPort> {
    const server = createServer({ noDelay: true, pauseOnConnect: isPassedOn });
    await new Promise<void>((resolve, reject) => {
      // Later errors mean that one connection could not be accepted, for example for lack of file descriptors. Only
      // that connection is lost.
      server.on('error', (error) => reject(addressUnavailable(address, purpose, error)));
      server.listen({ ...splitAddress(address), backlog: BACKLOG }, resolve);
    });
    const host = address.slice(0, address.lastIndexOf(':'));
    const port = new TcpPort(server, `${host}:${(server.address() as AddressInfo).port}`);
    server.on('connection', (socket) => {
      port.#sockets.add(socket);
      // The connection's user adds their own listener, but an 'error' event without any listener would end the process.
      socket.on('error', () => {});
      socket.once('close', () => port.#sockets.delete(socket));
      take(socket);
    });
    return port;
  }

  /** Stops accepting connections. Existing ones stay open. */
  stopAccepting(): void {
    this.#server.close();
  }

  /** Stops listening and closes every connection. */
  [Symbol.dispose](): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }
}

/** The error for a failed attempt to listen on `address`. */
export function addressUnavailable(
  address: string,
  purpose: string,
  cause: Error,
): StrongroomError {
  return new StrongroomError(
    'node.address-unavailable',
    `Cannot listen for ${purpose} on ${address}: ${cause.message}; choose a free address of this machine`,
    { cause },
  );
}
