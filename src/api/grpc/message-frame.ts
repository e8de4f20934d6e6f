import type { ServerHttp2Stream } from 'node:http2';
import { promisify } from 'node:util';
import { gunzip, inflate } from 'node:zlib';
import {
  GRPC_PREFIX_BYTES,
  invalidRequest,
  isOneGrpcFrame,
  StrongroomError,
} from '../../lib/index.ts';
import type { UnfinishedMessages } from '../calls/unfinished-messages.ts';

/** The compressions that callers may use, by their name in `grpc-encoding`. */
const decompressors = new Map([
  ['gzip', promisify<Buffer, { maxOutputLength: number }, Buffer>(gunzip)],
  ['deflate', promisify<Buffer, { maxOutputLength: number }, Buffer>(inflate)],
]);

export const KNOWN_ENCODINGS = 'identity,deflate,gzip';

/**
 * Whether the compression in a call's `grpc-encoding` header is supported.
 * @param encoding of a call's `grpc-encoding`.
 */
export function isKnownEncoding(encoding: string | string[] | undefined): boolean {
  return encoding === undefined || encoding === 'identity' || decompressors.has(String(encoding));
}

/**
 * Extracts the message of a complete gRPC frame, and decompresses it if necessary.
 * @throws StrongroomError `request.too-large`, `request.invalid`
 */
export function messageIn(
  frame: Buffer,
  encoding: string | string[] | undefined,
  bytesMax: number,
): Buffer | Promise<Buffer> {
  const message = frame.subarray(GRPC_PREFIX_BYTES);
  if (frame[0] === 0) return message;
  const decompress = frame[0] === 1 ? decompressors.get(String(encoding)) : undefined;
  if (decompress === undefined)
    throw invalidBody('is compressed in a way that its headers do not name');
  return decompress(message, { maxOutputLength: bytesMax }).catch((cause: unknown) => {
    // Node throws a RangeError if the decompressed message exceeds the allowed size.
    if (cause instanceof RangeError) throw tooLarge(bytesMax);
    throw invalidBody('cannot be decompressed');
  });
}

/**
 * Reads the only message of a call, once the caller has ended its side. Returns a copy, because the received
 * chunks are views into larger buffers of the connection.
 * @throws StrongroomError `request.too-large`, `request.invalid`
 */
export function readMessage(
  stream: ServerHttp2Stream,
  encoding: string | string[] | undefined,
  bytesMax: number,
  unfinished: UnfinishedMessages,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = [];
    let bytes = 0;
    let hold: ReturnType<UnfinishedMessages['of']> | undefined;
    stream.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      // Only messages in several chunks are counted as incomplete. Most arrive in one.
      if (chunks.length > 0) hold ??= unfinished.of(stream);
      hold?.(bytes, chunks.length);
      if (bytes <= GRPC_PREFIX_BYTES + bytesMax) chunks.push(chunk);
      else {
        chunks.length = 0;
        reject(tooLarge(bytesMax));
      }
    });
    stream.on('end', () => {
      hold?.(0, 0);
      if (bytes > GRPC_PREFIX_BYTES + bytesMax) return;
      const frame = Buffer.concat(chunks, bytes);
      if (!isOneGrpcFrame(frame)) return reject(invalidBody('is not exactly one message'));
      try {
        resolve(messageIn(frame, encoding, bytesMax));
      } catch (error) {
        reject(error);
      }
    });
  });
}

export function invalidBody(problem: string): StrongroomError {
  return invalidRequest(`The body of this call ${problem}`);
}

export function tooLarge(max: number): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `The request message is larger than the limit of ${max} bytes; send less data at once`,
    { details: { max } },
  );
}
