import { createPublicKey, type KeyObject, randomBytes } from 'node:crypto';
import pkcs11 from 'pkcs11js';
import {
  concatBytes,
  equalBytes,
  hex,
  StrongroomError,
  sha256,
  unreachable,
  utf8Bytes,
} from '../../lib/index.ts';
import type { KekInfo, WrapMechanism } from '../token.ts';
import type { Cryptoki, Handle, Mechanism } from './cryptoki.ts';
import { mayBeDataError } from './failure.ts';
import { decryptGcm, encryptGcm, GCM_IV_BYTES, type GcmSealed } from './gcm.ts';
import { oaepWith } from './rsa-mechanisms.ts';
import { wrapWithPublicKey } from './wrap-public.ts';

/** The initialisation vector of the fingerprint. Nothing else is ever encrypted with it. */
const FINGERPRINT_IV = new Uint8Array(GCM_IV_BYTES);
const FINGERPRINT_AAD = utf8Bytes('strongroom/kek-fp/v1');
const FINGERPRINT_PLAINTEXT = new Uint8Array(32);

export function oaep(mechanism: 'rsa-oaep-sha1' | 'rsa-oaep-sha256'): Mechanism {
  return oaepWith(mechanism === 'rsa-oaep-sha1' ? 'sha1' : 'sha256');
}

/** Returns the handles of keys with this label that decrypt: the secret key, or the private one. */
export function decryptingKeys(
  cryptoki: Cryptoki,
  session: Handle,
  label: string,
  mechanism: WrapMechanism,
): readonly Handle[] {
  const objectClass = mechanism === 'aes-gcm' ? pkcs11.CKO_SECRET_KEY : pkcs11.CKO_PRIVATE_KEY;
  return cryptoki.find(session, [
    { type: pkcs11.CKA_CLASS, value: objectClass },
    { type: pkcs11.CKA_LABEL, value: label },
  ]);
}

/** Returns the key itself, and the public key that was created with it. */
export function objectsOf(cryptoki: Cryptoki, session: Handle, kek: KekInfo): readonly Handle[] {
  const halves = kek.mechanism === 'aes-gcm' ? [] : publicKeys(cryptoki, session, kek.label);
  return [...decryptingKeys(cryptoki, session, kek.label, kek.mechanism), ...halves].filter((key) =>
    isKek(cryptoki, session, key, kek),
  );
}

function publicKeys(cryptoki: Cryptoki, session: Handle, label: string): readonly Handle[] {
  return cryptoki.find(session, [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_PUBLIC_KEY },
    { type: pkcs11.CKA_LABEL, value: label },
  ]);
}

/** Identifies a key by its behaviour, and not by its label. */
export function describeKey(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  label: string,
  mechanism: WrapMechanism,
): KekInfo {
  switch (mechanism) {
    case 'aes-gcm': {
      const sealed = sealFingerprint(cryptoki, session, key);
      if (isZero(sealed.iv)) return { label, mechanism, fingerprint: sha256(sealed.ciphertext) };
      const canary = packed(sealed);
      return { label, mechanism, fingerprint: sha256(canary), canary };
    }
    case 'rsa-oaep-sha1':
    case 'rsa-oaep-sha256': {
      const spki = publicRsaKey(cryptoki, session, key).export({ type: 'spki', format: 'der' });
      const publicKey = Uint8Array.from(spki);
      return { label, mechanism, fingerprint: sha256(publicKey), publicKey };
    }
    default:
      return unreachable(mechanism);
  }
}

/** Reads the public RSA key from the attributes of the private one. */
export function publicRsaKey(cryptoki: Cryptoki, session: Handle, key: Handle): KeyObject {
  const n = cryptoki.attribute(session, key, pkcs11.CKA_MODULUS).toString('base64url');
  const e = cryptoki.attribute(session, key, pkcs11.CKA_PUBLIC_EXPONENT).toString('base64url');
  return createPublicKey({ key: { kty: 'RSA', n, e }, format: 'jwk' });
}

/** Whether this is exactly the expected key, whatever its label is. */
export function isKek(cryptoki: Cryptoki, session: Handle, key: Handle, kek: KekInfo): boolean {
  if (kek.canary === undefined) {
    const found = describeKey(cryptoki, session, key, kek.label, kek.mechanism);
    return equalBytes(found.fingerprint, kek.fingerprint);
  }
  try {
    return opensCanary(cryptoki, session, key, kek.canary);
  } catch (error) {
    if (!mayBeDataError(error)) throw error;
    // A dead token fails in the same way, so this checks first that the token works.
    opensCanary(cryptoki, session, key, packed(sealFingerprint(cryptoki, session, key)));
    return false;
  }
}

/**
 * Decrypts a canary. For AES, it is the one that identifies the key. For RSA, a new one is encrypted with the known
 * public key.
 *
 * @throws CryptokiError
 * @throws StrongroomError `hsm.key-mismatch` if it is another key.
 */
export function openCanary(cryptoki: Cryptoki, session: Handle, key: Handle, kek: KekInfo): void {
  if (opensFreshCanary(cryptoki, session, key, kek) && isKek(cryptoki, session, key, kek)) return;
  throw new StrongroomError(
    'hsm.key-mismatch',
    `Key "${kek.label}" is not the one with fingerprint ${hex(kek.fingerprint)}`,
  );
}

function opensFreshCanary(cryptoki: Cryptoki, session: Handle, key: Handle, kek: KekInfo): boolean {
  if (kek.mechanism === 'aes-gcm') {
    return opensCanary(cryptoki, session, key, packed(sealFingerprint(cryptoki, session, key)));
  }
  const secret = randomBytes(32);
  const wrapped = wrapWithPublicKey(kek, secret);
  return equalBytes(cryptoki.decrypt(session, oaep(kek.mechanism), key, wrapped), secret);
}

/** Wraps with an AES key. The result is the initialisation vector, then the ciphertext with its tag. */
export function wrapAes(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  kek: KekInfo,
  secret: Uint8Array,
  context: Uint8Array,
): Uint8Array {
  const sealed = encryptWithNewIv(cryptoki, session, key, kek, sha256(context), secret);
  return kek.canary === undefined ? concatBytes(sealed.iv, sealed.ciphertext) : packed(sealed);
}

/** Encrypts with an unused vector, also if the token has stopped choosing them, as a Luna does outside FIPS mode. */
export function encryptWithNewIv(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  kek: KekInfo,
  aad: Uint8Array,
  data: Uint8Array,
): GcmSealed {
  const choosesIv = kek.canary !== undefined && !isZero(sealFingerprint(cryptoki, session, key).iv);
  const sealed = encryptGcm(
    cryptoki,
    session,
    key,
    choosesIv ? FINGERPRINT_IV : freshIv(),
    aad,
    data,
  );
  if (!isZero(sealed.iv)) return sealed;
  sealed.ciphertext.fill(0);
  throw new StrongroomError(
    'hsm.policy-violation',
    `Cannot encrypt with key "${kek.label}": the token used an IV of zeros`,
  );
}

export function unwrapAes(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  kek: KekInfo,
  wrapped: Uint8Array,
  context: Uint8Array,
): Uint8Array {
  if (kek.isForeign === true)
    return decryptGcm(cryptoki, session, key, split(wrapped, 0, GCM_IV_BYTES), new Uint8Array(0));
  const sealed = kek.canary === undefined ? split(wrapped, 0, GCM_IV_BYTES) : unpacked(wrapped);
  // The zero vector is reserved for the fingerprint.
  if (sealed.ciphertext.length === 0 || isZero(sealed.iv)) {
    throw new StrongroomError(
      'hsm.data-refused',
      `Cannot unwrap under key "${kek.label}": the wrapped bytes are malformed`,
    );
  }
  return decryptGcm(cryptoki, session, key, sealed, sha256(context));
}

function sealFingerprint(cryptoki: Cryptoki, session: Handle, key: Handle): GcmSealed {
  const plaintext = FINGERPRINT_PLAINTEXT;
  return encryptGcm(cryptoki, session, key, FINGERPRINT_IV, FINGERPRINT_AAD, plaintext);
}

function opensCanary(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  canary: Uint8Array,
): boolean {
  const opened = decryptGcm(cryptoki, session, key, unpacked(canary), FINGERPRINT_AAD);
  return equalBytes(opened, FINGERPRINT_PLAINTEXT);
}

/** Joins the initialisation vector, after its length, and the ciphertext. Some tokens choose the length. */
function packed({ iv, ciphertext }: GcmSealed): Uint8Array {
  return concatBytes(Uint8Array.of(iv.length), iv, ciphertext);
}

function unpacked(bytes: Uint8Array): GcmSealed {
  return split(bytes, 1, 1 + (bytes[0] ?? 0));
}

function split(bytes: Uint8Array, from: number, to: number): GcmSealed {
  return { iv: bytes.subarray(from, to), ciphertext: bytes.subarray(to) };
}

function freshIv(): Uint8Array {
  for (;;) {
    const iv = Uint8Array.from(randomBytes(GCM_IV_BYTES));
    if (!isZero(iv)) return iv;
  }
}

function isZero(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0);
}
