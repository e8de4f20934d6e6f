import { invariant, isPayload, type Payload } from '../../../lib/index.ts';
import { absent } from '../messages/message.ts';
import type { Operation } from '../operations/define-operation.ts';
import type { MessageSpec } from '../operations/operation.ts';
import { templateParts } from '../operations/path-template.ts';
import type { Setting } from './setting.ts';
import { steeringFields, weakeningFields, withResetFields } from './setting-fields.ts';

/** A kind of setting with its operations. */
export interface SettingKind {
  readonly declared: Setting;
  readonly put: Operation;
  readonly get: Operation;
  readonly list: Operation | undefined;
  readonly delete: Operation | undefined;
  /** All operations that change such a setting. */
  readonly writes: readonly Operation[];
  /** The fields of `put`, without those of its path and the transient ones. */
  readonly fields: MessageSpec;
}

/** Finds the declared kinds of settings. @throws InvariantError if one can't be read, which is a bug. */
export function settingKinds(operations: ReadonlyMap<string, Operation>): readonly SettingKind[] {
  const byPath = new Map(
    [...operations.values()]
      .reverse()
      .map((one) => [`${one.engine} ${one.capability} ${one.pathTemplate}`, one]),
  );
  const named = (name: string) => {
    const found = operations.get(name);
    invariant(found !== undefined, 'A setting names an unknown operation', { name });
    return found;
  };
  return [...operations.values()].flatMap((put) => {
    const declared = put.setting;
    if (declared === undefined) return [];
    const sibling = (capability: string, name?: string, path = put.pathTemplate) =>
      name === undefined ? byPath.get(`${put.engine} ${capability} ${path}`) : named(name);
    const get = sibling('read', declared.readBy);
    invariant(get?.run.kind === 'read', 'A setting needs a read', { name: put.name });
    const list = sibling('list', declared.listedBy, put.pathTemplate.replace(/\/\{\w+\}$/, ''));
    const remove = sibling('delete', declared.deletedBy);
    const others = [declared.updatedBy ?? [], declared.alsoChangedBy ?? []].flat().map(named);
    const writes = [...new Set([put, sibling('patch'), remove, ...others])].filter(
      (one) => one !== undefined,
    );
    return [{ declared, put, get, list, delete: remove, writes, fields: ownFields(put, declared) }];
  });
}

/** The values that a read has returned, by the names of the write's fields. Fields that it never shows are absent. */
export function valuesOf({ declared, get, fields }: SettingKind, response: Payload): Payload {
  const converted = declared.writtenAs?.(response) ?? {};
  const values = Object.keys(fields).map((name): [string, unknown] => {
    if (name in converted) return [name, converted[name]];
    const shown = get.response[name];
    return [name, shown && (response[name] ?? absent(shown))];
  });
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}

/** The declared defaults beside these values. The default of any other field is its empty value. */
export function defaultsOf(
  { declared, fields }: SettingKind,
  values: Payload,
  current: Payload,
): Payload {
  const { defaults = {} } = declared;
  const own = typeof defaults === 'function' ? defaults(values, current) : defaults;
  const all = Object.entries(fields).map(([name, field]) => [name, own[name] ?? field.default]);
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

/** The fields of the request that writes these values, in place of the current ones. */
export function requestOf(
  { declared, fields, put }: SettingKind,
  values: Payload,
  current: Payload = {},
): Payload {
  const complete = { ...values, ...declared.resets?.(values, current) };
  return withResetFields(put, wrappedFields(fields, complete));
}

/** Puts lists and maps into the messages that make them optional. */
export function wrappedFields(fields: MessageSpec, values: Payload): Payload {
  const sent = Object.entries(values).map(([name, value]): [string, unknown] => {
    const type = fields[name]?.type;
    const wrapper = typeof type === 'object' && 'message' in type ? type.message : undefined;
    if (wrapper !== undefined && Array.isArray(value)) return [name, { items: value }];
    const isPlainMap = isPayload(value) && !isPayload(value['entries']);
    return [name, wrapper?.['entries'] && isPlainMap ? { entries: value } : value];
  });
  return Object.fromEntries(sent);
}

/** The field with which requests name the mount at this path. */
export function mountField(path: string): Payload {
  return { mount: path.replace(/^auth\//, '') };
}

/** The fields that distinguish settings with the same path. A file has a list of them. */
export function identifyingFields(kind: SettingKind): readonly string[] {
  return kind.declared.identifiedBy ?? kind.declared.alsoNamedBy ?? [];
}

/** The fields in an operation's path, except the mount. */
export function pathFields({ pathTemplate }: Operation): readonly string[] {
  return templateParts(pathTemplate).filter((part, at) => at % 2 === 1 && part !== 'mount');
}

/** The field with a setting's own name; undefined if a mount or namespace has only one such setting. */
export function nameField(kind: SettingKind): string | undefined {
  return pathFields(kind.put).at(-1) ?? identifyingFields(kind).at(-1);
}

/** The operation that changes an existing setting. */
export function updateOf({ declared, put, writes }: SettingKind): Operation {
  return writes.find(({ name }) => name === declared.updatedBy) ?? put;
}

/** Leaves out the fields that an operation doesn't take. */
export function fieldsFor({ request }: Operation, fields: Payload): Payload {
  return Object.fromEntries(
    Object.entries(fields).filter(([name, value]) => name in request && value !== undefined),
  );
}

/** If a kind declares none, a sensitive field that its read lacks still counts, so that it is never printed. */
export function credentialFields({ declared, fields, get }: SettingKind): readonly string[] {
  const isHidden = (name: string) => fields[name]?.sensitive && !(name in get.response);
  return declared.credentials?.fields ?? Object.keys(fields).filter(isHidden);
}

function ownFields({ request, pathTemplate }: Operation, { transient = [] }: Setting): MessageSpec {
  const inPath = templateParts(pathTemplate).filter((_, at) => at % 2 === 1);
  const others = new Set([
    ...inPath,
    ...transient,
    ...Object.keys({ ...steeringFields, ...weakeningFields }),
  ]);
  return Object.fromEntries(
    Object.entries(request).filter(
      ([name, { olderNameFor }]) => !others.has(name) && olderNameFor === undefined,
    ),
  );
}

/** For `resets`: the keys of a current map that the wanted one lacks. */
export function removedKeys(wanted: unknown, current: unknown): readonly string[] {
  if (!isPayload(wanted) || !isPayload(current)) return [];
  return Object.keys(current).filter((key) => !Object.hasOwn(wanted, key));
}
