import { isIP, type Socket } from 'node:net';
import { addressOfPeer, invalidRequest, Networks, StrongroomError } from '../../lib/index.ts';

/** Proxies that are trusted to name the address of a client. */
export interface TrustedProxies {
  /** Trusts the header `X-Forwarded-For` from these HTTP proxies. */
  readonly forwardedFor?: {
    readonly proxies: readonly string[];
    /** Number of addresses at the end of the header that are proxies, too. */
    readonly hopsSkipped: number;
    /** Whether the header from an untrusted address refuses the request. Otherwise it is ignored. */
    readonly refuseOthers: boolean;
    /** Whether requests without `X-Forwarded-For` are refused. */
    readonly refuseMissing: boolean;
  };
  /** Trusts the PROXY protocol from these TCP proxies. */
  readonly proxyProtocol?: {
    readonly proxies: readonly string[];
    /** Whether connections from other addresses than those of the proxies are refused. */
    readonly refuseOthers: boolean;
  };
}

/** The addresses of clients, also behind proxies. */
export class ClientAddresses {
  readonly #trusted: TrustedProxies;
  readonly #forwarders: Networks;
  readonly #relays: Networks;
  /** Client addresses that proxies have announced, by the address and port of the connection. */
  readonly #announced = new Map<string, string>();

  constructor(trusted: TrustedProxies) {
    this.#trusted = trusted;
    this.#forwarders = new Networks(trusted.forwardedFor?.proxies ?? []);
    this.#relays = new Networks(trusted.proxyProtocol?.proxies ?? []);
  }

  /** Whether connections may begin with the PROXY protocol. */
  get hasRelays(): boolean {
    return this.#trusted.proxyProtocol !== undefined;
  }

  /** How to treat a connection that may begin with the PROXY protocol. */
  relayOf({
    remoteAddress = '',
  }: Pick<Socket, 'remoteAddress'>): 'believed' | 'passed' | 'refused' {
    if (this.#relays.has(remoteAddress)) return 'believed';
    return this.#trusted.proxyProtocol?.refuseOthers === true ? 'refused' : 'passed';
  }

  /**
   * Stores the address that a trusted proxy has sent for a connection.
   * @param client its address and port.
   */
  announce(socket: Socket, client: string): void {
    const connection = `${socket.remoteAddress}:${socket.remotePort}`;
    if (isBesideProxy(client, connection)) return;
    this.#announced.set(connection, client);
    socket.once('close', () => {
      // The entry is removed only if it is still this connection's, because a new one may have reused the port.
      if (this.#announced.get(connection) === client) this.#announced.delete(connection);
    });
  }

  /**
   * Returns the real address of a request's client.
   * @param connection address and port of the connection.
   * @param header `X-Forwarded-For`, joined by commas if it was repeated.
   * @returns the address and port of the client.
   * @throws StrongroomError `request.invalid`
   */
  of(connection: string, header: string | undefined): string {
    const peer = this.#announced.get(connection) ?? connection;
    const { forwardedFor } = this.#trusted;
    if (forwardedFor === undefined) return peer;
    if (header === undefined) {
      if (forwardedFor.refuseMissing) throw refused('comes without X-Forwarded-For');
      return peer;
    }
    if (!this.#forwarders.has(addressOfPeer(peer))) {
      if (forwardedFor.refuseOthers)
        throw refused('has X-Forwarded-For from an address that may not send it');
      return peer;
    }
    const hops = header.split(',');
    const client = hops.at(-1 - forwardedFor.hopsSkipped)?.trim() ?? '';
    const address = isIP(client) === 0 ? addressOfPeer(client) : client;
    if (isIP(address) === 0) throw refused('names no client in X-Forwarded-For');
    const found = `${address}:${peer.slice(peer.lastIndexOf(':') + 1)}`;
    return isBesideProxy(found, peer) ? peer : found;
  }
}

const OWN_MACHINE = new Networks(['127.0.0.0/8', '::1']);

/**
 * Whether a client runs on the machine of its proxy. Such a client must not get the trust that this machine's address
 * has.
 */
function isBesideProxy(client: string, proxy: string): boolean {
  return OWN_MACHINE.has(addressOfPeer(client)) && !OWN_MACHINE.has(addressOfPeer(proxy));
}

function refused(why: string): StrongroomError {
  return invalidRequest(`This request ${why}`);
}
