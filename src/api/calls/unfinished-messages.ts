import { constants, type ServerHttp2Stream } from 'node:http2';
import { GRPC_PREFIX_BYTES } from '../../lib/index.ts';

/** Memory for each piece of a message besides its bytes, because a message may arrive byte by byte. */
const PIECE_BYTES = 128;
/**
 * Bytes of each stream that don't count towards the limit, so that small messages pass while large ones are refused.
 */
const FREE_BYTES = 16 * 1024;

/**
 * Limits the memory for incomplete messages. Calls are only counted once they are complete, and a client
 * could begin one on each of a connection's thousands of streams.
 */
export class UnfinishedMessages {
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Counts the incomplete messages of an HTTP/2 stream.
   * @returns a function that records the size of an incomplete message, and the number of its pieces. A stream that
   * exceeds the limit is closed, which gRPC clients report as RESOURCE_EXHAUSTED.
   */
  of(stream: ServerHttp2Stream): (bytes: number, pieces: number) => void {
    const hold = this.from(() => stream.close(constants.NGHTTP2_ENHANCE_YOUR_CALM));
    stream.once('close', () => hold(0, 0));
    return (bytes, pieces) => (stream.closed ? hold(0, 0) : hold(bytes, pieces));
  }

  /** Counts the incomplete messages of any sender. @param refuse runs once, when the sender exceeds the limit. */
  from(refuse: () => void): (bytes: number, pieces: number) => void {
    let held = 0;
    const hold = (bytes: number, pieces: number) => {
      const now = Math.max(0, bytes + pieces * PIECE_BYTES - FREE_BYTES);
      this.#bytes += now - held;
      held = now;
      if (held === 0 || this.#bytes <= this.#bytesMax) return;
      // The sender's memory is released at once, because other senders would be refused in the meantime.
      hold(0, 0);
      refuse();
    };
    return hold;
  }

  /** Counts the messages of a stream that other code reads. */
  follow(stream: ServerHttp2Stream): void {
    const hold = this.of(stream);
    let [bytes, pieces, missing] = [0, 0, 0];
    stream.on('data', (chunk: Buffer) => {
      pieces++;
      for (let at = 0; at < chunk.length; ) {
        if (bytes < GRPC_PREFIX_BYTES) {
          // A gRPC message begins with a flag byte and four bytes of length.
          missing = bytes === 0 ? 0 : missing * 256 + (chunk[at] ?? 0);
          bytes++;
          at++;
        } else {
          const step = Math.min(missing, chunk.length - at);
          missing -= step;
          bytes += step;
          at += step;
        }
        if (bytes >= GRPC_PREFIX_BYTES && missing === 0) [bytes, pieces] = [0, 0];
      }
      hold(bytes, pieces);
    });
  }
}
