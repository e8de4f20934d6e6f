import { invalidRequest, type Payload, StrongroomError, unreachable } from '../../../lib/index.ts';
import type { FieldSpec, MessageSpec } from '../operations/operation.ts';
import { isDuration } from './http-names.ts';

type FieldType = FieldSpec['type'];

type ValueOf<Type extends FieldType> = Type extends 'string'
  ? string
  : Type extends 'bytes'
    ? Uint8Array
    : Type extends 'uint32' | 'uint64'
      ? number
      : Type extends 'bool'
        ? boolean
        : Type extends 'map'
          ? Readonly<Record<string, string>>
          : Type extends { readonly list: infer Item extends FieldType }
            ? readonly ValueOf<Item>[]
            : Type extends { readonly message: infer Message extends MessageSpec }
              ? MessageOf<Message>
              : never;

type Present<Field extends FieldSpec> = Field extends { readonly optional: true } ? false : true;

/** A checked request. Missing fields have their default values, and optional ones may be undefined. */
export type MessageOf<Spec extends MessageSpec> = {
  readonly [Name in keyof Spec]: Present<Spec[Name]> extends true
    ? ValueOf<Spec[Name]['type']>
    : ValueOf<Spec[Name]['type']> | undefined;
};

/** The response of a handler. Missing fields get their default values, and the vault sets `revision`. */
export type ResponseFields<Spec extends MessageSpec> = {
  readonly [Name in Exclude<keyof Spec, 'revision'>]?:
    | ResponseValue<Spec[Name]['type']>
    | undefined;
};

/** Like `ResponseFields`, for other parts of the node, which may set the revision themselves. */
export type ReplyOf<Spec extends MessageSpec> = Promise<
  ResponseFields<Spec> & { readonly revision?: number }
>;

type ResponseValue<Type extends FieldType> = Type extends {
  readonly message: infer Message extends MessageSpec;
}
  ? ResponseFields<Message>
  : Type extends { readonly list: infer Item extends FieldType }
    ? readonly ResponseValue<Item>[]
    : ValueOf<Type>;

interface MessageName {
  readonly name: string;
  readonly alsoOverHttp: AlsoOverHttp | undefined;
}

/** Additional fields of a message in answers over Vault's API. */
type AlsoOverHttp = (response: Payload) => Payload;

/** The protocol names of messages, by object identity, because a copy with more fields is another message. */
const names = new WeakMap<MessageSpec, MessageName>();

/**
 * Declares a message that is part of others, or shared by several operations, with its name in the protocol. The
 * messages of a single operation are plain objects and named after it.
 */
export function message<const Fields extends MessageSpec>(
  name: string,
  fields: Fields,
  alsoOverHttp?: AlsoOverHttp,
): Fields {
  const named = { ...fields };
  names.set(named, { name, alsoOverHttp });
  return named;
}

export function nameOfMessage(spec: MessageSpec): MessageName | undefined {
  return names.get(spec);
}

/** Default limits for fields without their own. */
export const STRING_BYTES_MAX = 4096;
export const BYTES_MAX = 1024 * 1024;
export const ITEMS_MAX = 256;
/** Half of a surrogate pair. It is a constant, because the build would compile an inline literal each time. */
const SURROGATE = /\p{Surrogate}/u;

/**
 * Checks a request against its declaration, fills in default values, and makes its texts canonical.
 * @throws StrongroomError `request.invalid` naming the field, `request.too-large` naming the bound.
 */
export function checkMessage<Spec extends MessageSpec>(
  spec: Spec,
  payload: Payload,
): MessageOf<Spec>;
export function checkMessage(spec: MessageSpec, payload: Payload): Record<string, unknown> {
  const prepared = preparedOf(spec);
  const checked = checkFields(prepared, payload, '');
  for (const { older, name } of prepared.olderNames) {
    checked[name] ??= checked[older];
    checked[older] = undefined;
  }
  return checked;
}

/** A declaration as requests need it. All fields have the same shape, which declared ones don't, so they read fast. */
interface PreparedMessage {
  readonly fields: readonly PreparedField[];
  readonly names: ReadonlySet<string>;
  readonly olderNames: readonly { readonly older: string; readonly name: string }[];
}

interface PreparedField extends FieldBounds {
  readonly name: string;
  readonly type: FieldType;
  readonly optional: boolean;
}

const preparedMessages = new WeakMap<MessageSpec, PreparedMessage>();

function preparedOf(spec: MessageSpec): PreparedMessage {
  let prepared = preparedMessages.get(spec);
  if (prepared === undefined) {
    const declared = Object.entries(spec);
    prepared = {
      fields: declared.map(([name, { type, max, itemMax, canonical, optional = false }]) => ({
        name,
        type,
        max,
        itemMax,
        canonical,
        optional,
      })),
      names: new Set(Object.keys(spec)),
      olderNames: declared.flatMap(([older, { olderNameFor: name }]) =>
        name === undefined ? [] : [{ older, name }],
      ),
    };
    preparedMessages.set(spec, prepared);
  }
  return prepared;
}

function checkFields(
  { fields, names }: PreparedMessage,
  payload: Payload,
  within: string,
): Record<string, unknown> {
  for (const name in payload) {
    if (!names.has(name)) throw invalid(within + printable(name), 'is not a known field');
  }
  const checked: Record<string, unknown> = {};
  for (const field of fields) {
    const { name } = field;
    const input = payload[name];
    checked[name] =
      input === undefined || input === null
        ? absent(field)
        : checkValue(field, input, within + name);
  }
  return checked;
}

/** The default of all `bytes` fields. It can be shared, because an empty array can't be changed. */
const NO_BYTES = new Uint8Array(0);

/** The default value of a field. */
export function absent(field: Pick<FieldSpec, 'type' | 'optional'>): unknown {
  if (field.optional === true) return undefined;
  switch (field.type) {
    case 'string':
      return '';
    case 'bytes':
      return NO_BYTES;
    case 'uint32':
    case 'uint64':
      return 0;
    case 'bool':
      return false;
    case 'map':
      return {};
    default:
      return 'list' in field.type ? [] : undefined;
  }
}

interface FieldBounds {
  readonly max?: number | undefined;
  readonly itemMax?: number | undefined;
  readonly canonical?: FieldSpec['canonical'] | undefined;
}

function checkValue(
  { type, max, itemMax, canonical }: FieldBounds & Pick<FieldSpec, 'type'>,
  value: unknown,
  name: string,
): unknown {
  switch (type) {
    case 'string': {
      const text = checkString(value, max ?? STRING_BYTES_MAX, name);
      return canonical === undefined ? text : canonical(text);
    }
    case 'bytes':
      if (!(value instanceof Uint8Array)) throw invalid(name, 'is not bytes');
      if (value.length > (max ?? BYTES_MAX)) throw tooLarge(name, max ?? BYTES_MAX, 'bytes');
      return value;
    case 'uint32':
    case 'uint64':
      return checkNumber(
        value,
        max ?? (type === 'uint32' ? 0xffff_ffff : Number.MAX_SAFE_INTEGER),
        name,
      );
    case 'bool':
      if (typeof value !== 'boolean') throw invalid(name, 'is not true or false');
      return value;
    case 'map':
      return checkMap(value, max ?? ITEMS_MAX, name);
    default:
      return checkComposite(type, value, { max, itemMax, canonical }, name);
  }
}

function checkComposite(
  type: Exclude<FieldType, string>,
  value: unknown,
  { max, itemMax, canonical }: FieldBounds,
  name: string,
): unknown {
  if ('list' in type) {
    if (!Array.isArray(value)) throw invalid(name, 'is not a list');
    if (value.length > (max ?? ITEMS_MAX)) throw tooLarge(name, max ?? ITEMS_MAX, 'items');
    const item = { type: type.list, max: itemMax, canonical };
    return value.map((one, at) => checkValue(item, one, `${name}[${at}]`));
  }
  if ('message' in type) {
    if (typeof value !== 'object' || value === null) throw invalid(name, 'is not a message');
    return checkFields(
      withBounds(preparedOf(type.message), { max, itemMax, canonical }),
      value as Record<string, unknown>,
      `${name}.`,
    );
  }
  return unreachable(type);
}

/** An optional list or map is wrapped in a message. The field's limits apply to the contents. */
function withBounds(
  message: PreparedMessage,
  { max, itemMax, canonical }: FieldBounds,
): PreparedMessage {
  if ((max ?? itemMax ?? canonical) === undefined) return message;
  const fields = message.fields.map((field) => ({
    ...field,
    max: max ?? field.max,
    itemMax: itemMax ?? field.itemMax,
    canonical: canonical ?? field.canonical,
  }));
  return { ...message, fields };
}

function checkString(value: unknown, max: number, name: string): string {
  if (typeof value !== 'string') throw invalid(name, 'is not a string');
  // A UTF-16 unit takes one to three bytes in UTF-8, so most texts needn't be measured.
  if (value.length > max || (value.length * 3 > max && Buffer.byteLength(value) > max)) {
    throw tooLarge(name, max, 'bytes');
  }
  if (value.includes('\0')) throw invalid(name, 'contains a NUL character');
  if (SURROGATE.test(value)) throw invalid(name, 'is not well-formed Unicode');
  return value;
}

function checkNumber(value: unknown, max: number, name: string): number {
  if (typeof value !== 'number' || !Number.isInteger(value) || value < 0 || value > max) {
    if (isDuration(name) && typeof value === 'number' && value > max)
      throw invalid(name, `is longer than ${max / 1000}s`);
    throw invalid(name, `is not an integer from 0 to ${max}`);
  }
  return value;
}

function checkMap(value: unknown, max: number, name: string): Record<string, string> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalid(name, 'is not a map');
  }
  const entries = Object.entries(value);
  if (entries.length > max) throw tooLarge(name, max, 'entries');
  for (const [key, item] of entries) {
    checkString(key, STRING_BYTES_MAX, `a key of ${name}`);
    checkString(item, STRING_BYTES_MAX, `a value of ${name}`);
  }
  // The map has no prototype, so that "__proto__" is an ordinary key.
  const checked = Object.create(null) as Record<string, string>;
  return Object.assign(checked, value);
}

/** Shortens and escapes a field name from the caller, so that it is safe to print in a terminal. */
function printable(name: string): string {
  return name.slice(0, 64).replace(/[^\x20-\x7e]/g, '?');
}

function invalid(name: string, why: string): StrongroomError {
  return invalidRequest(`Invalid request: "${name}" ${why}`, {
    details: { field: name },
  });
}

function tooLarge(name: string, max: number, unit: string): StrongroomError {
  return new StrongroomError(
    'request.too-large',
    `Invalid request: "${name}" has more than ${max} ${unit}`,
    { details: { field: name, max } },
  );
}
