import type { Socket } from 'node:net';
import { addressGroup, type Clock, type Timer } from '../lib/index.ts';
import type { Counter, Gauge, Logger, Metrics } from '../telemetry/index.ts';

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

interface Guest {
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
  readonly silent: Set<Guest>;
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
  readonly #guests = new Map<string, Guest>();
  readonly #addresses = new Map<string, Address>();
  /** Connections that have sent nothing yet, oldest first. */
  readonly #silent = new Set<Guest>();
  #untold = 0;
  #toldAtMs = Number.NEGATIVE_INFINITY;

  /** @param port the port's name in metrics and the log. */
  constructor(
    port: string,
    bounds: ConnectionBounds,
    parts: { readonly clock: Clock; readonly log: Logger; readonly metrics: Metrics },
  ) {
    this.#port = port;
    this.#bounds = bounds;
    this.#clock = parts.clock;
    this.#log = parts.log;
    const labels = ['port'];
    const { metrics } = parts;
    this.#open = metrics.gauge({
      name: 'strongroom_connections',
      help: 'Connections that are open, by port.',
      labels,
    });
    this.#refused = metrics.counter({
      name: 'strongroom_connections_refused_total',
      help: 'Connections that were closed: no room on the port ("port"), or for their address ("address"), or no greeting in time ("silent").',
      labels: ['port', 'because'],
    });
    const most = metrics.gauge({
      name: 'strongroom_connections_max',
      help: 'Connections that a port takes.',
      labels,
    });
    most.set(bounds.connectionsMax, { port });
    this.#open.set(0, { port });
    for (const because of ['port', 'address', 'silent'] as const)
      this.#refused.add(0, { port, because });
  }

  /** The number of open connections. */
  get size(): number {
    return this.#guests.size;
  }

  /** How full the port is, if it is nearly full; otherwise "". */
  get crowd(): string {
    const [open, max] = [this.#guests.size, this.#bounds.connectionsMax];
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
      if (!this.#makeRoom(known.silent, 'address')) return this.#refuse(socket, 'address');
    } else if (this.#guests.size >= connectionsMax) {
      if (!this.#makeRoom(this.#silent, 'port')) return this.#refuse(socket, 'port');
    }
    const name = `${remoteAddress}:${remotePort}`;
    // A client may use a port again before its former connection is noticed to be closed.
    const former = this.#guests.get(name);
    if (former !== undefined) this.#leave(former);
    const address = this.#addresses.get(group) ?? {
      name: group,
      connections: 0,
      silent: new Set(),
    };
    const guest: Guest = {
      socket,
      name,
      address,
      silence: this.#clock.after(greetingMsMax, () => this.#cutOff(guest, 'silent')),
    };
    address.connections++;
    address.silent.add(guest);
    this.#addresses.set(group, address);
    this.#silent.add(guest);
    this.#guests.set(guest.name, guest);
    this.#open.set(this.#guests.size, { port: this.#port });
    socket.once('close', () => this.#leave(guest));
    return true;
  }

  /** Called when the client at this address has sent its greeting. */
  greeted({ remoteAddress, remotePort }: Pick<Socket, 'remoteAddress' | 'remotePort'>): void {
    const guest = this.#guests.get(`${remoteAddress}:${remotePort}`);
    if (guest !== undefined) this.#heard(guest);
  }

  #heard(guest: Guest): void {
    guest.silence.cancel();
    guest.address.silent.delete(guest);
    this.#silent.delete(guest);
  }

  #makeRoom(silent: ReadonlySet<Guest>, because: 'address' | 'port'): boolean {
    const [oldest] = silent;
    if (oldest === undefined) return false;
    this.#cutOff(oldest, because);
    return true;
  }

  #cutOff(guest: Guest, because: Refusal): void {
    this.#leave(guest);
    this.#refuse(guest.socket, because);
  }

  /** Frees a connection's slot at once, though the system takes a moment to close the socket. */
  #leave(guest: Guest): void {
    if (this.#guests.get(guest.name) !== guest) return;
    this.#heard(guest);
    this.#guests.delete(guest.name);
    if (--guest.address.connections === 0) this.#addresses.delete(guest.address.name);
    this.#open.set(this.#guests.size, { port: this.#port });
  }

  #refuse(socket: Socket, because: Refusal): false {
    const from = socket.remoteAddress;
    socket.destroy();
    this.#refused.add(1, { port: this.#port, because });
    this.#untold++;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#toldAtMs < LOG_MS) return false;
    this.#log.warn(
      { port: this.#port, because, from, closed: this.#untold, ...this.#bounds },
      'Closed connections: see "Limits" in configuration.md',
    );
    this.#toldAtMs = nowMs;
    this.#untold = 0;
    return false;
  }
}
