import { LINE_BYTES_MAX } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** The size of one read. It fits the longest line with its newline, and takes a few milliseconds to parse. */
export const CHUNK_BYTES = LINE_BYTES_MAX + 1;

/**
 * Regroups bytes into chunks of whole lines, of at most `CHUNK_BYTES`. No byte is dropped, so a torn end, or garbage
 * that is longer than any line, comes in a chunk without a newline.
 */
export async function* wholeLines(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest: Buffer = Buffer.alloc(0);
  const take = () => {
    const end = rest.lastIndexOf(NEWLINE, CHUNK_BYTES - 1) + 1 || CHUNK_BYTES;
    const lines = rest.subarray(0, end);
    rest = rest.subarray(end);
    return lines;
  };
  for await (const more of bytes) {
    rest = Buffer.concat([rest, more]);
    while (rest.length >= CHUNK_BYTES) yield take();
  }
  while (rest.length > 0) yield take();
}
