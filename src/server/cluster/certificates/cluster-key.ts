import { newKeyPair, type PrivateKey, softwareKey } from '../../../formats/key-pairs/index.ts';
import { derOfPem, pemText } from './pem-text.ts';

/** ECDSA on P-256 with SHA-256, which every TLS 1.3 stack supports. */
export const KEY_TYPE = 'ecdsa-p256';
/** Signature options. The digest is left open, because it depends on the key type. */
export const signature = { bits: 0, isPss: false } as const;
const LABEL = 'PRIVATE KEY';

export async function newClusterKey(): Promise<{
  readonly key: PrivateKey;
  /** The private key as PKCS#8. */
  readonly privateKeyPem: string;
}> {
  const pkcs8 = await newKeyPair(KEY_TYPE);
  return { key: softwareKey(pkcs8), privateKeyPem: pemText(pkcs8, LABEL) };
}

/** @throws Error if `pem` is not a private key in PKCS#8. */
export function readClusterKey(pem: string): PrivateKey {
  return softwareKey(derOfPem(pem, LABEL));
}
