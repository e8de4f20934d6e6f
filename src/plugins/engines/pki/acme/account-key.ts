import { createPublicKey, type KeyObject } from 'node:crypto';
import { keyPairTypeOf } from '../../../../formats/key-pairs/index.ts';
import { sha256 } from '../../../../lib/index.ts';
import { AcmeProblem, type ProblemKind } from './problem.ts';
import { isSignedWith, type SignedMessage } from './signed-message.ts';

type Jwk = Readonly<Record<string, unknown>>;

/** The public key of an ACME account, or of a certificate to revoke. */
export interface AccountKey {
  /** The key as a JWK with only the required members, in the order of RFC 7638. This is the stored form. */
  readonly jwk: string;
  readonly thumbprint: string;
  readonly key: KeyObject;
}

/** The accepted signature algorithms (RFC 7518 3.1, RFC 8037 3.1). */
const algorithms = 'ES256 ES384 ES512 EdDSA RS256 RS384 RS512 PS256 PS384 PS512'.split(' ');

/** The required members of a JWK for each key type, in alphabetical order as RFC 7638 3.2 requires. */
const members = new Map<unknown, readonly string[]>([
  ['EC', ['crv', 'kty', 'x', 'y']],
  ['OKP', ['crv', 'kty', 'x']],
  ['RSA', ['e', 'kty', 'n']],
]);
/** The allowed sizes of RSA account keys. They limit what checking the signature of an unauthenticated client costs. */
const RSA_BITS = { min: 2048, max: 4096 };
const EXPONENT_CHARACTERS_MAX = 6;

/** Parses and validates the JWK of an ACME client. @throws AcmeProblem `badPublicKey` */
export function readAccountKey(input: unknown): AccountKey {
  const jwk = (typeof input === 'object' && input !== null ? input : {}) as Jwk;
  const names = members.get(jwk['kty']);
  if (names === undefined) throw refused('The key is neither EC, OKP nor RSA');
  const own = Object.fromEntries(names.map((name) => [name, jwk[name]]));
  const values = Object.values(own);
  if (!values.every((value) => typeof value === 'string' && /^[\w-]{1,1024}$/.test(value)))
    throw refused('The key lacks a part, or has one that is no base64url');
  if ('d' in jwk)
    throw refused('A private key was sent: treat it as compromised, and create a new one');
  const { kty, e } = own;
  if (kty === 'RSA' && String(e).length > EXPONENT_CHARACTERS_MAX)
    throw refused('The exponent of the key is too large');
  const text = JSON.stringify(own);
  const key = keyOf(text);
  if (kty !== 'RSA' && keyPairTypeOf(key) === undefined)
    throw refused('Keys may be RSA, of the curves P-256, P-384 and P-521, or Ed25519');
  const bits = key.asymmetricKeyDetails?.modulusLength ?? RSA_BITS.min;
  if (bits < RSA_BITS.min || bits > RSA_BITS.max)
    throw refused(`An RSA key may have ${RSA_BITS.min} to ${RSA_BITS.max} bits`);
  return { jwk: text, thumbprint: thumbprintOf(text), key };
}

/** Restores a key from its stored form. */
export function storedKey(jwk: string): AccountKey {
  return { jwk, thumbprint: thumbprintOf(jwk), key: keyOf(jwk) };
}

const thumbprintOf = (jwk: string): string => Buffer.from(sha256(jwk)).toString('base64url');

function keyOf(jwk: string): KeyObject {
  try {
    return createPublicKey({ key: JSON.parse(jwk) as Jwk, format: 'jwk' });
  } catch {
    throw refused('The key cannot be read');
  }
}

/** Verifies the signature of an ACME message. @throws AcmeProblem if the signature does not match the key. */
export async function requireSignature(
  { key }: Pick<AccountKey, 'key'>,
  message: SignedMessage,
): Promise<void> {
  if (!algorithms.includes(message.algorithm))
    throw new AcmeProblem(
      'badSignatureAlgorithm',
      'Messages are not signed by this algorithm here',
      { members: { algorithms } },
    );
  if (!(await isSignedWith(key, message)))
    throw refused('The signature does not fit the key', 'unauthorized');
}

const refused = (why: string, kind: ProblemKind = 'badPublicKey') => new AcmeProblem(kind, why);
