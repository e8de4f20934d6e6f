import { createHash, createHmac } from 'node:crypto';
import {
  bytesOfText,
  type Functions,
  GoMap,
  goFunction,
  goTime,
  textOfBytes,
} from '../../../formats/go-template/index.ts';
import { bytesOfBase64 } from '../../../lib/index.ts';
import { isBlank, joined, lower, requireLength, titled, trimmed, upper } from './letters.ts';

const RFC_3339 = '2006-01-02T15:04:05Z07:00';
const COLUMNS_MAX = 10_000;

/** The functions of consul-template that change a text. The piped value is the last argument. */
export function textFunctions(nowMs: () => number): Functions {
  const change = (run: (text: string) => string) => goFunction(['text'], run);
  const digest = (kind: string) =>
    change((text) => createHash(kind).update(bytesOfText(text)).digest('hex'));
  return {
    base64Decode: change((text) => decoded(text, 'base64')),
    base64Encode: change((text) => bytesOfText(text).toString('base64')),
    base64URLDecode: change((text) => decoded(text, 'base64url')),
    base64URLEncode: change((text) => encodedForUrl(text)),
    sha256Hex: digest('sha256'),
    md5sum: digest('md5'),
    hmacSHA256Hex: goFunction(['text', 'text'], (message, key) =>
      createHmac('sha256', bytesOfText(key)).update(bytesOfText(message)).digest('hex'),
    ),
    toLower: change(lower),
    toUpper: change(upper),
    toTitle: change(titled),
    trim: goFunction(['text', 'text'], (letters, text) => {
      const cut = new Set(letters);
      return trimmed(text, (letter) => cut.has(letter));
    }),
    trimSpace: change((text) => trimmed(text, isBlank)),
    trimPrefix: goFunction(['text', 'text'], (start, text) =>
      text.startsWith(start) ? text.slice(start.length) : text,
    ),
    trimSuffix: goFunction(['text', 'text'], (end, text) =>
      text.endsWith(end) ? text.slice(0, text.length - end.length) : text,
    ),
    replaceAll: goFunction(['text', 'text', 'text'], (from, to, text) => replaced(text, from, to)),
    indent: goFunction(['count', 'text'], (columns, text) => {
      if (columns < 0 || columns > COLUMNS_MAX)
        throw new RangeError(`the indentation must be 0 to ${COLUMNS_MAX} columns`);
      return indented(text, columns);
    }),
    split: goFunction(['text', 'text'], (separator, text) => {
      const whole = trimmed(text, isBlank);
      return whole === '' ? [] : parts(whole, separator);
    }),
    splitToMap: goFunction(['text', 'text', 'text'], (separator, inner, text) => {
      const whole = trimmed(text, isBlank);
      const pairs = (whole === '' ? [] : parts(whole, separator)).filter((piece) =>
        piece.includes(inner),
      );
      return new GoMap(
        pairs.map((pair) => {
          const at = pair.indexOf(inner);
          return [pair.slice(0, at), pair.slice(at + inner.length)] as const;
        }),
        '',
      );
    }),
    join: goFunction(['text', 'texts'], (separator, texts) => joined(texts, separator)),
    timestamp: goFunction(['text?'], (layout = RFC_3339) =>
      layout === 'unix' ? String(Math.floor(nowMs() / 1000)) : goTime(nowMs(), layout),
    ),
  };
}

/** Indents every line that is not empty. */
function indented(text: string, columns: number): string {
  const blanks = ' '.repeat(columns);
  const lines = text.split('\n').map((line) => (line === '' ? '' : blanks + line));
  return joined(lines, '\n');
}

/** Splits a text. With an empty separator, Go splits between letters, but JavaScript would split surrogate pairs. */
export function parts(text: string, separator: string): readonly string[] {
  return separator === '' ? Array.from(text) : text.split(separator);
}

export function replaced(text: string, from: string, to: string): string {
  const pieces = parts(text, from);
  requireLength(text.length + (pieces.length + 1) * to.length);
  return from === '' ? `${to}${pieces.map((piece) => piece + to).join('')}` : pieces.join(to);
}

export function decoded(text: string, form: 'base64' | 'base64url'): string {
  // Line ends are ignored.
  const plain = text.replace(/[\r\n]/g, '');
  const usual = form === 'base64' ? plain : plain.replaceAll('-', '+').replaceAll('_', '/');
  const isOfForm = !(form === 'base64' ? /[-_]/ : /[+/]/).test(plain);
  const bytes = isOfForm ? bytesOfBase64(usual) : undefined;
  if (bytes === undefined) throw new TypeError('the text is not valid Base64 of this variant');
  return textOfBytes(bytes);
}

function encodedForUrl(text: string): string {
  return bytesOfText(text).toString('base64').replaceAll('+', '-').replaceAll('/', '_');
}
