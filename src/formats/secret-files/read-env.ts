import { namedSome } from '../../lib/text/named-some.ts';

/** A variable of a `.env` file, or the reason why a line isn't valid. */
export type EnvEntry =
  | {
      readonly kind: 'value';
      readonly line: number;
      readonly name: string;
      readonly value: string;
      /** How other programs read the value, if they disagree. */
      readonly note?: string | undefined;
    }
  | { readonly kind: 'fault'; readonly line: number; readonly why: string };

/** A value, and the position after its last line. */
interface Value {
  readonly value: string;
  readonly end: number;
  readonly note: string | undefined;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const START = /[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=/y;
const BLANKS = /[ \t]*/y;
const LINE = /[^\n]*\n?/y;
const BLANK_LINE = /[ \t]*(?:#[^\n]*)?(?:\n|$)/y;
const PEM_BEGIN = /-----BEGIN ([\w #]+)-----\n/y;
/** The last line of a text in base64. It would pass for a name without a value, and names are shown. */
const BASE64_END = /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)[A-Za-z\d]{15,}==?$/;
/** The end of a full line of base64. Programs wrap it at 60 to 76 characters. */
const BASE64_LINE = /[A-Za-z\d+/]{60}\n$/;
const LOOKS_LIKE_BASE64 = `looks like the end of a text in base64 (write an empty value as NAME='')`;

/**
 * Parses the text of a `.env` file, or a part of one, like shells and their libraries. A quoted value may
 * have several lines and is never trimmed, because a private key needs its last line break. `$NAME` stays text.
 */
export function readEnv(saved: string): readonly EnvEntry[] {
  return [...envEntries(saved)];
}

/** Like `readEnv`, for callers that stop at the first fault. */
export function* envEntries(saved: string): Generator<EnvEntry> {
  const text = withPlainLines(saved);
  let line = 1;
  let faultEnd = -1;
  for (let at = 0; at < text.length; ) {
    const first = matchAt(LINE, text, at)?.[0] ?? '';
    let end = at + first.length;
    if (matchAt(BLANK_LINE, text, at) === null) {
      const [start, name = ''] = matchAt(START, text, at) ?? [];
      let read =
        start === undefined ? 'is not of the form NAME=VALUE' : valueAt(text, at + start.length);
      const before = text.slice(Math.max(0, at - 61), at);
      if (isBase64End(first.trimEnd(), before, faultEnd === at)) read = LOOKS_LIKE_BASE64;
      if (typeof read === 'string') {
        yield { kind: 'fault', line, why: read };
        faultEnd = end;
      } else {
        yield { kind: 'value', line, name, value: read.value, note: read.note };
        end = read.end;
      }
    }
    for (; at < end; at++) if (text[at] === '\n') line++;
  }
}

/** Returns one sentence for each way in which other programs read some of these variables. */
export function readingNotes(
  variables: Iterable<readonly [name: string, note: string | undefined]>,
): readonly string[] {
  const names = new Map<string, Set<string>>();
  for (const [name, note] of variables)
    if (note !== undefined) names.set(note, (names.get(note) ?? new Set<string>()).add(name));
  return [...names].map(
    ([note, all]) =>
      `${namedSome([...all])} may have another value in other programs, because ${note}`,
  );
}

/** Whether a line is both a variable without a value and correctly padded base64 (RFC 4648 3.5). */
export function couldBeBase64(line: string): boolean {
  return (
    BASE64_END.test(line) && line.length % 4 === 0 && /(?:[AEIMQUYcgkosw048]|[AQgw]=)=$/.test(line)
  );
}

/** Tells base64 from a name such as Auth0ClientSecret: it continues the line before, or doesn't consist of words. */
function isBase64End(line: string, before: string, isAfterFault: boolean): boolean {
  if (isAfterFault) return BASE64_END.test(line);
  if (!couldBeBase64(line)) return false;
  const outsideWords = line.replace(/[A-Z]?[a-z]{2,}/g, '');
  return BASE64_LINE.test(before) || outsideWords.length > line.length / 3;
}

/**
 * Says how another common program reads a value, if it gets something else than we do.
 * @param written the value as the file has it, without its quotes.
 */
export function otherReading(written: string, quote = ''): string | undefined {
  if (quote === '`') return 'python-dotenv does not take backticks for quotes';
  if (written.includes('${')) return 'python-dotenv expands variables in braces, even in quotes';
  if (quote === "'")
    return /\\[\\']/.test(written)
      ? 'python-dotenv takes a backslash for an escape, even in single quotes'
      : undefined;
  if (quote === '' && written.includes('#')) return 'dotenv for Node cuts an unquoted value at "#"';
  if (quote === '"' && /\\[abftv"'\\$`]/.test(written))
    return 'dotenv libraries disagree about backslashes in double quotes';
  return /\$[A-Za-z_]/.test(written)
    ? 'shells and Compose expand variables outside single quotes'
    : undefined;
}

/** Handles the line ends of Windows and of old Macs, and the byte order mark that some editors add. */
export function withPlainLines(saved: string): string {
  return saved.replace(/^\uFEFF/, '').replace(/\r\n?/g, '\n');
}

/** The value after a "=", or the reason for an error. */
function valueAt(text: string, from: number): Value | string {
  const at = from + (matchAt(BLANKS, text, from)?.[0].length ?? 0);
  if (/["'`]/.test(text[at] ?? '')) return quotedAt(text, at);
  if (matchAt(PEM_BEGIN, text, at) !== null) return pemAt(text, at);
  const line = matchAt(LINE, text, from)?.[0] ?? '';
  // After a space, "#" begins a comment. Anywhere else, even at the start of a password, it is a normal character.
  const [value = ''] = line.split(/[ \t]#/, 1);
  return { value: value.trim(), end: from + line.length, note: otherReading(value) };
}

function quotedAt(text: string, from: number): Value | string {
  const quote = text[from];
  let at = from + 1;
  for (; ; at++) {
    if (at >= text.length) return 'has no closing quote';
    if (quote === '"' && text[at] === '\\') at++;
    else if (quote === "'" && text.startsWith(`'\\''`, at)) at += 3;
    else if (text[at] === quote) break;
  }
  // Text after the closing quote is an error, because shells would append it and other programs drop it.
  const [after] = matchAt(BLANK_LINE, text, at + 1) ?? [];
  if (after === undefined) return 'has extra text after its closing quote';
  const inside = text.slice(from + 1, at);
  return {
    value: unescaped(inside, quote),
    end: at + 1 + after.length,
    note: otherReading(inside, quote),
  };
}

function unescaped(inside: string, quote: string | undefined): string {
  // This is how a shell writes a single quote in single quotes.
  if (quote === "'") return inside.replaceAll(`'\\''`, "'");
  if (quote !== '"') return inside;
  return inside.replace(
    /\\([^])/g,
    (all, mark: string) => ESCAPES[mark] ?? (/["\\$`]/.test(mark) ? mark : all),
  );
}

/** Many files contain a key, or a chain of certificates, without quotes. */
function pemAt(text: string, from: number): Value | string {
  const note = 'dotenv libraries read only the first line of an unquoted value';
  let end = from;
  for (;;) {
    const [, label] = matchAt(PEM_BEGIN, text, end) ?? [];
    if (label === undefined) return { value: text.slice(from, end), end, note };
    const last = text.indexOf('-----', text.indexOf('\n', end));
    const line = last === -1 ? '' : (matchAt(LINE, text, last)?.[0] ?? '');
    if (line.trimEnd() !== `-----END ${label}-----`) return 'begins a PEM block that has no end';
    end = last + line.length;
  }
}

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}
