/** How a file shows the fields of a setting, and when two values are the same. */
import { isDeepStrictEqual } from 'node:util';
import {
  exactDurationText,
  isPayload,
  jsonFault,
  type Payload,
  parseExactly,
} from '../../../lib/index.ts';
import { httpNames, isDuration } from '../../plugin/messages/http-names.ts';
import { absent } from '../../plugin/messages/message.ts';
import type { FieldSpec, MessageSpec } from '../../plugin/operations/operation.ts';
import type { Plugin } from '../../plugin/plugin.ts';
import { defaultsOf, type SettingKind } from '../../plugin/settings/setting-kinds.ts';
import { isAddressField, withSafeAddresses } from '../approvals/read-by-approvers.ts';
import { isEmpty, withoutHookPath } from './recorded-values.ts';

interface Described {
  readonly kind: SettingKind;
  /** The fields in the path of its write. */
  readonly naming: Payload;
  readonly values: Payload;
}

export const HIDDEN = '(hidden)';
/** Options of database drivers whose names only look secret. */
const HARMLESS = /\bauth(?:Source|Mechanism)=[\w$-]+|(?<=[?&])\w+=(?:true|false)(?=&|$)/g;
/** A plain "kv" means version 1 in the HTTP API and version 2 on the command line, so a file names the version. */
const KV_NAMES: Readonly<Record<string, string>> = { kv1: 'kv-v1', kv: 'kv-v2' };

/** The type of a plug-in's mounts in a file. */
export function fileType({ type, mountedAs }: Plugin): string {
  return KV_NAMES[type] ?? mountedAs ?? type;
}

/** Hides the passwords and tokens in an address. Other values are returned unchanged. */
export function printable(field: string, value: unknown): unknown {
  if (typeof value !== 'string' || value === '' || !isAddressField(field)) return value;
  const ofHook = withoutHookPath(field, value, () => HIDDEN);
  if (ofHook !== value) return ofHook;
  const hidden = (text: string) => withSafeAddresses({ [field]: text }, () => HIDDEN)[field];
  const rest = value.replace(HARMLESS, '');
  return hidden(rest) === rest ? value : hidden(value);
}

/** The names of a field in a file, the usual one first. Those of a mount are nested, as in "config.max_lease_ttl". */
export function fileNames(name: string, spec: FieldSpec): readonly string[] {
  const sentAt = spec.inRules?.sentAt;
  return sentAt?.startsWith('config.') ? [sentAt] : httpNames(name, spec);
}

export function fileName({ put }: SettingKind, name: string): string {
  const spec = put.request[name];
  return (spec && fileNames(name, spec)[0]) ?? name;
}

/** A field's type without the message that makes a list or map optional. */
export function plainType({ type }: FieldSpec): FieldSpec['type'] {
  if (typeof type !== 'object' || !('message' in type)) return type;
  return (type.message['items'] ?? type.message['entries'])?.type ?? type;
}

/** The values that a file needs to describe this setting. */
export function withoutDefaults(entry: Described): Payload {
  const { kind, values } = entry;
  const differing = (stated: Payload) => {
    // Values that the vault has derived or looked up are stated, because people may have chosen them too.
    const defaults = defaultsFor({ ...entry, values: stated }, values, {});
    return Object.entries(values).filter(
      ([name, value]) => !isSame(kind, name, value, defaults[name]),
    );
  };
  const stated = Object.fromEntries(differing(values));
  // A default may depend on a field that has just been left out.
  return { ...stated, ...Object.fromEntries(differing(stated)) };
}

export function defaultsFor(
  { kind, naming, values }: Described,
  current: Payload,
  derived = current,
): Payload {
  const declared = defaultsOf(kind, { ...naming, ...values }, derived);
  const defaults: Record<string, unknown> = {};
  for (const [name, spec] of Object.entries(kind.fields)) {
    if (!(name in current)) continue;
    const optional = kind.get.response[name]?.optional ?? false;
    defaults[name] = declared[name] ?? absent({ type: plainType(spec), optional });
  }
  return defaults;
}

export function isSame(kind: SettingKind, name: string, a: unknown, b: unknown): boolean {
  return a === b || isDeepStrictEqual(comparable(kind, name, a), comparable(kind, name, b));
}

/** Converts values to the names and forms of a file. */
export function fileFields(fields: MessageSpec, values: Payload, namesOf = fileNames): Payload {
  let result: Payload = {};
  for (const [name, spec] of Object.entries(fields)) {
    if (values[name] === undefined) continue;
    const [path = name] = namesOf(name, spec);
    result = withMember(result, path.split('.'), fileValue(name, spec, values[name]));
  }
  return result;
}

export function fileValue(name: string, spec: FieldSpec, value: unknown): unknown {
  if (value === undefined) return undefined;
  if (value === spec.httpOff) return -1;
  if (typeof value === 'number' && isDuration(name)) return exactDurationText(value);
  if (typeof value === 'string' && spec.isJson && !jsonFault(value)) return parseExactly(value);
  const type = plainType(spec);
  if (typeof type === 'object' && 'list' in type && Array.isArray(value))
    return value.map((item) => fileValue('', { type: type.list, about: '' }, item));
  if (!isPayload(value)) return value;
  const members = Object.entries(value);
  if (typeof type === 'object' && 'message' in type)
    return fileFields(type.message, Object.fromEntries(members.filter(([, one]) => !isEmpty(one))));
  return Object.fromEntries(members.sort(([a], [b]) => (a < b ? -1 : 1)));
}

function comparable({ fields, declared }: SettingKind, name: string, value: unknown): unknown {
  const spec = fields[name];
  const shown = spec && fileValue(name, spec, value);
  if (spec?.isJson && isEmpty(shown)) return '';
  // Block text ends with a line break, which some writes remove.
  if (typeof shown === 'string') return shown.replace(/\r\n/g, '\n').replace(/\n+$/, '');
  if (!Array.isArray(shown)) return shown;
  if (/policies$/i.test(name)) return new Set(shown.map((one) => String(one).toLowerCase()));
  return declared.refersTo?.[name] === undefined ? shown : new Set(shown);
}

function withMember(object: unknown, [name = '', ...rest]: string[], value: unknown): Payload {
  const members = isPayload(object) ? object : {};
  return { ...members, [name]: rest.length === 0 ? value : withMember(members[name], rest, value) };
}
