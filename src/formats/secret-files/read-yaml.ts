import {
  isAlias,
  isMap,
  isScalar,
  isSeq,
  LineCounter,
  type Node,
  parseDocument,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { jsonOf, membersOf } from './members.ts';
import { FILE_BYTES_MAX, SecretFileError } from './secret-file.ts';
import { isPlainNumber } from './write-yaml.ts';

const DEPTH_MAX = 101;
const TAG = 'tag:yaml.org,2002:';
const JSON_NUMBER = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/;
const QUOTE_IT = 'put the value in quotes';

/** Our own texts, because the library's messages quote the file. */
const FAULTS: Readonly<Record<string, string>> = {
  MULTIPLE_DOCS: 'begins a second document',
  TAB_AS_INDENT: 'is indented with a tab',
  BAD_INDENT: 'has a wrong indentation',
  BAD_DQ_ESCAPE: 'has an invalid \\ escape',
  MISSING_CHAR: 'lacks a closing quote, a ":" or a space',
};

/**
 * Converts a YAML mapping to JSON. An unquoted value stays the text that was typed, such as `no`, `0123` and `1.10`,
 * unless JSON writes it the same way: `true`, `false`, `null` and `5432`.
 *
 * @throws SecretFileError
 */
export function jsonOfYaml(text: string): string {
  const lines = new LineCounter();
  // The library's own check for repeated keys takes quadratic time.
  const { contents, errors } = parseDocument(text, {
    schema: 'failsafe',
    uniqueKeys: false,
    prettyErrors: false,
    lineCounter: lines,
  });
  const converter = new Converter(lines);
  const [error] = errors;
  if (error !== undefined)
    throw converter.fault(error.pos[0], FAULTS[error.code] ?? 'is not valid YAML');
  if (contents === null) return '{}';
  if (!isMap(contents)) throw converter.fault(contents.range[0], 'is not of the form NAME: VALUE');
  return converter.convert(contents);
}

class Converter {
  readonly #lines: LineCounter;
  readonly #anchors = new Map<string, string>();
  /** Texts with an anchor that no alias has used yet. */
  readonly #unused = new Map<string, Node>();
  /** Limits what aliases repeat, because a few lines can stand for gigabytes. */
  #repeatedLength = 0;

  constructor(lines: LineCounter) {
    this.#lines = lines;
  }

  convert(top: Node): string {
    const json = this.#json(top, 0);
    // A password that begins with "&" is read as an anchor, and its first word would be lost.
    const [unused] = this.#unused.values();
    if (unused !== undefined) throw this.#wrong(unused, `has an unused anchor (&); ${QUOTE_IT}`);
    return json;
  }

  fault(offset: number, why: string): SecretFileError {
    return new SecretFileError(`line ${this.#lines.linePos(offset).line} ${why}`);
  }

  #wrong(node: Node, why: string): SecretFileError {
    return this.fault(node.range?.[0] ?? 0, why);
  }

  #json(node: Node | null, depth: number): string {
    if (node === null) return '""';
    if (depth > DEPTH_MAX) throw this.#wrong(node, 'is nested too deeply');
    if (isAlias(node)) {
      const json = this.#anchors.get(node.source);
      if (json === undefined) throw this.#wrong(node, `has an unknown alias (*); ${QUOTE_IT}`);
      this.#unused.delete(node.source);
      this.#repeatedLength += json.length;
      if (this.#repeatedLength > FILE_BYTES_MAX) throw this.#wrong(node, 'repeats too much data');
      return json;
    }
    if (!isScalar(node) && ![undefined, `${TAG}map`, `${TAG}seq`].includes(node.tag))
      throw this.#wrong(node, 'has a tag (!) that is not supported');
    const json = isSeq(node)
      ? `[${node.items.map((item) => this.#json(item as Node | null, depth + 1)).join(',')}]`
      : isMap(node)
        ? this.#map(node, depth)
        : this.#scalar(node);
    if (node.anchor !== undefined) {
      this.#anchors.set(node.anchor, json);
      if (isScalar(node)) this.#unused.set(node.anchor, node);
    }
    return json;
  }

  #map(map: YAMLMap, depth: number): string {
    const members = new Map<string, string>();
    const own = new Set<string>();
    for (const { key, value } of map.items) {
      if (!isScalar(key)) throw this.#wrong(map, 'has a name that is not a text');
      // In `password: {abc}` the value would become a name.
      if (value === null) throw this.#wrong(key, `has a name without a ":"; ${QUOTE_IT}`);
      const name = key.source ?? '';
      const raw = this.#json(value as Node, depth + 1);
      if (name === '<<' && key.type === 'PLAIN') {
        if (!raw.startsWith('{'))
          throw this.#wrong(key, 'merges (<<) something else than a mapping');
        for (const merged of membersOf(raw))
          if (!members.has(merged.name)) members.set(merged.name, merged.raw);
        continue;
      }
      if (own.has(name)) throw this.#wrong(key, 'repeats a name');
      own.add(name);
      members.set(name, raw);
    }
    return jsonOf([...members].map(([name, raw]) => ({ name, raw })));
  }

  #scalar(node: Scalar): string {
    const { source: text = '', tag, type, comment } = node;
    if (tag === `${TAG}str`) return JSON.stringify(text);
    if ((tag === `${TAG}int` || tag === `${TAG}float`) && JSON_NUMBER.test(text)) return text;
    if (tag !== undefined)
      throw this.#wrong(node, `has a tag (!) that is not supported; ${QUOTE_IT}`);
    if (type !== 'PLAIN') return JSON.stringify(text);
    if (text === '' && /^\S/.test(comment ?? ''))
      throw this.#wrong(node, `has a comment (#) in place of its value; ${QUOTE_IT}`);
    const isJson = ['true', 'false', 'null'].includes(text) || isPlainNumber(text);
    return isJson ? text : JSON.stringify(text);
  }
}
