import { bytesOfText } from './text-bytes.ts';

const HTML: Readonly<Record<string, string>> = {
  '"': '&#34;',
  "'": '&#39;',
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '\0': '\ufffd',
};

export function escapedHtml(text: string): string {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the character that HTML cannot have.
  // oxlint-disable-next-line no-control-regex
  return text.replace(/["'&<>\0]/g, (character) => HTML[character] ?? character);
}

export function escapedScript(text: string): string {
  return text.replace(/[\\'"<>&=\p{C}\p{Z}]/gu, (character) => {
    if (character === ' ' || character === '\u007f') return character;
    if (character === '\\' || character === "'" || character === '"') return `\\${character}`;
    return `\\u${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;
  });
}

/** Escapes text for the query of a URL. */
export function escapedQuery(text: string): string {
  return Array.from(bytesOfText(text), (byte) => {
    const letter = String.fromCharCode(byte);
    if (/[\w.~-]/.test(letter)) return letter;
    return letter === ' ' ? '+' : `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  }).join('');
}
