// Browsers run this file, too, so it uses nothing of Node.
import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { positionIn } from './position-in.ts';

/**
 * The text of a file as people save it: UTF-8, or UTF-16 if a byte order mark says so. No other encoding is guessed,
 * because a wrong guess would silently change a password. The text has every character, even the mark of UTF-8; use
 * `plainLines` for text that a program parses.
 *
 * @returns undefined if the bytes are not such a text: `encodingFault` says why.
 */
export function savedText(bytes: Uint8Array): string | undefined {
  try {
    const text = decoded(bytes, { fatal: true });
    // ASCII in UTF-16 without a mark is also valid UTF-8, with a NUL beside each character.
    return text.includes('\0') ? undefined : text;
  } catch {
    return undefined;
  }
}

/** Why `savedText` refuses the bytes, with the first bad position, but without any of the text. */
export function encodingFault(bytes: Uint8Array): string {
  const text = decoded(bytes, { fatal: false });
  const [before = ''] = text.split(/[\0\ufffd]/, 1);
  const { line, column } = positionIn(text, before.length);
  const why =
    text[before.length] === '\0'
      ? 'has a zero byte, as binary data and UTF-16 without a byte order mark do'
      : `is not ${encodingOf(bytes).toUpperCase()}, and its encoding is unknown`;
  return `line ${line}, column ${column} ${why}; save it as UTF-8`;
}

/** Removes the byte order mark, and normalizes the line ends of old Macs ("\r" alone), which not every parser knows. */
export function plainLines(text: string): string {
  return text.replace(/^\ufeff/, '').replace(/\r(?!\n)/g, '\n');
}

/**
 * The lines of a file that only ASCII matters in, such as PEM. Invalid bytes are replaced, because they can only be in
 * comments. A credential needs `savedText`.
 */
export function savedLines(bytes: Uint8Array): string {
  return plainLines(decoded(bytes, { fatal: false }));
}

/** Typed input, such as a password, without the line break that `echo`, an editor or the Enter key adds. */
export function typedLine(text: string): string {
  return text.replace(/^([^\r\n]*)\r?\n$/, '$1');
}

function decoded(bytes: Uint8Array, { fatal }: { readonly fatal: boolean }): string {
  const encoding = encodingOf(bytes);
  return new TextDecoder(encoding, { fatal, ignoreBOM: encoding === 'utf-8' }).decode(bytes);
}

/** The encoding that the byte order mark names, or else UTF-8. */
export function encodingOf(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  return getBOMEncoding(bytes) ?? 'utf-8';
}
