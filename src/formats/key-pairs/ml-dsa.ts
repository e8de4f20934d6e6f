/**
 * ML-DSA (FIPS 204) in the encodings of RFC 9881. Signatures are "pure", with an empty context. Node has the algorithm
 * from release 24.6, so each use of a key checks for it first.
 */
import { createPrivateKey, type KeyObject } from 'node:crypto';
import { asBuffer, invalidRequest } from '../../lib/index.ts';

/** The parameter sets, with their names in OpenBao's API. */
export const mlDsaTypes = ['mldsa-44', 'mldsa-65', 'mldsa-87'] as const;
export type MlDsaType = (typeof mlDsaTypes)[number];

/** The object identifiers in DER, without their last number. That is 17, 18 or 19, in the order of the types. */
const ID_HEAD = Buffer.from('06096086480165030403', 'hex');
const FIRST_ID = 17;
/** The bytes of a public key's encoding before the key itself. */
const SPKI_HEAD_BYTES = 22;
const SEED_BYTES = 32;

export function isMlDsa(type: string): type is MlDsaType {
  return (mlDsaTypes as readonly string[]).includes(type);
}

/** The object identifier of a type, for both its keys and its signatures. */
export function mlDsaId(type: MlDsaType): string {
  return `2.16.840.1.101.3.4.3.${FIRST_ID + mlDsaTypes.indexOf(type)}`;
}

export function mlDsaTypeOf({ asymmetricKeyType }: KeyObject): MlDsaType | undefined {
  return mlDsaTypes.find((type) => type === asymmetricKeyType?.replace('ml-dsa', 'mldsa'));
}

/** The type of a private or public key in DER, which is found even if this Node can't open the key. */
export function mlDsaTypeIn(der: Uint8Array): MlDsaType | undefined {
  const head = asBuffer(der).subarray(0, SPKI_HEAD_BYTES);
  const at = head.indexOf(ID_HEAD);
  return at < 0 ? undefined : mlDsaTypes[(head[at + ID_HEAD.length] ?? 0) - FIRST_ID];
}

/** The raw public key. */
export function mlDsaPublic(spki: Uint8Array): Buffer {
  return Buffer.from(spki.subarray(SPKI_HEAD_BYTES));
}

/** The seed of a private key; undefined if it was imported in the expanded form only (RFC 9881 6). */
export function mlDsaSeed(key: KeyObject): Buffer | undefined {
  try {
    return Buffer.from(String(key.export({ format: 'jwk' })['priv']), 'base64url');
  } catch {
    return undefined;
  }
}

let isAvailable: boolean | undefined;

/** @throws StrongroomError `request.invalid` if this Node lacks the algorithm. */
export function requireMlDsa(): void {
  isAvailable ??= opensKey();
  if (!isAvailable)
    throw invalidRequest(
      "Cannot use an ML-DSA key: the OpenSSL of this node's Node.js lacks the algorithm. Use the release's executable on every node",
    );
}

/** Like `requireMlDsa`, if a private or public key in DER is of that algorithm. */
export function requireAlgorithmOf(der: Uint8Array): void {
  if (mlDsaTypeIn(der) !== undefined) requireMlDsa();
}

/** Tries the algorithm, because a Node may be built with another release of OpenSSL than its own. */
function opensKey(): boolean {
  const head = Buffer.from('3034020100300b060960864801650304031104228020', 'hex');
  const key = Buffer.concat([head, Buffer.alloc(SEED_BYTES)]);
  try {
    return mlDsaTypeOf(createPrivateKey({ key, format: 'der', type: 'pkcs8' })) !== undefined;
  } catch {
    return false;
  }
}
