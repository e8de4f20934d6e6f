import { mapInSteps, type Payload, type Steps } from '../../../lib/index.ts';
import type { FieldSpec, MessageSpec } from '../../plugin/operations/operation.ts';

/**
 * Returns the keyed hash that replaces a sensitive value in the audit log. Equal values have equal hashes on all nodes,
 * and without the key a hash reveals nothing. It contains only letters, digits, "-" and ":", so JSON needs no escapes.
 * @param isName whether the value is a name. Names recur, so their hashes may be cached.
 */
export type AuditHasher = (value: string | Uint8Array, isName?: boolean) => string;

/**
 * Formats a message as JSON for the audit log. Field names and map keys stay readable, because a log of hashed names is
 * useless to an auditor. Values of sensitive fields are hashed one by one, and bytes are always hashed. Fields with
 * their default value are omitted. So are undeclared fields, because they could be secret. The text is built directly
 * and not from an object, because this runs twice for every request.
 * @param onValues called for a field with `hasValues`, with its content and the hash of that.
 * @param formatted the result of `formatLongFields`.
 */
export function hashedJson(
  spec: MessageSpec,
  payload: Payload,
  hash: AuditHasher,
  onValues?: (json: unknown, hashed: string) => void,
  formatted?: FormattedFields,
): string {
  const fields = fieldsOf(spec);
  let members = '';
  for (const name in payload) {
    const value = payload[name];
    if (value === undefined || value === null) continue;
    const field = fields.get(name);
    if (field === undefined) continue;
    // An optional field means something at its default too, such as a check-and-set of 0.
    if (!field.isOptional && isDefault(value)) continue;
    let shown = formatted?.get(name) ?? shownField(field, value, hash);
    if (field.hasValues) onValues?.(value, shown);
    if (members.length + shown.length > RECORDED_BYTES_MAX) shown = `"${hash(shown)}"`;
    members = members === '' ? field.first + shown : members + field.next + shown;
  }
  return members === '' ? '{}' : `${members}}`;
}

function shownField(field: JsonField, value: unknown, hash: AuditHasher): string {
  return field.isSensitive ? hashAll(value, hash) : hashedValue(field.type, value, hash);
}

/** The JSON of some fields of one message, by name. */
export type FormattedFields = ReadonlyMap<string, string>;

/** Longer lists and texts take about a slice of time, or more. */
const SHORT_ITEMS_MAX = 512;
const SHORT_BYTES_MAX = 128 * 1024;

export function hasLongField(payload: Payload): boolean {
  for (const name in payload) if (isLong(payload[name])) return true;
  return false;
}

function isLong(value: unknown): boolean {
  if (Array.isArray(value)) return value.length > SHORT_ITEMS_MAX;
  const isText = typeof value === 'string' || value instanceof Uint8Array;
  return isText && value.length > SHORT_BYTES_MAX;
}

/** Does the slow part of `hashedJson` beforehand, in steps. */
export function* formatLongFields(
  spec: MessageSpec,
  payload: Payload,
  hash: AuditHasher,
  onValues: (json: unknown, hashed: string) => Steps<unknown>,
): Steps<FormattedFields> {
  const formatted = new Map<string, string>();
  for (const [name, field] of fieldsOf(spec)) {
    const value = payload[name];
    if (!isLong(value)) continue;
    const { type } = field;
    const isList = Array.isArray(value) && typeof type === 'object' && 'list' in type;
    const shownItem = (item: unknown) =>
      isList && !field.isSensitive ? hashedValue(type.list, item, hash) : hashAll(item, hash);
    const shown = isList
      ? `[${(yield* mapInSteps(value, shownItem)).join(',')}]`
      : shownField(field, value, hash);
    formatted.set(name, shown);
    yield;
    if (field.hasValues) yield* onValues(value, shown);
  }
  return formatted;
}

/**
 * The maximum number of characters of a message in the log. A field that would exceed it, such as a batch of thousands
 * of ciphertexts, is replaced by the hash of its JSON. A record contains a request and a response.
 */
const RECORDED_BYTES_MAX = 128 * 1024;

/**
 * Addresses, statements, queries and commands aren't secret, but people write passwords and tokens into them:
 * `postgresql://admin:password@db/shop`. So they are hashed unless their declaration says `sensitive: false`.
 */
const CONTAINS_CREDENTIALS =
  /^url$|(?:Url|(?<!redirect)Uri|Statements|Ldif|Query|Program)$|^connectionDetails$/;

/** Explanations and lines of the log are hashed in the same way, because they may quote the name of a secret. */
const QUOTES_NAMES = /^(?:warnings|why\w*|lines)$/;

/** How a field is recorded. All have the same shape, which declared fields don't, so they read fast. */
interface JsonField {
  readonly type: FieldSpec['type'];
  readonly isOptional: boolean;
  readonly isSensitive: boolean;
  readonly hasValues: boolean;
  /** The name in JSON, for the first position and for later ones. */
  readonly first: string;
  readonly next: string;
}

const jsonFields = new WeakMap<MessageSpec, ReadonlyMap<string, JsonField>>();

/** The declared fields of a message, as a map, so that a name from a request can't match the prototype. */
function fieldsOf(spec: MessageSpec): ReadonlyMap<string, JsonField> {
  let fields = jsonFields.get(spec);
  if (fields === undefined) {
    fields = new Map(
      Object.entries(spec)
        .filter(([, field]) => field.unaudited !== true)
        .map(([name, field]) => [name, jsonField(name, field)]),
    );
    jsonFields.set(spec, fields);
  }
  return fields;
}

function jsonField(name: string, field: FieldSpec): JsonField {
  return {
    type: field.type,
    isOptional: field.optional === true,
    isSensitive:
      field.sensitive ??
      (field.isHashed === true || CONTAINS_CREDENTIALS.test(name) || QUOTES_NAMES.test(name)),
    hasValues: field.hasValues === true,
    first: `{"${name}":`,
    next: `,"${name}":`,
  };
}

export function isDefault(value: unknown): boolean {
  if (value === '' || value === 0 || value === false) return true;
  return (value instanceof Uint8Array || Array.isArray(value)) && value.length === 0;
}

function hashedValue(type: FieldSpec['type'], value: unknown, hash: AuditHasher): string {
  if (typeof type === 'object') {
    if ('list' in type) {
      if (Array.isArray(value)) return listOf(value, (item) => hashedValue(type.list, item, hash));
    } else if (isRecord(value)) return hashedJson(type.message, value, hash);
    return hashAll(value, hash);
  }
  switch (type) {
    case 'string':
      return shownText(value, hash);
    case 'bool':
      return typeof value === 'boolean' ? String(value) : hashAll(value, hash);
    case 'uint32':
    case 'uint64':
      return typeof value === 'number' ? jsonNumber(value) : hashAll(value, hash);
    case 'map':
      // A map's values are strings; anything else in it was not declared.
      return isRecord(value) ? mapOf(value, (item) => shownText(item, hash)) : hashAll(value, hash);
    case 'bytes':
      return hashAll(value, hash);
  }
}

/** People send private keys in place of public ones, and in one file with their certificates. */
function shownText(value: unknown, hash: AuditHasher): string {
  const isShown = typeof value === 'string' && !value.includes('PRIVATE KEY');
  return isShown ? jsonText(value) : hashAll(value, hash);
}

/** Matches texts that need no escapes in JSON: nearly all ids, addresses, paths and texts in base 64. */
const PLAIN = /^[\w./:=+-]*$/;

export function jsonText(text: string): string {
  return PLAIN.test(text) ? `"${text}"` : JSON.stringify(text);
}

/** Formats a number as JSON does, but faster, because this uses the platform's cache of number texts. */
function jsonNumber(value: number): string {
  return Number.isFinite(value) ? String(value) : 'null';
}

/** Formats a value as JSON with the same shape, but with every leaf hashed. */
function hashAll(value: unknown, hash: AuditHasher): string {
  if (typeof value === 'string' || value instanceof Uint8Array) return `"${hash(value)}"`;
  if (Array.isArray(value)) return listOf(value, (item) => hashAll(item, hash));
  if (isRecord(value)) return mapOf(value, (item) => hashAll(item, hash));
  return `"${hash(String(value))}"`;
}

export function isRecord(value: unknown): value is Payload {
  return typeof value === 'object' && value !== null && !(value instanceof Uint8Array);
}

function listOf(items: readonly unknown[], shown: (item: unknown) => string): string {
  return `[${items.map(shown).join(',')}]`;
}

function mapOf(record: Payload, shown: (value: unknown) => string): string {
  let members = '';
  for (const [name, value] of Object.entries(record)) {
    members += `${members === '' ? '' : ','}${JSON.stringify(name)}:${shown(value)}`;
  }
  return `{${members}}`;
}
