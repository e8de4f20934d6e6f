/** Key Blocks and their formats (KMIP 1.4, 2.1.3 to 2.1.7). */
import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { algorithms, keyFormats, nameIn, tags } from '../protocol/constants.ts';
import { Fields, fieldIn, typed } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import { type Item, item, structure } from '../protocol/ttlv.ts';
import { readAttributes } from './attributes.ts';

export interface KeyBlock {
  readonly format: number;
  readonly material: Item;
  readonly algorithm: number | undefined;
  readonly length: number | undefined;
}

const UNCOMPRESSED = 1;
/** The fields of a transparent RSA key, with their names in a JWK. */
const RSA_PARTS = [
  ['Modulus', 'n'],
  ['PrivateExponent', 'd'],
  ['PublicExponent', 'e'],
  ['P', 'p'],
  ['Q', 'q'],
  ['PrimeExponentP', 'dp'],
  ['PrimeExponentQ', 'dq'],
  ['CrtCoefficient', 'qi'],
] as const;

/** Reads the Key Block of a key or a secret, and the attributes inside it. Wrapped keys are refused. */
export function readKeyBlock(content: Item) {
  const block = fieldIn(typed(content, 'structure'), 'KeyBlock', 'structure');
  const fields = new Fields(block ?? refuse('InvalidField', 'The object has no Key Block'), [
    'KeyFormatType',
    'KeyCompressionType',
    'KeyValue',
    'CryptographicAlgorithm',
    'CryptographicLength',
  ]);
  requireUncompressed(fields.optional('KeyCompressionType', 'enumeration'));
  const value = new Fields(fields.required('KeyValue', 'structure'), ['KeyMaterial', 'Attribute']);
  const format = fields.required('KeyFormatType', 'enumeration');
  const isTransparent = format >= keyFormats.transparentSymmetric;
  if (value.required('KeyMaterial', isTransparent ? 'structure' : 'bytes').length === 0)
    refuse('InvalidField', 'The key material is empty');
  return {
    format,
    material: value.any('KeyMaterial'),
    algorithm: fields.optional('CryptographicAlgorithm', 'enumeration'),
    length: fields.optional('CryptographicLength', 'integer'),
    attributes: readAttributes(value.all('Attribute', 'structure')),
  };
}

export function requireUncompressed(compression = UNCOMPRESSED): void {
  if (compression !== UNCOMPRESSED)
    refuse('FeatureNotSupported', 'Compressed keys are not supported');
}

/** The Key Value never has attributes, because Veeam fails on them. */
export function keyBlockItem({ format, material, algorithm, length }: KeyBlock): Item {
  return structure('KeyBlock', [
    item('KeyFormatType', 'enumeration', format),
    structure('KeyValue', [material]),
    algorithm !== undefined && item('CryptographicAlgorithm', 'enumeration', algorithm),
    length !== undefined && item('CryptographicLength', 'integer', length),
  ]);
}

export function withKeyBlock(content: Item, block: KeyBlock): Item {
  const others = typed(content, 'structure').filter(({ tag }) => tag !== tags.KeyBlock);
  return { tag: content.tag, type: 'structure', value: [...others, keyBlockItem(block)] };
}

/** The bytes of a symmetric key or a secret. */
export function rawKey({ material }: KeyBlock): Uint8Array {
  if (material.type === 'bytes') return material.value;
  return new Fields(typed(material, 'structure'), ['Key']).required('Key', 'bytes');
}

export function inFormat(content: Item, format: number): Item {
  const block = readKeyBlock(content);
  if (block.format === format) return content;
  const material =
    convert(content.tag, block, format) ??
    refuse('KeyFormatTypeNotSupported', 'The object cannot be converted to this format');
  return withKeyBlock(content, { ...block, format, material });
}

function convert(tag: number, block: KeyBlock, format: number): Item | undefined {
  if (tag === tags.SymmetricKey && format === keyFormats.transparentSymmetric)
    return structure('KeyMaterial', [item('Key', 'bytes', rawKey(block))]);
  if (tag === tags.SymmetricKey || tag === tags.SecretData) {
    const isPlain = format === keyFormats.raw || format === keyFormats.opaque;
    return isPlain ? item('KeyMaterial', 'bytes', rawKey(block)) : undefined;
  }
  if (block.algorithm !== algorithms.rsa) return undefined;
  try {
    return rsaMaterial(openRsa(tag, block), format);
  } catch {
    // The registered material is invalid, or the format is for the other half of a pair.
    return undefined;
  }
}

function openRsa(tag: number, { format, material }: KeyBlock): KeyObject {
  const isPrivate = tag === tags.PrivateKey;
  if (material.type === 'structure') {
    const key: Record<string, string> = { kty: 'RSA' };
    for (const [name, part] of RSA_PARTS) {
      const number = fieldIn(material.value, name, 'big');
      if (number !== undefined) key[part] = Buffer.from(number).toString('base64url');
    }
    return (isPrivate ? createPrivateKey : createPublicKey)({ key, format: 'jwk' });
  }
  const der = { key: Buffer.from(typed(material, 'bytes')), format: 'der' } as const;
  const type = format === keyFormats.pkcs1 ? 'pkcs1' : undefined;
  return isPrivate
    ? createPrivateKey({ ...der, type: type ?? 'pkcs8' })
    : createPublicKey({ ...der, type: type ?? 'spki' });
}

function rsaMaterial(key: KeyObject, format: number): Item | undefined {
  const type = nameIn(keyFormats, format);
  if (type === 'pkcs1' || type === 'pkcs8' || type === 'spki')
    return item('KeyMaterial', 'bytes', key.export({ type, format: 'der' }));
  if (type !== (key.type === 'private' ? 'transparentRsaPrivate' : 'transparentRsaPublic'))
    return undefined;
  const jwk = key.export({ format: 'jwk' });
  const parts = RSA_PARTS.map(([name, part]) => {
    const bytes = Buffer.from(jwk[part] ?? '', 'base64url');
    // At least one zero comes first, so that the number is positive.
    const zeros = Buffer.alloc(8 - (bytes.length % 8));
    return bytes.length > 0 && item(name, 'big', Buffer.concat([zeros, bytes]));
  });
  return structure('KeyMaterial', parts);
}
