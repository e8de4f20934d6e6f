/** Create, Create Key Pair, Register and Re-key (KMIP 1.4, 4.1 to 4.4). */
import { createHash, createPrivateKey, createPublicKey } from 'node:crypto';
import { keyPairTypes, newKeyPair } from '../../../../formats/key-pairs/index.ts';
import { requesterOf, type WriteContext } from '../../../../vault/index.ts';
import { algorithms, HMACS, keyFormats, nameIn, objectTypes, tags } from '../protocol/constants.ts';
import { Fields, fieldIn, typed } from '../protocol/fields.ts';
import { limits } from '../protocol/limits.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, encode, encodedBytes, type Item, item, structure } from '../protocol/ttlv.ts';
import { type Attribute, isSame, readTemplate, ruleOf } from './attributes.ts';
import { keyBlockItem, rawKey, readKeyBlock, withKeyBlock } from './key-block.ts';
import { ManagedObject } from './managed-object.ts';
import { type Call, loadObject, newId, saveObject } from './object-store.ts';

type ObjectType = keyof typeof objectTypes;

const links = { publicKey: 0x102, privateKey: 0x103, replacement: 0x106, replaced: 0x107 } as const;
const SHA_256 = 6;
const PLANNED_DATES = ['Process Start Date', 'Protect Stop Date', 'Deactivation Date'] as const;

export async function create(c: WriteContext, { scope, payload }: Call): Promise<Item[]> {
  const fields = new Fields(payload, ['ObjectType', 'TemplateAttribute']);
  if (fields.required('ObjectType', 'enumeration') !== objectTypes.SymmetricKey)
    refuse('InvalidField', 'Create makes only symmetric keys');
  const key = newObject(
    c,
    'SymmetricKey',
    readTemplate(fields.required('TemplateAttribute', 'structure')),
  );
  generateSymmetric(c, key);
  await saveObject(c, scope, key);
  return [fields.any('ObjectType'), item('UniqueIdentifier', 'text', key.id)];
}

export async function createKeyPair(c: WriteContext, { scope, payload }: Call): Promise<Item[]> {
  const fields = new Fields(payload, [
    'CommonTemplateAttribute',
    'PrivateKeyTemplateAttribute',
    'PublicKeyTemplateAttribute',
  ]);
  const common = readTemplate(fields.optional('CommonTemplateAttribute', 'structure'));
  const half = (type: 'PrivateKey' | 'PublicKey') => {
    const own = readTemplate(fields.optional(`${type}TemplateAttribute`, 'structure'));
    return newObject(c, type, merged(common, own));
  };
  const privateKey = half('PrivateKey');
  const publicKey = half('PublicKey');
  const [wanted, other] = [privateKey, publicKey].map(
    (key) =>
      `${nameIn(algorithms, key.get('Cryptographic Algorithm'))}-${key.get('Cryptographic Length')}`,
  );
  const type =
    keyPairTypes.find((known) => known === wanted && known === other) ??
    refuse('InvalidField', 'Both keys of a pair must be RSA with 2048, 3072 or 4096 bits');
  const pkcs8 = Buffer.from(await newKeyPair(type, requesterOf(c)));
  const pair = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  const der = { format: 'der', type: 'pkcs1' } as const;
  setKey(privateKey, 'PrivateKey', keyFormats.pkcs1, pair.export(der));
  setKey(publicKey, 'PublicKey', keyFormats.pkcs1, createPublicKey(pair).export(der));
  link(privateKey, links.publicKey, publicKey);
  link(publicKey, links.privateKey, privateKey);
  await saveObject(c, scope, privateKey);
  await saveObject(c, scope, publicKey);
  return [
    item('PrivateKeyUniqueIdentifier', 'text', privateKey.id),
    item('PublicKeyUniqueIdentifier', 'text', publicKey.id),
  ];
}

export async function register(c: WriteContext, { scope, payload }: Call): Promise<Item[]> {
  const type =
    nameIn(objectTypes, fieldIn(payload, 'ObjectType', 'enumeration')) ??
    refuse('InvalidField', 'The Object Type is missing or not supported');
  const fields = new Fields(payload, ['ObjectType', 'TemplateAttribute', type]);
  const template = readTemplate(fields.optional('TemplateAttribute', 'structure'));
  const object = newObject(c, type, []);
  setContent(object, type, fields.any(type), template);
  await saveObject(c, scope, object);
  return [item('UniqueIdentifier', 'text', object.id)];
}

/** Checks the key, secret or certificate that a client has sent, and adds it to the object with the template. */
export function setContent(
  object: ManagedObject,
  type: ObjectType,
  content: Item,
  template: readonly Attribute[] = [],
): void {
  if (encodedBytes(content) > limits.contentBytesMax)
    refuse('InvalidField', `The object has over ${limits.contentBytesMax} bytes`);
  const parts = typed(content, 'structure');
  if (type === 'Certificate' || type === 'OpaqueObject') {
    const prefix = type === 'Certificate' ? type : 'OpaqueData';
    const data = new Fields(parts, [`${prefix}Type`, `${prefix}Value`]);
    const dataType = data.required(`${prefix}Type`, 'enumeration');
    data.required(`${prefix}Value`, 'bytes');
    if (type === 'Certificate') object.set('Certificate Type', dataType);
    addInitial(object, template);
    object.content = content;
  } else {
    const data = new Fields(
      parts,
      type === 'SecretData' ? ['SecretDataType', 'KeyBlock'] : ['KeyBlock'],
    );
    if (type === 'SecretData') data.required('SecretDataType', 'enumeration');
    addInitial(object, template);
    registerKey(object, content);
  }
}

/** Creates a replacement, which takes over the names. The existing key stays usable, because data may still need it. */
export async function rekey(c: WriteContext, call: Call): Promise<Item[]> {
  const fields = new Fields(call.payload, ['Offset', 'TemplateAttribute']);
  const existing = loadObject(c, call);
  if (existing.requireContent().tag !== tags.SymmetricKey)
    refuse('IllegalOperation', 'Only symmetric keys can be re-keyed');
  const template = readTemplate(fields.optional('TemplateAttribute', 'structure'));
  const inherited = inheritedAttributes(c, existing, fields.optional('Offset', 'interval'));
  const key = newObject(c, 'SymmetricKey', merged(inherited, template));
  generateSymmetric(c, key);
  existing.remove(existing.all('Name'));
  link(existing, links.replacement, key);
  link(key, links.replaced, existing);
  await saveObject(c, call.scope, existing);
  await saveObject(c, call.scope, key);
  return [item('UniqueIdentifier', 'text', key.id)];
}

/** @param offset seconds until the replacement becomes active. Its other dates move by as much as that one. */
function inheritedAttributes(c: WriteContext, existing: ManagedObject, offset: number | undefined) {
  const dropped = ['Link', 'Original Creation Date'];
  if (existing.get('Revocation Reason') !== undefined) dropped.push('Deactivation Date');
  const copy = new ManagedObject();
  copy.attributes = existing.attributes.filter(
    ({ name }) => ruleOf(name).set !== 'never' && !dropped.includes(name),
  );
  if (offset === undefined) return copy.attributes;
  const activation = dateOf(c.nowMs) + BigInt(offset);
  const shift = activation - (copy.get('Activation Date') ?? activation);
  copy.set('Activation Date', activation);
  for (const name of PLANNED_DATES) {
    const date = copy.get(name);
    if (date === undefined) continue;
    if (BigInt.asIntN(64, date + shift) !== date + shift)
      refuse('InvalidField', `The ${name} would be out of range`);
    copy.set(name, date + shift);
  }
  return copy.attributes;
}

function newObject(
  c: WriteContext,
  type: ObjectType,
  attributes: readonly Attribute[],
): ManagedObject {
  const object = new ManagedObject();
  object.set('Unique Identifier', newId(c));
  object.set('Object Type', objectTypes[type]);
  object.set('Initial Date', dateOf(c.nowMs));
  object.state = 'PreActive';
  object.event = { kind: 'created', atMs: c.nowMs };
  addInitial(object, attributes);
  return object;
}

/** Accepts the repetition of a value that the object already has, such as its type. */
function addInitial(object: ManagedObject, attributes: readonly Attribute[]): void {
  for (const { name, value } of attributes) {
    if (object.all(name).some((known) => isSame(known.value, value))) continue;
    if (ruleOf(name).set === 'never')
      refuse('InvalidField', `Only the server sets the attribute "${name}"`);
    object.add({ name, value });
  }
}

/** Joins two lists. For an attribute with one value, that in `own` counts. */
function merged(common: readonly Attribute[], own: readonly Attribute[]): Attribute[] {
  const isOwn = (name: string) => own.some((attribute) => attribute.name === name);
  return [...common.filter(({ name }) => ruleOf(name).isMultiple || !isOwn(name)), ...own];
}

function generateSymmetric(c: WriteContext, key: ManagedObject): void {
  const algorithm = key.get('Cryptographic Algorithm') ?? 0;
  const length = key.get('Cryptographic Length') ?? 256;
  const isAes = algorithm === algorithms.aes && [128, 192, 256].includes(length);
  const isHmac = HMACS.includes(algorithm) && length >= 128 && length <= 1024 && length % 8 === 0;
  if (!isAes && !isHmac)
    refuse(
      'InvalidField',
      'A new key must be AES with 128, 192 or 256 bits, or HMAC with 128 to 1024',
    );
  key.set('Cryptographic Length', length);
  setKey(key, 'SymmetricKey', keyFormats.raw, c.random.bytes(length / 8));
}

function setKey(key: ManagedObject, type: ObjectType, format: number, bytes: Uint8Array): void {
  const material = item('KeyMaterial', 'bytes', bytes);
  const algorithm = key.get('Cryptographic Algorithm');
  const length = key.get('Cryptographic Length');
  key.content = structure(type, [keyBlockItem({ format, material, algorithm, length })]);
  setDigest(key, format, material);
}

function registerKey(object: ManagedObject, content: Item): void {
  const block = readKeyBlock(content);
  addInitial(object, block.attributes);
  const agreed = (
    name: 'Cryptographic Algorithm' | 'Cryptographic Length',
    value = object.get(name),
  ) => {
    // The encoding of an asymmetric key contains both.
    if (value === undefined && content.tag !== tags.SymmetricKey) return undefined;
    if (value === undefined) refuse('MissingData', `The ${name} is missing`);
    if (value !== (object.get(name) ?? value))
      refuse('InvalidField', `The ${name} differs from that in the Key Block`);
    object.set(name, value);
    return value;
  };
  // A secret has no algorithm. It gets no digest either, because that would let readers of attributes guess a password.
  if (content.tag !== tags.SecretData) {
    block.algorithm = agreed('Cryptographic Algorithm', block.algorithm);
    block.length = agreed('Cryptographic Length', block.length);
    if (block.algorithm === algorithms.aes && rawKey(block).length * 8 !== block.length)
      refuse('InvalidField', 'The Cryptographic Length differs from that of the key material');
    setDigest(object, block.format, block.material);
  }
  object.content = withKeyBlock(content, block);
}

function setDigest(key: ManagedObject, format: number, material: Item): void {
  const bytes = material.type === 'bytes' ? material.value : encode(material);
  key.set('Digest', [
    item('HashingAlgorithm', 'enumeration', SHA_256),
    item('DigestValue', 'bytes', createHash('sha256').update(bytes).digest()),
    item('KeyFormatType', 'enumeration', format),
  ]);
}

function link(source: ManagedObject, type: number, target: ManagedObject): void {
  const fields = [
    item('LinkType', 'enumeration', type),
    item('LinkedObjectIdentifier', 'text', target.id),
  ];
  source.add({ name: 'Link', value: structure('AttributeValue', fields) });
}
