import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2';
import { connect as connectSocket } from 'node:net';
import type { CallOptions, WatchBatch, WatchOptions, WatchRequest } from '../../../client/index.ts';
import { tlsOptions, type VaultHttpOptions } from '../../../client/vault-http/index.ts';
import {
  connectFailureIn,
  consistencyHeader,
  encodeFields,
  GRPC_PREFIX_BYTES,
  grpcFrame,
  grpcMessageLength,
  ProtoFields,
  reportedError,
  StrongroomError,
} from '../../../lib/index.ts';

const PATH = '/strongroom.v1.WatchService/Watch';
const MESSAGE_BYTES_MAX = 4 * 1024 * 1024;
/** Interval of pings, which detect a dead connection. */
const PING_MS = 10_000;
/** The error of a connection to a server without HTTP/2. */
const OTHER_PROTOCOL = /protocol error|no application protocol/i;
/** Temporary statuses, such as those of a load balancer without an available node. */
const PASSING: ReadonlySet<number> = new Set([429, 502, 503, 504]);

/**
 * Receives changes from a Strongroom node, and implements only this one gRPC call. The full client would be too large,
 * because an agent runs beside each program.
 */
export class ChangeStream {
  readonly #options: VaultHttpOptions;
  isClosed = false;
  #attempt = 0;

  constructor(options: VaultHttpOptions) {
    this.#options = options;
  }

  /** Watches one node until the signal fires. @throws StrongroomError if the node ends the watch. */
  async *watch(
    request: WatchRequest,
    { token, namespace, signal }: CallOptions & WatchOptions = {},
  ): AsyncGenerator<WatchBatch> {
    const isOver = () => signal?.aborted === true;
    if (isOver()) return;
    const { addresses, consumer } = this.#options;
    // After a failure, the next address is used.
    const address = addresses[this.#attempt++ % addresses.length] ?? '';
    const session = this.#connect(address);
    // The stream fails with the same error, so it is handled there.
    session.on('error', () => {});
    const ping = setInterval(() => pingOnce(session), PING_MS);
    const stop = () => session.destroy();
    signal?.addEventListener('abort', stop, { once: true });
    let end: Headers = {};
    try {
      const headers: OutgoingHttpHeaders = {
        ':method': 'POST',
        ':path': PATH,
        'content-type': 'application/grpc',
        te: 'trailers',
        ...consistencyHeader(this.#options.consistency),
        ...(token === undefined ? {} : { 'x-strongroom-token': token }),
        ...(namespace === undefined ? {} : { 'x-strongroom-namespace': namespace }),
        ...(consumer === undefined ? {} : { 'x-strongroom-consumer': consumer }),
      };
      const stream = session.request(headers);
      const note = (fields: object) => {
        end = { ...end, ...fields };
      };
      stream.on('response', note);
      stream.on('trailers', note);
      stream.end(grpcFrame(messageOf(request)));
      let rest = Buffer.alloc(0);
      for await (const piece of stream) {
        rest = Buffer.concat([rest, piece as Buffer]);
        for (;;) {
          const message = messageIn(rest);
          if (message === undefined) break;
          rest = rest.subarray(GRPC_PREFIX_BYTES + message.length);
          yield batchOf(message);
        }
      }
      if (!isOver()) throw failureIn(end, address, 'it closed the watch');
    } catch (error) {
      if (isOver()) return;
      throw error instanceof StrongroomError ? error : failureIn(end, address, String(error));
    } finally {
      signal?.removeEventListener('abort', stop);
      clearInterval(ping);
      session.destroy();
    }
  }

  #connect(address: string): ClientHttp2Session {
    const { protocol, pathname } = new URL(address);
    if (protocol === 'unix:')
      return connect('http://localhost', {
        createConnection: () => connectSocket(decodeURIComponent(pathname)),
      });
    return connect(address, tlsOptions(this.#options));
  }
}

type Headers = Readonly<Record<string, unknown>>;

function pingOnce(session: ClientHttp2Session): void {
  if (session.destroyed) return;
  const late = setTimeout(() => session.destroy(new Error('it does not respond')), PING_MS / 2);
  session.ping(() => clearTimeout(late));
}

/** Encodes a `WatchRequest`. */
function messageOf({ mount, path, paths = [], afterRevision = 0 }: WatchRequest): Buffer {
  return encodeFields([
    [1, mount],
    [2, path],
    [3, afterRevision],
    ...paths.map((candidate) => [4, candidate] as const),
  ]);
}

function messageIn(bytes: Buffer): Buffer | undefined {
  if (bytes.length < GRPC_PREFIX_BYTES) return undefined;
  const length = grpcMessageLength(bytes);
  if (length > MESSAGE_BYTES_MAX || bytes[0] !== 0)
    throw new StrongroomError(
      'request.too-large',
      'The node sent more changes than fit into one message',
    );
  return bytes.length < GRPC_PREFIX_BYTES + length
    ? undefined
    : bytes.subarray(GRPC_PREFIX_BYTES, GRPC_PREFIX_BYTES + length);
}

/** Decodes a `WatchResponse`. */
function batchOf(message: Buffer): WatchBatch {
  const fields = new ProtoFields(message);
  return {
    events: fields.messages(1).map((event) => ({
      kind: event.text(1),
      path: event.text(2),
      version: event.number(3),
      revision: event.number(4),
    })),
    revision: fields.number(2),
    ...(fields.number(4) === 0 ? {} : { outage: true, stateAgeMs: fields.number(3) }),
  };
}

/**
 * The error for a call that has ended. A node that stops sends no status. A server without this call answers in its own
 * way, or speaks an older protocol.
 */
function failureIn(end: Headers, address: string, why: string): StrongroomError {
  const detail = end['strongroom-error-bin'];
  if (typeof detail === 'string') {
    const fields = new ProtoFields(Buffer.from(detail, 'base64'));
    return reportedError({ code: fields.text(1), message: fields.text(2), details: fields.map(3) });
  }
  const { ':status': status, 'content-type': type } = end;
  const isOther =
    status === undefined
      ? OTHER_PROTOCOL.test(why)
      : !String(type).startsWith('application/grpc') && !PASSING.has(Number(status));
  const known = connectFailureIn(why);
  return isOther
    ? new StrongroomError(
        'request.unknown-operation',
        `${address} does not support watching for changes`,
      )
    : new StrongroomError('client.unreachable', `Cannot watch ${address}: ${known?.why ?? why}`);
}
