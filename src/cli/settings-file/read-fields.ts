import { isCollection, isMap, isScalar, isSeq } from 'yaml';
import {
  durationMs,
  jsonFault,
  type Payload,
  stringifyExactly,
  unknownWord,
} from '../../lib/index.ts';
import {
  type FieldSpec,
  fileNames,
  insideOf,
  isDuration,
  type MessageSpec,
  plainType,
} from '../../vault/index.ts';
import type { Member, YamlSource } from './yaml-source.ts';

interface Declared {
  readonly field: string;
  readonly spec: FieldSpec;
}

const indexes = new WeakMap<MessageSpec, ReadonlyMap<string, Declared>>();

/** Finds the declaration of each member of a map. @throws StrongroomError `cli.invalid-file` */
export function declaredMembers(
  source: YamlSource,
  fields: MessageSpec,
  { node, name: what }: Member,
  prefix = '',
): readonly (Member & Declared)[] {
  const index = indexOf(fields);
  const found = source.members(node, what).flatMap((member) => {
    const name = prefix + member.name;
    const declared = index.get(name);
    if (declared) return { ...member, ...declared, name };
    const known = [...index.keys()];
    if (known.some((one) => one.startsWith(`${name}.`)))
      return declaredMembers(source, fields, member, `${name}.`);
    // In braces, a missing space after the colon makes the value a part of the name.
    throw source.fault(member.line, unknownWord('field', name.replace(/[:= ].*/s, '...'), known));
  });
  const repeated = found.find((one, at) => found.findIndex((o) => o.field === one.field) < at);
  if (repeated) throw source.fault(repeated.line, `${repeated.name} is also set by another name`);
  return found;
}

/** Converts a member to its declared type. @throws StrongroomError */
export function readValue(source: YamlSource, member: Member & Declared): unknown {
  const { node, name, line, field, spec } = member;
  const refuse = (form: string) => {
    throw source.fault(line, `${name} must be ${form}`);
  };
  const inner = (type: FieldSpec['type'], part: unknown) =>
    readValue(source, { ...member, node: part, field: '', spec: { type, about: '' } });
  if (node === null || (isScalar(node) && node.value === null))
    return refuse('given a value, or left out for its default');
  // The source keeps what YAML would convert, such as the zeros of an account's number.
  const text = isScalar(node) ? node.source : undefined;
  const type = plainType(spec);
  if (spec.isJson) {
    if (isCollection(node)) return stringifyExactly(node);
    return text && jsonFault(text) ? refuse('valid JSON or YAML data') : text;
  }
  if (type === 'uint32' || type === 'uint64') {
    if (text === '-1' && spec.httpOff !== undefined) return spec.httpOff;
    if (isDuration(field)) return durationMs(text ?? '') ?? refuse('a duration, such as 90s or 7d');
    if (/^\d{1,15}$/.test(text ?? '')) return Number(text);
    // A size may have a unit, as in the HTTP API.
    const converted = spec.fromHttp?.(text);
    return typeof converted === 'number' ? converted : refuse('a whole number');
  }
  if (type === 'bool' && /^(?:true|yes|on)$/i.test(text ?? '')) return true;
  if (type === 'bool' && /^(?:false|no|off)$/i.test(text ?? '')) return false;
  if (spec.fromHttp) return insideOf(spec.fromHttp(isCollection(node) ? node.toJSON() : text));
  if (type === 'bool') return refuse('true or false');
  if (type === 'map')
    return Object.fromEntries(
      source.members(node, name).map((one) => [one.name, inner('string', one.node)]),
    );
  if (typeof type === 'string') return text ?? refuse('a text');
  if ('message' in type) return readMessage(source, type.message, member);
  if (isSeq(node)) return node.items.map((item) => inner(type.list, item));
  if (isMap(node) || type.list !== 'string') return refuse('a list');
  return text?.split(',').flatMap((item) => item.trim() || []);
}

function readMessage(source: YamlSource, fields: MessageSpec, member: Member): Payload {
  const members = declaredMembers(source, fields, member);
  return Object.fromEntries(members.map((one) => [one.field, readValue(source, one)]));
}

function indexOf(fields: MessageSpec): ReadonlyMap<string, Declared> {
  const known = indexes.get(fields);
  if (known) return known;
  const index = new Map<string, Declared>();
  for (const [own, spec] of Object.entries(fields))
    for (const name of fileNames(own, spec))
      index.set(name, { field: spec.olderNameFor ?? own, spec });
  indexes.set(fields, index);
  return index;
}
