/** A variable of a `.env` file, or the reason why a line isn't valid. */
export type EnvEntry =
  | { readonly kind: 'value'; readonly line: number; readonly name: string; readonly value: string }
  | { readonly kind: 'fault'; readonly line: number; readonly why: string };

/** A value, and the position after its last line. */
interface Value {
  readonly value: string;
  readonly end: number;
}

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
const START = /[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*=/y;
const BLANKS = /[ \t]*/y;
const LINE = /[^\n]*\n?/y;
const BLANK_LINE = /[ \t]*(?:#[^\n]*)?(?:\n|$)/y;
const PEM_BEGIN = /-----BEGIN ([\w #]+)-----\n/y;
/** The last line of a text in base64. It would pass for a name without a value, and names are shown. */
const BASE64_END = /^(?=.*[a-z])(?=.*[A-Z])(?=.*\d)[A-Za-z\d]{15,}==?\n?$/;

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
  for (let at = 0; at < text.length; ) {
    const first = matchAt(LINE, text, at)?.[0] ?? '';
    let end = at + first.length;
    if (matchAt(BLANK_LINE, text, at) === null) {
      const [start, name = ''] = (BASE64_END.test(first) ? null : matchAt(START, text, at)) ?? [];
      const read =
        start === undefined ? 'is not of the form NAME=VALUE' : valueAt(text, at + start.length);
      if (typeof read === 'string') yield { kind: 'fault', line, why: read };
      else {
        yield { kind: 'value', line, name, value: read.value };
        end = read.end;
      }
    }
    for (; at < end; at++) if (text[at] === '\n') line++;
  }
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
  return { value: value.trim(), end: from + line.length };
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
  return { value: unescaped(text.slice(from + 1, at), quote), end: at + 1 + after.length };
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
  let end = from;
  for (;;) {
    const [, label] = matchAt(PEM_BEGIN, text, end) ?? [];
    if (label === undefined) return { value: text.slice(from, end), end };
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
