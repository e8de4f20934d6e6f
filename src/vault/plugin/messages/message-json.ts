import { isPayload, type Payload } from '../../../lib/index.ts';
import type { FieldSpec, MessageSpec } from '../operations/operation.ts';
import { checkMessage } from './message.ts';

/** A message in protobuf's JSON, with bytes in base64. */
export function messageJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if (Array.isArray(value)) return value.map(messageJson);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).map(([name, member]) => [name, messageJson(member)]),
  );
}

/** A request as a unique text, with all fields in the declared order. */
export function requestText(spec: MessageSpec, payload: Payload): string {
  return JSON.stringify(messageJson(checkMessage(spec, payload)));
}

/** Converts protobuf's JSON to a message. Values of the wrong type are left for `checkMessage` to refuse. */
export function messageOfJson(spec: MessageSpec, json: unknown): Payload {
  if (!isPayload(json)) return { '': json };
  return Object.fromEntries(
    Object.entries(json).map(([name, value]) => {
      const field = Object.hasOwn(spec, name) ? spec[name] : undefined;
      return [name, field === undefined ? value : valueOf(field.type, value)];
    }),
  );
}

function valueOf(type: FieldSpec['type'], value: unknown): unknown {
  if (typeof type === 'object') {
    if ('message' in type) return isPayload(value) ? messageOfJson(type.message, value) : value;
    return Array.isArray(value) ? value.map((item) => valueOf(type.list, item)) : value;
  }
  if (typeof value !== 'string') return value;
  if (type === 'bytes') return new Uint8Array(Buffer.from(value, 'base64'));
  // Protobuf's JSON writes large numbers as texts.
  return (type === 'uint32' || type === 'uint64') && /^\d{1,16}$/.test(value)
    ? Number(value)
    : value;
}
