import { randomBytes } from 'node:crypto';
import { eachInSteps, type Steps } from '../scheduling/time-slices.ts';
import { JSON_STRING } from './json-scanner.ts';

/** Random in each process, so no secret can contain it. */
const MARK = `\u0000${randomBytes(16).toString('hex')}:`;
const TOKEN = new RegExp(String.raw`${JSON_STRING}|-?\d[\d.eE+-]*`, 'g');
/** The start of a number that may lose digits. Most texts have none, so they are parsed only once. */
const MAY_BE_ALTERED = /(?:^|"\s*:|[[,])\s*(?:-0|-?\d+[.eE]|-?\d{16})/;
const MARKED = new RegExp(`"\\\\u0000${MARK.slice(1)}(-?\\d[\\d.eE+-]*)"`, 'g');

/**
 * `JSON.parse`, but numbers that a JavaScript number would alter (a 64-bit id, 1.10) are preserved as marked strings;
 * `stringifyExactly` and `plainNumber` remove the mark.
 */
export function parseExactly(json: string): unknown {
  if (!MAY_BE_ALTERED.test(json)) return JSON.parse(json);
  return JSON.parse(json.replace(TOKEN, markedIfAltered));
}

/** `parseExactly` for long texts with many numbers. */
export function* parseExactlyInSteps(json: string): Steps<unknown> {
  if (!MAY_BE_ALTERED.test(json)) return JSON.parse(json);
  let marked = '';
  let end = 0;
  yield* eachInSteps(json.matchAll(TOKEN), ({ 0: text, index }) => {
    const replaced = markedIfAltered(text);
    if (replaced === text) return;
    marked += json.slice(end, index) + replaced;
    end = index + text.length;
  });
  return JSON.parse(marked + json.slice(end));
}

function markedIfAltered(token: string): string {
  const isExact = token.startsWith('"') || String(Number(token)) === token;
  return isExact ? token : JSON.stringify(MARK + checked(token));
}

/** A number that JavaScript would round, such as a 64-bit id. It converts to the text that was written, also in JSON. */
export class LongNumber {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  toString(): string {
    return this.#text;
  }

  toJSON(): string {
    return this.#text;
  }
}

/** `JSON.parse` for claims and ids, in which two long numbers must never become one. Other numbers stay numbers. */
export function parseIds(
  json: string,
  convert: (text: string) => unknown = (text) => new LongNumber(text),
): unknown {
  if (!MAY_BE_ALTERED.test(json)) return JSON.parse(json);
  const marked = json.replace(TOKEN, (token) =>
    isLong(token) ? JSON.stringify(MARK + checked(token)) : token,
  );
  if (marked === json) return JSON.parse(json);
  return JSON.parse(marked, (_, value: unknown) => {
    const plain = plainNumber(value);
    return plain === value ? value : convert(String(plain));
  });
}

function isLong(token: string): boolean {
  if (token.startsWith('"')) return false;
  const value = Number(token);
  if (Math.abs(value) > Number.MAX_SAFE_INTEGER) return true;
  if (String(value) === token) return false;
  // A double tells apart all numbers of 15 digits, unless they are too small for it.
  const digits = token.replace(/[eE].*|[-.]/g, '');
  const count = digits.search(/[1-9]0*$/) - digits.search(/[1-9]/) + 1;
  return count > 15 || (Math.abs(value) < 1e-300 && /[1-9]/.test(digits));
}

/** The text of a string or number from `parseIds`; undefined for any other value. */
export function idText(value: unknown): string | undefined {
  const isId =
    typeof value === 'string' || typeof value === 'number' || value instanceof LongNumber;
  return isId ? value.toString() : undefined;
}

/** `JSON.stringify`, with marked numbers written as they were read. */
export function stringifyExactly(value: unknown, gap?: number): string {
  return JSON.stringify(value, undefined, gap).replace(MARKED, '$1');
}

/** A value for display: a marked number becomes its original text. */
export function plainNumber(value: unknown): unknown {
  return typeof value === 'string' && value.startsWith(MARK) ? value.slice(MARK.length) : value;
}

/** Throws for an invalid number, because the parser would not notice it once it is quoted as a string. */
function checked(token: string): string {
  JSON.parse(token);
  return token;
}
