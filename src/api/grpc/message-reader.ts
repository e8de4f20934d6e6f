import { Transform, type TransformCallback } from 'node:stream';
import { GRPC_PREFIX_BYTES, grpcMessageLength } from '../../lib/index.ts';
import { invalidBody, messageIn, tooLarge } from './message-frame.ts';

export interface MessageReaderOptions {
  readonly encoding: string | string[] | undefined;
  readonly bytesMax: number;
  /** Called with the size of the incomplete message, and the number of its pieces. */
  readonly hold: (bytes: number, pieces: number) => void;
}

/**
 * Splits the bytes of a stream into messages. It passes them on one at a time, so a slow reader slows the
 * sender down.
 */
export class MessageReader extends Transform {
  readonly #options: MessageReaderOptions;
  /** Pieces of the incomplete message. */
  #pieces: Buffer[] = [];
  #bytes = 0;
  /** Bytes that the next step needs: first the prefix, then the whole message. */
  #wanted = GRPC_PREFIX_BYTES;

  constructor(options: MessageReaderOptions) {
    super({ readableObjectMode: true, readableHighWaterMark: 1 });
    this.#options = options;
  }

  override _transform(chunk: Buffer, _: BufferEncoding, done: TransformCallback): void {
    this.#read(chunk, done);
  }

  override _flush(done: TransformCallback): void {
    done(this.#bytes === 0 ? null : invalidBody('ends within a message'));
  }

  #read(chunk: Buffer, done: TransformCallback): void {
    const { encoding, bytesMax, hold } = this.#options;
    try {
      for (let at = 0; at < chunk.length; ) {
        const missing = this.#wanted - this.#bytes;
        const piece = chunk.subarray(at, at + missing);
        at += piece.length;
        this.#pieces.push(piece);
        this.#bytes += piece.length;
        if (piece.length < missing) break;
        const frame = Buffer.concat(this.#pieces, this.#bytes);
        if (this.#wanted === GRPC_PREFIX_BYTES) {
          const length = grpcMessageLength(frame);
          if (length > bytesMax) throw tooLarge(bytesMax);
          this.#wanted += length;
          this.#pieces = [frame];
          if (length > 0) continue;
        }
        this.#pieces = [];
        this.#bytes = 0;
        this.#wanted = GRPC_PREFIX_BYTES;
        const message = messageIn(frame, encoding, bytesMax);
        if (message instanceof Promise) {
          message.then((ready) => {
            this.push(ready);
            this.#read(chunk.subarray(at), done);
          }, done);
          return;
        }
        this.push(message);
      }
    } catch (error) {
      return done(error as Error);
    }
    hold(this.#bytes, this.#pieces.length);
    done();
  }
}
