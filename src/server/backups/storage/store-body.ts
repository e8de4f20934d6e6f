import { createHash, type Hash } from 'node:crypto';

/** The body of a request, with its digests. */
export interface StoreBody {
  readonly bytes: Buffer;
  /** The MD5 in base64. S3 buckets with Object Lock require a checksum, and every store supports this one. */
  readonly md5: string;
  /** The SHA-256 in hex, which is part of AWS's signature. */
  readonly sha256: string;
}

export function bodyOf(bytes: Uint8Array): StoreBody {
  const body = new GrowingBody();
  body.add(bytes);
  return body.finish();
}

/**
 * Splits a stream into bodies of exactly `bytesEach` bytes; the last may be shorter. Some stores reject parts of
 * different sizes.
 */
export async function* bodiesOf(
  chunks: AsyncIterable<Uint8Array>,
  bytesEach: number,
): AsyncGenerator<StoreBody> {
  let body = new GrowingBody();
  for await (const chunk of chunks) {
    for (let at = 0; at < chunk.length; ) {
      const end = at + bytesEach - body.length;
      body.add(chunk.subarray(at, end));
      at = end;
      if (body.length < bytesEach) break;
      yield body.finish();
      body = new GrowingBody();
    }
  }
  if (body.length > 0) yield body.finish();
}

/** Hashes each chunk as it comes, because hashing a whole part at once would block the event loop. */
class GrowingBody {
  readonly #chunks: Uint8Array[] = [];
  readonly #md5: Hash = createHash('md5');
  readonly #sha256: Hash = createHash('sha256');
  length = 0;

  add(chunk: Uint8Array): void {
    this.#chunks.push(chunk);
    this.#md5.update(chunk);
    this.#sha256.update(chunk);
    this.length += chunk.length;
  }

  finish(): StoreBody {
    return {
      bytes: Buffer.concat(this.#chunks),
      md5: this.#md5.digest('base64'),
      sha256: this.#sha256.digest('hex'),
    };
  }
}
