import {
  backoffMs,
  type Clock,
  hasCode,
  StrongroomError,
  systemClock,
  type Timer,
} from '../../lib/index.ts';

const IDLE_MS = 300_000;
/** After a failure, requests to a server are rejected immediately for this long. */
const PAUSE = { minMs: 1_000, maxMs: 30_000 };

interface Stored<Server> {
  readonly version: string;
  readonly server: Promise<Server>;
  users: number;
  isDropped: boolean;
  idle: Timer | undefined;
}

interface Outage {
  failures: number;
  untilMs: number;
  readonly why: string;
  /** The settings under which it happened. Others may work, such as the networks of a lease that is revoked. */
  readonly version: string;
}

/**
 * The connections of an engine to other servers: one for each configured server, however many requests use it. It is
 * reopened when the settings change, and closed after some minutes without requests.
 */
export class ServerConnections<Server extends AsyncDisposable> {
  readonly #clock: Clock;
  readonly #connections = new Map<string, Stored<Server>>();
  readonly #outages = new Map<string, Outage>();

  constructor(clock: Clock = systemClock) {
    this.#clock = clock;
  }

  /**
   * Runs `work` with the connection to a server, which is opened if necessary.
   * @param id identifies the configuration, independent of its mount's path.
   * @param version changes with every setting that `open` uses.
   * @throws StrongroomError `account.server-unreachable` immediately while the server is known to be unreachable, and
   * any error of `work`.
   */
  async use<T>(
    id: string,
    version: string,
    open: () => Promise<Server>,
    work: (server: Server) => Promise<T>,
  ): Promise<T> {
    const last = this.#outages.get(id);
    const outage = last?.version === version ? last : undefined;
    if (outage !== undefined && outage.untilMs > this.#clock.monotonicMs())
      throw new StrongroomError('account.server-unreachable', outage.why);
    // Only this request tries the server again; the others are rejected until its result is known.
    if (outage !== undefined) outage.untilMs = this.#clock.monotonicMs() + PAUSE.maxMs;
    const stored = this.#take(id, version, open);
    try {
      const result = await work(await stored.server);
      this.#outages.delete(id);
      return result;
    } catch (error) {
      // An error of a connection that was already dropped says nothing about the current connection.
      if (hasCode(error, 'account.server-unreachable') && !stored.isDropped) {
        // The connection is dropped, because a new one may find the server at another of its addresses.
        this.drop(id);
        this.#recordOutage(id, { why: error.message, version }, outage?.failures);
      } else if (!hasCode(error, 'account.server-unreachable')) this.#outages.delete(id);
      throw error;
    } finally {
      this.#release(id, stored);
    }
  }

  /** Closes the connection when its users are done, and lets the next request try an unreachable server again. */
  drop(id: string): void {
    this.#outages.delete(id);
    const stored = this.#connections.get(id);
    if (stored === undefined) return;
    this.#connections.delete(id);
    stored.isDropped = true;
    if (stored.users === 0) this.#close(stored);
  }

  #take(id: string, version: string, open: () => Promise<Server>): Stored<Server> {
    const found = this.#connections.get(id);
    if (found?.version === version) {
      found.users++;
      found.idle?.cancel();
      return found;
    }
    if (found !== undefined) this.drop(id);
    const stored: Stored<Server> = {
      version,
      server: open(),
      users: 1,
      isDropped: false,
      idle: undefined,
    };
    this.#connections.set(id, stored);
    // A connection that could not be opened is removed.
    stored.server.catch(() => {
      if (this.#connections.get(id) === stored) this.#connections.delete(id);
    });
    return stored;
  }

  #release(id: string, stored: Stored<Server>): void {
    stored.users--;
    if (stored.users > 0) return;
    if (stored.isDropped) return this.#close(stored);
    stored.idle = this.#clock.after(IDLE_MS, () => {
      if (this.#connections.get(id) === stored) this.drop(id);
    });
  }

  #close({ server, idle }: Stored<Server>): void {
    idle?.cancel();
    // The connection is closed in the background, and errors in closing it are ignored.
    server.then((one) => one[Symbol.asyncDispose]()).catch(() => {});
  }

  #recordOutage(id: string, cause: Pick<Outage, 'why' | 'version'>, before = 0): void {
    const failures = before + 1;
    const untilMs = this.#clock.monotonicMs() + backoffMs(PAUSE, failures);
    this.#outages.set(id, { ...cause, failures, untilMs });
  }
}
