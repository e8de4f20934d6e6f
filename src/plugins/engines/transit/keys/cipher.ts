import { createCipheriv, createDecipheriv, createHmac, type KeyObject } from 'node:crypto';
import type { Random } from '../../../../lib/index.ts';
import { invalid } from './faults.ts';
import type { CipherTraits } from './key-type.ts';

export const TAG_BYTES = 16;

/** An encryption key: that of a version, or one that was derived from it. */
export interface CipherKey {
  readonly traits: CipherTraits;
  /** The key's material. A KeyObject is faster, because Node would create one from bytes for each message. */
  readonly key: KeyObject | Buffer;
  /** Keys for the nonces of convergent encryption. A version from Vault has none for associated data. */
  readonly nonceKeys?: { readonly plain: Buffer; readonly withData: Buffer | undefined };
}

/** Encrypts a message, and returns nonce, ciphertext and tag in Vault's order. */
export function encrypt(
  { traits, key, nonceKeys }: CipherKey,
  plaintext: Uint8Array,
  associatedData: Uint8Array,
  random: Random,
): Buffer {
  const { nonceBytes } = traits;
  const sealed = Buffer.allocUnsafe(nonceBytes + plaintext.length + TAG_BYTES);
  const nonce = sealed.subarray(0, nonceBytes);
  if (nonceKeys === undefined) random.fill(nonce);
  else nonce.set(convergentNonce(nonceKeys, plaintext, associatedData).subarray(0, nonceBytes));
  const inner = innerKey(traits, key, nonce);
  const cipher = createCipheriv(traits.algorithm as 'aes-256-gcm', inner.key, inner.nonce, TAG);
  if (associatedData.length > 0) cipher.setAAD(associatedData);
  sealed.set(cipher.update(plaintext), nonceBytes);
  cipher.final();
  sealed.set(cipher.getAuthTag(), nonceBytes + plaintext.length);
  return sealed;
}

/** Decrypts a message; undefined if the ciphertext was changed, or encrypted with other parameters. */
export function decrypt(
  { traits, key }: CipherKey,
  sealed: Buffer,
  associatedData: Uint8Array,
): Buffer | undefined {
  const { nonceBytes } = traits;
  const end = sealed.length - TAG_BYTES;
  if (end < nonceBytes) return undefined;
  const inner = innerKey(traits, key, sealed.subarray(0, nonceBytes));
  const cipher = createDecipheriv(traits.algorithm as 'aes-256-gcm', inner.key, inner.nonce, TAG);
  if (associatedData.length > 0) cipher.setAAD(associatedData);
  cipher.setAuthTag(sealed.subarray(end));
  const plaintext = cipher.update(sealed.subarray(nonceBytes, end));
  try {
    cipher.final();
    return plaintext;
  } catch {
    plaintext.fill(0);
    return undefined;
  }
}

const TAG = { authTagLength: TAG_BYTES };

/**
 * Derives the nonce from the plaintext, as Vault does, so that equal messages have equal ciphertexts. Messages with
 * associated data use another nonce key, because reusing a nonce with different data would reveal the authentication
 * key. Vault does reuse it. So a version that Vault has had refuses associated data, because a search for our
 * ciphertext would miss the rows with Vault's.
 * @throws StrongroomError `request.invalid`
 */
function convergentNonce(
  { plain, withData }: NonNullable<CipherKey['nonceKeys']>,
  plaintext: Uint8Array,
  associatedData: Uint8Array,
): Buffer {
  if (associatedData.length === 0) return createHmac('sha256', plain).update(plaintext).digest();
  if (withData === undefined)
    throw invalid(
      'this version of the convergent key comes from Vault or OpenBao, whose ciphertexts with associated data reuse nonces, and a safe one would not equal them: rotate the key, and rewrap the stored ciphertexts',
    );
  const length = Buffer.alloc(8);
  length.writeBigUInt64BE(BigInt(associatedData.length));
  const hmac = createHmac('sha256', withData).update(length).update(associatedData);
  return hmac.update(plaintext).digest();
}

interface Inner {
  readonly key: CipherKey['key'];
  readonly nonce: Buffer;
}

/** XChaCha20 is ChaCha20 with a key derived from the first 16 bytes of the nonce (draft-irtf-cfrg-xchacha 2.3). */
function innerKey({ nonceBytes }: CipherTraits, key: CipherKey['key'], nonce: Buffer): Inner {
  if (nonceBytes === 12) return { key, nonce };
  const innerNonce = Buffer.alloc(12);
  nonce.copy(innerNonce, 4, 16);
  return { key: hChaCha20(key, nonce.subarray(0, 16)), nonce: innerNonce };
}

const CONSTANTS = Buffer.from('expand 32-byte k');

/**
 * HChaCha20 is a block of ChaCha20 without the final addition of the initial state. Node only offers the whole block,
 * so the state is subtracted again from the words of the result: the constants, the counter and the nonce.
 */
export function hChaCha20(key: CipherKey['key'], nonce: Buffer): Buffer {
  const block = createCipheriv('chacha20', key, nonce).update(Buffer.alloc(64));
  const subkey = Buffer.alloc(32);
  for (let at = 0; at < 16; at += 4) {
    subkey.writeInt32LE((block.readInt32LE(at) - CONSTANTS.readInt32LE(at)) | 0, at);
    subkey.writeInt32LE((block.readInt32LE(48 + at) - nonce.readInt32LE(at)) | 0, 16 + at);
  }
  return subkey;
}
