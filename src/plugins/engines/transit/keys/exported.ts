import { createPrivateKey, type KeyObject } from 'node:crypto';
import {
  isMlDsa,
  mlDsaPublic,
  mlDsaSeed,
  requireAlgorithmOf,
} from '../../../../formats/key-pairs/index.ts';
import { publicPem } from './describe-key.ts';
import { ed25519Both, ed25519Public } from './ed25519.ts';
import { invalid } from './faults.ts';
import type { KeyRecord, VersionRecord } from './key-record.ts';
import { can, cipherOf, isRsa, type KeyType, pairTypeOf } from './key-type.ts';

export const exportable = ['encryption-key', 'signing-key', 'hmac-key', 'public-key'] as const;
export type Exportable = (typeof exportable)[number];
export const formats = ['', 'raw', 'der', 'pem'] as const;
export type Format = (typeof formats)[number];

/**
 * Checks that a type of key has the part that a request wants to export.
 * @throws StrongroomError `request.invalid` if keys of this type don't have such a part.
 */
export function requireExportable(type: KeyType, what: Exportable): void {
  const has = {
    'encryption-key': can.encrypt(type),
    'signing-key': can.sign(type),
    'hmac-key': true,
    'public-key': pairTypeOf(type) !== undefined,
  };
  if (!has[what]) throw invalid(`keys of the type ${type} have no ${what}`);
}

/** Exports one version of a key as text, in Vault's format; "" if only the public key is stored. */
export function exported(
  { type }: KeyRecord,
  version: VersionRecord,
  what: Exportable,
  format: Format,
): string {
  const { key = '', hmacKey = key } = version;
  if (what === 'hmac-key') return asBytes(hmacKey, format);
  if (cipherOf(type) !== undefined) return asBytes(key, format);
  return what === 'public-key'
    ? publicText(type, version, format)
    : privateText(type, version, format);
}

function asBytes(base64: string, format: Format): string {
  if (format === '' || format === 'raw') return base64;
  throw invalid('a symmetric key supports only the format "raw"');
}

function publicText(type: KeyType, version: VersionRecord, format: Format): string {
  const { publicKey = '' } = version;
  if (type === 'ed25519' && (format === '' || format === 'raw'))
    return ed25519Public(Buffer.from(publicKey, 'base64')).toString('base64');
  if (isMlDsa(type) && (format === '' || format === 'raw'))
    return mlDsaPublic(Buffer.from(publicKey, 'base64')).toString('base64');
  if (format === 'raw') throw noRawForm(type);
  return format === 'der' ? publicKey : publicPem(version);
}

function privateText(
  type: KeyType,
  { key, publicKey = '' }: VersionRecord,
  format: Format,
): string {
  if (key === undefined) return '';
  const pkcs8 = Buffer.from(key, 'base64');
  const isPlain = format === '' || format === 'raw';
  if (type === 'ed25519' && isPlain)
    return ed25519Both(pkcs8, Buffer.from(publicKey, 'base64')).toString('base64');
  if (format === 'raw' && !isMlDsa(type)) throw noRawForm(type);
  if (format === 'der') return key;
  requireAlgorithmOf(pkcs8);
  const privateKey = createPrivateKey({ key: pkcs8, format: 'der', type: 'pkcs8' });
  if (isMlDsa(type) && isPlain) return seedText(privateKey);
  return format === 'pem'
    ? pem(privateKey, 'pkcs8')
    : pem(privateKey, isRsa(type) ? 'pkcs1' : 'sec1');
}

function seedText(key: KeyObject): string {
  const seed = mlDsaSeed(key);
  if (seed === undefined) throw invalid('it was imported without its seed: use "der" or "pem"');
  return seed.toString('base64');
}

function pem(key: KeyObject, type: 'pkcs8' | 'pkcs1' | 'sec1'): string {
  return key.export({ type: type as 'pkcs8', format: 'pem' }).toString();
}

function noRawForm(type: KeyType) {
  return invalid(`keys of the type ${type} do not support the format "raw"`);
}
