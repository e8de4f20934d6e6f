import { type Payload, typedLine } from '../../../lib/index.ts';
import {
  type FieldSpec,
  httpNames,
  isDuration,
  type MessageSpec,
  type OperationFace,
} from '../../../vault/index.ts';
import type { Fields } from './fields.ts';
import { itemsReader } from './listed-messages.ts';

/** Reads the fields of the named operation, for routes with a form of their own. */
export type RequestReader = (operation: string, fields: Fields) => Payload;

export function readerOfRequests(operations: ReadonlyMap<string, OperationFace>): RequestReader {
  const readers = new Map<string, (fields: Fields) => Payload>();
  return (operation, fields) => {
    let read = readers.get(operation);
    if (read === undefined) {
      read = requestReader(operations.get(operation)?.request ?? {}, new Set());
      readers.set(operation, read);
    }
    return read(fields);
  };
}

type Reader = (fields: Fields) => unknown;

/**
 * Reads requests by their declaration, in the forms in which clients of this API write values.
 * @param inPath fields that are in the path, so the body can't name another place.
 */
export function requestReader(
  message: MessageSpec,
  inPath: ReadonlySet<string>,
): (fields: Fields) => Record<string, unknown> {
  const readers = Object.entries(message).flatMap(([field, spec]) =>
    inPath.has(field)
      ? []
      : httpNames(field, spec).map((name) => ({ field, read: readerOf(name, field, spec) })),
  );
  return (fields) => {
    const payload: Record<string, unknown> = {};
    // A field can have several names, and the first one with a value counts. The others are read, too, so that they
    // don't count as unknown.
    for (const { field, read } of readers) {
      const value = read(fields);
      // A name that was not sent must not replace the 0 or false of an earlier one.
      payload[field] ||= value ?? payload[field];
    }
    return payload;
  };
}

function readerOf(name: string, field: string, spec: FieldSpec): Reader {
  const { fromHttp } = spec;
  if (fromHttp !== undefined)
    return (fields) => {
      if (fields.isEmptied(name)) return fromHttp(null);
      const sent = spec.type === 'map' ? fields.object(name) : fields.value(name);
      return sent === undefined ? undefined : fromHttp(sent);
    };
  const read = valueReader(name, field, spec);
  const nothing = emptied(field, spec);
  const { httpOff } = spec;
  return (fields) => {
    if (fields.isEmptied(name)) return nothing;
    return httpOff !== undefined && fields.isNegative(name) ? httpOff : read(fields);
  };
}

function valueReader(
  name: string,
  field: string,
  { type, isJson, isJsonList, isTyped }: FieldSpec,
): Reader {
  if (isJson === true) return (fields) => jsonIn(fields, name, isJsonList);
  switch (type) {
    case 'string':
      if (isTyped !== true) return (fields) => fields.text(name);
      return (fields) => {
        const text = fields.text(name);
        return text && typedLine(text);
      };
    case 'bool':
      return (fields) => fields.flag(name);
    case 'uint32':
    case 'uint64':
      return isDuration(field) ? (fields) => fields.duration(name) : (fields) => fields.count(name);
    case 'map':
      return (fields) => fields.map(name);
    case 'bytes':
      return (fields) => fields.bytes(name);
    default:
      return 'message' in type ? messageReader(name, type.message) : listReader(name, type.list);
  }
}

export function isNumber(type: FieldSpec['type'] | undefined): boolean {
  return type === 'uint32' || type === 'uint64';
}

function listReader(name: string, item: FieldSpec['type']): Reader {
  if (typeof item === 'object' && 'message' in item) {
    const read = itemsReader(name, item.message);
    return (fields) => {
      const sent = fields.value(name);
      return sent === undefined ? undefined : read(sent);
    };
  }
  return (fields) => (isNumber(item) ? fields.list(name)?.map(Number) : fields.list(name));
}

/** Reads a nested message. A list or map that was not sent stays absent, because that differs from an empty one. */
function messageReader(name: string, message: MessageSpec): Reader {
  if ('items' in message)
    return (fields) => {
      const items = fields.list(name);
      return items === undefined ? undefined : { items };
    };
  if ('entries' in message)
    return (fields) => {
      const entries = fields.map(name);
      return entries === undefined ? undefined : { entries };
    };
  return (fields) => fields.object(name);
}

/**
 * The value that null sets a field to. Secrets, times and flags stay unchanged, because they have no empty
 * value. For example, null doesn't mean that a secret id is no longer required.
 */
function emptied(field: string, { type, isJson, sensitive }: FieldSpec): unknown {
  if (sensitive === true || type === 'bool' || type === 'bytes' || isDuration(field))
    return undefined;
  if (isJson === true) return '{}';
  if (type === 'string') return '';
  if (type === 'map') return {};
  if (typeof type === 'string') return 0;
  if (!('message' in type)) return [];
  if ('items' in type.message) return { items: [] };
  return 'entries' in type.message ? { entries: {} } : undefined;
}

/** Returns a field's JSON text, whether the client sent it as JSON or inside a string. */
function jsonIn(fields: Fields, name: string, isList = false): string | undefined {
  const value = fields.value(name);
  if (typeof value === 'string') return value;
  return isList ? fields.json(name) : fields.objectJson(name);
}
