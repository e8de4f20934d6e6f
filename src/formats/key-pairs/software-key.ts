import {
  constants,
  createPrivateKey,
  createPublicKey,
  type KeyObject,
  sign,
  verify,
} from 'node:crypto';
import { promisify } from 'node:util';
import { invariant } from '../../lib/index.ts';
import { signEcdsaDigest } from './ecdsa-digest.ts';
import { anyKeyPairTypeOf } from './key-type.ts';
import { isMlDsa, requireAlgorithmOf } from './ml-dsa.ts';
import { openOnce } from './open-keys.ts';
import type { PrivateKey, SignatureForm } from './private-key.ts';
import { signRsaDigest } from './rsa-digest.ts';
import { RsaDecryption, signInPool } from './rsa-pool.ts';
import { decryptPkcs1 } from './rsa-secret-key.ts';

const signApart = promisify(sign);

/** A private key in the node's memory. @param pkcs8 in DER, of a `KeyPairType`. */
export function softwareKey(pkcs8: Uint8Array): PrivateKey {
  return openOnce(pkcs8, open);
}

/**
 * Whether a private key belongs to the public key that its encoding states. OpenSSL does not check that, so anybody can
 * write a "private key" for another's certificate.
 */
export function isKeyPair(pkcs8: Uint8Array): boolean {
  const privateKey = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  if (privateKey.asymmetricKeyType === 'rsa') {
    // A signature with forged numbers could take minutes.
    const { n, p } = privateKey.export({ format: 'jwk' });
    const modulus = numberIn(n);
    const factor = numberIn(p);
    return factor > 1n && factor < modulus && modulus % factor === 0n;
  }
  const hash = privateKey.asymmetricKeyType === 'ec' ? 'sha256' : null;
  const message = new Uint8Array(1);
  try {
    return verify(hash, message, createPublicKey(privateKey), sign(hash, message, privateKey));
  } catch {
    return false;
  }
}

function numberIn(base64url = ''): bigint {
  return BigInt(`0x0${Buffer.from(base64url, 'base64url').toString('hex')}`);
}

function open(pkcs8: Uint8Array): PrivateKey {
  requireAlgorithmOf(pkcs8);
  const key = createPrivateKey({ key: Buffer.from(pkcs8), format: 'der', type: 'pkcs8' });
  const type = anyKeyPairTypeOf(key);
  invariant(type !== undefined, 'a key of a type that the vault makes');
  const decryption = new RsaDecryption(key);
  return {
    type,
    publicKey: createPublicKey(key).export({ type: 'spki', format: 'der' }),
    sign: async (data, form) => {
      if (key.asymmetricKeyType === 'rsa') return await signRsa(key, data, form);
      // ML-DSA takes a few milliseconds, so it runs in another thread.
      if (isMlDsa(type)) return await signApart(null, data, key);
      const { hash, isHashed = false } = form;
      // Ed25519 never takes a digest, because it has its own hash and signs only messages.
      return isHashed && type !== 'ed25519' ? signEcdsaDigest(key, data) : sign(hash, data, key);
    },
    decrypt: (ciphertext, form) => decryption.decrypt(ciphertext, form),
    decryptPkcs1: (ciphertext) => decryptPkcs1(key, ciphertext),
  };
}

function signRsa(key: KeyObject, data: Uint8Array, form: SignatureForm) {
  const { hash, isHashed = false, padding, saltBytes } = form;
  if (isHashed) return signRsaDigest(key, data, form);
  if (padding !== 'pss') return signInPool(hash, data, { key });
  const saltLength = saltBytes ?? constants.RSA_PSS_SALTLEN_DIGEST;
  return signInPool(hash, data, { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength });
}
