import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { statementsIn } from './statement-fields.ts';

/** The values for the placeholders of a statement, such as {{name}}. */
export type StatementValues = Readonly<Record<string, string>>;

/** How a database parses quotes and comments. */
export interface QuoteRules {
  /** Whether a backslash escapes the next character inside single quotes. */
  readonly hasBackslashes: boolean;
  /** Whether the database has dollar quotes (`$tag$ .. $tag$`), which contain code. */
  readonly hasDollars: boolean;
  /** Whether `#` begins a comment, as `--` does. */
  readonly hasHashes: boolean;
  /** Whether the server executes the text in `/*! .. *\/`. */
  readonly runsComments: boolean;
}

/** Values that are safe outside of quotes, where nothing can be escaped. */
const PLAIN = /^[\w-]+$/;

/**
 * Fills in the values of a statement, and escapes them so that an apostrophe in a password can't end the text around
 * it.
 * @param fill returns another value for a name, based on the text before it; undefined: the value itself.
 * @throws StrongroomError `request.invalid` for an unknown name, or a value that can't be escaped at this position.
 */
export function filledStatement(
  statement: string,
  values: StatementValues,
  rules: QuoteRules,
  fill: (name: string, before: string) => string | undefined = () => undefined,
): string {
  const quotes = new Quotes(rules);
  let out = '';
  for (let at = 0; at < statement.length; ) {
    const found = placeholderAt(statement, at);
    if (found === undefined) {
      const length = quotes.pass(statement, at);
      out += statement.slice(at, at + length);
      at += length;
      continue;
    }
    const { name, length } = found;
    const value = Object.hasOwn(values, name) ? values[name] : undefined;
    if (value === undefined) throw unknownName(name, values);
    out += quotes.escaped(fill(name, out) ?? value, name);
    at += length;
  }
  return out;
}

/** Splits a text into statements, for databases that take one at a time. A ";" in quotes or in a comment ends none. */
export function eachStatement(text: string, rules: QuoteRules): readonly string[] {
  const quotes = new Quotes(rules);
  const found: string[] = [];
  let [start, isEmpty] = [0, true];
  const end = (at: number) => {
    if (!isEmpty) found.push(text.slice(start, at).trim());
    [start, isEmpty] = [at + 1, true];
  };
  for (let at = 0; at < text.length; ) {
    const isOutside = quotes.isOutside;
    const length = quotes.pass(text, at);
    if (isOutside && text[at] === ';') end(at);
    else if (!isOutside || !isComment(text, at, length)) isEmpty = false;
    at += length;
  }
  end(text.length);
  return found;
}

/** Whether the token at a position of a statement is a comment or white space. */
function isComment(text: string, at: number, length: number): boolean {
  return length > 1 ? !text.startsWith('$', at) : /[\s#]/.test(text[at] ?? '');
}

function placeholderAt(statement: string, at: number) {
  if (statement[at] !== '{' || statement[at + 1] !== '{') return undefined;
  const end = statement.indexOf('}}', at);
  if (end < 0) return undefined;
  return { name: statement.slice(at + 2, end).trim(), length: end + 2 - at };
}

/** Tracks the quotes around the current position of a statement. */
class Quotes {
  readonly #rules: QuoteRules;
  /** The open quote character: `'`, `"` or a backtick; "" outside of quotes. */
  #quote = '';
  /** The tag of the dollar quotes around the position; "" outside. */
  #dollars = '';
  /** Whether the position is inside a comment that the server executes. */
  #isRun = false;

  constructor(rules: QuoteRules) {
    this.#rules = rules;
  }

  get isOutside(): boolean {
    return this.#quote === '' && this.#dollars === '' && !this.#isRun;
  }

  /** Advances over the token at a position of a statement, and returns its length. */
  pass(statement: string, at: number): number {
    const letter = statement[at] ?? '';
    if (this.#quote !== '') {
      if (letter === '\\' && this.#rules.hasBackslashes && this.#quote !== '`') return 2;
      if (letter === this.#quote) this.#quote = '';
      return 1;
    }
    if (letter === "'" || letter === '"' || letter === '`') this.#quote = letter;
    else if (letter === '$' && this.#rules.hasDollars) return this.#passDollars(statement, at);
    else if (letter === '-' && statement[at + 1] === '-') return toLineEnd(statement, at);
    else if (letter === '#' && this.#rules.hasHashes) return toLineEnd(statement, at);
    else if (letter === '/' && statement[at + 1] === '*') return this.#passComment(statement, at);
    else if (this.#isRun && letter === '*' && statement[at + 1] === '/') this.#isRun = false;
    return 1;
  }

  #passComment(statement: string, at: number): number {
    const [start] = /^\/\*M?!/.exec(statement.slice(at, at + 4)) ?? [];
    if (start === undefined || !this.#rules.runsComments) return toCommentEnd(statement, at);
    this.#isRun = true;
    return start.length;
  }

  #passDollars(statement: string, at: number): number {
    const [tag] = /^\$(?:[A-Za-z_]\w*)?\$/.exec(statement.slice(at, at + 66)) ?? [];
    if (tag === undefined) return 1;
    if (this.#dollars === '') this.#dollars = tag;
    else if (this.#dollars === tag) this.#dollars = '';
    return tag.length;
  }

  escaped(value: string, name: string): string {
    if (this.#dollars !== '' && value.includes('$'))
      throw refused(`the value of {{${name}}} has a "$", which could end the code around it`);
    const quote = this.#quote;
    if (quote !== '') {
      const doubled = value.replaceAll(quote, quote + quote);
      const hasBackslashes = this.#rules.hasBackslashes && quote !== '`';
      return hasBackslashes ? doubled.replaceAll('\\', '\\\\') : doubled;
    }
    if (PLAIN.test(value) || isTime(name)) return value;
    throw refused(
      `{{${name}}} is outside of quotes, where its value could be read as something else: write "{{${name}}}" or '{{${name}}}'`,
    );
  }
}

function toLineEnd(statement: string, at: number): number {
  const found = statement.indexOf('\n', at);
  return found < 0 ? statement.length - at : found + 1 - at;
}

function toCommentEnd(statement: string, at: number): number {
  const found = statement.indexOf('*/', at + 2);
  return found < 0 ? statement.length - at : found + 2 - at;
}

/** Whether a placeholder is the expiry time, which needs no escaping because the vault formats it itself. */
function isTime(name: string): boolean {
  return name === 'expiration';
}

function unknownName(name: string, values: StatementValues): StrongroomError {
  const known = Object.keys(values).map((key) => `{{${key}}}`);
  return refused(`{{${name.slice(0, 64)}}} is unknown; use one of ${known.join(', ')}`);
}

function refused(why: string): StrongroomError {
  return invalidRequest(`Cannot use a statement: ${why}`);
}

/**
 * Requires creation statements to use the name placeholder, because otherwise they would create another login than the
 * one that is returned.
 * @throws StrongroomError `request.invalid`
 */
export function requireCreation(statements: readonly string[]): void {
  if (statements.length === 0) throw invalidRequest('empty creation statements');
  if (!statements.some((statement) => /\{\{\s*(?:user)?name\s*\}\}/.test(statement)))
    throw refused('creation_statements must contain {{name}} to create a user');
}

const NAMES: ReadonlySet<string> = new Set(['name', 'username', 'password', 'expiration']);

/** Rejects statements with unknown placeholders before they are stored. @throws StrongroomError `request.invalid` */
export function checkNames(written: readonly string[]): void {
  const unknown = namesIn(written).find((name) => !NAMES.has(name));
  if (unknown !== undefined)
    throw unknownName(unknown, Object.fromEntries([...NAMES].map((name) => [name, ''])));
}

/** The placeholders without a value, by setting. A login's password is not stored, and a rotated one doesn't expire. */
const UNFILLED = {
  renew_statements: ['password'],
  revocation_statements: ['password', 'expiration'],
  rotation_statements: ['expiration'],
  root_rotation_statements: ['expiration'],
} as const;

/** Warns about placeholders that would only fail when the statements run. Vault accepts them, so they aren't refused. */
export function placeholderWarnings(
  setting: keyof typeof UNFILLED,
  written: readonly string[],
): readonly string[] {
  const used = namesIn(written);
  return UNFILLED[setting]
    .filter((name) => used.includes(name))
    .map(
      (name) =>
        `{{${name}}} has no value in ${setting}, so a statement that uses it fails: remove it`,
    );
}

function namesIn(written: readonly string[]): readonly string[] {
  return statementsIn(written).flatMap((statement) =>
    [...statement.matchAll(/\{\{([^}]*)\}\}/g)].map(([, name = '']) => name.trim()),
  );
}
