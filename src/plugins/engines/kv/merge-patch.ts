import { scanJson } from '../../../lib/index.ts';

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
  return textOf(merged(parsed(target), parsed(patch)));
}

/** Replaces whole fields, even if they are objects. Null removes a field. */
export function withFields(target: string, fields: string): string {
  const found = parsed(target);
  for (const [name, value] of parsed(fields))
    if (value === 'null') found.delete(name);
    else found.set(name, value);
  return textOf(found);
}

/** Keeps only the named top-level fields of a JSON object. */
export function onlyFields(target: string, names: readonly string[]): string {
  const kept = new Set(names);
  return textOf(new Map([...parsed(target)].filter(([name]) => kept.has(name))));
}

/** The JSON text of each field of an object. */
export function fieldsOf(json: string): Map<string, string> {
  return new Map([...parsed(json)].map(([name, value]) => [name, textOf(value)]));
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

/** Parses a valid JSON object only as far as a merge needs. Lists stay text, because a patch replaces them as a whole. */
function parsed(json: string): Fields {
  /** The fields of the open object at each depth. */
  const open: (Fields | undefined)[] = [];
  const take = (depth: number): Fields => {
    const fields = open[depth] ?? new Map();
    open[depth] = undefined;
    return fields;
  };
  scanJson(json, {
    levels: Number.POSITIVE_INFINITY,
    onMember: (name, value, depth) => {
      const text = value.trim();
      const field = text.startsWith('{') ? take(depth + 1) : text;
      open[depth] = take(depth).set(JSON.parse(name), field);
    },
  });
  return take(1);
}
