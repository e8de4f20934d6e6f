import { constants, type KeyObject, verify } from 'node:crypto';
import { type DerValue, derInside, derValues, hex } from '../../lib/index.ts';
import {
  type HashName,
  isMlDsa,
  mlDsaId,
  mlDsaTypeOf,
  mlDsaTypes,
  type PrivateKey,
  type SignatureForm,
} from '../key-pairs/index.ts';
import { bitString, explicit, integer, NULL, objectId, sequence, tags } from './der-writer.ts';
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
const SHA1 = '1.3.14.3.2.26';
const ED25519 = '1.3.101.112';
const PSS = '1.2.840.113549.1.1.10';
const MGF1 = '1.2.840.113549.1.1.8';

/** The type of key and the digest of a signature. The digest is null if the algorithm has its own. */
type Scheme = readonly [keyType: string, hash: HashName | 'md5' | null];

const NIST = '2.16.840.1.101.3.4.3';
const hashes: readonly Hash[] = ['sha256', 'sha384', 'sha512'];

/** The algorithms that are recognised, except PSS, by object identifier. Other authorities use more than we do. */
const schemes = new Map<string, Scheme>([
  ...hashes.map((hash) => [rsa[hash], ['rsa', hash]] as const),
  ...hashes.map((hash) => [ecdsa[hash], ['ec', hash]] as const),
  ...mlDsaTypes.map((type) => [mlDsaId(type), [type, null]] as const),
  ...(['sha3-224', 'sha3-256', 'sha3-384', 'sha3-512'] as const).flatMap((hash, at) => [
    [`${NIST}.${9 + at}`, ['ec', hash]] as const,
    [`${NIST}.${13 + at}`, ['rsa', hash]] as const,
  ]),
  [ED25519, ['ed25519', null]],
  ['1.3.101.113', ['ed448', null]],
  ['1.2.840.113549.1.1.14', ['rsa', 'sha224']],
  ['1.2.840.10045.4.3.1', ['ec', 'sha224']],
  ['1.2.840.113549.1.1.4', ['rsa', 'md5']],
  ['1.2.840.113549.1.1.5', ['rsa', 'sha1']],
  ['1.3.14.3.2.29', ['rsa', 'sha1']],
  ['1.2.840.10045.4.1', ['ec', 'sha1']],
  ['1.2.840.10040.4.3', ['dsa', 'sha1']],
]);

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
 * Whether the holder of `key` has signed a certificate, request, revocation list or OCSP response.
 * @param options.isSha1Allowed for data that is still signed with SHA-1, such as the lists of old authorities.
 * @throws RangeError for another structure, or an unsupported algorithm.
 */
export function isSignedBy(
  whole: Uint8Array,
  key: KeyObject,
  { isSha1Allowed = false }: { readonly isSha1Allowed?: boolean } = {},
): boolean {
  const { content, algorithm, signature } = signedParts(whole);
  const { scheme: [keyType, hash] = [], pss } = readAlgorithm(algorithm);
  if (hash === undefined || hash === 'md5' || (hash === 'sha1' && !isSha1Allowed))
    throw new RangeError('Its signature algorithm is not supported');
  // Node takes the algorithm from the key, so the one that the signature names is compared here.
  const ownType = mlDsaTypeOf(key) ?? key.asymmetricKeyType;
  if (ownType !== keyType && (ownType !== 'rsa-pss' || pss === undefined)) return false;
  // The first byte of a bit string is its number of unused bits.
  if (signature.tag !== tags.bitString || signature.content[0] !== 0) return false;
  try {
    return verify(hash, content.whole, { key, ...pss }, signature.content.subarray(1));
  } catch {
    // Node throws if the parameters don't fit the key.
    return false;
  }
}

/** Whether an attacker could create another text with the same signature. @throws RangeError for another structure. */
export function isSignedWeakly(whole: Uint8Array): boolean {
  const hash = readAlgorithm(signedParts(whole).algorithm).scheme?.[1];
  return hash === 'md5' || hash === 'sha1';
}

function signedParts(whole: Uint8Array) {
  const [content, algorithm, signature] = derValues(derValues(whole)[0]?.content ?? whole);
  if (content === undefined || algorithm === undefined || signature === undefined)
    throw new RangeError('A signature is missing');
  return { content, algorithm, signature };
}

/** Parses a signature algorithm's identifier. `scheme` is undefined if it is unknown. */
function readAlgorithm({ content }: DerValue): {
  readonly scheme: Scheme | undefined;
  readonly pss?: { readonly padding: number; readonly saltLength: number };
} {
  const [id, parameters] = derValues(content);
  const name = idOf(id);
  if (name !== PSS) return { scheme: schemes.get(name) };
  // The defaults are SHA-1 and a salt of 20 bytes (RFC 4055 3.1).
  const fields = derValues(parameters?.content ?? new Uint8Array());
  const [digest, mask, salt] = [0xa0, 0xa1, 0xa2].map(
    (tag) => fields.find((field) => field.tag === tag)?.content,
  );
  const hash = hashNamed(digest);
  // Node masks with the signature's digest. A weak digest is reported whatever the mask is.
  const isSupported = hash === 'sha1' || hash === hashNamed(mask && derInside(mask)[1]?.whole);
  const saltLength = salt === undefined ? 20 : Number.parseInt(hex(salt.subarray(2)), 16);
  return {
    scheme: hash !== undefined && isSupported ? ['rsa', hash] : undefined,
    pss: { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength },
  };
}

function hashNamed(algorithm: Uint8Array | undefined): Hash | 'sha1' | undefined {
  const name = algorithm === undefined ? SHA1 : idOf(derInside(algorithm)[0]);
  return name === SHA1 ? 'sha1' : hashes.find((hash) => digests[hash] === name);
}

const idOf = (id: DerValue | undefined): string =>
  id?.tag === tags.objectId ? dottedId(id.content) : '';
