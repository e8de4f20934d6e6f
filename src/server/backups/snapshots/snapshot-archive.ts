import { createHash } from 'node:crypto';
import { pipeline, Readable, type Transform } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import { readTar, type TarFault, tarEnd, tarEntry } from '../../../formats/tar/index.ts';
import { invalid } from './snapshot-failure.ts';

const PIECE_BYTES = 1024 * 1024;
const PIECES = 'state/';
/** Clients of Vault look for this file, which is the last one, to know that an archive is complete. */
const LAST = 'SHA256SUMS.sealed';
const GZIP = [0x1f, 0x8b] as const;
/** Deflate, no optional fields, no time, and an unknown system (RFC 1952 2.3). zlib's own header is as long. */
const GZIP_HEADER = Uint8Array.of(...GZIP, 8, 0, 0, 0, 0, 0, 0, 255);
/** A stored block without data, which is not the last (RFC 1951 3.2.4). zlib writes the same for each flush. */
const EMPTY_BLOCK = Uint8Array.of(0, 0, 0, 0xff, 0xff);

/**
 * Converts a snapshot file to the form that clients of Vault expect, a tar compressed with gzip. A tar has the size of
 * a file before its bytes, but the size of the snapshot is not known in advance. So the tar holds it in pieces.
 *
 * Each empty part before the file becomes an empty block of the compressed stream, so bytes flow while the node prepares.
 */
export async function* archived(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const parts = file[Symbol.asyncIterator]();
  try {
    let next = await parts.next();
    yield GZIP_HEADER;
    for (; next.done !== true && next.value.length === 0; next = await parts.next())
      yield EMPTY_BLOCK;
    async function* rest(): AsyncGenerator<Uint8Array> {
      for (; next.done !== true; next = await parts.next()) yield next.value;
    }
    let skipped = GZIP_HEADER.length;
    // The content is ciphertext, so stronger compression gains nothing.
    for await (const part of through(createGzip({ level: 1 }), entriesOf(rest()))) {
      if (part.length > skipped) yield part.subarray(skipped);
      skipped = Math.max(0, skipped - part.length);
    }
  } finally {
    await parts.return?.();
  }
}

/** Pipes data through a transform and yields its output. Throws the error of any step. */
async function* through(
  by: Transform,
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  pipeline(Readable.from(bytes, { objectMode: false }), by, () => {
    // The reader below gets the error.
  });
  for await (const part of by) yield part as Uint8Array;
}

async function* entriesOf(file: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const digest = createHash('sha256');
  let [held, bytes, count]: [Uint8Array[], number, number] = [[], 0, 0];
  const piece = () => {
    const whole = Buffer.concat(held);
    [held, bytes] = [[], 0];
    return tarEntry(`${PIECES}${String(++count).padStart(9, '0')}`, whole);
  };
  for await (const part of file) {
    digest.update(part);
    held.push(part);
    bytes += part.length;
    if (bytes >= PIECE_BYTES) yield piece();
  }
  if (bytes > 0) yield piece();
  yield tarEntry(LAST, Buffer.from(`${digest.digest('hex')}\n`));
  yield tarEnd();
}

/**
 * The snapshot file in an archive. Any other file is returned unchanged.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function* unarchived(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const parts = bytes[Symbol.asyncIterator]();
  let isDone = false;
  const next = async () => {
    const found = await parts.next();
    isDone = found.done === true;
    return found.done === true ? Buffer.alloc(0) : Buffer.from(found.value);
  };
  async function* all(start: Buffer): AsyncGenerator<Uint8Array> {
    if (start.length > 0) yield start;
    while (!isDone) yield await next();
  }
  try {
    let start: Buffer = Buffer.alloc(0);
    while (start.length < GZIP.length && !isDone) start = Buffer.concat([start, await next()]);
    const isPacked = GZIP.every((byte, at) => start[at] === byte);
    yield* isPacked ? fileIn(all(start)) : all(start);
  } finally {
    await parts.return?.();
  }
}

async function* fileIn(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const digest = createHash('sha256');
  let sum = '';
  try {
    for await (const file of readTar(through(createGunzip(), packed), tarFailure)) {
      if (file.name === LAST) sum += (await file.whole()).toString('latin1');
      if (!file.name.startsWith(PIECES)) continue;
      for await (const bytes of file.chunks()) {
        digest.update(bytes);
        yield bytes;
      }
    }
  } catch (error) {
    throw isOfGzip(error) ? invalid('it is damaged, or truncated', error) : error;
  }
  if (sum.trim() !== digest.digest('hex')) throw tarFailure('truncated');
}

function tarFailure(fault: TarFault): Error {
  return invalid(
    fault === 'truncated'
      ? 'it is truncated, or was changed in transit'
      : 'it is not a Strongroom snapshot',
  );
}

function isOfGzip(error: unknown): boolean {
  return error instanceof Error && 'code' in error && String(error.code).startsWith('Z_');
}
