export { algorithmName } from './algorithm-name.ts';
export { jwsSignature, x509Signature } from './ecdsa-form.ts';
export { anyKeyPairTypeOf, type KeyPairType, keyPairTypeOf, keyPairTypes } from './key-type.ts';
export {
  isMlDsa,
  mlDsaId,
  mlDsaPublic,
  mlDsaSeed,
  mlDsaTypeIn,
  mlDsaTypeOf,
  mlDsaTypes,
  requireAlgorithmOf,
  requireMlDsa,
} from './ml-dsa.ts';
export { keepKeysAhead, newKeyPair, wipeKeysAhead } from './new-key-pair.ts';
export { openP256PublicKey } from './p256-key.ts';
export type { HashName, PrivateKey, SignatureForm } from './private-key.ts';
export { publicHalfOf } from './public-half.ts';
export { digestInfo } from './rsa-digest.ts';
export { decryptSecretKey } from './rsa-secret-key.ts';
export { isKeyPair, softwareKey } from './software-key.ts';
export { verifySignature } from './verify-signature.ts';
