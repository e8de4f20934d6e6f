import { createHash } from 'node:crypto';
import { base32 } from '@scure/base';
import {
  bytesOfText,
  type Functions,
  GoMap,
  goFunction,
  printed,
  quotedText,
  textOfBytes,
  type Value,
} from '../../../../formats/go-template/index.ts';
import { capital, isBlank, joined, lower, requireLength, trimmed, upper } from '../letters.ts';
import { decoded, parts, replaced } from '../texts.ts';
import { textsOf } from './lists.ts';
import { abbreviated, camel, separated, swapped, wrapped } from './words.ts';

const change = (run: (text: string) => string) => goFunction(['text'], run);
const withText = (run: (input: string, text: string) => Value) => goFunction(['text', 'text'], run);
const cut = (letters: string, text: string) => {
  const known = new Set(letters);
  return trimmed(text, (letter) => known.has(letter));
};
const indented = (columns: number, text: string) => {
  if (columns < 0) throw new RangeError('the indentation must not be negative');
  const blanks = ' '.repeat(Math.min(columns, 10_000));
  return blanks + replaced(text, '\n', `\n${blanks}`);
};
const numbered = (texts: readonly string[]) =>
  new GoMap(
    texts.map((text, at) => [`_${at}`, text] as const),
    '',
  );
/** Returns a substring by byte positions, as Go does. */
const piece = (text: string, from: number, to?: number) =>
  textOfBytes(bytesOfText(text).subarray(from, to));

export const sprigTexts: Functions = {
  abbrev: goFunction(['count', 'text'], (width, text) => abbreviated(text, 0, width)),
  abbrevboth: goFunction(['count', 'count', 'text'], (from, width, text) =>
    width < 4 || (from > 0 && width < 7) ? text : abbreviated(text, from, width),
  ),
  trunc: goFunction(['count', 'text'], (length, text) => {
    const { length: all } = bytesOfText(text);
    if (length >= 0) return all > length ? piece(text, 0, length) : text;
    return all + length > 0 ? piece(text, all + length) : text;
  }),
  trim: change((text) => trimmed(text, isBlank)),
  upper: change(upper),
  lower: change(lower),
  title: change((text) => text.replace(/[\p{L}\p{N}_]+/gu, (word) => word.replace(/^./u, capital))),
  untitle: change((text) => text.replace(/(^|\s)(\S)/gu, (_, gap, letter) => gap + lower(letter))),
  substr: goFunction(['count', 'count', 'text'], (from, to, text) => {
    const { length } = bytesOfText(text);
    const start = Math.max(from, 0);
    const end = from >= 0 && (to < 0 || to > length) ? length : to;
    if (start > end || end > length) throw new RangeError('index out of range');
    return piece(text, start, end);
  }),
  repeat: goFunction(['count', 'text'], (count, text) => {
    if (count < 0) throw new RangeError('the count must not be negative');
    requireLength(count * text.length);
    return text.repeat(count);
  }),
  trimall: withText(cut),
  trimAll: withText(cut),
  trimSuffix: withText((end, text) =>
    text.endsWith(end) ? text.slice(0, text.length - end.length) : text,
  ),
  trimPrefix: withText((start, text) => (text.startsWith(start) ? text.slice(start.length) : text)),
  nospace: change((text) =>
    Array.from(text, (character) => (isBlank(character) ? '' : character)).join(''),
  ),
  initials: change((text) => Array.from(text.matchAll(/(?<!\S)\S/gu), ([one]) => one).join('')),
  swapcase: change(swapped),
  snakecase: change((text) => separated(text, '_')),
  kebabcase: change((text) => separated(text, '-')),
  camelcase: change(camel),
  wrap: goFunction(['count', 'text'], (width, text) => wrapped(text, width, '\n', false)),
  wrapWith: goFunction(['count', 'text', 'text'], (width, end, text) =>
    wrapped(text, width, end === '' ? '\n' : end, true),
  ),
  contains: withText((part, text) => text.includes(part)),
  hasPrefix: withText((start, text) => text.startsWith(start)),
  hasSuffix: withText((end, text) => text.endsWith(end)),
  quote: goFunction(['value...'], (...values) =>
    values
      .filter((value) => value !== undefined)
      .map((value) => quotedText(printed(value), false))
      .join(' '),
  ),
  squote: goFunction(['value...'], (...values) =>
    values
      .filter((value) => value !== undefined)
      .map((value) => `'${printed(value)}'`)
      .join(' '),
  ),
  cat: goFunction(['value...'], (...values) =>
    joined(values.filter((value) => value !== undefined).map(printed), ' '),
  ),
  indent: goFunction(['count', 'text'], indented),
  nindent: goFunction(['count', 'text'], (columns, text) => `\n${indented(columns, text)}`),
  replace: goFunction(['text', 'text', 'text'], (from, to, text) => replaced(text, from, to)),
  plural: goFunction(['text', 'text', 'count'], (one, many, count) => (count === 1 ? one : many)),
  sha1sum: digest('sha1'),
  sha256sum: digest('sha256'),
  sha512sum: digest('sha512'),
  adler32sum: change((text) => {
    let [a, b] = [1, 0];
    for (const byte of bytesOfText(text)) {
      a = (a + byte) % 65_521;
      b = (b + a) % 65_521;
    }
    return String(b * 65_536 + a);
  }),
  toString: goFunction(['value'], printed),
  b64enc: change((text) => bytesOfText(text).toString('base64')),
  b64dec: change((text) => decoded(text, 'base64')),
  b32enc: change((text) => base32.encode(bytesOfText(text))),
  join: goFunction(['text', 'value'], (separator, list) => joined(textsOf(list), separator)),
  split: withText((separator, text) => numbered(parts(text, separator))),
  splitList: withText((separator, text) => parts(text, separator)),
  splitn: goFunction(['text', 'count', 'text'], (separator, count, text) => {
    const all = parts(text, separator);
    if (count < 0 || all.length <= count) return numbered(all);
    if (count === 0) return numbered([]);
    return numbered([...all.slice(0, count - 1), all.slice(count - 1).join(separator)]);
  }),
};

function digest(kind: string) {
  return change((text) => createHash(kind).update(bytesOfText(text)).digest('hex'));
}
