import { isUtf8 } from 'node:buffer';

/** An attribute of a distinguished name, with its type in lower case and its value without escapes. */
export type DnAttribute = readonly [type: string, value: string];

const ATTRIBUTE = / *([a-z][a-z\d-]*|\d[\d.]*) *=((?:\\.|[^\\,+])*)([,+](?!$)|$)/gisy;
/** A run of escaped bytes, which together are UTF-8; an escaped character; or spaces, which only count inside. */
const SPECIAL = /((?:\\[\da-f]{2})+)|\\(.)| +/gis;
/** A value in BER, which is not a text (RFC 4514 2.4). */
const BINARY = /^ *#(?:[\da-f]{2})+ *$/i;

/**
 * Parses a distinguished name into its parts, the entry's own first (RFC 4514 3).
 * @returns undefined for any other text, and for a name with a value that is not a text.
 */
export function readDn(text: string): readonly (readonly DnAttribute[])[] | undefined {
  const parts: DnAttribute[][] = [];
  let part: DnAttribute[] = [];
  for (const [, type = '', written = '', separator] of text.matchAll(ATTRIBUTE)) {
    const value = unescaped(written);
    if (value === undefined) return undefined;
    part.push([type.toLowerCase(), value]);
    if (separator === '+') continue;
    parts.push(part);
    part = [];
    if (separator === '') return parts;
  }
  return undefined;
}

/** Escapes a value for a distinguished name (RFC 4514 2.4). */
export function inName(text: string): string {
  return text.replace(
    /[\\,+"<>;=#\0]|^ | $/g,
    (character) => `\\${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
  );
}

/** Normalises an account's name as directories do, which ignore case and repeated spaces (RFC 4518). */
export function accountKey(username: string): string {
  return username.normalize('NFKC').trim().replace(/\s+/g, ' ').toLowerCase();
}

/** Normalises a distinguished name or login name for comparisons, however it is escaped or spaced. */
export function dnKey(dn: string): string {
  const parts = readDn(dn)?.map((part) =>
    part.map(([type, value]) => `${type}=${accountKey(value)}`).sort(),
  );
  return JSON.stringify(parts ?? accountKey(dn));
}

function unescaped(written: string): string | undefined {
  let isText = !BINARY.test(written);
  const value = written.replace(
    SPECIAL,
    (found, digits: string | undefined, character: string | undefined, at: number) => {
      if (digits === undefined)
        return character ?? (at === 0 || at + found.length === written.length ? '' : found);
      const bytes = Buffer.from(digits.replaceAll('\\', ''), 'hex');
      isText &&= isUtf8(bytes);
      return bytes.toString();
    },
  );
  return isText ? value : undefined;
}
