import type { Socket } from 'node:net';
import { addressGroup, type Clock, type Timer } from '../lib/index.ts';
import type { Counter, Gauge, Logger, Metrics } from '../lib/telemetry/index.ts';

/** Refusals are logged together, because a refused client may try again a thousand times a second. */
const LOG_MS = 60_000;
/** Above this share of its limit, a port is reported as crowded, as in the alert. */
const CROWDED = 0.8;

export interface ConnectionBounds {
  /** Maximum number of connections to one port. */
  readonly connectionsMax: number;
  /** Maximum number of connections from one address. */
  readonly addressConnectionsMax: number;
  /** Time for the TLS handshake and the first bytes of the protocol. After that, the connection is closed. */
  readonly greetingMsMax: number;
}

/** Why a connection was closed: the port is full, its address has too many, or it sent nothing in time. */
type Refusal = 'port' | 'address' | 'silent';

interface Connection {
  readonly socket: Socket;
  /** The client's address and port, which identify the connection. */
  readonly name: string;
  readonly address: Address;
  /** The timer that closes the connection unless the client sends its first bytes. */
  readonly silence: Timer;
}

interface Address {
  readonly name: string;
  connections: number;
  /** Connections that have not sent a greeting yet, oldest first. */
  readonly silent: Set<Connection>;
}

/**
 * Decides which connections to a port may stay open. A silent connection takes a file descriptor, and a node
 * without free descriptors can't open its own log. If the port is full, the oldest connection without a
 * greeting is closed. Real clients send theirs within milliseconds, so silent ones can't lock them out.
 */
export class ConnectionGate {
  readonly #port: string;
  readonly #bounds: ConnectionBounds;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #open: Gauge;
  readonly #refused: Counter;
  readonly #connections = new Map<string, Connection>();
  readonly #addresses = new Map<string, Address>();
  /** Connections that have sent nothing yet, oldest first. */
  readonly #silent = new Set<Connection>();
  #unlogged = 0;
  #loggedAtMs = Number.NEGATIVE_INFINITY;

  /** @param port the port's name in metrics and the log. */
  constructor(
    port: string,
    bounds: ConnectionBounds,
    deps: { readonly clock: Clock; readonly log: Logger; readonly metrics: Metrics },
  ) {
    this.#port = port;
    this.#bounds = bounds;
    this.#clock = deps.clock;
    this.#log = deps.log;
    const labels = ['port'];
    const { metrics } = deps;
    this.#open = metrics.gauge({
      name: 'strongroom_connections',
      help: 'Open connections, by port.',
      labels,
    });
    this.#refused = metrics.counter({
      name: 'strongroom_connections_refused_total',
      help: 'Connections that were closed because the port was full ("port"), their address had too many ("address"), or they sent nothing in time ("silent").',
      labels: ['port', 'because'],
    });
    const most = metrics.gauge({
      name: 'strongroom_connections_max',
      help: 'Maximum number of connections of a port.',
      labels,
    });
    most.set(bounds.connectionsMax, { port });
    this.#open.set(0, { port });
    for (const because of ['port', 'address', 'silent'] as const)
      this.#refused.add(0, { port, because });
  }

  /** The number of open connections. */
  get size(): number {
    return this.#connections.size;
  }

  /** How full the port is, if it is nearly full; otherwise "". */
  get crowd(): string {
    const [open, max] = [this.#connections.size, this.#bounds.connectionsMax];
    return open > max * CROWDED ? `its ${this.#port} port has ${open} of ${max} connections` : '';
  }

  /** Admits a new connection. @returns false if it was refused and closed. */
  enter(socket: Socket): boolean {
    const { remoteAddress, remotePort } = socket;
    // The client has already disconnected, and no later read would notice that.
    if (remoteAddress === undefined) {
      socket.destroy();
      return false;
    }
    const group = addressGroup(remoteAddress);
    const known = this.#addresses.get(group);
    const { connectionsMax, addressConnectionsMax, greetingMsMax } = this.#bounds;
    if (known !== undefined && known.connections >= addressConnectionsMax) {
      if (!this.#evictSilent(known.silent, 'address')) return this.#refuse(socket, 'address');
    } else if (this.#connections.size >= connectionsMax) {
      if (!this.#evictSilent(this.#silent, 'port')) return this.#refuse(socket, 'port');
    }
    const name = `${remoteAddress}:${remotePort}`;
    // A client may use a port again before its former connection is noticed to be closed.
    const previous = this.#connections.get(name);
    if (previous !== undefined) this.#leave(previous);
    const address = this.#addresses.get(group) ?? {
      name: group,
      connections: 0,
      silent: new Set(),
    };
    const connection: Connection = {
      socket,
      name,
      address,
      silence: this.#clock.after(greetingMsMax, () => this.#cutOff(connection, 'silent')),
    };
    address.connections++;
    address.silent.add(connection);
    this.#addresses.set(group, address);
    this.#silent.add(connection);
    this.#connections.set(connection.name, connection);
    this.#open.set(this.#connections.size, { port: this.#port });
    socket.once('close', () => this.#leave(connection));
    return true;
  }

  /** Called when the client at this address has sent its greeting. */
  greeted({ remoteAddress, remotePort }: Pick<Socket, 'remoteAddress' | 'remotePort'>): void {
    const connection = this.#connections.get(`${remoteAddress}:${remotePort}`);
    if (connection !== undefined) this.#markActive(connection);
  }

  #markActive(connection: Connection): void {
    connection.silence.cancel();
    connection.address.silent.delete(connection);
    this.#silent.delete(connection);
  }

  #evictSilent(silent: ReadonlySet<Connection>, because: 'address' | 'port'): boolean {
    const [oldest] = silent;
    if (oldest === undefined) return false;
    this.#cutOff(oldest, because);
    return true;
  }

  #cutOff(connection: Connection, because: Refusal): void {
    this.#leave(connection);
    this.#refuse(connection.socket, because);
  }

  /** Frees a connection's slot at once, though the system takes a moment to close the socket. */
  #leave(connection: Connection): void {
    if (this.#connections.get(connection.name) !== connection) return;
    this.#markActive(connection);
    this.#connections.delete(connection.name);
    if (--connection.address.connections === 0) this.#addresses.delete(connection.address.name);
    this.#open.set(this.#connections.size, { port: this.#port });
  }

  #refuse(socket: Socket, because: Refusal): false {
    const from = socket.remoteAddress;
    socket.destroy();
    this.#refused.add(1, { port: this.#port, because });
    this.#unlogged++;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#loggedAtMs < LOG_MS) return false;
    this.#log.warn(
      { port: this.#port, because, from, closed: this.#unlogged, ...this.#bounds },
      'Closed connections: see "Limits" in docs/reference/configuration.md',
    );
    this.#loggedAtMs = nowMs;
    this.#unlogged = 0;
    return false;
  }
}
