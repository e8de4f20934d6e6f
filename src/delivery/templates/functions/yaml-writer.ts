import {
  byteLength,
  bytesOfText,
  GoMap,
  GoStruct,
  GoTime,
  goTime,
  isList,
  type Key,
  Numeral,
  requireBounded,
  shortestFloat,
  type Value,
} from '../../../formats/go-template/index.ts';
import { compareNaturally } from './yaml-order.ts';
import { needsQuotes } from './yaml-scalar.ts';

/** Long texts are wrapped after this column. */
const COLUMNS = 80;
const KEY_BYTES_MAX = 128;
/** Characters that need no escape. */
const SEEN = /^[\n\x20-\x7e\u00a0-\ud7ff\ue000-\ufefe\uff00-\ufffd]*$/;
/** Characters that end a line in YAML. */
const BREAKS = '\\n\\r\\u0085\\u2028\\u2029';
const BREAK = new RegExp(`[${BREAKS}]`);
const BLANK_BEFORE_BREAK = new RegExp(` [${BREAKS}]`);
const BLANK_AFTER_BREAK = new RegExp(`[${BREAKS}] `);
const REST_OF_BREAKS = new RegExp(`[${BREAKS}](?=[^${BREAKS}])`, 'g');
/** Matches YAML indicators, which change the meaning of an unquoted text. */
const INDICATOR = /^(?:---|\.\.\.|[#,[\]{}&*!|>'"%@`]|[-?:](?: |$))|:(?: |$)| #/;
const RFC_3339 = '2006-01-02T15:04:05.999999999Z07:00';
const ESCAPES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    '\0': '0',
    '\u0007': 'a',
    '\b': 'b',
    '\t': 't',
    '\n': 'n',
    '\v': 'v',
    '\f': 'f',
    '\r': 'r',
    '\u001b': 'e',
    '"': '"',
    '\\': '\\',
    '\u0085': 'N',
    '\u00a0': '_',
    '\u2028': 'L',
    '\u2029': 'P',
  }),
);

/** Formats a value exactly like Go's package for YAML 1.1, because files are compared byte by byte. */
export function yamlOf(value: Value): string {
  requireBounded(value);
  const writer = new YamlWriter();
  writer.root(plainMap(value));
  return writer.text;
}

class YamlWriter {
  readonly #pieces: string[] = [];
  #column = 0;

  get text(): string {
    return this.#pieces.join('');
  }

  root(value: Value): void {
    if (isBlock(value)) this.#block(value, 0);
    else this.#scalar(value, 2, false);
    this.#line(0);
  }

  /** @param indent of the entries. The first one begins at the current position. */
  #block(value: Block, indent: number): void {
    if (isList(value)) {
      for (const [at, item] of value.entries()) {
        if (at > 0) this.#line(indent);
        this.#write('-');
        this.#item(item, indent + 2);
      }
      return;
    }
    const entries = [...value].sort(([a], [b]) => compareNaturally(a, b));
    for (const [at, [key, item]] of entries.entries()) {
      if (at > 0) this.#line(indent);
      if (isSimpleKey(key)) {
        this.#scalar(key, indent + 2, true);
        this.#write(':');
        if (isBlock(item)) {
          // The items of a list are indented like its name, and the entries of a map one step further.
          const inner = isList(item) ? indent : indent + 2;
          this.#line(inner);
          this.#block(item, inner);
        } else {
          this.#write(' ');
          this.#scalar(item, indent + 2, false);
        }
      } else {
        this.#write('?');
        this.#item(key, indent + 2);
        this.#line(indent);
        this.#write(':');
        this.#item(item, indent + 2);
      }
    }
  }

  /** Writes a value after "-", "?" or ":". */
  #item(value: Value, indent: number): void {
    this.#write(' ');
    if (isBlock(value)) this.#block(value, indent);
    else this.#scalar(value, indent, false);
  }

  #scalar(value: Value, indent: number, isKey: boolean): void {
    if (typeof value !== 'string') this.#write(plainOf(value));
    else if (/\p{Surrogate}/u.test(value)) {
      this.#write('!!binary ');
      this.#text(brokenBase64(value), indent, isKey);
    } else this.#text(value, indent, isKey);
  }

  #text(text: string, indent: number, isKey: boolean): void {
    const folds = isKey ? undefined : indent;
    const isSeen = SEEN.test(text) && !BLANK_BEFORE_BREAK.test(text);
    if (text.includes('\n')) {
      if (isSeen && !isKey && !text.endsWith(' ')) this.#literal(text, indent);
      else this.#doubleQuoted(text, folds);
    } else if (needsQuotes(text) || !isSeen || BLANK_AFTER_BREAK.test(text))
      this.#doubleQuoted(text, folds);
    else if (BREAK.test(text)) {
      const lines = text.replaceAll("'", "''").replace(REST_OF_BREAKS, `$&${' '.repeat(indent)}`);
      this.#write(`'${lines}'`);
    } else if (INDICATOR.test(text) || text.startsWith(' ') || text.endsWith(' ')) {
      this.#write("'");
      this.#folded(text.replaceAll("'", "''"), folds, true);
      this.#write("'");
    } else this.#folded(text, folds);
  }

  /** Breaks the line at a single blank after the last column. */
  #folded(text: string, indent: number | undefined, isQuoted = false): void {
    if (indent === undefined || this.#column + text.length <= COLUMNS) return this.#write(text);
    let wasBlank = false;
    const letters = Array.from(text);
    for (const [at, letter] of letters.entries()) {
      const isInside = !isQuoted || (at > 0 && at < letters.length - 1);
      const isFold =
        letter === ' ' &&
        !wasBlank &&
        this.#column > COLUMNS &&
        isInside &&
        letters[at + 1] !== ' ';
      if (isFold) this.#line(indent);
      else this.#write(letter);
      wasBlank = letter === ' ';
    }
  }

  #doubleQuoted(text: string, indent: number | undefined): void {
    // Go escapes each letter of a text that begins with a byte order mark.
    if (text.startsWith('\ufeff')) return this.#write(`"${Array.from(text, escaped).join('')}"`);
    this.#write('"');
    let wasBlank = false;
    const letters = Array.from(text);
    for (const [at, letter] of letters.entries()) {
      const isFold =
        letter === ' ' &&
        !wasBlank &&
        indent !== undefined &&
        this.#column > COLUMNS &&
        at > 0 &&
        at < letters.length - 1;
      if (isFold) {
        this.#line(indent);
        if (letters[at + 1] === ' ') this.#write('\\');
      } else
        this.#write(
          SEEN.test(letter) && !/["\\\n\u2028\u2029]/.test(letter) ? letter : escaped(letter),
        );
      wasBlank = letter === ' ';
    }
    this.#write('"');
  }

  #literal(text: string, indent: number): void {
    const isEnded = BREAK.test(text.slice(-1));
    const isOpen = isEnded && (text.length === 1 || BREAK.test(text.slice(-2, -1)));
    this.#write(`|${text.startsWith(' ') || BREAK.test(text.charAt(0)) ? '2' : ''}`);
    this.#write(isOpen ? '+' : isEnded ? '' : '-');
    const begin = BREAK.test(text.charAt(0)) ? '' : ' '.repeat(indent);
    this.#write(`\n${begin}${text.replace(REST_OF_BREAKS, `$&${' '.repeat(indent)}`)}`);
    this.#column = isEnded ? 0 : 1;
  }

  /** Begins a new line, unless the current one is empty. */
  #line(indent: number): void {
    if (this.#column > 0) this.#pieces.push('\n');
    this.#pieces.push(' '.repeat(indent));
    this.#column = indent;
  }

  #write(text: string): void {
    this.#pieces.push(text);
    this.#column += text.length;
  }
}

/** Converts a response to a map with lower-case field names, as Go writes it. */
function plainMap(value: Value): Value {
  if (!(value instanceof GoStruct)) return value;
  return new GoMap([...value.fields].map(([name, item]) => [name.toLowerCase(), item] as const));
}

type Block = readonly Value[] | GoMap;

/** Whether a value gets its own lines, which lists and maps with entries do. */
function isBlock(value: Value): value is Block {
  return isList(value) ? value.length > 0 : value instanceof GoMap && value.size > 0;
}

function isSimpleKey(key: Key): boolean {
  return typeof key !== 'string' || (!BREAK.test(key) && byteLength(key) <= KEY_BYTES_MAX);
}

function plainOf(value: Exclude<Value, string>): string {
  if (value === undefined) return 'null';
  if (typeof value === 'number') return numberOf(value);
  if (typeof value !== 'object') return String(value);
  if (value instanceof GoTime) return goTime(value.atMs, RFC_3339);
  if (value instanceof Numeral) {
    const isInt =
      /^-?\d{1,19}$/.test(value.text) &&
      BigInt.asIntN(64, BigInt(value.text)) === BigInt(value.text);
    return isInt ? String(BigInt(value.text)) : numberOf(Number(value.text));
  }
  return isList(value) ? '[]' : '{}';
}

function numberOf(value: number): string {
  if (Number.isNaN(value)) return '.nan';
  if (!Number.isFinite(value)) return value > 0 ? '.inf' : '-.inf';
  return shortestFloat(value);
}

function escaped(letter: string): string {
  const known = ESCAPES.get(letter);
  if (known !== undefined) return `\\${known}`;
  const point = letter.codePointAt(0) ?? 0;
  const [mark, digits] = point <= 0xff ? ['x', 2] : point <= 0xffff ? ['u', 4] : ['U', 8];
  return `\\${mark}${point.toString(16).toUpperCase().padStart(Number(digits), '0')}`;
}

/** Encodes bytes that are not valid text as base64, in lines of 70 characters. */
function brokenBase64(text: string): string {
  const letters = bytesOfText(text).toString('base64');
  return letters.length < 70 ? letters : letters.replace(/.{1,70}/g, '$&\n');
}
