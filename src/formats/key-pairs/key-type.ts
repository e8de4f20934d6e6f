import type { KeyObject } from 'node:crypto';
import { type MlDsaType, mlDsaTypeOf } from './ml-dsa.ts';

/** The types of key pairs that SSH and HSMs support too, with their names in Vault's API. */
export const keyPairTypes = [
  'rsa-2048',
  'rsa-3072',
  'rsa-4096',
  'ecdsa-p256',
  'ecdsa-p384',
  'ecdsa-p521',
  'ed25519',
] as const;
export type KeyPairType = (typeof keyPairTypes)[number] | MlDsaType;

const curves: Readonly<Partial<Record<string, KeyPairType>>> = {
  prime256v1: 'ecdsa-p256',
  secp384r1: 'ecdsa-p384',
  secp521r1: 'ecdsa-p521',
};

/** Returns the type of a key; undefined if it is not in `keyPairTypes`, such as an RSA key of 1024 bits. */
export function keyPairTypeOf(key: KeyObject): KeyPairType | undefined {
  const { asymmetricKeyType, asymmetricKeyDetails } = key;
  if (asymmetricKeyType === 'ed25519') return 'ed25519';
  if (asymmetricKeyType === 'ec') return curves[asymmetricKeyDetails?.namedCurve ?? ''];
  const name = `rsa-${asymmetricKeyDetails?.modulusLength}`;
  return asymmetricKeyType === 'rsa'
    ? keyPairTypes.find((candidate) => candidate === name)
    : undefined;
}

/** Like `keyPairTypeOf`, for those who support ML-DSA too. */
export function anyKeyPairTypeOf(key: KeyObject): KeyPairType | undefined {
  return keyPairTypeOf(key) ?? mlDsaTypeOf(key);
}
