import {
  type Functions,
  GoMap,
  goFunction,
  isList,
  Numeral,
  type Value,
} from '../../../formats/go-template/index.ts';

const LOOPS_MAX = 1_000_000;

/** The functions of consul-template for lists and maps. */
export const listFunctions: Functions = {
  in: goFunction(['value', 'value'], isIn),
  contains: goFunction(['value', 'value'], (value, list) => isIn(list, value)),
  containsAll: goFunction(['list', 'value'], (values, list) =>
    values.every((value) => isIn(list, value)),
  ),
  containsAny: goFunction(['list', 'value'], (values, list) =>
    values.some((value) => isIn(list, value)),
  ),
  containsNone: goFunction(['list', 'value'], (values, list) =>
    values.every((value) => !isIn(list, value)),
  ),
  containsNotAll: goFunction(['list', 'value'], (values, list) =>
    values.some((value) => !isIn(list, value)),
  ),
  explodeMap: goFunction(['map'], exploded),
  mergeMap: goFunction(['map', 'map'], (to, from) => merged(to, from, false)),
  mergeMapWithOverride: goFunction(['map', 'map'], (to, from) => merged(to, from, true)),
  loop: goFunction(['int', 'int?'], (first, second) => {
    const [from, to] = second === undefined ? [0n, first] : [first, second];
    if (to - from > BigInt(LOOPS_MAX)) throw new RangeError(`it takes at most ${LOOPS_MAX} steps`);
    return Array.from({ length: Math.max(Number(to - from), 0) }, (_, at) => from + BigInt(at));
  }),
};

/** Whether a collection contains a value. As in Go, the text "5" is not the number 5. */
function isIn(list: Value, value: Value): boolean {
  if (typeof list === 'string') return typeof value === 'string' && list.includes(value);
  if (!isList(list)) return false;
  if (value instanceof Numeral)
    return list.some((item) => item instanceof Numeral && item.text === value.text);
  return typeof value !== 'object' && typeof value !== 'boolean' && value !== undefined
    ? list.includes(value)
    : false;
}

/** Turns keys with slashes into nested maps: `a/b: 1` becomes `a: {b: 1}`. */
function exploded(map: GoMap): GoMap {
  const whole = new GoMap();
  for (const [name, value] of map.sorted()) {
    const parts = String(name).split('/');
    const last = parts.pop() ?? '';
    let at = whole;
    for (const part of parts) {
      const next = at.get(part) ?? new GoMap();
      if (!(next instanceof GoMap)) throw new TypeError('a key has both a value and nested keys');
      at.set(part, next);
      at = next;
    }
    if (last !== '') at.set(last, value);
  }
  return whole;
}

/** Merges maps, including nested ones. Without `overrides`, only missing and empty values are replaced. */
export function merged(to: GoMap, from: GoMap, overrides: boolean): GoMap {
  for (const [name, value] of from) {
    const old = to.get(name);
    if (old instanceof GoMap && value instanceof GoMap) merged(old, value, overrides);
    else if (overrides || (isEmpty(old) && value !== undefined)) to.set(name, value);
  }
  return to;
}

export function isEmpty(value: Value): boolean {
  if (value instanceof Numeral) return value.text === '';
  if (isList(value)) return value.length === 0;
  if (value instanceof GoMap) return value.size === 0;
  return typeof value === 'object' ? false : !value;
}
