import { invariant } from '../../../lib/index.ts';

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/y;
const LIST_PART = /"[^"\\]*(?:\\.[^"\\]*)*"|[[\]]|[^"[\]]+/y;

/** A parsed JSON value: the fields of an object, or the text of anything else. */
type Value = Fields | string;
/** The fields of a JSON object. They are in a Map, because a field may have the name "__proto__". */
type Fields = Map<string, Value>;

/**
 * JSON merge patch (RFC 7396): null removes a field, objects are merged, and everything else is replaced. Works on the
 * text, because parsing would change numbers that JavaScript can't represent, such as 64-bit ids.
 *
 * @param target a JSON object, like `patch`. Both have to be valid, with limited depth.
 */
export function mergePatch(target: string, patch: string): string {
  return textOf(merged(new Reader(target).object(), new Reader(patch).object()));
}

/** Replaces whole fields, even if they are objects. Null removes a field. */
export function withFields(target: string, fields: string): string {
  const found = new Reader(target).object();
  for (const [name, value] of new Reader(fields).object())
    if (value === 'null') found.delete(name);
    else found.set(name, value);
  return textOf(found);
}

/** Keeps only the named top-level fields of a JSON object. */
export function onlyFields(target: string, names: readonly string[]): string {
  const kept = new Set(names);
  return textOf(new Map([...new Reader(target).object()].filter(([name]) => kept.has(name))));
}

/** The JSON text of each field of an object. */
export function fieldsOf(json: string): Map<string, string> {
  return new Map([...new Reader(json).object()].map(([name, value]) => [name, textOf(value)]));
}

/** Builds a JSON object from the texts of its fields. */
export function objectOf(fields: ReadonlyMap<string, string>): string {
  return textOf(new Map(fields));
}

function merged(target: Fields, patch: Fields): Fields {
  for (const [name, value] of patch) {
    if (value === 'null') target.delete(name);
    else if (typeof value === 'string') target.set(name, value);
    else {
      const before = target.get(name);
      target.set(name, merged(before instanceof Map ? before : new Map(), value));
    }
  }
  return target;
}

function textOf(value: Value): string {
  if (typeof value === 'string') return value;
  const fields = [...value].map(([name, inner]) => `${JSON.stringify(name)}:${textOf(inner)}`);
  return `{${fields.join(',')}}`;
}

/** Parses valid JSON only as far as a merge needs. */
class Reader {
  readonly #json: string;
  #at = 0;

  constructor(json: string) {
    this.#json = json;
  }

  object(): Fields {
    const fields: Fields = new Map();
    this.#skip(/[\s{]*/y);
    while (this.#json[this.#at] !== '}') {
      const name = JSON.parse(this.#take(STRING)) as string;
      this.#skip(/\s*:\s*/y);
      fields.set(name, this.#value());
      this.#skip(/[\s,]*/y);
    }
    this.#at++;
    return fields;
  }

  #value(): Value {
    switch (this.#json[this.#at]) {
      case '{':
        this.#at++;
        return this.object();
      case '[':
        return this.#list();
      case '"':
        return this.#take(STRING);
      default:
        return this.#take(/[^\s,}\]]+/y);
    }
  }

  /** Reads a JSON list as plain text, because a merge patch replaces lists and never merges them. */
  #list(): string {
    const begin = this.#at;
    let depth = 0;
    do {
      const part = this.#take(LIST_PART);
      if (part === '[') depth++;
      else if (part === ']') depth--;
    } while (depth > 0);
    return this.#json.slice(begin, this.#at);
  }

  #skip(pattern: RegExp): void {
    this.#take(pattern);
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#json);
    invariant(found !== null, 'A secret that was checked is not JSON', { at: this.#at });
    this.#at += found[0].length;
    return found[0];
  }
}
