import { atOnce, type Steps } from '../../lib/index.ts';

/** A parsed value. Blocks keep the order of their items, and repeated keys. */
export type HclValue = string | number | boolean | null | readonly HclValue[] | HclBlock;

export interface HclBlock {
  readonly items: readonly HclItem[];
}

export interface HclItem {
  readonly key: string;
  readonly value: HclValue;
  /** The line, counted from 1. */
  readonly line: number;
}

/** A syntax error with its position. The message quotes at most one name from the text. */
export class HclError extends Error {}

/** Limit for nested blocks: deeper than any policy, and far below the limit of the call stack. */
const DEPTH_MAX = 16;
const VALUES_PER_STEP = 64;

/**
 * Parses HCL version 1, the language of Vault's policies, or JSON if the text begins with "{". HCL version 2 differs:
 * it does not allow keys in quotes, two blocks in one line, or commas between settings. The time grows linearly, and it
 * blocks the thread: a policy of 1,000 paths takes a few milliseconds. For requests, use `parseHclInSteps`.
 *
 * @throws HclError
 */
export function parseHcl(text: string): HclBlock {
  return atOnce(parseHclInSteps(text));
}

export function* parseHclInSteps(text: string): Steps<HclBlock> {
  if (!text.trimStart().startsWith('{')) return yield* new Reader(text, false).document();
  const json = text.trim();
  try {
    JSON.parse(json);
  } catch (error) {
    // Only the position is used, because some messages of V8 quote the text.
    const at = /at position (\d+)/.exec(String(error))?.[1];
    const position = at === undefined ? '' : `${positionIn(json, Number(at))}: `;
    throw new HclError(
      `${position}it begins with "{" but is not JSON, which allows no comments and no trailing commas`,
    );
  }
  yield;
  return yield* new Reader(json, true).document();
}

export function isBlock(value: HclValue): value is HclBlock {
  return typeof value === 'object' && value !== null && 'items' in value;
}

const [LINE_BREAK, BLANK, HASH, SLASH, DELETE] = [0x0a, 0x20, 0x23, 0x2f, 0x7f];
const SPACE = /(?:\s|#[^\r\n]*|\/\/[^\r\n]*|\/\*[^]*?\*\/)*/y;
const NAME = /[\p{L}_][\p{L}\p{N}_.-]*/uy;
const NUMBER = /-?\d[\w.]*(?:(?<=[eE])[+-]\d+)?/y;
const HEREDOC = /<<(-?)([\p{L}_][\p{L}\p{N}_]*)[ \t]*\r?\n/uy;
const PLAIN = /(?:[^"\\\n$]|\$(?!\{))+/y;
const ESCAPE = /\\(?:u([\da-fA-F]{4})|U([\da-fA-F]{8})|x([\da-fA-F]{2})|([abfnrtv"\\]))/y;
const ESCAPED: Readonly<Record<string, string>> = {
  a: '\u0007',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
  '"': '"',
  '\\': '\\',
};

class Reader {
  readonly #text: string;
  readonly #isJson: boolean;
  #at = 0;
  #depth = 0;
  #valueCount = 0;
  /** The first line break that isn't counted yet, or -1, and the number of the line before it. */
  #lineEnd: number;
  #line = 1;

  /** @param isJson the text was already checked to be valid JSON. */
  constructor(text: string, isJson: boolean) {
    this.#text = text;
    this.#isJson = isJson;
    this.#lineEnd = text.indexOf('\n');
  }

  *document(): Steps<HclBlock> {
    this.#skipSpace();
    const block = yield* this.#block(this.#isJson ? '}' : undefined);
    if (this.#next() !== undefined) throw this.#wrong('unexpected text after the end');
    return block;
  }

  /** Parses the items between braces, or those of the whole text if there is no `end`. Commas between them are allowed. */
  *#block(end: '}' | undefined): Steps<HclBlock> {
    if (end !== undefined) this.#open();
    const items: HclItem[] = [];
    const names = this.#isJson ? new Set<string>() : undefined;
    for (let next = this.#next(); next !== end; next = this.#next()) {
      if (next === undefined) throw this.#wrong('a "}" is missing');
      const line = this.#lineHere();
      const key = this.#key();
      const labels = this.#labels();
      const nested = this.#nested();
      let value = nested === undefined ? this.#scalar() : yield* nested;
      for (const label of labels.reverse()) value = { items: [{ key: label, value, line }] };
      // JSON parsers use the last value of a repeated key, so a denial in the first would be lost.
      if (names?.has(key) === true) throw this.#wrong('duplicate key');
      names?.add(key);
      items.push({ key, value, line });
      if (this.#next() === ',') this.#at++;
      if (++this.#valueCount % VALUES_PER_STEP === 0) yield;
    }
    if (end !== undefined) this.#close();
    return { items };
  }

  /** Moves from a key to its value: `key = value`, or `key "label" { ... }`, which is a block inside a block. */
  #labels(): string[] {
    const labels: string[] = [];
    for (let next = this.#next(); next !== '{'; next = this.#next()) {
      if (next === (this.#isJson ? ':' : '=') && labels.length === 0) {
        this.#at++;
        this.#skipSpace();
        break;
      }
      if (labels.length >= DEPTH_MAX) throw this.#wrong('a block has too many labels');
      labels.push(this.#key());
    }
    return labels;
  }

  #key(): string {
    if (this.#text[this.#at] === '"') return this.#string();
    const name = this.#skip(NAME);
    if (name === '') throw this.#wrong(this.#quoteFault() ?? 'a name, "=" or "{" is expected');
    return name;
  }

  /** The steps that parse the next value, if it is a block or a list. */
  #nested(): Steps<HclValue> | undefined {
    const next = this.#text[this.#at];
    if (next === '{') return this.#block('}');
    return next === '[' ? this.#list() : undefined;
  }

  #scalar(): HclValue {
    const next = this.#text[this.#at];
    if (next === '"') return this.#string();
    return next === '<' ? this.#heredoc() : this.#word();
  }

  *#list(): Steps<readonly HclValue[]> {
    this.#open();
    const values: HclValue[] = [];
    while (this.#next() !== ']') {
      if (this.#text[this.#at] === undefined) throw this.#wrong('a "]" is missing');
      const nested = this.#nested();
      values.push(nested === undefined ? this.#scalar() : yield* nested);
      const next = this.#next();
      if (next === ',') this.#at++;
      else if (next !== ']') throw this.#wrong('a "," or "]" is expected');
      if (++this.#valueCount % VALUES_PER_STEP === 0) yield;
    }
    this.#close();
    return values;
  }

  #word(): HclValue {
    const digits = this.#match(NUMBER)?.[0];
    if (digits !== undefined) {
      // A leading 0 means octal, as in Go, because file modes are written like that.
      const number = /^-?0[0-7]+$/.test(digits) ? Number.parseInt(digits, 8) : Number(digits);
      if (Number.isFinite(number)) return number;
      throw this.#wrong('invalid number');
    }
    const begin = this.#at;
    const name = this.#skip(NAME);
    if (name === 'true' || name === 'false') return name === 'true';
    if (name === 'null' && this.#isJson) return null;
    this.#at = begin;
    throw this.#wrong(this.#quoteFault() ?? 'a value is expected: text needs quotes');
  }

  /** Explains typographic quotes, which word processors and chat programs insert. */
  #quoteFault(): string | undefined {
    return /^['`\u2018-\u201f\u00ab\u00bb]/.test(this.#text.slice(this.#at, this.#at + 1))
      ? 'text needs straight double quotes ("), and this is another kind'
      : undefined;
  }

  #string(): string {
    const begin = this.#at;
    let text = '';
    for (this.#at++; ; ) {
      text += this.#skip(PLAIN);
      const char = this.#text[this.#at];
      if (char === '"') break;
      if (char === undefined || char === '\n') throw this.#wrong('a string is not closed');
      text += char === '\\' ? this.#escaped() : this.#interpolation();
    }
    this.#at++;
    const isPlain = text.length === this.#at - begin - 2;
    if (!this.#isJson || isPlain) return text;
    return JSON.parse(this.#text.slice(begin, this.#at)) as string;
  }

  #escaped(): string {
    if (this.#isJson) {
      this.#at += 2;
      return '';
    }
    const found = this.#match(ESCAPE);
    if (found === undefined) throw this.#wrong('invalid escape sequence');
    const [, short, long, byte, letter] = found;
    if (letter !== undefined) return ESCAPED[letter] ?? '';
    const code = Number.parseInt(short ?? long ?? byte ?? '', 16);
    if (code > 0x10ffff) throw this.#wrong('invalid Unicode character');
    return String.fromCodePoint(code);
  }

  /** Skips `${...}` including its quotes. It is literal text, because nothing is interpolated here. */
  #interpolation(): string {
    if (this.#isJson) {
      this.#at += 2;
      return '';
    }
    const begin = this.#at++;
    let open = 0;
    do {
      const char = this.#text[this.#at];
      if (char === undefined) throw this.#wrong('a string is not closed');
      if (char === '{') open++;
      else if (char === '}') open--;
      this.#at++;
    } while (open > 0);
    return this.#text.slice(begin, this.#at);
  }

  /** Parses a heredoc. With a dash, the common indentation is removed. */
  #heredoc(): string {
    const head = this.#match(HEREDOC);
    if (head === undefined || this.#isJson) throw this.#wrong('a value is expected');
    const [, dash, mark] = head;
    const lines: string[] = [];
    for (;;) {
      const end = this.#text.indexOf('\n', this.#at);
      const line = this.#text.slice(this.#at, end < 0 ? undefined : end);
      this.#at = end < 0 ? this.#text.length : end + 1;
      if (line.trim() === mark) break;
      if (end < 0) throw this.#wrong('a heredoc is not closed');
      lines.push(line.replace(/\r$/, ''));
    }
    const indents = lines.filter((line) => line.trim() !== '').map((line) => line.search(/\S/));
    const indent = dash === '' ? 0 : indents.reduce((a, b) => Math.min(a, b), this.#text.length);
    return lines.map((line) => `${line.slice(indent)}\n`).join('');
  }

  /** Passes an opening brace or bracket. */
  #open(): void {
    if (++this.#depth > DEPTH_MAX)
      throw this.#wrong(`it is nested deeper than ${DEPTH_MAX} levels`);
    this.#at++;
  }

  #close(): void {
    this.#depth--;
    this.#at++;
  }

  /** Returns the current line. Continues from the last counted position, because a text may have thousands of items. */
  #lineHere(): number {
    for (; this.#lineEnd >= 0 && this.#lineEnd < this.#at; this.#line++)
      this.#lineEnd = this.#text.indexOf('\n', this.#lineEnd + 1);
    return this.#line;
  }

  #next(): string | undefined {
    this.#skipSpace();
    return this.#text[this.#at];
  }

  #skipSpace(): void {
    let code = this.#text.charCodeAt(this.#at);
    while (code === BLANK || code === LINE_BREAK) code = this.#text.charCodeAt(++this.#at);
    // Nearly all space is blanks and line breaks, so the expression is rarely needed.
    if (code > BLANK && code < DELETE && code !== HASH && code !== SLASH) return;
    this.#skip(SPACE);
    if (this.#text.startsWith('/*', this.#at)) throw this.#wrong('a comment is not closed');
  }

  /** Like `match` without groups, which costs no array. @returns the text that it has passed. */
  #skip(pattern: RegExp): string {
    const begin = this.#at;
    pattern.lastIndex = begin;
    if (pattern.test(this.#text)) this.#at = pattern.lastIndex;
    return this.#text.slice(begin, this.#at);
  }

  #match(pattern: RegExp): RegExpExecArray | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found === null) return undefined;
    this.#at += found[0].length;
    return found;
  }

  #wrong(why: string): HclError {
    return new HclError(`${positionIn(this.#text, this.#at)}: ${why}`);
  }
}

function positionIn(text: string, at: number): string {
  const before = text.slice(0, at).split('\n');
  return `line ${before.length}, column ${(before.at(-1) ?? '').length + 1}`;
}
