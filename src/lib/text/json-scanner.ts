// Browsers run this file, too, so it uses nothing of Node.

/** The source of a pattern for one string of JSON, with its quotes. */
export const JSON_STRING = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`;

export interface JsonVisitor {
  /**
   * Called at the end of each member, so an object's members come before the member that contains the object.
   *
   * @param name as it is written, with its quotes.
   * @param value as it is written, with the blanks around it.
   * @param depth 1 for the members of the outermost object.
   */
  readonly onMember: (name: string, value: string, depth: number) => void;
  /** How many levels of objects are split into members. Default: 1. Objects in lists never are. */
  readonly levels?: number;
  /** Called where an object or list opens, and at each of its commas, at any depth. It may throw to enforce a limit. */
  readonly onItem?: (depth: number, commas: number) => void;
}

const QUOTE = 0x22;
const COMMA = 0x2c;
const COLON = 0x3a;
const BACKSLASH = 0x5c;
const LIST = 0x5b;
const LIST_END = 0x5d;
const OBJECT = 0x7b;
const OBJECT_END = 0x7d;

/**
 * Splits a JSON object into the texts of its members, in one pass. Parsing would change what has to stay exact: numbers
 * beyond 2^53, 1.10 and the order of names. The syntax is not checked, so the members of invalid JSON are arbitrary.
 */
export function scanJson(json: string, { onMember, levels = 1, onItem }: JsonVisitor): void {
  /** For each open object or list, by its depth: its commas so far, and the name and start of its current member. */
  const commas = [0];
  const names = [''];
  const starts = [-1];
  let depth = 0;
  /** The depth of the innermost open object that is split. */
  let splitDepth = 0;
  for (let at = 0; at < json.length; at++) {
    const mark = json.charCodeAt(at);
    if (mark === QUOTE) {
      const end = endOfString(json, at);
      if (depth === splitDepth && starts[depth] === -1) names[depth] = json.slice(at, end + 1);
      at = end;
    } else if (mark === COLON) {
      if (depth === splitDepth) starts[depth] = at + 1;
    } else if (mark === OBJECT || mark === LIST) {
      if (mark === OBJECT && depth === splitDepth && depth < levels) splitDepth++;
      commas[++depth] = 0;
      starts[depth] = -1;
      onItem?.(depth, 0);
    } else if (mark === COMMA || mark === OBJECT_END || mark === LIST_END) {
      const start = starts[depth] ?? -1;
      if (start >= 0) onMember(names[depth] ?? '', json.slice(start, at), depth);
      starts[depth] = -1;
      if (mark === COMMA) {
        const count = (commas[depth] ?? 0) + 1;
        commas[depth] = count;
        onItem?.(depth, count);
      } else if (--depth <= 0) return;
      else splitDepth = Math.min(splitDepth, depth);
    }
  }
}

/** Returns the position of the quote that closes the string at `from`. */
function endOfString(json: string, from: number): number {
  for (let at = json.indexOf('"', from + 1); at >= 0; at = json.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (json.charCodeAt(at - backslashes - 1) === BACKSLASH) backslashes++;
    if (backslashes % 2 === 0) return at;
  }
  return json.length;
}
