/** How a file shows the fields of a setting, and when two values are the same. */
import { isDeepStrictEqual } from 'node:util';
import { isPayload, jsonFault, type Payload, parseExactly } from '../../lib/index.ts';
import {
  absent,
  defaultsOf,
  type FieldSpec,
  httpNames,
  isDuration,
  isEmpty,
  type MessageSpec,
  type SettingKind,
} from '../../vault/index.ts';
import { exactDurationText } from '../output/times.ts';
import { ENTITY, type Entry, identifyingFields, isMount } from './kinds.ts';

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

/** Adds the default of each field that the cluster shows and the entry leaves out. */
export function withDefaults(entry: Entry, current: Payload): Payload {
  const omitted = entry.kind.declared.isOfKeys ? current : defaultsFor(entry, current);
  // An older file must not undo an offboarding.
  const retained = entry.kind === ENTITY && { disabled: current['disabled'] };
  return { ...omitted, ...retained, ...entry.values };
}

/** The values that a file needs to describe this setting. */
export function withoutDefaults(entry: Entry): Payload {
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

/** The fields without which an entry would be another setting. */
export function essentialValues({ kind, values }: Entry): Payload {
  const names = isMount(kind) ? ['type'] : identifyingFields(kind);
  return Object.fromEntries(names.map((name) => [name, values[name]]));
}

function defaultsFor(
  { kind, naming, values }: Entry,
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

/** Converts values to the names and forms of a file. */
export function fileFields(fields: MessageSpec, values: Payload): Payload {
  let result: Payload = {};
  for (const [name, spec] of Object.entries(fields)) {
    if (values[name] === undefined) continue;
    const [path = name] = fileNames(name, spec);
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

function withMember(object: unknown, [name = '', ...rest]: string[], value: unknown): Payload {
  const members = isPayload(object) ? object : {};
  return { ...members, [name]: rest.length === 0 ? value : withMember(members[name], rest, value) };
}
