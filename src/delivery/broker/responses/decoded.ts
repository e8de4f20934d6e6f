import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Transform } from 'node:stream';
import * as zlib from 'node:zlib';
import { Refusal } from '../proxy/refusal.ts';

const decoders: ReadonlyMap<string, () => Transform> = new Map(
  Object.entries({
    gzip: () => zlib.createGunzip(),
    'x-gzip': () => zlib.createGunzip(),
    deflate: () => zlib.createInflate(),
    br: () => zlib.createBrotliDecompress(),
    zstd: () => zlib.createZstdDecompress(),
  }),
);

/**
 * Names that are no compression. Amazon S3 stores "aws-chunked" with objects that were uploaded in chunks, and returns
 * whatever an uploader has set, often a character set.
 */
const PLAIN = /^(?:|identity|chunked|aws-chunked|none|binary|utf-?8)$/;

/** The encodings to request from a service: those that the program accepts, and that can be read here. */
export function readableEncodings(accepted = ''): string {
  const items = accepted.split(',').map((item) => item.trim());
  // A stream in zstd can't be searched as it arrives, and servers disagree on what "deflate" is.
  return items.filter((item) => /^(?:gzip|br)\s*(?:;|$)/i.test(item)).join(', ') || 'identity';
}

/**
 * The steps that decode a response, so that credentials in it are found.
 * @throws Refusal for an encoding that can't be read.
 */
export function decodersFor(headers: IncomingHttpHeaders): readonly Transform[] {
  return compressionsIn(
    `${headers['content-encoding'] ?? ''},${headers['transfer-encoding'] ?? ''}`,
  )
    .reverse()
    .map((name) => {
      const create = decoders.get(name);
      if (create !== undefined) return create();
      throw new Refusal(
        502,
        'The service responded in an encoding that the broker cannot check for credentials',
      );
    });
}

/** Whether a response can have bytes to decode. A decoder fails without any. */
export function hasBody(
  method: string | undefined,
  { statusCode, headers }: IncomingMessage,
): boolean {
  if (headers['content-length'] === '0') return false;
  return method !== 'HEAD' && statusCode !== 204 && statusCode !== 304;
}

/** The compressions that a header names, in the order in which they were applied. */
export function compressionsIn(header = ''): string[] {
  const names = header.split(',').map((name) => name.trim().toLowerCase());
  return names.filter((name) => !PLAIN.test(name));
}
