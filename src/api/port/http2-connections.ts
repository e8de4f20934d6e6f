import {
  createServer,
  type IncomingHttpHeaders,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Clock, Timer } from '../../lib/index.ts';
import { everyNth } from './every-nth.ts';

/** The HTTP/2 flow-control window, which allows 25 MB a second at a round-trip time of 160 ms. */
const RECEIVE_WINDOW_BYTES = 4 * 1024 * 1024;

/** The settings for pings, which check whether the other end of a connection is still there. */
export interface KeepAlive {
  /** Also pings a busy connection, as a sign of life for a sender whose own pings wait behind its data. */
  readonly showsLife?: boolean;
  /** Time between two pings. */
  readonly everyMs: number;
  /** Time limit for the reply to a ping. */
  readonly answerMs: number;
}

const CLIENTS_ALIVE: KeepAlive = { everyMs: 30_000, answerMs: 10_000 };

export interface Http2ConnectionsOptions {
  readonly clock: Clock;
  readonly connectionStreamsMax: number;
  /** How idle connections are pinged. The default suits clients, of which there may be many. */
  readonly keepAlive?: KeepAlive;
  /** Runs once for each connection, when the client has sent its greeting. */
  readonly onGreeting: (from: Pick<Socket, 'remoteAddress' | 'remotePort'>) => void;
  /**
   * Handles a new stream.
   * @param peer the client's address and port, which identify the connection.
   * @param rawHeaders the names and values in turn, as they were sent.
   */
  readonly onStream: (
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    peer: string,
    rawHeaders: readonly string[],
  ) => void;
}

/** The HTTP/2 connections of a port, with the settings that all of them share. */
export class Http2Connections {
  readonly #options: Http2ConnectionsOptions;
  readonly #sessions = new Set<ServerHttp2Session>();
  readonly #server;
  #isClosing = false;
  #onEmpty = () => {};

  constructor(options: Http2ConnectionsOptions) {
    this.#options = options;
    this.#server = createServer({
      // Node's limit for response headers is off, because the code that creates them limits their size.
      maxSendHeaderBlockLength: Number.MAX_SAFE_INTEGER,
      // Node's memory limit is off, because exceeding it looks like a broken connection to clients. Streams, messages
      // and unread answers have limits of their own (`ApiBounds`).
      maxSessionMemory: Number.MAX_SAFE_INTEGER,
      settings: {
        maxConcurrentStreams: options.connectionStreamsMax,
        initialWindowSize: RECEIVE_WINDOW_BYTES,
      },
    });
  }

  /**
   * Serves a connection, whose TLS handshake must be complete if it has one.
   * @param socket its TLS handshake is done, if it has one.
   */
  take(socket: Socket): void {
    const begin = (session: ServerHttp2Session) => this.#begin(session, socket);
    // The server creates the session at once, or never.
    this.#server.on('session', begin).emit('connection', socket);
    this.#server.off('session', begin);
  }

  /**
   * Lets open streams finish.
   * @returns once all connections are closed.
   */
  close(): Promise<void> {
    this.#isClosing = true;
    for (const session of this.#sessions) session.close();
    return new Promise((resolve) => {
      if (this.#sessions.size === 0) resolve();
      else this.#onEmpty = resolve;
    });
  }

  /** Makes a fraction of the clients reconnect. Their open streams continue. */
  shed(share: number): void {
    for (const session of everyNth(this.#sessions, share)) session.close();
  }

  cut(): void {
    for (const session of this.#sessions) session.destroy();
  }

  #begin(session: ServerHttp2Session, socket: Socket): void {
    const { onGreeting, onStream, clock, keepAlive = CLIENTS_ALIVE } = this.#options;
    const { remoteAddress, remotePort } = session.socket;
    const peer = `${remoteAddress}:${remotePort}`;
    this.#sessions.add(session);
    // The flow-control window of the whole connection is set here, and that of each stream in the settings (RFC 9113
    // 5.2).
    session.setLocalWindowSize(RECEIVE_WINDOW_BYTES);
    session.once('remoteSettings', () => onGreeting({ remoteAddress, remotePort }));
    session.on('stream', (stream, headers, _flags, raw) => {
      stream.destroy = destroyWithoutStackTrace;
      onStream(stream, headers, peer, raw);
    });
    const stopPinging = pingWhenIdle(session, socket, clock, keepAlive);
    session.once('close', () => {
      stopPinging();
      this.#sessions.delete(session);
      if (this.#sessions.size === 0) this.#onEmpty();
    });
    if (this.#isClosing) session.close();
  }
}

/**
 * Node 24 creates an error after each response without trailers, for callbacks that nobody has registered. Its stack
 * trace would take 2.5 % of the time of a read.
 */
function destroyWithoutStackTrace(this: ServerHttp2Stream, error?: Error): ServerHttp2Stream {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    Duplex.prototype.destroy.call(this, error);
    return this;
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/**
 * Closes a connection whose other end has silently disappeared. Active connections aren't checked.
 * @returns a function that stops the checks.
 */
function pingWhenIdle(
  session: ServerHttp2Session,
  socket: Socket,
  clock: Clock,
  { everyMs, answerMs, showsLife = false }: KeepAlive,
): () => void {
  let timer: Timer;
  let receivedBytes = 0;
  const wait = () => {
    receivedBytes = session.destroyed ? 0 : session.socket.bytesRead;
    timer = clock.after(everyMs, ping);
  };
  const isActive = () => !session.destroyed && session.socket.bytesRead !== receivedBytes;
  const ping = () => {
    if (session.destroyed) return;
    if (isActive()) {
      if (showsLife && !session.closed) session.ping(() => {});
      return wait();
    }
    // Node sends no ping after a GOAWAY, but the open streams must go on. So the kernel checks the other end instead.
    if (session.closed) return void socket.setKeepAlive(true, everyMs);
    // On a slow link, the response may wait behind other data.
    const deadline = clock.after(answerMs, () => (isActive() ? ping() : session.destroy()));
    timer = deadline;
    const isSent = session.ping((error) => {
      if (timer !== deadline) return;
      timer.cancel();
      if (error === null) wait();
      else session.destroy();
    });
    if (!isSent) session.destroy();
  };
  wait();
  return () => timer.cancel();
}
