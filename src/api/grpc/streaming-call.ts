import type { IncomingHttpHeaders, OutgoingHttpHeaders, ServerHttp2Stream } from 'node:http2';
import type { Readable } from 'node:stream';
import { type Clock, grpcFrame, StrongroomError, type Timer } from '../../lib/index.ts';
import type { UnfinishedMessages } from '../calls/unfinished-messages.ts';
import { closeInput, isOver, OK_TRAILERS, RESPONSE_HEADERS, refuseWith } from './call-end.ts';
import { failureTrailers } from './error-status.ts';
import { readMessage } from './message-frame.ts';
import { MessageReader } from './message-reader.ts';

/** The longest delay of a Node timer. No connection lasts as long. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export interface StreamingCallOptions {
  readonly clock: Clock;
  readonly messageBytesMax: number;
  readonly unfinished: UnfinishedMessages;
  /** The call's deadline. Without one, the call lasts as long as the caller stays connected. */
  readonly timeoutMs: number | undefined;
}

/** A gRPC call with any number of messages each way, on its HTTP/2 stream. */
export class StreamingCall {
  readonly headers: IncomingHttpHeaders;
  /** Address and port of the caller. */
  readonly peer: string;
  readonly #stream: ServerHttp2Stream;
  readonly #options: StreamingCallOptions;
  readonly #deadline: Timer | undefined;
  #trailers: OutgoingHttpHeaders | undefined;

  constructor(
    stream: ServerHttp2Stream,
    headers: IncomingHttpHeaders,
    peer: string,
    options: StreamingCallOptions,
  ) {
    this.headers = headers;
    this.peer = peer;
    this.#stream = stream;
    this.#options = options;
    const { clock, timeoutMs } = options;
    if (timeoutMs === undefined) return;
    this.#deadline = clock.after(Math.min(timeoutMs, TIMER_MS_MAX), () =>
      this.fail(
        new StrongroomError(
          'request.deadline-exceeded',
          `The stream timed out after the ${timeoutMs} ms that its caller set; open a new one`,
        ),
      ),
    );
    this.onClose(() => this.#deadline?.cancel());
  }

  /** Runs when the call has ended, for any reason. */
  onClose(listener: () => void): void {
    if (this.#stream.destroyed) process.nextTick(listener);
    else this.#stream.once('close', listener);
  }

  /** The only message that the caller sends. @throws StrongroomError `request.too-large`, `request.invalid` */
  request(): Promise<Buffer> {
    const { messageBytesMax, unfinished } = this.#options;
    const encoding = this.headers['grpc-encoding'];
    return readMessage(this.#stream, encoding, messageBytesMax, unfinished);
  }

  /** Returns the caller's messages as a stream of buffers, with backpressure. */
  messages(): Readable {
    const { messageBytesMax, unfinished } = this.#options;
    const reader = new MessageReader({
      encoding: this.headers['grpc-encoding'],
      bytesMax: messageBytesMax,
      hold: unfinished.of(this.#stream),
    });
    // Errors reach whatever consumes the messages. This listener only prevents a crash if nothing does.
    reader.on('error', () => {});
    this.onClose(() => {
      if (!reader.writableEnded) reader.destroy(cancelled());
    });
    return this.#stream.pipe(reader);
  }

  /** Sends the response headers before the first message. */
  begin(headers: OutgoingHttpHeaders = {}): void {
    const stream = this.#stream;
    if (isOver(stream) || stream.headersSent) return;
    stream.respond({ ...RESPONSE_HEADERS, ...headers }, { waitForTrailers: true });
    stream.once('wantTrailers', () => {
      stream.sendTrailers(this.#trailers ?? OK_TRAILERS);
      // Closing the stream before the trailers have left would lose them.
      setImmediate(closeInput, stream);
    });
  }

  /** Sends a message. @param onSent runs when it has left, so the caller's flow control had capacity for it. */
  send(message: Uint8Array, onSent?: () => void): void {
    if (this.#isEnded) return;
    this.begin();
    this.#stream.write(grpcFrame(message), onSent);
  }

  /** Ends the call successfully, after everything that was sent. */
  end(): void {
    this.endWith(OK_TRAILERS);
  }

  /** Ends the call with a failure, after everything that was sent. */
  fail(failure: StrongroomError): void {
    this.endWith(failureTrailers(failure));
  }

  /** Ends the call with a status. @param trailers `grpc-status` and its details. */
  endWith(trailers: OutgoingHttpHeaders): void {
    if (this.#isEnded) return;
    this.#trailers = trailers;
    if (this.#stream.headersSent) this.#stream.end();
    else refuseWith(this.#stream, trailers);
  }

  get #isEnded(): boolean {
    return this.#trailers !== undefined || isOver(this.#stream);
  }
}

function cancelled(): StrongroomError {
  return new StrongroomError('request.cancelled', 'Cancelled by the caller');
}
