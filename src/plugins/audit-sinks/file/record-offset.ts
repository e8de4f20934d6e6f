import type { FileHandle } from 'node:fs/promises';
import { chainStartOf, LINE_BYTES_MAX } from '../verify/chained-line.ts';

const NEWLINE = 0x0a;
/** The first bytes of a line, which contain its position in the chain. */
const HEAD_BYTES = 192;

/** The start of the first line with a greater sequence number. The lines are in order, so a binary search finds it. */
export async function offsetAfter(
  handle: FileHandle,
  size: number,
  after: number,
): Promise<number> {
  const buffer = Buffer.allocUnsafe(LINE_BYTES_MAX + 1 + HEAD_BYTES);
  // Every line that begins before `low` is too old; no line that begins at `high` or later is.
  let low = 0;
  let high = size;
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const line = await lineFrom(handle, middle, buffer);
    if (line === undefined || line.at >= high || line.sequence > after) high = middle;
    else low = line.at + 1;
  }
  return (await lineFrom(handle, low, buffer))?.at ?? size;
}

/** The first line that begins at or after `from`. */
async function lineFrom(
  handle: FileHandle,
  from: number,
  buffer: Buffer,
): Promise<{ readonly at: number; readonly sequence: number } | undefined> {
  // Reading starts one byte earlier, because only a preceding newline shows that a line begins.
  const start = Math.max(0, from - 1);
  const { bytesRead } = await handle.read(buffer, 0, buffer.length, start);
  const found = buffer.subarray(0, bytesRead);
  const at = from === 0 ? 0 : found.indexOf(NEWLINE) + 1;
  if (from !== 0 && at === 0) return undefined;
  const sequence = sequenceAt(found, at);
  return sequence === undefined ? undefined : { at: start + at, sequence };
}

export function sequenceAt(lines: Buffer, at: number): number | undefined {
  return chainStartOf(lines.subarray(at, at + HEAD_BYTES));
}
