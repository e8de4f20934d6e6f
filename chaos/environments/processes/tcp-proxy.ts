import { connect, createServer, type Server, type Socket } from 'node:net';
import { type Random, SeededRandom } from '../../../src/lib/index.ts';
import { noTraffic, type Traffic } from '../instruments.ts';
import type { LinkState } from './link-state.ts';
import { Lane } from './proxy-lane.ts';

/** `forth`: from the client to the target. `back`: from the target to the client. */
export type Direction = 'forth' | 'back';

/** A loopback port or a Unix socket. */
export type Endpoint =
  | { readonly port: number; readonly host?: `127.${string}` }
  | { readonly path: string };

/** One link of a network. Clients that connect to `port` reach `target` through it. */
export class TcpProxy implements AsyncDisposable {
  /** The proxy's TCP port; 0 if it listens on a Unix socket. */
  readonly port: number;
  /** What has happened to the chunks of both directions. */
  readonly traffic = noTraffic();
  readonly #server: Server;
  readonly #pairs = new Set<Pair>();
  readonly #states: Record<Direction, LinkState> = {
    forth: { kind: 'pass' },
    back: { kind: 'pass' },
  };
  readonly #random: Random;
  /** Called with every chunk that arrives in either direction, like a wiretap. */
  onBytes: ((chunk: Uint8Array) => void) | undefined;

  private constructor(server: Server, port: number, random: Random) {
    this.#server = server;
    this.port = port;
    this.#random = random;
  }

  /**
   * Listens on a loopback port (0 selects a free one) or on a Unix socket at this path.
   * @param random determines losses and delays.
   */
  static async listen(
    target: Endpoint,
    at: number | string = 0,
    random: Random = new SeededRandom(1),
  ): Promise<TcpProxy> {
    const server = createServer({ allowHalfOpen: true });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject);
      if (typeof at === 'string') server.listen(at, resolve);
      else server.listen(at, '127.0.0.1', resolve);
    });
    const address = server.address();
    const port = address === null || typeof address === 'string' ? 0 : address.port;
    const proxy = new TcpProxy(server, port, random);
    server.on('connection', (socket) => proxy.#accept(socket, target));
    return proxy;
  }

  state(direction: Direction): LinkState {
    return this.#states[direction];
  }

  /** Sets the state of one direction, or of both. */
  set(state: LinkState, direction?: Direction): void {
    for (const one of direction === undefined ? (['forth', 'back'] as const) : [direction]) {
      this.#states[one] = state;
      for (const pair of this.#pairs) {
        if (state.kind === 'cut') pair.reset();
        else pair.lanes[one].wake();
      }
    }
  }

  /**
   * Closes existing connections. New ones are accepted.
   * @returns the number of closed connections.
   */
  resetConnections(): number {
    const count = this.#pairs.size;
    for (const pair of this.#pairs) pair.reset();
    return count;
  }

  #accept(socket: Socket, target: Endpoint): void {
    if (Object.values(this.#states).some((state) => state.kind === 'cut')) {
      reset(socket);
      return;
    }
    const far = connect({ ...onLoopback(target), allowHalfOpen: true });
    // Each connection has a separate generator, so its random values do not depend on the timing of others.
    const random = new SeededRandom(this.#random.below(2 ** 32));
    const pair = new Pair(socket, far, this.#states, random, this.traffic);
    for (const one of [socket, far]) one.on('data', (chunk) => this.onBytes?.(chunk));
    this.#pairs.add(pair);
    void pair.closed.then(() => this.#pairs.delete(pair));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const pair of this.#pairs) pair.reset();
    await new Promise<void>((resolve) => {
      this.#server.close(() => resolve());
    });
  }
}

/** The two halves of one proxied connection. */
class Pair {
  readonly closed: Promise<void>;
  readonly lanes: Readonly<Record<Direction, Lane>>;
  readonly #sockets: readonly [Socket, Socket];

  constructor(
    near: Socket,
    far: Socket,
    states: Readonly<Record<Direction, LinkState>>,
    random: Random,
    traffic: Traffic,
  ) {
    this.#sockets = [near, far];
    const reset = () => this.reset();
    const chance = () => new SeededRandom(random.below(2 ** 32));
    this.lanes = {
      forth: new Lane(near, far, () => states.forth, reset, { random: chance(), traffic }),
      back: new Lane(far, near, () => states.back, reset, { random: chance(), traffic }),
    };
    this.closed = new Promise((resolve) => {
      let open = 2;
      for (const socket of this.#sockets) {
        socket.setNoDelay(true);
        socket.on('error', reset);
        socket.once('close', () => {
          if (--open === 0) resolve();
          else reset();
        });
      }
    });
  }

  reset(): void {
    for (const lane of Object.values(this.lanes)) lane.close();
    for (const socket of this.#sockets) reset(socket);
  }
}

function onLoopback(target: Endpoint) {
  return 'port' in target
    ? { port: target.port, host: target.host ?? '127.0.0.1' }
    : { path: target.path };
}

function reset(socket: Socket): void {
  if (socket.destroyed) return;
  // A socket that is already closing must not be reset. libuv refuses it, and Node leaks the handle and spins forever
  // when the process exits. Unix sockets do not support resets at all.
  if (socket.writableEnded || socket.remotePort === undefined) socket.destroy();
  else socket.resetAndDestroy();
}
