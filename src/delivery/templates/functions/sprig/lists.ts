import {
  compareTexts,
  type Functions,
  GoMap,
  goFunction,
  isList,
  kindOf,
  NO_LIST,
  Numeral,
  printed,
  type Value,
} from '../../../../formats/go-template/index.ts';
import { isEmpty } from '../lists.ts';
import { toCount } from './casts.ts';

type List = readonly Value[];
const ofList = (run: (list: List) => Value) => goFunction(['list'], run);
const pushed = goFunction(['list', 'value'], (list, value) => [...list, value]);
const prepended = goFunction(['list', 'value'], (list, value) => [value, ...list]);
const first = ofList((list) => list[0]);
const rest = ofList((list) => (list.length === 0 ? NO_LIST : list.slice(1)));
const last = ofList((list) => list.at(-1));
const initial = ofList((list) => (list.length === 0 ? NO_LIST : list.slice(0, -1)));
const reversed = ofList((list) => [...list].reverse());
const compacted = ofList((list) => list.filter((item) => !isEmpty(item)));
const unique = ofList((list) => {
  const seen = new Set<string>();
  return list.filter((item) => {
    const key = keyOf(item);
    const isNew = !seen.has(key);
    seen.add(key);
    return isNew;
  });
});
const without = goFunction(['list', 'value...'], (list, ...others) => {
  const known = new Set(others.map(keyOf));
  return list.filter((item) => !known.has(keyOf(item)));
});
const has = goFunction(['value', 'value'], (value, list) => {
  if (list === undefined) return false;
  if (!isList(list)) throw new TypeError(`expected a list, got ${kindOf(list)}`);
  const key = keyOf(value);
  return list.some((item) => keyOf(item) === key);
});
const sliced = goFunction(['list', 'value?', 'value?'], (list, ...ends) => {
  if (list.length === 0) return undefined;
  const [start = 0, end = list.length] = ends.map(toCount);
  if (start < 0 || end > list.length || start > end) throw new RangeError('index out of range');
  return list.slice(start, end);
});
const chunked = goFunction(['count', 'list'], (size, list) => {
  if (size < 1) throw new RangeError('the chunk size must be at least 1');
  const count = Math.ceil(list.length / size);
  return Array.from({ length: count }, (_, at) => list.slice(at * size, (at + 1) * size));
});
const listed = goFunction(['value...'], (...values) => values);

/** Sprig's list functions. There, only those with the prefix "must" report errors. Here, all do. */
export const sprigLists: Functions = {
  list: listed,
  tuple: listed,
  ...both('append', pushed),
  ...both('push', pushed),
  ...both('prepend', prepended),
  ...both('first', first),
  ...both('rest', rest),
  ...both('last', last),
  ...both('initial', initial),
  ...both('reverse', reversed),
  ...both('compact', compacted),
  ...both('uniq', unique),
  ...both('without', without),
  ...both('has', has),
  ...both('slice', sliced),
  ...both('chunk', chunked),
  concat: goFunction(['value...'], (...lists) => {
    const all = lists.flatMap((list) => {
      if (!isList(list)) throw new TypeError(`expected lists, got ${kindOf(list)}`);
      return list;
    });
    return all.length === 0 ? NO_LIST : all;
  }),
  sortAlpha: goFunction(['value'], (list) =>
    isList(list) ? [...textsOf(list)].sort(compareTexts) : [printed(list)],
  ),
  toStrings: goFunction(['value'], textsOf),
};

export function both(name: string, run: Functions[string]): Functions {
  return { [name]: run, [`must${name.charAt(0).toUpperCase()}${name.slice(1)}`]: run };
}

export function textsOf(list: Value): readonly string[] {
  if (list === undefined) return [];
  return isList(list) ? list.filter((item) => item !== undefined).map(printed) : [printed(list)];
}

/** Returns a key for comparing values, which is the same if all their parts are equal. */
export function keyOf(value: Value): string {
  if (isList(value)) return `[${value.map(keyOf).join()}]`;
  if (value instanceof GoMap)
    return `{${value
      .sorted()
      .map(([name, item]) => `${keyOf(name)}:${keyOf(item)}`)
      .join()}}`;
  const kind = value instanceof Numeral ? 'numeral' : typeof value;
  return `${kind}${JSON.stringify(printed(value))}`;
}
