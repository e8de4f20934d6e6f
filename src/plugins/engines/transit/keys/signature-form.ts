import { type HashName, isMlDsa, type SignatureForm } from '../../../../formats/key-pairs/index.ts';
import { type MessageOf } from '../../../../vault/index.ts';
import { invalid } from './faults.ts';
import { isRsa, type KeyType } from './key-type.ts';

/** Hash algorithms by their names in Vault. */
const hashes: Readonly<Record<string, HashName>> = {
  sha1: 'sha1',
  'sha2-224': 'sha224',
  'sha2-256': 'sha256',
  'sha2-384': 'sha384',
  'sha2-512': 'sha512',
  'sha3-224': 'sha3-224',
  'sha3-256': 'sha3-256',
  'sha3-384': 'sha3-384',
  'sha3-512': 'sha3-512',
};

const DIGEST_BYTES: Readonly<Record<HashName, number>> = {
  sha1: 20,
  sha224: 28,
  sha256: 32,
  sha384: 48,
  sha512: 64,
  'sha3-224': 28,
  'sha3-256': 32,
  'sha3-384': 48,
  'sha3-512': 64,
};

/** Fields that describe a signature, for signing and verifying. */
export const formFields = {
  hashAlgorithm: {
    type: 'string',
    max: 16,
    httpName: ['hash_algorithm', 'algorithm'],
    about:
      '"sha1", "sha2-224", "-256", "-384" or "-512", the same of "sha3", or "none"; sha2-256 if empty',
  },
  prehashed: { type: 'bool', about: 'The input is already a digest of this hash' },
  signatureAlgorithm: { type: 'string', max: 16, about: 'For RSA: "pss" (default) or "pkcs1v15"' },
  marshalingAlgorithm: { type: 'string', max: 16, about: 'For ECDSA: "asn1" (default) or "jws"' },
  saltLength: {
    type: 'string',
    max: 16,
    canonical: (text: string) => text.toLowerCase().replace(/^0+(?=\d+$)/, ''),
    about:
      'Salt length for PSS: "auto" (default: the maximum when signing, any when verifying), "hash" or a number of bytes',
  },
} as const;

export type RequestedForm = MessageOf<typeof formFields>;

export interface WantedForm extends SignatureForm {
  /** Whether the signature is in the format of JWS instead of X.509. */
  readonly isJws: boolean;
}

/** Returns the input to sign. @throws StrongroomError `request.invalid` if a digest has the wrong length. */
export function requireInput(
  type: KeyType,
  input: Uint8Array | undefined,
  { isHashed = false, hash }: SignatureForm,
): Uint8Array {
  if (input === undefined) throw invalid('"input" is required');
  // Only RSA needs a digest of the exact length. ECDSA uses as many bits of a digest as fit.
  if (!isHashed || !isRsa(type)) return input;
  if (hash !== undefined && input.length !== DIGEST_BYTES[hash])
    throw invalid(`the input is "prehashed", but is not a digest of ${DIGEST_BYTES[hash]} bytes`);
  const most = modulusBytes(type) - PKCS1_BYTES;
  if (input.length > most) throw invalid(`the input has more than ${most} bytes, hash it first`);
  return input;
}

/** The number of bytes that PKCS#1 v1.5 padding adds to a signature's input (RFC 8017 9.2). */
const PKCS1_BYTES = 11;

function modulusBytes(type: KeyType): number {
  return Number(type.slice('rsa-'.length)) / 8;
}

/** @throws StrongroomError `request.invalid` */
export function hashNamed(name: string): HashName {
  const hash = Object.hasOwn(hashes, name || DEFAULT_HASH)
    ? hashes[name || DEFAULT_HASH]
    : undefined;
  if (hash === undefined) throw invalid(`unknown hash algorithm ${JSON.stringify(name)}`);
  return hash;
}

const DEFAULT_HASH = 'sha2-256';

/** How a key of this type signs or verifies a request. @throws StrongroomError `request.invalid` */
export function signatureForm(
  type: KeyType,
  request: RequestedForm,
  use: 'sign' | 'verify',
): WantedForm {
  const isJws = marshalings[request.marshalingAlgorithm];
  if (isJws === undefined || !Object.hasOwn(marshalings, request.marshalingAlgorithm))
    throw invalid('"marshalingAlgorithm" must be "asn1" or "jws"');
  if (isMlDsa(type) && (request.prehashed || request.hashAlgorithm === 'mldsa-mu'))
    throw invalid('ML-DSA signs whole messages: "prehashed" and "mldsa-mu" are not supported');
  if (isMlDsa(type) && request.hashAlgorithm === 'none') return { isJws };
  // Ed25519 and ML-DSA hash the message themselves, with a fixed algorithm.
  if (type === 'ed25519' || isMlDsa(type)) return hashNamed(request.hashAlgorithm) && { isJws };
  const { prehashed: isHashed, signatureAlgorithm: algorithm } = request;
  if (!isRsa(type)) return { isJws, isHashed, hash: hashNamed(request.hashAlgorithm) };
  if (!['', 'pss', 'pkcs1v15'].includes(algorithm))
    throw invalid('"signatureAlgorithm" must be "pss" or "pkcs1v15"');
  const padding = algorithm === 'pkcs1v15' ? 'pkcs1v15' : 'pss';
  if (request.hashAlgorithm === 'none') {
    if (isHashed && padding === 'pkcs1v15') return { isJws, isHashed, padding };
    throw invalid('without a hash the input must be "prehashed", and the signature "pkcs1v15"');
  }
  const hash = hashNamed(request.hashAlgorithm);
  if (padding === 'pkcs1v15') return { isJws, isHashed, padding, hash };
  const salt = saltBytes(type, hash, request.saltLength, use);
  return { isJws, isHashed, padding, hash, ...(salt === undefined ? {} : { saltBytes: salt }) };
}

const marshalings: Readonly<Record<string, boolean>> = { '': false, asn1: false, jws: true };

/** Returns the PSS salt length that a request wants; undefined accepts any length that a signature has. */
function saltBytes(
  type: KeyType,
  hash: HashName,
  wanted: string,
  use: 'sign' | 'verify',
): number | undefined {
  const digestBytes = DIGEST_BYTES[hash];
  const most = modulusBytes(type) - digestBytes - 2;
  // Programs in Go send the numbers that their library has for "auto" and "hash".
  if (['', 'auto', '0'].includes(wanted)) return use === 'sign' ? most : undefined;
  if (wanted === 'hash' || wanted === '-1') return digestBytes;
  const bytes = /^\d{1,4}$/.test(wanted) ? Number(wanted) : Number.NaN;
  if (bytes <= most) return bytes;
  throw invalid(`"saltLength" must be "auto", "hash" or a number up to ${most}`);
}
