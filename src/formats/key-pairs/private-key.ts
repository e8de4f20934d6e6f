import type { KeyPairType } from './key-type.ts';

/** Digests, with their names in Node and OpenSSL. */
export type HashName =
  | 'sha1'
  | 'sha224'
  | 'sha256'
  | 'sha384'
  | 'sha512'
  | 'sha3-224'
  | 'sha3-256'
  | 'sha3-384'
  | 'sha3-512';

export interface SignatureForm {
  /** The hash of the signature. Absent for Ed25519 and ML-DSA, which have their own. */
  readonly hash?: HashName;
  /** Whether the input is already the digest, not the message. */
  readonly isHashed?: boolean;
  /** The padding of an RSA signature; default: PKCS#1 v1.5. */
  readonly padding?: 'pkcs1v15' | 'pss';
  /** The salt length for PSS; default: as long as the digest. */
  readonly saltBytes?: number;
}

/** The parameters of RSA encryption: OAEP, with the same hash for all of its parts. */
export interface EncryptionForm {
  readonly hash: HashName;
  /** The OAEP label; default: empty. */
  readonly label?: Uint8Array;
}

/** A usable private key, in memory or in an HSM. */
export interface PrivateKey {
  readonly type: KeyPairType;
  /** The public key (SubjectPublicKeyInfo), in DER. */
  readonly publicKey: Uint8Array;
  /** Signs data; an ECDSA signature is in DER. @throws StrongroomError `hsm.*` if the key's HSM doesn't respond. */
  sign(data: Uint8Array, form: SignatureForm): Promise<Uint8Array>;
  /**
   * Decrypts with an RSA key. Other keys don't support it.
   * @throws an error for invalid ciphertext, and StrongroomError `hsm.*` as `sign` does.
   */
  decrypt(ciphertext: Uint8Array, form: EncryptionForm): Promise<Uint8Array>;
  /** Decrypts with the padding of PKCS #1 v1.5. Absent for keys in an HSM. @throws an error for invalid ciphertext. */
  decryptPkcs1?(ciphertext: Uint8Array): Uint8Array;
}
