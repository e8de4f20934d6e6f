export interface JsonPart {
  readonly text: string;
  readonly isValue: boolean;
}

/** Matches a JSON string, which may lack its closing quote, or a number or word. */
const TOKEN = /"(?:[^"\\\n]|\\.)*"?|[^\s"{}[\]:,]+/g;

/** Splits a text into values and everything else, even while it isn't valid. */
export function jsonParts(json: string): readonly JsonPart[] {
  const parts: JsonPart[] = [];
  let from = 0;
  for (const { 0: token, index } of json.matchAll(TOKEN)) {
    const isName = token.startsWith('"') && /^\s*:/.test(json.slice(index + token.length));
    if (isName) continue;
    parts.push({ text: json.slice(from, index), isValue: false }, { text: token, isValue: true });
    from = index + token.length;
  }
  return [...parts, { text: json.slice(from), isValue: false }];
}

/** Hides a value, but not the quotes around it. */
export function hidden(value: string): string {
  const isClosed = /^"(?:[^"\\]|\\.)*"$/.test(value);
  const [before, after] = [value.startsWith('"') ? '"' : '', isClosed ? '"' : ''];
  return before + '*'.repeat(value.length - before.length - after.length) + after;
}
