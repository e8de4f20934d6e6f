/** The attributes of managed objects, and who may set them (KMIP 1.4, section 3). */
import { LAST_TAGS, type TagName, tags } from '../protocol/constants.ts';
import { Fields, fieldIn, typed } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { encodedBytes, type Item, type ItemType, item, structure } from '../protocol/ttlv.ts';

export interface Attribute {
  readonly name: string;
  /** Tells instances of one name apart. It stays the same when others are deleted. */
  readonly index: number;
  readonly value: Item;
}

interface Rule {
  /** Absent for custom attributes, which can have any. */
  readonly type?: ItemType;
  /** When a client may set it. */
  readonly set: 'never' | 'at-creation' | 'before-activation' | 'before-deactivation' | 'always';
  readonly isMultiple?: true;
  /** Only Import sets it, and it has no effect here. */
  readonly isOnlyImported?: true;
  /** The minor version that has added it. */
  readonly since?: number;
  /** The fields of its structure, of which the first is required. */
  readonly fields?: Readonly<Partial<Record<TagName, ItemType>>>;
}

const CUSTOM = { set: 'always', isMultiple: true } as const;
const STRUCTURES = { ...CUSTOM, type: 'structure' } as const;
const IMPORTED = { set: 'never', isOnlyImported: true } as const;

export const rules = {
  'Unique Identifier': { type: 'text', set: 'never' },
  'Object Type': { type: 'enumeration', set: 'never' },
  State: { type: 'enumeration', set: 'never' },
  Digest: { type: 'structure', set: 'never' },
  'Certificate Type': { type: 'enumeration', set: 'never' },
  'Initial Date': { type: 'date', set: 'never' },
  'Last Change Date': { type: 'date', set: 'never' },
  'Destroy Date': { type: 'date', set: 'never' },
  'Compromise Date': { type: 'date', set: 'never' },
  'Compromise Occurrence Date': { type: 'date', set: 'never' },
  'Revocation Reason': { type: 'structure', set: 'never' },
  'Cryptographic Algorithm': { type: 'enumeration', set: 'at-creation' },
  'Cryptographic Length': { type: 'integer', set: 'at-creation' },
  'Cryptographic Usage Mask': { type: 'integer', set: 'at-creation' },
  'Original Creation Date': { type: 'date', set: 'at-creation', since: 2 },
  Sensitive: { type: 'boolean', set: 'at-creation', since: 4 },
  Extractable: { type: 'boolean', set: 'at-creation', since: 4 },
  'Activation Date': { type: 'date', set: 'before-activation' },
  'Process Start Date': { type: 'date', set: 'before-deactivation' },
  'Protect Stop Date': { type: 'date', set: 'before-deactivation' },
  'Deactivation Date': { type: 'date', set: 'before-deactivation' },
  // Obsolete, but Synology sends it. It is only a label, because roles decide about access.
  'Operation Policy Name': { type: 'text', set: 'always' },
  'Contact Information': { type: 'text', set: 'always' },
  Description: { type: 'text', set: 'always', since: 4 },
  Comment: { type: 'text', set: 'always', since: 4 },
  'Object Group': { ...CUSTOM, type: 'text' },
  'Cryptographic Parameters': STRUCTURES,
  Name: { ...STRUCTURES, fields: { NameValue: 'text', NameType: 'enumeration' } },
  Link: { ...STRUCTURES, fields: { LinkType: 'enumeration', LinkedObjectIdentifier: 'text' } },
  'Application Specific Information': {
    ...STRUCTURES,
    fields: { ApplicationNamespace: 'text', ApplicationData: 'text' },
  },
  'Alternative Name': {
    ...STRUCTURES,
    since: 2,
    fields: { AlternativeNameValue: 'text', AlternativeNameType: 'enumeration' },
  },
  'Lease Time': { ...IMPORTED, type: 'interval' },
  'Archive Date': { ...IMPORTED, type: 'date' },
  'Cryptographic Domain Parameters': { ...IMPORTED, type: 'structure' },
  'Certificate Identifier': { ...IMPORTED, type: 'structure' },
  'Certificate Subject': { ...IMPORTED, type: 'structure' },
  'Certificate Issuer': { ...IMPORTED, type: 'structure' },
  Fresh: { ...IMPORTED, type: 'boolean', since: 1 },
  'Certificate Length': { ...IMPORTED, type: 'integer', since: 1 },
  'X.509 Certificate Identifier': { ...IMPORTED, type: 'structure', since: 1 },
  'X.509 Certificate Subject': { ...IMPORTED, type: 'structure', since: 1 },
  'X.509 Certificate Issuer': { ...IMPORTED, type: 'structure', since: 1 },
  'Digital Signature Algorithm': { ...IMPORTED, type: 'enumeration', since: 1, isMultiple: true },
  'Key Value Present': { ...IMPORTED, type: 'boolean', since: 2 },
  'Key Value Location': { ...IMPORTED, type: 'structure', since: 2, isMultiple: true },
  'Random Number Generator': { ...IMPORTED, type: 'structure', since: 3 },
  'PKCS#12 Friendly Name': { ...IMPORTED, type: 'text', since: 4 },
  'Always Sensitive': { ...IMPORTED, type: 'boolean', since: 4 },
  'Never Extractable': { ...IMPORTED, type: 'boolean', since: 4 },
} as const satisfies Record<string, Rule>;

export type StandardName = keyof typeof rules;

/** Old tags that a later version has added to an attribute's structure. */
const LATER_FIELDS: ReadonlyMap<number, number> = new Map([
  [tags.KeyFormatType, 1],
  [tags.CryptographicAlgorithm, 2],
]);

export function ruleOf(name: string): Rule {
  if (name.length > limits.attributeNameCharsMax)
    refuse(
      'InvalidField',
      `An attribute's name has over ${limits.attributeNameCharsMax} characters`,
    );
  if (name.startsWith('x-')) return CUSTOM;
  if (name.startsWith('y-')) return { ...IMPORTED, isMultiple: true };
  if (Object.hasOwn(rules, name)) return rules[name as StandardName];
  return unsupported(name);
}

function unsupported(name: string): never {
  const printable = name.slice(0, 40).replace(/[^\w .#-]/g, '?');
  return refuse('InvalidField', `The attribute "${printable}" is not supported`);
}

export function parseAttribute(items: readonly Item[]): Attribute {
  const fields = new Fields(items, ['AttributeName', 'AttributeIndex', 'AttributeValue']);
  return {
    name: fields.required('AttributeName', 'text'),
    index: fields.optional('AttributeIndex', 'integer') ?? 0,
    value: fields.any('AttributeValue'),
  };
}

/** Parses and checks an attribute from a client. */
export function readAttribute(items: readonly Item[], { isImport = false } = {}): Attribute {
  const attribute = parseAttribute(items);
  const { name, value } = attribute;
  const { type = value.type, fields, isOnlyImported } = ruleOf(name);
  // As a filter, it would silently miss all objects that were created here.
  if (isOnlyImported && !isImport) unsupported(name);
  if (value.type !== type)
    refuse('InvalidField', `The attribute "${name}" must have the type ${type}`);
  if (encodedBytes(value) > limits.attributeBytesMax)
    refuse('InvalidField', `An attribute's value has over ${limits.attributeBytesMax} bytes`);
  if (
    ruleOf(name).type === 'structure' &&
    typed(value, 'structure').length > limits.attributeFieldsMax
  )
    refuse('InvalidField', `The attribute "${name}" has too many fields`);
  if (fields === undefined) return attribute;
  const declared = Object.entries(fields) as [TagName, ItemType][];
  const parts = new Fields(
    typed(value, 'structure'),
    declared.map(([field]) => field),
  );
  for (const [at, field] of declared.entries()) parts[at === 0 ? 'required' : 'optional'](...field);
  return attribute;
}

/** Refuses to store what only a filter may leave out, because clients' parsers would fail on it. */
export function requireComplete({ name, value }: Attribute): void {
  if (
    (name.endsWith('Name') || name === 'Link') &&
    ruleOf(name).fields &&
    typed(value, 'structure').length < 2
  )
    refuse('MissingData', `The attribute "${name}" needs both of its fields`);
}

export function readAttributes(
  list: readonly (readonly Item[])[],
  { isImport = false } = {},
): Attribute[] {
  const max = isImport ? limits.importedAttributesMax : limits.attributesMax;
  if (list.length > max) refuse('InvalidField', `The request has over ${max} attributes`);
  return list.map((items) => readAttribute(items, { isImport }));
}

/** The attributes of a Template-Attribute. Names of stored templates are refused. */
export function readTemplate(template: readonly Item[] = []): Attribute[] {
  return readAttributes(new Fields(template, ['Attribute']).all('Attribute', 'structure'));
}

export function attributeItem({ name, index, value }: Attribute): Item {
  return structure('Attribute', [
    item('AttributeName', 'text', name),
    index > 0 && item('AttributeIndex', 'integer', index),
    value,
  ]);
}

/** Leaves out the attributes and fields that are newer than the client's version, whose parser may fail on them. */
export function inVersion(attributes: readonly Attribute[], minor: number): Attribute[] {
  const isKnown = ({ tag }: Item) =>
    tag <= (LAST_TAGS[minor] ?? 0) && (LATER_FIELDS.get(tag) ?? 0) <= minor;
  return attributes.flatMap((attribute) => {
    const { type, since = 0 } = ruleOf(attribute.name);
    if (since > minor) return [];
    if (type !== 'structure') return attribute;
    return {
      ...attribute,
      value: structure('AttributeValue', typed(attribute.value, type).filter(isKnown)),
    };
  });
}

/** The text of a Name or an Object Group. */
export function textOf({ value }: Attribute): string {
  if (value.type !== 'structure') return typed(value, 'text');
  return fieldIn(value.value, 'NameValue', 'text') ?? '';
}

export function isSame(a: Item, b: Item): boolean {
  if (a.tag !== b.tag || a.type !== b.type) return false;
  if (a.type === 'bytes' || a.type === 'big')
    return Buffer.compare(a.value, typed(b, a.type)) === 0;
  if (a.type !== 'structure') return a.value === b.value;
  const others = typed(b, a.type);
  return (
    a.value.length === others.length &&
    a.value.every((field, at) => isSame(field, others[at] ?? field))
  );
}
