/** An attribute of a distinguished name, with its type in lower case and its value without escapes. */
export type DnAttribute = readonly [type: string, value: string];

const ATTRIBUTE = / *([a-z][a-z\d-]*|\d[\d.]*) *=((?:\\.|[^\\,+])*)([,+](?!$)|$)/gisy;
/** A run of escaped bytes, which together are UTF-8; an escaped character; or spaces, which only count inside. */
const SPECIAL = /((?:\\[\da-f]{2})+)|\\(.)| +/gis;

/** Parses a distinguished name into its parts, the entry's own first (RFC 4514 3); undefined for any other text. */
export function readDn(text: string): readonly (readonly DnAttribute[])[] | undefined {
  const parts: DnAttribute[][] = [];
  let part: DnAttribute[] = [];
  for (const [, type = '', value = '', separator] of text.matchAll(ATTRIBUTE)) {
    part.push([type.toLowerCase(), unescaped(value)]);
    if (separator === '+') continue;
    parts.push(part);
    part = [];
    if (separator === '') return parts;
  }
  return undefined;
}

function unescaped(value: string): string {
  return value.replace(
    SPECIAL,
    (found, bytes: string | undefined, character: string | undefined, at: number) => {
      if (bytes !== undefined) return Buffer.from(bytes.replaceAll('\\', ''), 'hex').toString();
      return character ?? (at === 0 || at + found.length === value.length ? '' : found);
    },
  );
}
