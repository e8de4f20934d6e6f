import { asBuffer } from '../../lib/index.ts';

const BLOCK_BYTES = 512;
/** Limit on what is read into memory as a whole. */
const WHOLE_BYTES_MAX = 1024 * 1024;

/** Why an archive can't be read: it ends too early, or it is not a tar with the expected sizes. */
export type TarFault = 'truncated' | 'unknown';

/** A file in an archive. Its content can be read once, and only until the next file is requested. */
export interface TarFile {
  readonly name: string;
  readonly chunks: () => AsyncGenerator<Buffer>;
  /** The content of a file of at most 1 MiB. */
  readonly whole: () => Promise<Buffer>;
}

/**
 * Yields the files of a tar archive (POSIX.1-2001), and skips content that the caller doesn't read. It reads the source
 * to its end, where gzip has its checksum.
 *
 * @param failure creates the error that is thrown.
 */
export async function* readTar(
  source: AsyncIterable<Uint8Array>,
  failure: (fault: TarFault) => Error,
): AsyncGenerator<TarFile> {
  const chunks = source[Symbol.asyncIterator]();
  const input = new Input(chunks, failure);
  let largeSize: string | undefined;
  try {
    for (;;) {
      const header = await input.whole(BLOCK_BYTES);
      if (header.every((byte) => byte === 0)) break;
      const text = (from: number, to: number) =>
        header.toString('latin1', from, to).split('\0')[0] ?? '';
      const length =
        largeSize === undefined ? Number.parseInt(text(124, 136), 8) : Number(largeSize);
      if (!text(257, 263).startsWith('ustar') || !(length >= 0)) throw failure('unknown');
      const end = input.position + length + padding(length);
      largeSize = undefined;
      // An extended header has the size of the next file, if that is 8 GiB or more.
      if (text(156, 157) === 'x')
        largeSize = /^\d+ size=(\d+)$/m.exec((await input.whole(length)).toString())?.[1];
      else
        yield {
          name: text(0, 100),
          chunks: () => input.chunks(length),
          whole: () => input.whole(length),
        };
      for await (const _ of input.chunks(end - input.position));
    }
    while ((await chunks.next()).done !== true);
  } finally {
    await chunks.return?.();
  }
}

/** One file of a tar (POSIX.1-1988, "ustar"). */
export function tarEntry(name: string, bytes: Uint8Array): Uint8Array {
  const head = Buffer.alloc(BLOCK_BYTES);
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, '0');
  head.write(name, 0);
  head.write(`${octal(0o600, 7)}\0${octal(0, 7)}\0${octal(0, 7)}\0`, 100);
  head.write(`${octal(bytes.length, 11)}\0${octal(0, 11)}\0`, 124);
  // The checksum is computed with blanks in its place.
  head.write('        0', 148);
  head.write('ustar\u000000', 257);
  const sum = head.reduce((all, byte) => all + byte, 0);
  head.write(`${octal(sum, 6)}\0 `, 148);
  return Buffer.concat([head, bytes, Buffer.alloc(padding(bytes.length))]);
}

/** The blocks of zeros that end an archive. */
export function tarEnd(): Uint8Array {
  return Buffer.alloc(2 * BLOCK_BYTES);
}

function padding(bytes: number): number {
  return (BLOCK_BYTES - (bytes % BLOCK_BYTES)) % BLOCK_BYTES;
}

/** Reads exact numbers of bytes from a stream. */
class Input {
  readonly #source: AsyncIterator<Uint8Array>;
  readonly #failure: (fault: TarFault) => Error;
  #rest: Buffer = Buffer.alloc(0);
  /** The number of bytes that were read. */
  position = 0;

  constructor(source: AsyncIterator<Uint8Array>, failure: (fault: TarFault) => Error) {
    this.#source = source;
    this.#failure = failure;
  }

  async *chunks(length: number): AsyncGenerator<Buffer> {
    const end = this.position + length;
    while (this.position < end) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done === true) throw this.#failure('truncated');
        this.#rest = asBuffer(next.value);
      }
      const chunk = this.#rest.subarray(0, end - this.position);
      this.#rest = this.#rest.subarray(chunk.length);
      this.position += chunk.length;
      yield chunk;
    }
  }

  async whole(length: number): Promise<Buffer> {
    if (length > WHOLE_BYTES_MAX) throw this.#failure('unknown');
    const chunks: Buffer[] = [];
    for await (const chunk of this.chunks(length)) chunks.push(chunk);
    return Buffer.concat(chunks);
  }
}
