import { positionIn } from './saved-text.ts';

const SPACE = /[ \t\n\r]*/y;
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON allows none of these in a string.
// oxlint-disable-next-line no-control-regex
const STRING = /"(?:[^"\\\u0000-\u001f]|\\(?:["\\/bfnrt]|u[0-9a-fA-F]{4}))*"/y;
const PLAIN = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/y;
const DEPTH_MAX = 100;

class Fault extends Error {}

/**
 * Why a JSON text is invalid, and where. V8's own message quotes the text, which may be a secret. A duplicate key is a
 * fault, too, because parsers do not agree on which of the two counts.
 *
 * @returns undefined if the text is valid.
 */
export function jsonFault(text: string): string | undefined {
  let at = 0;
  const wrong = (why: string, where = at): never => {
    const { line, column } = positionIn(text, where);
    throw new Fault(`${why} at line ${line}, column ${column}`);
  };
  const take = (pattern: RegExp): string | undefined => {
    pattern.lastIndex = at;
    const [found] = pattern.exec(text) ?? [];
    at += found?.length ?? 0;
    return found;
  };
  const next = (char: string): boolean => {
    take(SPACE);
    if (text[at] !== char) return false;
    at++;
    return true;
  };
  const list = (end: string, item: () => void): void => {
    if (next(end)) return;
    do item();
    while (next(','));
    if (!next(end)) wrong(`"," or "${end}" is missing`);
  };
  const value = (depth: number): void => {
    if (depth > DEPTH_MAX) wrong(`it is deeper than ${DEPTH_MAX}`);
    if (next('[')) return list(']', () => value(depth + 1));
    if (!next('{')) {
      if ((take(STRING) ?? take(PLAIN)) === undefined) wrong('a value is expected');
      return;
    }
    const keys = new Set<unknown>();
    list('}', () => {
      take(SPACE);
      const begin = at;
      const key: unknown = JSON.parse(take(STRING) ?? wrong('a quoted key is expected'));
      if (keys.has(key)) wrong('a key is given twice, the second time', begin);
      keys.add(key);
      if (!next(':')) wrong('":" is missing');
      value(depth + 1);
    });
  };
  try {
    value(0);
    take(SPACE);
    if (at < text.length) wrong('something follows the end');
    return undefined;
  } catch (error) {
    if (error instanceof Fault) return error.message;
    throw error;
  }
}
