import { encodingOf, utf8Bytes } from '../../../lib/index.ts';
import type { TextOrigin } from '../finding.ts';
import { isBinary, readableText } from '../passed-over.ts';
import type { ScannedText } from './scanned-text.ts';

/** Number of bytes that are scanned at once. */
const PART_BYTES = 4 * 1024 * 1024;
/** Length limit of a line. Longer ones are cut. */
const LINE_BYTES_MAX = 16 * 1024 * 1024;
const NEW_LINE = 0x0a;
const KEY_BEGINS = '-----BEGIN ';
const KEY_BYTES_MAX = 16 * 1024;

/**
 * Splits a text of any length, such as the log of a build, into parts that end with a line.
 * @param binary called if it is not a text. Nothing of it is read then.
 */
export async function* partsOf(
  origin: TextOrigin,
  chunks: AsyncIterable<Uint8Array>,
  binary: () => void = () => {},
): AsyncGenerator<ScannedText> {
  let waiting: Uint8Array[] = [];
  let bytes = 0;
  let linesBefore = 0;
  let isFirst = true;
  let hasGap = false;
  const part = (whole: Uint8Array): ScannedText => {
    const before = linesBefore;
    linesBefore += linesIn(whole);
    return { origin, bytes: readableText(whole), lineOf: (nth) => before + nth + 1 };
  };
  for await (const chunk of inUtf8(chunks)) {
    // A log that was truncated while a program wrote to it begins with a gap of zero bytes.
    if (isFirst && chunk.every((byte) => byte === 0)) {
      hasGap ||= chunk.length > 0;
      continue;
    }
    if (isFirst && isBinary(chunk)) return binary();
    isFirst = false;
    waiting.push(chunk);
    bytes += chunk.length;
    if (bytes < PART_BYTES) continue;
    const whole = Buffer.concat(waiting);
    const end = endOfPart(whole);
    if (end === 0 && bytes < LINE_BYTES_MAX) {
      waiting = [whole];
      continue;
    }
    const until = end === 0 ? whole.length : end;
    yield part(whole.subarray(0, until));
    waiting = [whole.subarray(until)];
    bytes = whole.length - until;
  }
  if (isFirst && hasGap) return binary();
  if (bytes > 0) yield part(Buffer.concat(waiting));
}

/** Converts a text to UTF-8, because Windows writes logs in UTF-16 with a byte order mark. */
async function* inUtf8(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let isFirst = true;
  for await (const chunk of chunks) {
    const encoding = isFirst ? encodingOf(chunk) : 'utf-8';
    if (encoding !== 'utf-8') decoder = new TextDecoder(encoding);
    isFirst = false;
    yield decoder === undefined ? chunk : utf8Bytes(decoder.decode(chunk, { stream: true }));
  }
}

/** The end of the last whole line, or the position before a private key that is still incomplete. */
function endOfPart(whole: Buffer): number {
  const end = whole.lastIndexOf(NEW_LINE) + 1;
  const key = whole.lastIndexOf(KEY_BEGINS);
  const isCut = key > whole.length - KEY_BYTES_MAX && whole.indexOf('-----END ', key) < 0;
  if (!isCut) return end;
  return whole.lastIndexOf(NEW_LINE, key) + 1;
}

function linesIn(bytes: Uint8Array): number {
  let lines = 0;
  for (let at = bytes.indexOf(NEW_LINE); at >= 0; at = bytes.indexOf(NEW_LINE, at + 1)) lines++;
  return lines;
}
