import {
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseAllDocuments,
  Scalar,
  type YAMLMap,
} from 'yaml';
import { GoMap, type Key, Numeral, type Value } from '../../../formats/go-template/index.ts';
import { decoded } from './texts.ts';
import { valueOfWord } from './yaml-scalar.ts';

const DEPTH_MAX = 400;

/** Reads the first YAML document in a text, by the rules of Go's package. @throws TypeError */
export function parsedYaml(input: string): Value {
  const text = input.replace(/^\ufeff/, '').replace(/\r\n?/g, '\n');
  if (/(?![\t\n])[\p{Cc}\u2028\u2029\ufeff]/u.test(text))
    throw new TypeError(
      'the text has a control character, which versions of YAML read differently',
    );
  // All words stay texts, because their type is determined below.
  const documents = parseAllDocuments(text, {
    version: '1.1',
    schema: 'failsafe',
    uniqueKeys: false,
    strict: false,
    logLevel: 'silent',
  });
  const [document] = Array.isArray(documents) ? documents : [];
  if (document === undefined) return undefined;
  const [fault] = document.errors;
  if (fault !== undefined)
    throw new TypeError(`the text is not YAML, see line ${fault.linePos?.[0].line ?? 1}`);
  return new Reader(text).value(document.contents, 0);
}

class Reader {
  readonly #source: string;
  /** Named values are read once and shared, so a short text can't expand to a huge value. */
  readonly #named = new Map<string, Value>();

  constructor(source: string) {
    this.#source = source;
  }

  value(node: unknown, depth: number): Value {
    if (depth > DEPTH_MAX) throw new RangeError('it is nested too deeply');
    if (isAlias(node)) {
      if (this.#named.has(node.source)) return this.#named.get(node.source);
      throw new TypeError('an alias ("*") is used before its value is complete');
    }
    const value = isScalar(node)
      ? scalarOf(node, this.#source)
      : isSeq(node)
        ? node.items.map((item) => this.value(item, depth + 1))
        : isMap(node)
          ? this.#map(node, depth)
          : undefined;
    if (isNode(node) && 'anchor' in node && node.anchor !== undefined)
      this.#named.set(node.anchor, value);
    return value;
  }

  #map({ items }: YAMLMap, depth: number): GoMap {
    const map = new GoMap();
    for (const { key, value } of items) {
      if (isScalar(key) && key.source === '' && key.type === Scalar.PLAIN)
        throw new TypeError('a name is missing before a ":"');
      const found = this.value(value, depth + 1);
      if (isScalar(key) && key.source === '<<' && key.type === Scalar.PLAIN)
        for (const [name, item] of merged(found)) map.set(name, item);
      else map.set(keyOf(this.value(key, depth + 1)), found);
    }
    return map;
  }
}

function scalarOf(node: Scalar, source: string): Value {
  const isBlock = node.type === Scalar.BLOCK_LITERAL || node.type === Scalar.BLOCK_FOLDED;
  // If the last line has no line end, the value has none either.
  const isOpen = isBlock && !source.endsWith('\n') && (node.range?.[1] ?? 0) >= source.length;
  const whole = typeof node.value === 'string' ? node.value : (node.source ?? '');
  const text = isOpen ? whole.replace(/\n$/, '') : whole;
  switch (node.tag) {
    case undefined:
      return node.type === Scalar.PLAIN || node.type === undefined ? valueOfWord(text) : text;
    case 'tag:yaml.org,2002:binary':
      return decoded(text.replace(/\s/g, ''), 'base64');
    case 'tag:yaml.org,2002:str':
    case '!':
      return text;
    case 'tag:yaml.org,2002:float': {
      const value = valueOfWord(text);
      return typeof value === 'bigint' ? Number(value) : value;
    }
    default:
      return valueOfWord(text);
  }
}

/** The entries that `<<` merges from one map or several. If a name is in several maps, the first one is used. */
function merged(value: Value): Iterable<readonly [Key, Value]> {
  if (value instanceof GoMap) return value;
  if (!Array.isArray(value)) throw new TypeError('"<<" takes a map, or a list of maps');
  return [...value].reverse().flatMap((item) => [...merged(item)]);
}

function keyOf(value: Value): Key {
  if (value === undefined) return 'null';
  if (value instanceof Numeral) return value.text;
  if (typeof value === 'object') throw new TypeError('a list or a map cannot be a key of a map');
  return value;
}
