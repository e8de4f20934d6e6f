import pkcs11 from 'pkcs11js';
import { type Cryptoki, CryptokiError, type Handle, type Mechanism } from './cryptoki.ts';
import { isMechanismRefused } from './failure.ts';
import { CKR } from './return-values.ts';

export const GCM_IV_BYTES = 12;
const GCM_TAG_BYTES = 16;

export interface GcmSealed {
  /** The vector that the token used, which may differ from the given one. */
  readonly iv: Uint8Array;
  /** The ciphertext, including its authentication tag. */
  readonly ciphertext: Uint8Array;
}

/** Modules that have refused a vector, and worked without one. */
const takingNoIv = new WeakSet<Cryptoki>();

/**
 * Encrypts, and returns the initialisation vector that the token used. Some tokens choose their own: AWS CloudHSM
 * requires zeros and replaces them, and Luna in FIPS mode requires an empty one and appends its own to the result.
 * @param iv only if it is all zeros, the token may get none.
 */
export function encryptGcm(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  iv: Uint8Array,
  aad: Uint8Array,
  data: Uint8Array,
): GcmSealed {
  const withIv = (sent: Uint8Array) => encryptOnce(cryptoki, session, key, sent, aad, data);
  if (iv.some((byte) => byte !== 0)) return withIv(iv);
  if (takingNoIv.has(cryptoki)) return withIv(new Uint8Array(0));
  try {
    return withIv(iv);
  } catch (error) {
    if (!isMechanismRefused(error)) throw error;
    try {
      const sealed = withIv(new Uint8Array(0));
      takingNoIv.add(cryptoki);
      return sealed;
    } catch {
      throw error;
    }
  }
}

function encryptOnce(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  iv: Uint8Array,
  aad: Uint8Array,
  data: Uint8Array,
): GcmSealed {
  // The vector is copied, because the module may write into this buffer until C_Encrypt has ended.
  const used = Buffer.alloc(iv.length);
  used.set(iv);
  const out = cryptoki.encrypt(session, mechanism(used, aad), key, data);
  const end = data.length + GCM_TAG_BYTES;
  // Without any vector, GCM would reveal its authentication key.
  if (iv.length === 0 && out.length < end + GCM_IV_BYTES)
    throw new CryptokiError('C_Encrypt', CKR.MECHANISM_PARAM_INVALID);
  return {
    iv: Uint8Array.from(out.length > end ? out.subarray(end) : used),
    ciphertext: out.slice(0, end),
  };
}

export function decryptGcm(
  cryptoki: Cryptoki,
  session: Handle,
  key: Handle,
  { iv, ciphertext }: GcmSealed,
  aad: Uint8Array,
): Uint8Array {
  return cryptoki.decrypt(session, mechanism(Buffer.from(iv), aad), key, ciphertext);
}

function mechanism(iv: Buffer, aad: Uint8Array): Mechanism {
  return {
    mechanism: pkcs11.CKM_AES_GCM,
    parameter: {
      // Uses the GCM parameters of v2.40, because NSS rejects the old struct and all modules accept this one.
      type: pkcs11.CK_PARAMS_AES_GCM_v240,
      iv,
      aad: Buffer.from(aad),
      ivBits: iv.length * 8,
      tagBits: GCM_TAG_BYTES * 8,
    } as pkcs11.AesGCM,
  };
}
