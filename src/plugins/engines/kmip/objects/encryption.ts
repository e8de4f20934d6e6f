/** Encrypt and Decrypt with AES, in one part (KMIP 1.4, 4.29 and 4.30). */
import { type CipherGCMTypes, createCipheriv, createDecipheriv } from 'node:crypto';
import type { ReadContext } from '../../../../vault/index.ts';
import { algorithms, nameIn, tags } from '../protocol/constants.ts';
import { Fields } from '../protocol/fields.ts';
import { refuse } from '../protocol/refuse.ts';
import { dateOf, type Item, item } from '../protocol/ttlv.ts';
import { rawKey, readKeyBlock } from './key-block.ts';
import type { ManagedObject } from './managed-object.ts';
import { type Call, loadObject } from './object-store.ts';

const modes = { cbc: 1, ecb: 2, ctr: 6, gcm: 9 } as const;
const paddings = { none: 1, pkcs5: 3, ansiX923: 6 } as const;
const usages = { encrypt: 0x04, decrypt: 0x08 } as const;
const IV_BYTES = { cbc: 16, ecb: 0, ctr: 16, gcm: 12 } as const;
const BLOCK_BYTES = 16;
const FIELDS = [
  'CryptographicParameters',
  'Data',
  'IvCounterNonce',
  'AuthenticatedEncryptionAdditionalData',
] as const;

type Usage = keyof typeof usages;
type Padding = keyof typeof paddings;

export function encrypt(c: ReadContext, call: Call): Item[] {
  const { id, name, key, data, provided, additional, parameters } = readRequest(c, call, 'encrypt');
  const { mode, padding, ivBytes, isRandomIv, tagBytes = BLOCK_BYTES } = parameters;
  if (ivBytes > 0 && isRandomIv === (provided !== undefined))
    refuse('InvalidField', 'Send either an IV, or Random IV as true');
  const iv = provided ?? c.random.bytes(ivBytes);
  const plaintext = Buffer.concat([
    data,
    paddingBytes(padding, BLOCK_BYTES - (data.length % BLOCK_BYTES)),
  ]);
  return orFailure(
    'Cannot encrypt: the length of the key, IV or data does not fit the mode',
    () => {
      const cipher = createCipheriv(name, key, iv, { authTagLength: tagBytes }).setAutoPadding(
        false,
      );
      if (additional !== undefined) cipher.setAAD(additional);
      const response = [
        item('UniqueIdentifier', 'text', id),
        item('Data', 'bytes', Buffer.concat([cipher.update(plaintext), cipher.final()])),
      ];
      if (provided === undefined && ivBytes > 0) response.push(item('IvCounterNonce', 'bytes', iv));
      if (mode === 'gcm')
        response.push(item('AuthenticatedEncryptionTag', 'bytes', cipher.getAuthTag()));
      return response;
    },
  );
}

export function decrypt(c: ReadContext, call: Call): Item[] {
  const { id, name, key, data, provided, additional, tag, parameters } = readRequest(
    c,
    call,
    'decrypt',
  );
  const { mode, padding, ivBytes, tagBytes = BLOCK_BYTES } = parameters;
  if ((provided === undefined && ivBytes > 0) || (tag === undefined && mode === 'gcm'))
    refuse('MissingData', 'The IV or the authentication tag is missing');
  if (tag !== undefined && tag.length !== tagBytes)
    refuse('InvalidField', `The tag must have ${tagBytes} bytes, or set the Tag Length`);
  return orFailure('Cannot decrypt: the key, the parameters or the data are wrong', () => {
    const cipher = createDecipheriv(name, key, provided ?? '', {
      authTagLength: tagBytes,
    }).setAutoPadding(false);
    if (additional !== undefined) cipher.setAAD(additional);
    if (tag !== undefined) cipher.setAuthTag(tag);
    const plaintext = unpadded(Buffer.concat([cipher.update(data), cipher.final()]), padding);
    return [item('UniqueIdentifier', 'text', id), item('Data', 'bytes', plaintext)];
  });
}

function readRequest(c: ReadContext, call: Call, usage: Usage) {
  if (call.minorVersion < 2) refuse('OperationNotSupported', 'Encrypt and Decrypt need KMIP 1.2');
  const fields = new Fields(
    call.payload,
    usage === 'encrypt' ? FIELDS : [...FIELDS, 'AuthenticatedEncryptionTag'],
  );
  const object = loadObject(c, call);
  const key = usableKey(object, usage, dateOf(c.nowMs));
  const parameters = readParameters(
    fields.optional('CryptographicParameters', 'structure') ??
      object.get('Cryptographic Parameters'),
  );
  const additional = fields.optional('AuthenticatedEncryptionAdditionalData', 'bytes');
  const tag = fields.optional('AuthenticatedEncryptionTag', 'bytes');
  if (parameters.mode === 'gcm' && call.minorVersion < 4)
    refuse('FeatureNotSupported', 'GCM needs KMIP 1.4, which has a field for its tag');
  if (parameters.mode !== 'gcm' && (additional ?? tag ?? parameters.tagBytes) !== undefined)
    refuse('InvalidField', 'Only GCM has additional data and a tag');
  return {
    id: object.id,
    // The cast is safe, because the methods of GCM are called only in that mode.
    name: `aes-${key.length * 8}-${parameters.mode}` as CipherGCMTypes,
    key,
    parameters,
    data: fields.required('Data', 'bytes'),
    provided: fields.optional('IvCounterNonce', 'bytes'),
    additional,
    tag,
  };
}

/** A revoked key still decrypts, so that its data can be moved to another key. */
function usableKey(object: ManagedObject, usage: Usage, now: bigint): Uint8Array {
  const content = object.requireContent();
  if (content.tag !== tags.SymmetricKey || object.get('Cryptographic Algorithm') !== algorithms.aes)
    refuse('FeatureNotSupported', `Only AES keys can ${usage}`);
  if (((object.get('Cryptographic Usage Mask') ?? usages[usage]) & usages[usage]) === 0)
    refuse('PermissionDenied', `The key's usage mask does not allow it to ${usage}`);
  if (usage === 'encrypt' ? object.state !== 'Active' : object.state === 'PreActive')
    refuse('PermissionDenied', `Cannot ${usage} with a key in the state ${object.state}`);
  if (usage === 'encrypt' && now > (object.get('Protect Stop Date') ?? now))
    refuse('PermissionDenied', "The key's Protect Stop Date has passed");
  if (usage === 'decrypt' && now < (object.get('Process Start Date') ?? now))
    refuse('PermissionDenied', "The key's Process Start Date has not come");
  return rawKey(readKeyBlock(content));
}

function readParameters(items: readonly Item[] = []) {
  const fields = new Fields(items, [
    'BlockCipherMode',
    'PaddingMethod',
    'CryptographicAlgorithm',
    'RandomIv',
    'IvLength',
    'TagLength',
    // These describe other uses of the key.
    'HashingAlgorithm',
    'KeyRoleType',
  ]);
  const mode = nameIn(modes, fields.required('BlockCipherMode', 'enumeration'));
  const padding = nameIn(
    paddings,
    fields.optional('PaddingMethod', 'enumeration') ?? paddings.none,
  );
  const algorithm = fields.optional('CryptographicAlgorithm', 'enumeration') ?? algorithms.aes;
  if (mode === undefined || padding === undefined || algorithm !== algorithms.aes)
    refuse(
      'FeatureNotSupported',
      'Use AES with CBC, ECB, CTR or GCM, and the padding None, PKCS5 or ANSI X9.23',
    );
  const ivBytes = (fields.optional('IvLength', 'integer') ?? IV_BYTES[mode] * 8) / 8;
  const tagBytes = fields.optional('TagLength', 'integer');
  if (ivBytes !== IV_BYTES[mode] && !(mode === 'gcm' && ivBytes === BLOCK_BYTES))
    refuse('InvalidField', `The IV Length must be ${IV_BYTES[mode] * 8} bits`);
  if (tagBytes !== undefined && (tagBytes < 12 || tagBytes > BLOCK_BYTES))
    refuse('InvalidField', 'The Tag Length must be 12 to 16 bytes');
  return {
    mode,
    // CTR and GCM have no blocks to fill.
    padding: mode === 'cbc' || mode === 'ecb' ? padding : 'none',
    ivBytes,
    tagBytes,
    isRandomIv: fields.optional('RandomIv', 'boolean'),
  } as const;
}

function paddingBytes(padding: Padding, count: number): Buffer {
  if (padding === 'none') return Buffer.alloc(0);
  return Buffer.alloc(count).fill(count, padding === 'pkcs5' ? 0 : count - 1);
}

function unpadded(bytes: Buffer, padding: Padding): Buffer {
  if (padding === 'none') return bytes;
  const count = bytes.at(-1) ?? 0;
  if (
    count === 0 ||
    count > BLOCK_BYTES ||
    !bytes.subarray(-count).equals(paddingBytes(padding, count))
  )
    throw new RangeError('The padding is invalid');
  return bytes.subarray(0, -count);
}

function orFailure(message: string, run: () => Item[]): Item[] {
  try {
    return run();
  } catch {
    return refuse('CryptographicFailure', message);
  }
}
