import {
  constants,
  createHash,
  type KeyObject,
  publicDecrypt,
  randomBytes,
  timingSafeEqual,
} from 'node:crypto';
import { equalBytes, rsaThread } from '../../lib/index.ts';
import type { HashName, SignatureForm } from './private-key.ts';

// RSA signatures over an existing digest (RFC 8017 8). Node itself signs only data that it hashes.

/** The prefixes that identify a digest's hash (RFC 8017 9.2, notes; NIST for SHA-3). */
const hashNames: Readonly<Record<HashName, string>> = {
  sha1: '3021300906052b0e03021a05000414',
  sha224: '302d300d06096086480165030402040500041c',
  sha256: '3031300d060960864801650304020105000420',
  sha384: '3041300d060960864801650304020205000430',
  sha512: '3051300d060960864801650304020305000440',
  'sha3-224': '302d300d06096086480165030402070500041c',
  'sha3-256': '3031300d060960864801650304020805000420',
  'sha3-384': '3041300d060960864801650304020905000430',
  'sha3-512': '3051300d060960864801650304020a05000440',
};

export async function signRsaDigest(
  key: KeyObject,
  digest: Uint8Array,
  { hash, padding, saltBytes = digest.length }: SignatureForm,
): Promise<Uint8Array> {
  if (padding !== 'pss') {
    const form = { key, padding: PKCS1 };
    return await rsaThread.run('privateEncrypt', form, digestInfo(digest, hash));
  }
  const encoded = encodePss(digest, hash ?? 'sha256', saltBytes, bitsOf(key) - 1);
  const whole = Buffer.alloc(bitsOf(key) / 8);
  encoded.copy(whole, whole.length - encoded.length);
  const form = { key, padding: constants.RSA_NO_PADDING };
  return await rsaThread.run('privateEncrypt', form, whole);
}

/** Verifies an RSA signature over a digest. @param form accepts a salt of any length unless it sets one. */
export function verifyRsaDigest(
  key: KeyObject,
  digest: Uint8Array,
  signature: Uint8Array,
  { hash, padding, saltBytes }: SignatureForm,
): boolean {
  // OpenSSL's raw operation also takes a signature without its leading zeros (RFC 8017 8.2.2).
  if (signature.length !== bitsOf(key) / 8) return false;
  const isPss = padding === 'pss';
  const opened = openedBy(key, signature, isPss ? constants.RSA_NO_PADDING : PKCS1);
  if (opened === undefined) return false;
  if (!isPss) return equalBytes(opened, digestInfo(digest, hash));
  return isPssOf(opened, digest, hash ?? 'sha256', saltBytes);
}

const PKCS1 = constants.RSA_PKCS1_PADDING;

function openedBy(key: KeyObject, signature: Uint8Array, padding: number): Buffer | undefined {
  try {
    return publicDecrypt({ key, padding }, signature);
  } catch {
    return undefined;
  }
}

/**
 * The input of a PKCS#1 v1.5 signature: the digest with the identifier of its hash, or the digest alone without a hash.
 */
export function digestInfo(digest: Uint8Array, hash: HashName | undefined): Buffer {
  const name = hash === undefined ? '' : hashNames[hash];
  return Buffer.concat([Buffer.from(name, 'hex'), digest]);
}

function bitsOf(key: KeyObject): number {
  return key.asymmetricKeyDetails?.modulusLength ?? 0;
}

/** Encodes a digest for a PSS signature (EMSA-PSS, RFC 8017 9.1.1). */
function encodePss(digest: Uint8Array, hash: HashName, saltBytes: number, bits: number): Buffer {
  const salt = randomBytes(saltBytes);
  const seed = pssHash(digest, salt, hash);
  const block = Buffer.alloc(Math.ceil(bits / 8) - seed.length - 1);
  block[block.length - saltBytes - 1] = 1;
  salt.copy(block, block.length - saltBytes);
  mask(block, seed, hash);
  clearFirstBit(block);
  return Buffer.concat([block, seed, Buffer.of(0xbc)]);
}

/** Verifies a PSS encoding (RFC 8017 9.1.2). Our keys have whole bytes, so one bit of the first is spare. */
function isPssOf(
  encoded: Buffer,
  digest: Uint8Array,
  hash: HashName,
  saltBytes: number | undefined,
): boolean {
  const seedAt = encoded.length - 1 - digest.length;
  if (encoded.at(-1) !== 0xbc || seedAt < 1 || (encoded[0] ?? 0) > 127) return false;
  const seed = encoded.subarray(seedAt, -1);
  const block = Buffer.from(encoded.subarray(0, seedAt));
  mask(block, seed, hash);
  clearFirstBit(block);
  const mark = block.findIndex((byte) => byte !== 0);
  const salt = block.subarray(mark + 1);
  if (block[mark] !== 1 || (saltBytes !== undefined && salt.length !== saltBytes)) return false;
  return timingSafeEqual(pssHash(digest, salt, hash), seed);
}

function clearFirstBit(block: Buffer): void {
  block[0] = (block[0] ?? 0) & 0x7f;
}

function pssHash(digest: Uint8Array, salt: Uint8Array, hash: HashName): Buffer {
  return createHash(hash).update(new Uint8Array(8)).update(digest).update(salt).digest();
}

/** Masks a whole block with MGF1, using the same hash as the signature (RFC 8017 B.2.1). */
function mask(block: Buffer, seed: Uint8Array, hash: HashName): void {
  for (let count = 0, at = 0; at < block.length; count++) {
    const counter = Buffer.alloc(4);
    counter.writeUInt32BE(count);
    for (const byte of createHash(hash).update(seed).update(counter).digest()) {
      if (at < block.length) block[at] = (block[at] ?? 0) ^ byte;
      at++;
    }
  }
}
