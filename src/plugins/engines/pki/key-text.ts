import type { KeyPairType } from '../../../formats/key-pairs/index.ts';
import { explicit, sequence, toPem } from '../../../formats/x509/index.ts';
import { derInside, derValues } from '../../../lib/index.ts';
import { refused } from './errors.ts';
import { choiceOf } from './key-choice.ts';

/** The format in which a request wants certificates and keys. */
export interface ResponseForm {
  readonly format: string;
  readonly privateKeyFormat: string;
}

/** @throws StrongroomError `request.invalid` */
export function requireForm({ format, privateKeyFormat }: ResponseForm): void {
  if (!['', 'pem', 'der', 'pem_bundle'].includes(format))
    throw refused('format must be pem, pem_bundle or der');
  if (!['', 'der', 'pem', 'pkcs8'].includes(privateKeyFormat))
    throw refused('private_key_format must be "der", "pem" or "pkcs8"');
}

/** Formats a certificate or signing request. */
export function inForm(der: Uint8Array, { format }: ResponseForm, label = 'CERTIFICATE'): string {
  return format === 'der' ? Buffer.from(der).toString('base64') : toPem(der, label);
}

/**
 * Formats a private key. Unless a request asks for PKCS#8, Vault's API uses the older format of each key type.
 * @param pkcs8 in DER
 */
export function privateKeyText(
  pkcs8: Uint8Array,
  type: KeyPairType,
  { format, privateKeyFormat }: ResponseForm,
): string {
  const { keyType } = choiceOf(type);
  const isOwn = privateKeyFormat !== 'pkcs8' && (keyType === 'rsa' || keyType === 'ec');
  const der = isOwn ? ownForm(pkcs8, keyType) : pkcs8;
  const label = isOwn ? `${keyType.toUpperCase()} PRIVATE KEY` : 'PRIVATE KEY';
  return format === 'der' ? Buffer.from(der).toString('base64') : toPem(der, label);
}

/**
 * Converts a private key from PKCS#8 to the older format of its type: PKCS#1 for RSA (RFC 8017 A.1.2). For EC, that
 * format also contains the curve, which PKCS#8 has outside of the key (RFC 5915 3).
 */
function ownForm(pkcs8: Uint8Array, keyType: string): Uint8Array {
  const [, algorithm, secret] = derInside(pkcs8);
  const key = secret?.content ?? pkcs8;
  if (keyType === 'rsa') return key;
  const curve = derValues(algorithm?.content ?? pkcs8)[1]?.whole ?? new Uint8Array();
  const [version, number, ...others] = derInside(key).map(({ whole }) => whole);
  const publicKey = others.filter((part) => part[0] === 0xa1);
  return sequence(
    ...[version, number].flatMap((part) => part ?? []),
    explicit(0, curve),
    ...publicKey,
  );
}

/** Puts the private key at the beginning of a PEM bundle, if the response includes the key. */
export function withKey(
  text: string,
  { format }: ResponseForm,
  { privateKey }: { readonly privateKey?: string },
): string {
  return format === 'pem_bundle' && privateKey !== undefined ? `${privateKey}\n${text}` : text;
}
