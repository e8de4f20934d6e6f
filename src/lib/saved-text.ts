import { isUtf8 } from 'node:buffer';
import { positionIn } from './position-in.ts';

const REPLACED = '\ufffd';

/** The chance that a key or a packed file has this many ASCII characters in a row is one in a thousand million. */
const ASCII_MIN = 4;
/**
 * Written text: no control characters except those that separate lines and words. It begins in ASCII, as every text for
 * a program does, because binary data may contain a text after a few other bytes.
 */
const WRITTEN = /^[\t\n\f\r -~][\p{L}\p{M}\p{N}\p{P}\p{S}\p{Z}\p{Cf}\t\n\f\r]*$/u;
const CONTROLS = /[^\P{Cc}\t\n\f\r]/u;

/**
 * The text of a file as people save it: UTF-8, or UTF-16 if a byte order mark says so or nothing else is possible. The
 * text is complete, with every character; use `plainLines` for text that a program parses.
 *
 * @returns undefined if the encoding is unknown: `encodingFault` says where that shows.
 */
export function savedText(bytes: Uint8Array): string | undefined {
  const encoding = utf16Of(bytes);
  if (encoding !== undefined) return markedUtf16(bytes, encoding);
  const unmarked = unmarkedUtf16(bytes);
  if (unmarked !== undefined) return unmarked;
  return isUtf8(bytes) ? Buffer.from(bytes).toString('utf8') : undefined;
}

/** Why a text cannot be decoded, with the first bad position, but without any of the text. */
export function encodingFault(bytes: Uint8Array): string {
  const before = Buffer.from(bytes).toString('utf8').split(REPLACED, 1)[0] ?? '';
  const { line, column } = positionIn(before, before.length);
  return `line ${line}, column ${column} is not UTF-8, and its encoding is unknown; save it as UTF-8`;
}

/** Removes the byte order mark, and normalizes the line ends of old Macs ("\r" alone), which not every parser knows. */
export function plainLines(text: string): string {
  return text.replace(/^\ufeff/, '').replace(/\r(?!\n)/g, '\n');
}

/**
 * The lines of a file that only ASCII matters in, such as a token or PEM. Bytes of an unknown encoding are replaced,
 * because they can only be in comments.
 */
export function savedLines(bytes: Uint8Array): string {
  return plainLines(savedText(bytes) ?? Buffer.from(bytes).toString('utf8'));
}

/** Typed input, such as a password, without the line break that `echo`, an editor or the Enter key adds. */
export function typedLine(text: string): string {
  return text.replace(/^([^\r\n]*)\r?\n$/, '$1');
}

function utf16Of([first, second]: Uint8Array): 'utf-16le' | 'utf-16be' | undefined {
  if (first === 0xff && second === 0xfe) return 'utf-16le';
  return first === 0xfe && second === 0xff ? 'utf-16be' : undefined;
}

/**
 * Decodes UTF-16 with a byte order mark. Binary data may begin with the same bytes, so NUL characters and unpaired
 * surrogates are rejected.
 */
function markedUtf16(bytes: Uint8Array, encoding: 'utf-16le' | 'utf-16be'): string | undefined {
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes);
    return text.includes('\0') ? undefined : text;
  } catch {
    return undefined;
  }
}

/**
 * UTF-16 without its byte order mark, as some programs write it. Each ASCII character has a 0 byte next to it, which
 * never occurs in UTF-8 text. But 0 bytes may also separate the entries of a list, and binary data has them, too. So
 * all of it has to be written text, and if it could be UTF-8 as well, all of it has to be ASCII.
 */
function unmarkedUtf16(bytes: Uint8Array): string | undefined {
  if (bytes.length % 2 !== 0 || !bytes.includes(0)) return undefined;
  const little = countAscii(bytes, 0);
  const big = countAscii(bytes, 1);
  const ascii = Math.max(little, big);
  if (ascii < ASCII_MIN) return undefined;
  const units = bytes.length / 2;
  if (ascii < units && isUtf8(bytes) && !CONTROLS.test(parted(bytes))) return undefined;
  try {
    const decoder = new TextDecoder(little > big ? 'utf-16le' : 'utf-16be', { fatal: true });
    const text = decoder.decode(bytes);
    return WRITTEN.test(text) ? text : undefined;
  } catch {
    return undefined;
  }
}

/** Counts the pairs of an ASCII byte, at `at` of the pair, and a 0. */
function countAscii(bytes: Uint8Array, at: 0 | 1): number {
  let count = 0;
  for (let pair = 0; pair < bytes.length; pair += 2) {
    const character = bytes[pair + at] ?? 0;
    if (bytes[pair + 1 - at] === 0 && character > 0 && character < 0x80) count++;
  }
  return count;
}

function parted(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('utf8').replaceAll('\0', '\n');
}
