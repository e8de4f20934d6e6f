import { constants, createPrivateKey, hkdfSync, type KeyObject, privateDecrypt } from 'node:crypto';

/** The fewest bytes of PKCS #1 v1.5 padding (RFC 8017 7.2.1). */
const PADDING_MIN = 8;

/**
 * Decrypts a symmetric key that was encrypted with PKCS #1 v1.5, as older protocols require. For an invalid ciphertext, it
 * returns a substitute in the same time. Otherwise, somebody could decrypt the messages of others by sending many changed
 * copies and watching which of them fail differently (Bleichenbacher, RFC 3218 2.3).
 *
 * Node has no such function in all of its supported releases, so the padding is checked here. This blocks the
 * event loop for one or two milliseconds.
 *
 * @param pkcs8 an RSA key, in DER. @param keyBytes the length of the symmetric key.
 */
export function decryptSecretKey(
  pkcs8: Uint8Array,
  ciphertext: Uint8Array,
  keyBytes: number,
): Uint8Array {
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  // A repeated ciphertext gets the same substitute, as it would get the same real key, so repetition reveals nothing.
  const substitute = (seed: Uint8Array) =>
    Buffer.from(hkdfSync('sha256', pkcs8, seed, `strongroom/rsa-substitute/${keyBytes}`, keyBytes));
  let block: Buffer;
  try {
    block = privateDecrypt({ key, padding: constants.RSA_NO_PADDING }, ciphertext);
  } catch {
    // This only fails for a ciphertext that is longer or larger than the key's modulus. Its sender knows that, so
    // returning early reveals nothing.
    return substitute(ciphertext);
  }
  // The block is the seed, because a ciphertext can be written with or without leading zeros.
  const secret = substitute(block);
  const keyAt = block.length - keyBytes;
  if (keyAt < PADDING_MIN + 3) return secret;
  // A valid block is 0, 2, padding without a zero, 0, and the key. Every byte is checked without any branch, so that
  // the time reveals nothing.
  let fault = byteAt(block, 0) | (byteAt(block, 1) ^ 2) | byteAt(block, keyAt - 1);
  for (let at = 2; at < keyAt - 1; at++) fault |= ((byteAt(block, at) - 1) >> 8) & 1;
  const mask = ((fault - 1) >> 8) & 0xff;
  for (let at = 0; at < keyBytes; at++)
    secret[at] = (byteAt(block, keyAt + at) & mask) | (byteAt(secret, at) & ~mask);
  block.fill(0);
  return secret;
}

/**
 * Decrypts a message of any length with PKCS #1 v1.5. Unlike `decryptSecretKey`, it reveals whether the padding is valid.
 * @throws Error if it isn't.
 */
export function decryptPkcs1(key: KeyObject, ciphertext: Uint8Array): Uint8Array {
  const block = privateDecrypt({ key, padding: constants.RSA_NO_PADDING }, ciphertext);
  // Finds the first zero after the padding without a branch, so that the time doesn't reveal which check fails.
  let zeroAt = 0;
  for (let at = 2; at < block.length; at++)
    zeroAt |= at & (((byteAt(block, at) | zeroAt) - 1) >> 31);
  const fault = byteAt(block, 0) | (byteAt(block, 1) ^ 2) | ((zeroAt - 2 - PADDING_MIN) >> 31);
  if (fault === 0) return block.subarray(zeroAt + 1);
  block.fill(0);
  throw new Error('The ciphertext is invalid');
}

const byteAt = (bytes: Uint8Array, at: number): number => bytes[at] as number;
