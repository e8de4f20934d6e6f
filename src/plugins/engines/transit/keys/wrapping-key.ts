import {
  constants,
  createCipheriv,
  createDecipheriv,
  createPublicKey,
  type KeyObject,
  publicEncrypt,
} from 'node:crypto';
import {
  type HashName,
  newKeyPair,
  type PrivateKey,
  softwareKey,
} from '../../../../formats/key-pairs/index.ts';
import type { Random } from '../../../../lib/index.ts';
import {
  MountRecords,
  requesterOf,
  type StorageTransaction,
  type WriteContext,
} from '../../../../vault/index.ts';
import { invalid } from './faults.ts';
import { type InMount, SETTING } from './key-record.ts';

const NAME = 'wrapping-key';
/** Length of the wrapping key's modulus (RSA with 4,096 bits), and of everything that it encrypts. */
const BLOCK_BYTES = 512;

interface WrappingKeyRecord {
  /** The private wrapping key as PKCS#8, in base64. */
  readonly key: string;
}

const records = new MountRecords<WrappingKeyRecord>(SETTING);

/** The mount's key pair for importing keys. It is created when it is first requested. */
export async function wrappingKey(
  c: InMount<StorageTransaction> & Pick<WriteContext, 'namespace' | 'signal'>,
): Promise<PrivateKey> {
  const stored = records.read(c, NAME);
  if (stored !== undefined) return softwareKey(Buffer.from(stored.key, 'base64'));
  const pkcs8 = await newKeyPair('rsa-4096', requesterOf(c));
  records.write(c, [NAME], { key: Buffer.from(pkcs8).toString('base64') });
  return softwareKey(pkcs8);
}

export function hasWrappingKey({ storage, mount }: InMount): boolean {
  return storage.has(mount.area(SETTING), [NAME]);
}

const hashes: Readonly<Record<string, HashName>> = {
  '': 'sha256',
  SHA1: 'sha1',
  SHA224: 'sha224',
  SHA256: 'sha256',
  SHA384: 'sha384',
  SHA512: 'sha512',
};

export const hashField = {
  type: 'string',
  max: 8,
  canonical: (name: string) => name.toUpperCase(),
} as const;

/** The hash function for encrypting the AES key, by its name in requests. @throws StrongroomError `request.invalid` */
export function wrappingHash(name: string): HashName {
  const hash = Object.hasOwn(hashes, name) ? hashes[name] : undefined;
  if (hash === undefined) throw invalid(`unknown hash function ${JSON.stringify(name)}`);
  return hash;
}

export function pemOf({ publicKey }: PrivateKey): string {
  const key = createPublicKey({ key: Buffer.from(publicKey), format: 'der', type: 'spki' });
  return key.export({ type: 'spki', format: 'pem' }).toString();
}

/**
 * Unwraps a key in the format of CKM_RSA_AES_KEY_WRAP: a temporary AES key, encrypted for the wrapping key, and then
 * the key itself, wrapped with the AES key (RFC 5649).
 *
 * @throws StrongroomError `request.invalid`
 */
export async function unwrapped(
  key: PrivateKey,
  wrapped: Uint8Array,
  hash: HashName,
): Promise<Buffer> {
  const once = await key.decrypt(wrapped.subarray(0, BLOCK_BYTES), { hash }).catch(() => undefined);
  try {
    if (once?.length !== 32) throw new RangeError('This is not an AES-256 key');
    const cipher = createDecipheriv('id-aes256-wrap-pad', once, WRAP_START);
    return Buffer.concat([cipher.update(wrapped.subarray(BLOCK_BYTES)), cipher.final()]);
  } catch {
    throw invalid(
      'it was not wrapped for this mount: encrypt an AES-256 key for its wrapping key with RSA-OAEP, and append the key, wrapped with that by AES-KWP',
    );
  } finally {
    once?.fill(0);
  }
}

/** Wraps a key for the owner of the RSA key `target`, in the format of CKM_RSA_AES_KEY_WRAP. */
export function wrappedFor(
  target: KeyObject,
  key: Uint8Array,
  { hash, random }: { readonly hash: HashName; readonly random: Random },
): Buffer {
  const once = Buffer.from(random.bytes(32));
  try {
    const padding = { padding: constants.RSA_PKCS1_OAEP_PADDING, oaepHash: hash };
    const cipher = createCipheriv('id-aes256-wrap-pad', once, WRAP_START);
    const wrapped = [cipher.update(key), cipher.final()];
    return Buffer.concat([publicEncrypt({ key: target, ...padding }, once), ...wrapped]);
  } finally {
    once.fill(0);
  }
}

/** The fixed start of a wrapped key (RFC 5649 3). */
const WRAP_START = Buffer.from('a65959a6', 'hex');
