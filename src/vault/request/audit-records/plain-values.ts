import { atOnce, type Payload } from '../../../lib/index.ts';
import { httpNames } from '../../plugin/messages/http-names.ts';
import type { FieldSpec, MessageSpec } from '../../plugin/operations/operation.ts';
import { isDefault, isRecord } from './audit-hash.ts';
import { jsonValues, type KeyedValue } from './json-values.ts';
import { VALUES_MAX } from './value-hashes.ts';

/** The most bytes of readable values of one message. Further values are only hashed. */
const BYTES_MAX = 32 * 1024;
/** Fields that stay hashed, because readers of the log could otherwise use or revoke a token. */
const TOKENS = /(?:token|accessor)s?$/i;

/**
 * Formats the values that a mount's tuning exempts from hashing, as a JSON object with a list for each key. A key is the
 * name of a field in Vault's API or in a secret, at any depth. It never exempts the fields of an object below it.
 * @param pathTemplate its fields stay hashed, because they name the secret and are no part of its data.
 * @returns undefined if the message has none of the keys.
 */
export function plainValues(
  spec: MessageSpec,
  payload: Payload,
  keys: readonly string[],
  pathTemplate: string,
): string | undefined {
  const fields = Object.entries(spec).filter(([name]) => !pathTemplate.includes(`{${name}}`));
  const plain = new Map<string, string[]>();
  let bytesLeft = BYTES_MAX;
  for (const [key, text] of valuesOfMessage(Object.fromEntries(fields), payload, [])) {
    if (!keys.includes(key)) continue;
    const bytes = Buffer.byteLength(JSON.stringify({ [key]: [text] }));
    if (bytes > bytesLeft) continue;
    bytesLeft -= bytes;
    const texts = plain.get(key) ?? [];
    texts.push(text);
    plain.set(key, texts);
  }
  return plain.size === 0 ? undefined : JSON.stringify(Object.fromEntries(plain));
}

function* valuesOfMessage(
  spec: MessageSpec,
  payload: Payload,
  above: readonly string[],
): Iterable<KeyedValue> {
  for (const [name, field] of Object.entries(spec)) {
    const value = payload[name];
    if (value === undefined || value === null || isDefault(value) || TOKENS.test(name)) continue;
    // An optional list is wrapped in a message, which Vault's API doesn't show.
    const keys = name === 'items' ? above : httpNames(name, field);
    if (field.hasValues || field.isJson) yield* atOnce(jsonValues(value, VALUES_MAX));
    else yield* valuesOfField(field.type, value, keys);
  }
}

function* valuesOfField(
  type: FieldSpec['type'],
  value: unknown,
  keys: readonly string[],
): Iterable<KeyedValue> {
  if (typeof type === 'object') {
    if ('list' in type && Array.isArray(value))
      for (const item of value) yield* valuesOfField(type.list, item, keys);
    if ('message' in type && isRecord(value)) yield* valuesOfMessage(type.message, value, keys);
  } else if (isRecord(value)) {
    for (const [key, item] of Object.entries(value)) yield [key, String(item)];
  } else {
    const text =
      value instanceof Uint8Array ? Buffer.from(value).toString('base64') : String(value);
    for (const key of keys) yield [key, text];
  }
}
