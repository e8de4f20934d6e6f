import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Socket } from 'node:net';
import type {
  handleBidiStreamingCall,
  Server,
  ServerDuplexStream,
  ServiceDefinition,
  UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { Http2Connections, StreamingCall, UnfinishedMessages } from '../../../api/index.ts';
import { type Clock, StrongroomError } from '../../../lib/index.ts';
import { IncomingCall, type PeerConnection } from './incoming-call.ts';

const MESSAGE_BYTES_MAX = 16 * 1024 * 1024;
const UNFINISHED_BYTES_MAX = 512 * 1024 * 1024;
/** Limit for the streams of a connection. Nodes use a separate connection with one stream for each purpose. */
const CONNECTION_STREAMS_MAX = 100;
const KEEP_ALIVE = { everyMs: 5_000, answerMs: 5_000, showsLife: true };

/** Handles a call whose messages are bytes. */
export type ResponseCall = (call: StreamingCall, from: PeerConnection) => void;

export interface CallPortOptions {
  readonly clock: Clock;
  /**
   * The caller on a connection; undefined if the connection is closed.
   * @param peer the address and port of the connection.
   */
  readonly callerAt: (peer: string) => PeerConnection | undefined;
  /** The trailers that end a refused call; undefined if the caller may call. */
  readonly refusalOf?: (from: PeerConnection) => OutgoingHttpHeaders | undefined;
  /** Called when a caller has sent its first bytes. */
  readonly onGreeting?: (from: Pick<Socket, 'remoteAddress' | 'remotePort'>) => void;
  /** Streams that a connection may have at once. */
  readonly streamsMax?: number;
}

/** Answers gRPC calls of other processes of the cluster, on connections that were accepted elsewhere. */
export class CallPort implements Pick<Server, 'addService'> {
  readonly #options: CallPortOptions;
  readonly #responses = new Map<string, ResponseCall>();
  readonly #unfinished = new UnfinishedMessages(UNFINISHED_BYTES_MAX);
  readonly #http2: Http2Connections;
  /** Calls that wait for their handlers; see `holdEarlyCalls`. */
  #early: (() => void)[] | undefined;

  constructor(options: CallPortOptions) {
    this.#options = options;
    this.#http2 = new Http2Connections({
      clock: options.clock,
      connectionStreamsMax: options.streamsMax ?? CONNECTION_STREAMS_MAX,
      keepAlive: KEEP_ALIVE,
      onGreeting: (from) => options.onGreeting?.(from),
      onStream: (stream, headers, peer) => this.#take(stream, headers, peer),
    });
  }

  /** @param path of a gRPC method. */
  answer(path: string, answer: ResponseCall): void {
    this.#responses.set(path, answer);
  }

  /** Adds a service as gRPC's own servers do. All its methods must stream in both directions. */
  addService(methods: ServiceDefinition, handlers: UntypedServiceImplementation): void {
    for (const [name, method] of Object.entries(methods)) {
      const answer = handlers[name] as handleBidiStreamingCall<unknown, unknown>;
      this.answer(method.path, (call, from) => {
        const incoming = new IncomingCall(call, method, from);
        // The other members of gRPC's own calls are not used here.
        answer(incoming as unknown as ServerDuplexStream<unknown, unknown>);
      });
    }
  }

  /** @param socket speaks HTTP/2; its TLS handshake is done, if it has one. */
  take(socket: Socket): void {
    this.#http2.take(socket);
  }

  /** Closes all connections. */
  cut(): void {
    this.#http2.cut();
  }

  /**
   * From now on, calls without a handler wait, because others may call before this process is completely open.
   *
   * @returns a function that ends this. Waiting calls are then handled, or refused if there is still no handler.
   */
  holdEarlyCalls(): () => void {
    const early: (() => void)[] = [];
    this.#early = early;
    return () => {
      this.#early = undefined;
      for (const take of early.splice(0)) take();
    };
  }

  #take(stream: ServerHttp2Stream, headers: IncomingHttpHeaders, peer: string): void {
    // Errors need no handling, because the stream closes after each one.
    stream.on('error', () => {});
    const path = headers[':path'] ?? '';
    if (this.#early !== undefined && !this.#responses.has(path)) {
      this.#early.push(() => {
        if (!stream.destroyed) this.#take(stream, headers, peer);
      });
      return;
    }
    const { clock, callerAt, refusalOf } = this.#options;
    const call = new StreamingCall(stream, headers, peer, {
      clock,
      messageBytesMax: MESSAGE_BYTES_MAX,
      unfinished: this.#unfinished,
      timeoutMs: undefined,
    });
    const from = callerAt(peer);
    if (from === undefined) return;
    const refusal = refusalOf?.(from);
    if (refusal !== undefined) return call.endWith(refusal);
    const answer = this.#responses.get(path);
    if (answer === undefined) call.fail(unknownCall());
    else answer(call, from);
  }
}

function unknownCall(): StrongroomError {
  return new StrongroomError(
    'request.unknown-operation',
    'This node does not know the call of another node; they may be of different versions',
  );
}
