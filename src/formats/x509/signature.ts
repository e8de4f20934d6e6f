import { constants, type KeyObject, verify } from 'node:crypto';
import { type DerValue, derInside, derValues } from '../../lib/index.ts';
import {
  type HashName,
  isMlDsa,
  mlDsaId,
  mlDsaTypeOf,
  mlDsaTypes,
  type PrivateKey,
  type SignatureForm,
} from '../key-pairs/index.ts';
import { bitString, explicit, integer, NULL, objectId, sequence } from './der-writer.ts';
import { dottedId } from './object-ids.ts';

/** How an authority signs, if its key allows a choice. */
export interface SignatureChoice {
  /** The size of the digest; 0 selects the one that fits the key. */
  readonly bits: number;
  /** Whether an RSA key signs with PSS instead of PKCS#1 v1.5. */
  readonly isPss: boolean;
}

type Hash = Extract<HashName, 'sha256' | 'sha384' | 'sha512'>;

const ecdsa: Readonly<Record<Hash, string>> = {
  sha256: '1.2.840.10045.4.3.2',
  sha384: '1.2.840.10045.4.3.3',
  sha512: '1.2.840.10045.4.3.4',
};
const rsa: Readonly<Record<Hash, string>> = {
  sha256: '1.2.840.113549.1.1.11',
  sha384: '1.2.840.113549.1.1.12',
  sha512: '1.2.840.113549.1.1.13',
};
const digests: Readonly<Record<Hash, string>> = {
  sha256: '2.16.840.1.101.3.4.2.1',
  sha384: '2.16.840.1.101.3.4.2.2',
  sha512: '2.16.840.1.101.3.4.2.3',
};
/** Signature algorithms that are only recognized, never used, because collisions of their digests can be computed. */
const weak: ReadonlyMap<string, 'md5' | 'sha1'> = new Map([
  ['1.2.840.113549.1.1.4', 'md5'],
  ['1.2.840.113549.1.1.5', 'sha1'],
  ['1.3.14.3.2.29', 'sha1'], // RSA, by an older identifier
  ['1.2.840.10045.4.1', 'sha1'],
  ['1.2.840.10040.4.3', 'sha1'], // DSA
]);
const SHA1 = '1.3.14.3.2.26';
const ED25519 = '1.3.101.112';
const PSS = '1.2.840.113549.1.1.10';
const MGF1 = '1.2.840.113549.1.1.8';

/** The digest size for each elliptic curve. It always matches the key's size, whatever the settings say. */
const digestBitsOf: Readonly<Partial<Record<PrivateKey['type'], number>>> = {
  'ecdsa-p256': 256,
  'ecdsa-p384': 384,
  'ecdsa-p521': 512,
};

interface Algorithm {
  /** The algorithm's identifier (AlgorithmIdentifier), in DER. */
  readonly id: Buffer;
  readonly form: SignatureForm;
  /** The algorithm's name in Go, and therefore in Vault's API. */
  readonly name: string;
}

export function algorithmOf(type: PrivateKey['type'], { bits, isPss }: SignatureChoice): Algorithm {
  if (type === 'ed25519') return { id: sequence(objectId(ED25519)), form: {}, name: 'Ed25519' };
  if (isMlDsa(type))
    return { id: sequence(objectId(mlDsaId(type))), form: {}, name: `MLDSA${type.slice(-2)}` };
  const digestBits = digestBitsOf[type] ?? (bits || 256);
  const hash: Hash = digestBits === 512 ? 'sha512' : digestBits === 384 ? 'sha384' : 'sha256';
  if (type.startsWith('ecdsa'))
    return {
      id: sequence(objectId(ecdsa[hash])),
      form: { hash },
      name: `ECDSAWithSHA${digestBits}`,
    };
  if (isPss)
    return {
      id: sequence(objectId(PSS), pssParameters(hash, digestBits / 8)),
      form: { hash, padding: 'pss' },
      name: `SHA${digestBits}WithRSAPSS`,
    };
  return {
    id: sequence(objectId(rsa[hash]), NULL),
    form: { hash },
    name: `SHA${digestBits}WithRSA`,
  };
}

function pssParameters(hash: Hash, saltBytes: number): Buffer {
  const digest = sequence(objectId(digests[hash]), NULL);
  return sequence(
    explicit(0, digest),
    explicit(1, sequence(objectId(MGF1), digest)),
    explicit(2, integer(saltBytes)),
  );
}

/** Signs a content. Certificates, requests and CRLs share this structure of content and signature. */
export async function signed(
  content: Buffer,
  key: PrivateKey,
  { id, form }: Algorithm,
): Promise<Buffer> {
  return sequence(content, id, bitString(await key.sign(content, form)));
}

/**
 * Whether the holder of `key` has signed a certificate, request or revocation list.
 * @param options.isSha1Allowed for data that is still signed with SHA-1, such as the lists of old authorities.
 * @throws RangeError for another structure.
 */
export function isSignedBy(
  whole: Uint8Array,
  key: KeyObject,
  { isSha1Allowed = false }: { readonly isSha1Allowed?: boolean } = {},
): boolean {
  const { content, algorithm, signature } = signedParts(whole);
  const { hash, isPss, mlDsa } = readAlgorithm(algorithm);
  if (hash === undefined || hash === 'md5' || (hash === 'sha1' && !isSha1Allowed))
    throw new RangeError('Its signature algorithm is not supported');
  // Node takes the algorithm from the key, so the one that the signature names is compared here.
  if (mlDsa !== mlDsaTypeOf(key)) return false;
  const padding = isPss
    ? { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: constants.RSA_PSS_SALTLEN_AUTO }
    : {};
  try {
    return verify(hash, content.whole, { key, ...padding }, signature.content.subarray(1));
  } catch {
    // Node throws if the key's type doesn't match the signature, which then counts as invalid.
    return false;
  }
}

/** Whether an attacker could create another text with the same signature. @throws RangeError for another structure. */
export function isSignedWeakly(whole: Uint8Array): boolean {
  const { hash } = readAlgorithm(signedParts(whole).algorithm);
  return hash === 'md5' || hash === 'sha1';
}

function signedParts(whole: Uint8Array) {
  const [content, algorithm, signature] = derValues(derValues(whole)[0]?.content ?? whole);
  if (content === undefined || algorithm === undefined || signature === undefined)
    throw new RangeError('A signature is missing');
  return { content, algorithm, signature };
}

/** Parses a signature algorithm's identifier. `hash` is null if it is built in, and undefined if it is unknown. */
function readAlgorithm({ content }: DerValue): {
  readonly hash: Hash | 'md5' | 'sha1' | null | undefined;
  readonly isPss: boolean;
  readonly mlDsa?: string;
} {
  const [id, parameters] = derValues(content);
  const name = dottedId(id?.content ?? new Uint8Array());
  if (name === PSS) return { hash: pssHash(parameters), isPss: true };
  if (name === ED25519) return { hash: null, isPss: false };
  const mlDsa = mlDsaTypes.find((type) => mlDsaId(type) === name);
  if (mlDsa !== undefined) return { hash: null, isPss: false, mlDsa };
  const hash = hashes.find((candidate) => ecdsa[candidate] === name || rsa[candidate] === name);
  return { hash: hash ?? weak.get(name), isPss: false };
}

const hashes: readonly Hash[] = ['sha256', 'sha384', 'sha512'];

/** Returns the digest of a PSS signature, which is SHA-1 unless the parameters state another (RFC 4055 3.1). */
function pssHash(parameters: DerValue | undefined): Hash | 'sha1' | undefined {
  const [digest] = derValues(parameters?.content ?? new Uint8Array());
  if (digest?.tag !== 0xa0) return 'sha1';
  const name = dottedId(derInside(digest.content)[0]?.content ?? new Uint8Array());
  return name === SHA1 ? 'sha1' : hashes.find((hash) => digests[hash] === name);
}
