import { type KeyPairType, keyPairTypes, mlDsaTypes } from '../../../../formats/key-pairs/index.ts';

/** The cipher of a symmetric key: its name in Node, and the lengths of key and nonce. */
export interface CipherTraits {
  readonly algorithm: 'aes-128-gcm' | 'aes-256-gcm' | 'chacha20-poly1305';
  readonly keyBytes: 16 | 32;
  /** The length of a nonce: 24 for XChaCha20, which derives another key from the first 16 bytes. */
  readonly nonceBytes: 12 | 24;
}

const ciphers = {
  'aes128-gcm96': { algorithm: 'aes-128-gcm', keyBytes: 16, nonceBytes: 12 },
  'aes256-gcm96': { algorithm: 'aes-256-gcm', keyBytes: 32, nonceBytes: 12 },
  'chacha20-poly1305': { algorithm: 'chacha20-poly1305', keyBytes: 32, nonceBytes: 12 },
  'xchacha20-poly1305': { algorithm: 'chacha20-poly1305', keyBytes: 32, nonceBytes: 24 },
} as const satisfies Record<string, CipherTraits>;

type CipherType = keyof typeof ciphers;
/** The types of transit keys, by Vault's names. They are stored, so they must never change. */
export type KeyType = CipherType | KeyPairType | 'hmac';

const pairTypes = [...keyPairTypes, ...mlDsaTypes];

export const DEFAULT_TYPE: KeyType = 'aes256-gcm96';
export const keyTypes: readonly KeyType[] = [
  ...(Object.keys(ciphers) as CipherType[]),
  ...pairTypes,
  'hmac',
];

/** The cipher of a symmetric key; undefined for key pairs and HMAC keys. */
export function cipherOf(type: KeyType): CipherTraits | undefined {
  return Object.hasOwn(ciphers, type) ? ciphers[type as CipherType] : undefined;
}

export function pairTypeOf(type: KeyType): KeyPairType | undefined {
  return pairTypes.find((candidate) => candidate === type);
}

export function isRsa(type: KeyType): boolean {
  return type.startsWith('rsa-');
}

export const can = {
  encrypt: (type: KeyType): boolean => cipherOf(type) !== undefined || isRsa(type),
  sign: (type: KeyType): boolean => pairTypeOf(type) !== undefined,
  derive: (type: KeyType): boolean => cipherOf(type) !== undefined || type === 'ed25519',
} as const;

export type KeyUse = keyof typeof can;

export function isFor(
  use: KeyUse,
  { type, uses }: { readonly type: KeyType; readonly uses?: readonly KeyUse[] },
): boolean {
  return can[use](type) && (uses === undefined || uses.includes(use));
}
