import { type Member, withTokens } from './members.ts';
import { SecretFileError } from './secret-file.ts';

/** Characters that some YAML parsers reject, or read as a line break, unless they are escaped. */
const UNPRINTABLE = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Names that YAML 1.1 reads as something else than text. */
const KEYWORD = /^(?:y|n|yes|no|on|off|true|false|null)$/i;
/** The limit for an implicit key (YAML 1.2, 7.4.2). */
const KEY_LENGTH_MAX = 1024;

/**
 * Writes one line for each field. Values are written as in JSON, which YAML 1.1 and 1.2 read alike.
 * @throws SecretFileError
 */
export function yamlText(fields: readonly Member[], indent = ''): string {
  if (fields.length === 0) return `${indent}{}\n`;
  const lines = fields.map(({ name, raw }) => {
    if (raw.includes('\\u') && /\p{Cs}/u.test(withTokens(raw, decoded))) throw unfit(name);
    return `${indent}${yamlKey(name)}: ${withTokens(raw, yamlToken)}\n`;
  });
  return lines.join('');
}

/** @throws SecretFileError */
export function yamlKey(name: string): string {
  const isPlain = /^[A-Za-z_][\w./-]*$/.test(name) && !KEYWORD.test(name);
  const key = isPlain ? name : yamlToken(JSON.stringify(name));
  if (key.length >= KEY_LENGTH_MAX || /\p{Cs}/u.test(name)) throw unfit(name);
  return key;
}

/** Whether every parser reads this text as a number, and prints that number as the same text. */
export function isPlainNumber(text: string): boolean {
  return /^-?\d{1,15}(?:\.\d+)?$/.test(text) && String(Number(text)) === text;
}

function yamlToken(token: string): string {
  if (token === ':' || token === ',') return `${token} `;
  if (token.startsWith('"'))
    return token.replace(
      UNPRINTABLE,
      (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
  if (!/^[-\d]/.test(token) || isPlainNumber(token)) return token;
  // Without its tag, a number such as 1.10 would be imported as text.
  return `${/^-?\d+$/.test(token) ? '!!int' : '!!float'} ${token}`;
}

function decoded(token: string): string {
  return token.startsWith('"') ? (JSON.parse(token) as string) : token;
}

function unfit(name: string): SecretFileError {
  return new SecretFileError(
    `${JSON.stringify(name.slice(0, 80))} does not fit this format, because it has a very long name or invalid Unicode; use the format json`,
  );
}
