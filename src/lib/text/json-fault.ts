// Browsers run this file, too, so it uses nothing of Node.
import { positionIn } from './position-in.ts';

export interface JsonFault {
  /** Counted from 1, like the column. */
  readonly line: number;
  readonly column: number;
  readonly why: string;
}

/**
 * Finds the first error in a JSON text. Parsers don't all say where it is, and some quote the text, which is secret.
 * Returns undefined if there is none.
 *
 * @param options.isStrict a repeated name is an error, too, because parsers disagree about which one counts.
 * @param options.isObject any other value is an error.
 */
export function faultInJson(
  json: string,
  { isStrict = false, isObject = true } = {},
): JsonFault | undefined {
  const reader = new Reader(json, isStrict);
  const why = reader.document(isObject);
  return why === undefined ? undefined : { ...reader.position, why };
}

/** The first error in any JSON value, as a part of a sentence. */
export function jsonFault(json: string): string | undefined {
  const fault = faultInJson(json, { isStrict: true, isObject: false });
  return fault && `${fault.why} at line ${fault.line}, column ${fault.column}`;
}

/** The vault stores 100 levels, and the file of a folder has one more. */
const DEPTH_MAX = 101;
/**
 * A part of a string, because one match of a very long one would overflow the stack. That holds even for a plain
 * repetition, once a process has compiled so many patterns that V8 no longer optimises them.
 */
const STRING_PART = /[ !#-[\]-\uffff]{1,4096}|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4})/y;
const PLAIN = /(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)(?![\w.+-])/y;

/** A JSON syntax checker. Each method returns the reason for an error, and `position` then says where it is. */
class Reader {
  readonly #text: string;
  readonly #isStrict: boolean;
  #at = 0;
  #depth = 0;

  constructor(text: string, isStrict: boolean) {
    this.#isStrict = isStrict;
    this.#text = text;
  }

  get position(): Omit<JsonFault, 'why'> {
    return positionIn(this.#text, this.#at);
  }

  document(isObject: boolean): string | undefined {
    if (isObject && this.#peek() !== '{') return 'the JSON must start with {';
    return this.#value() ?? (this.#peek() === '' ? undefined : 'unexpected text after the end');
  }

  /** The next character that isn't a blank; "" at the end. */
  #peek(): string {
    const found = /[^ \t\r\n]/g;
    found.lastIndex = this.#at;
    const next = found.exec(this.#text);
    // An error at the end belongs to the last line with a text.
    if (next === null) return '';
    this.#at = next.index;
    return next[0];
  }

  #object(): string | undefined {
    const names = new Set<unknown>();
    return this.#items('}', () => {
      if (this.#peek() !== '"') return 'a name in quotes is missing';
      const start = this.#at;
      const why = this.#string('the name has no closing quote');
      if (why !== undefined) return why;
      const name: unknown = JSON.parse(this.#text.slice(start, this.#at));
      if (this.#isStrict && names.has(name)) {
        this.#at = start;
        return 'a name is given twice';
      }
      names.add(name);
      return this.#mark(':') ?? this.#value();
    });
  }

  #value(): string | undefined {
    const next = this.#peek();
    if (next === '{' || next === '[') {
      if (++this.#depth > DEPTH_MAX) return `it is deeper than ${DEPTH_MAX - 1} levels`;
      const why = next === '{' ? this.#object() : this.#items(']', () => this.#value());
      this.#depth--;
      return why;
    }
    if (next === '"') return this.#string('a string has no closing quote, or an invalid \\ escape');
    if (next === '' || next === ',' || next === '}') return 'a value is missing';
    return this.#match(PLAIN, 'a string needs quotes');
  }

  #items(end: string, item: () => string | undefined): string | undefined {
    this.#at++;
    if (this.#peek() === end) {
      this.#at++;
      return undefined;
    }
    for (;;) {
      const why = item();
      if (why !== undefined) return why;
      const itemEnd = this.#at;
      const next = this.#peek();
      if (next !== ',' && next !== end) {
        // The error is reported where the item ends, and not where the next one begins.
        this.#at = itemEnd;
        return next === '' ? `${end} is missing` : 'a comma is missing';
      }
      this.#at++;
      if (next === end) return undefined;
      if (this.#peek() === end) return `unexpected comma before ${end}`;
    }
  }

  #string(why: string): string | undefined {
    this.#at++;
    while (this.#text[this.#at] !== '"')
      if (this.#match(STRING_PART, why) !== undefined) return why;
    this.#at++;
    return undefined;
  }

  #mark(mark: string): string | undefined {
    if (this.#peek() !== mark) return `${mark} is missing`;
    this.#at++;
    return undefined;
  }

  #match(pattern: RegExp, why: string): string | undefined {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#text);
    if (found === null) return why;
    this.#at += found[0].length;
    return undefined;
  }
}
