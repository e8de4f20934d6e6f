import {
  booleanIn,
  bytesOfBase64,
  durationMs,
  integerIn,
  isPayload,
  type Payload,
  parseExactly,
  parseIds,
  stringifyExactly,
} from '../../../lib/index.ts';
import { HttpFault } from '../message.ts';

/** A field that was sent but never read, so it had no effect. */
export interface UnreadField {
  /** Such as "ttl", or "config.ttl" inside an object. */
  readonly name: string;
  readonly value: unknown;
  /** Returns the names that were read beside it. */
  readonly known: () => readonly string[];
  /** Returns those of them that were not sent. */
  readonly omitted: () => readonly string[];
}

const NONE: readonly UnreadField[] = [];

/**
 * The fields of a request, in the forms in which clients write them: a number as text, a list with commas, a
 * duration in seconds or as "1h30m". A field that is absent or null is undefined, and so is "" where it has
 * no meaning.
 *
 * All forms are converted here, before the vault gets the request. So policies, approvers and the audit log see the
 * value that the operation uses.
 */
export class Fields {
  /** A request without fields. The object is shared, so it doesn't record which fields were read. */
  static readonly none = new Fields(new Map());
  readonly #members: ReadonlyMap<string, string>;
  /** The parsed fields. Undefined until they are first needed. */
  readonly #values: Payload | undefined;
  readonly #isPatch: boolean;
  readonly #parsed = new Map<string, unknown>();
  readonly #looked = new Set<string>();
  #inner: Map<string, Fields> | undefined;

  /**
   * @param members the request's fields, each as JSON text.
   * @param values the same fields, if they are already parsed.
   * @param isPatch whether they are a merge patch, in which null removes a name (RFC 7396).
   */
  constructor(members: ReadonlyMap<string, string>, values?: Payload, isPatch = false) {
    this.#isPatch = isPatch;
    this.#members = members;
    this.#values = values;
  }

  /** The fields of a query string, all of them texts. A repeated field is a list. */
  static ofQuery(query: URLSearchParams): Fields {
    return Fields.#of(query, (values) => values);
  }

  /** The fields of a form. A repeated field is one text with commas, because forms write lists like this. */
  static ofForm(form: URLSearchParams): Fields {
    return Fields.#of(form, (values) => values.join());
  }

  /** The fields of an object within a request. */
  static ofObject(object: object): Fields {
    const members = Object.entries(object).map(
      ([name, value]) => [name, JSON.stringify(value)] as const,
    );
    return new Fields(new Map(members));
  }

  static #of(parameters: URLSearchParams, several: (values: readonly string[]) => unknown): Fields {
    if (parameters.size === 0) return Fields.none;
    const byName = new Map<string, string[]>();
    for (const [name, value] of parameters) {
      const values = byName.get(name);
      if (values === undefined) byName.set(name, [value]);
      else values.push(value);
    }
    const members = new Map<string, string>();
    for (const [name, values] of byName)
      members.set(name, JSON.stringify(values.length === 1 ? values[0] : several(values)));
    return new Fields(members);
  }

  get names(): readonly string[] {
    const names = [...this.#members.keys()];
    for (const name of names) this.#looked.add(name);
    return names;
  }

  /** The fields that had no effect, also those inside objects that were read with `inside`. */
  get unread(): readonly UnreadField[] {
    return this.#members.size === 0 ? NONE : this.#unread('');
  }

  #unread(prefix: string): readonly UnreadField[] {
    const unread: UnreadField[] = [];
    for (const [name, text] of this.#members) {
      if (this.#looked.has(name) || text === 'null') continue;
      const known = () => [...this.#looked].map((one) => prefix + one);
      const omitted = () => known().filter((one) => !this.#members.has(one.slice(prefix.length)));
      unread.push({ name: prefix + name, value: JSON.parse(text), known, omitted });
    }
    for (const [name, inner] of this.#inner ?? [])
      unread.push(...inner.#unread(`${prefix}${name}.`));
    return unread;
  }

  /** Reads a field as an object with fields of its own. @param object its value, if the caller has converted it. */
  inside(name: string, object: unknown = this.object(name)): Fields {
    if (object === undefined || this.#members.size === 0) return Fields.none;
    const inner = this.#inner?.get(name) ?? Fields.ofObject(object as object);
    this.#inner = (this.#inner ?? new Map<string, Fields>()).set(name, inner);
    return inner;
  }

  /** The JSON text of a field, as the client wrote it. */
  json(name: string): string | undefined {
    if (this.#members.size === 0) return undefined;
    this.#looked.add(name);
    const text = this.#members.get(name)?.trim();
    return text === 'null' ? undefined : text;
  }

  /** Some fields as a JSON object, each as the client wrote it. */
  objectOf(names: readonly string[]): string {
    return `{${names.map((name) => `${JSON.stringify(name)}:${this.json(name) ?? 'null'}`).join()}}`;
  }

  value(name: string): unknown {
    if (this.#members.size === 0) return undefined;
    this.#looked.add(name);
    if (this.#values !== undefined)
      return (Object.hasOwn(this.#values, name) ? this.#values[name] : undefined) ?? undefined;
    if (!this.#parsed.has(name)) {
      const text = this.#members.get(name);
      this.#parsed.set(name, text === undefined ? undefined : JSON.parse(text));
    }
    return this.#parsed.get(name) ?? undefined;
  }

  /** The value of a field that should contain texts, with a long number as the digits that the client wrote. */
  #texts(name: string): unknown {
    const value = this.value(name);
    const json = typeof value === 'string' ? '' : (this.json(name) ?? '');
    return /\d{16}/.test(json) ? parseIds(json, String) : value;
  }

  /** The value of a field that should be an object. HCL turns each block into a list of objects, so these are merged. */
  object(name: string): unknown {
    const value = this.value(name);
    return isListOfObjects(value) ? merged(value) : value;
  }

  /** The same as JSON text, with its numbers as the client wrote them. */
  objectJson(name: string): string | undefined {
    const text = this.json(name);
    if (!text?.startsWith('[') || !isListOfObjects(this.value(name))) return text;
    return stringifyExactly(merged(parseExactly(text) as readonly Payload[]));
  }

  /** Whether a field was sent as null, which clears the stored value. */
  isEmptied(name: string): boolean {
    return this.value(name) === undefined && this.#members.has(name);
  }

  text(name: string): string | undefined {
    const value = this.#texts(name);
    if (value === undefined || typeof value === 'string') return value;
    if (typeof value === 'number' || typeof value === 'boolean') return String(value);
    throw unfit(name, 'a string');
  }

  /** Reads a field as a whole number that is not negative. */
  count(name: string): number | undefined {
    const value = this.value(name);
    if (value === undefined || value === '') return undefined;
    const number = typeof value === 'string' ? integerIn(value) : value;
    if (typeof number === 'number' && Number.isSafeInteger(number) && number >= 0) return number;
    throw unfit(name, 'a whole number');
  }

  /** Whether a field is a negative number or duration, which clients use to switch something off. */
  isNegative(name: string): boolean {
    const value = this.value(name);
    return isPlain(value) && /^-\d{1,12}s?$/.test(String(value));
  }

  flag(name: string): boolean | undefined {
    const value = this.value(name);
    if (value === undefined || value === '') return undefined;
    if (typeof value === 'boolean') return value;
    const text = isPlain(value) ? String(value) : '';
    const flag = booleanIn(text);
    if (flag !== undefined) return flag;
    throw unfit(name, 'true or false');
  }

  /** Reads a field as a duration, in milliseconds. */
  duration(name: string): number | undefined {
    const value = this.value(name);
    if (value === undefined || value === '') return undefined;
    if (typeof value === 'number' || typeof value === 'string') {
      const ms = durationMs(String(value)) ?? durationMs(plainDuration(String(value)));
      if (ms !== undefined) return ms;
    }
    throw unfit(name, 'a duration such as 90, "90s" or "1h30m"');
  }

  /** Reads a field as base 64. */
  bytes(name: string): Uint8Array | undefined {
    const text = this.text(name);
    if (text === undefined) return undefined;
    const bytes = bytesOfBase64(text);
    if (bytes === undefined) throw unfit(name, 'in base64');
    return bytes;
  }

  list(name: string): readonly string[] | undefined {
    const value = this.#texts(name);
    if (value === undefined) return undefined;
    if (Array.isArray(value) && value.every(isItem)) return value.map(itemText);
    // Lua and PHP have one empty value for both lists and objects.
    if (isPayload(value) && Object.keys(value).length === 0) return [];
    if (!isPlain(value)) throw unfit(name, 'a list of strings');
    const text = String(value).trim();
    if (text === '') return [];
    return listWritten(text) ?? text.split(',').map((item) => item.trim());
  }

  /** Reads a list in an update, where null means an empty list. */
  changedList(name: string): readonly string[] | undefined {
    return this.isEmptied(name) ? [] : this.list(name);
  }

  /** Reads a map in an update, where null means an empty map. */
  changedMap(name: string): Readonly<Record<string, string>> | undefined {
    return this.isEmptied(name) ? {} : this.map(name);
  }

  /** Reads a field as a map, from objects or a list of "name=value". @param without names to leave out. */
  map(name: string, without: readonly string[] = []): Readonly<Record<string, string>> | undefined {
    const sent = this.#texts(name);
    const value = isListOfObjects(sent) ? merged(sent) : sent;
    if (value === undefined) return undefined;
    if (typeof value === 'object' && !Array.isArray(value)) {
      const entries = Object.entries(value as object).filter(([key]) => !without.includes(key));
      if (entries.every(([, item]) => (this.#isPatch ? isPlain(item) : isItem(item))))
        return Object.fromEntries(entries.map(([key, item]) => [key, itemText(item)]));
    } else if ([value].flat().every(isPlain)) {
      const pairs = (this.list(name) ?? []).map((pair) => /^([^=]+)=(.*)$/s.exec(pair));
      if (pairs.every((pair) => pair !== null))
        return Object.fromEntries(pairs.map(([, key = '', item = '']) => [key, item]));
    }
    throw unfit(name, 'an object of strings');
  }
}

function isListOfObjects(value: unknown): value is readonly Payload[] {
  return Array.isArray(value) && value.every(isPayload);
}

/** As in Vault, the last of two equal names counts. */
function merged(objects: readonly Payload[]): Payload {
  return Object.fromEntries(objects.flatMap((object) => Object.entries(object)));
}

/** Rewrites Go's short forms "+5s", ".5h" and "1.h". */
function plainDuration(text: string): string {
  return text
    .replace(/^\+/, '')
    .replace(/(?<!\d)\.(?=\d)/g, '0.')
    .replace(/(?<=\d)\.(?=[a-z])/g, '.0');
}

function isItem(value: unknown): boolean {
  return value === null || isPlain(value);
}

/** Inside a list or map, null is an empty text, as YAML makes it of a name without a value. */
function itemText(value: unknown): string {
  return isPlain(value) ? String(value) : '';
}

/** Reads a JSON list that was sent as text, because shells can pass that on. No name begins with "[". */
function listWritten(text: string): readonly string[] | undefined {
  if (!text.startsWith('[')) return undefined;
  try {
    const items = parseIds(text, String);
    return Array.isArray(items) && items.every(isPlain) ? items.map(String) : undefined;
  } catch {
    return undefined;
  }
}

function isPlain(value: unknown): value is string | number | boolean {
  return ['string', 'number', 'boolean'].includes(typeof value);
}

/** Returns the error for a field of the wrong type, without its value, because that may be a secret. */
function unfit(name: string, wanted: string): HttpFault {
  const label = /^[\w.-]{1,64}$/.test(name) ? `field "${name}"` : 'a field';
  return new HttpFault(400, `${label} is not ${wanted}`);
}
