import pkcs11 from 'pkcs11js';
import type { KekInfo, ProbeFinding } from '../token.ts';
import {
  type Attribute,
  type Cryptoki,
  CryptokiError,
  type Handle,
  responseOf,
} from './cryptoki.ts';
import { decryptGcm } from './gcm.ts';
import { attributesOfKey } from './inventory.ts';
import { encryptWithNewIv, openCanary } from './kek.ts';
import { CKR, returnValue } from './return-values.ts';

interface Probed {
  readonly cryptoki: Cryptoki;
  readonly slot: Handle;
  readonly key: Handle;
  /** The attribute that would reveal the key itself. */
  readonly value: number;
  /** Uses the key for its purpose. @throws CryptokiError if that fails. */
  readonly prove: (session: Handle) => void;
}

interface ProbedKek extends Pick<Probed, 'cryptoki' | 'slot' | 'key'> {
  readonly kek: KekInfo;
}

export function probeKek(request: ProbedKek): readonly ProbeFinding[] {
  const { cryptoki, key, kek } = request;
  const aes = kek.mechanism === 'aes-gcm';
  const probed: Probed = {
    ...request,
    value: aes ? pkcs11.CKA_VALUE : pkcs11.CKA_PRIVATE_EXPONENT,
    prove: (session) => openCanary(cryptoki, session, key, kek),
  };
  const findings = [...probeKey(probed)];
  if (aes) findings.push(wrongAadRefused(probed, kek));
  if (aes && hasMechanismList(probed)) {
    findings.push(
      refused(probed, 'encrypt in ECB mode', (session) => {
        cryptoki.encrypt(session, { mechanism: pkcs11.CKM_AES_ECB }, key, new Uint8Array(16));
      }),
    );
  }
  return findings;
}

/**
 * Tries forbidden uses of a key, because a token's attributes are only claims. For example, NSS outside of FIPS mode
 * wraps and copies a key that it reports as non-extractable.
 */
export function probeKey(probed: Probed): readonly ProbeFinding[] {
  const { cryptoki, key } = probed;
  return [
    readingRefused(probed),
    changeRefused(probed, 'make it extractable', { type: pkcs11.CKA_EXTRACTABLE, value: true }),
    changeRefused(probed, 'make it not sensitive', { type: pkcs11.CKA_SENSITIVE, value: false }),
    refused(probed, 'copy it as extractable', (session) => {
      const copy = cryptoki.call('C_CopyObject', (m) =>
        m.C_CopyObject(session, key, [
          { type: pkcs11.CKA_EXTRACTABLE, value: true },
          { type: pkcs11.CKA_TOKEN, value: false },
        ]),
      );
      if (!copy.equals(key)) responseOf(() => cryptoki.destroy(session, [copy]));
    }),
    wrappingRefused(probed),
  ];
}

function readingRefused(probed: Probed): ProbeFinding {
  const { cryptoki, key, value } = probed;
  return refused(probed, 'read the key value', (session) => {
    // NetHSM returns an empty value instead of an error.
    if (cryptoki.attribute(session, key, value).fill(0).length === 0)
      throw new CryptokiError('C_GetAttributeValue', CKR.ATTRIBUTE_TYPE_INVALID);
  });
}

/** The attributes of an extractable key, in contrast to the required ones. */
const EXTRACTABLE = [
  { type: pkcs11.CKA_EXTRACTABLE, value: true },
  { type: pkcs11.CKA_SENSITIVE, value: false },
] as const;

/**
 * Checks that an attribute cannot be changed. With TPMs, attributes are only a note in a file that anybody can edit,
 * and the key stays in the device. So an accepted change counts only if the key can be extracted afterwards.
 */
function changeRefused(
  probed: Probed,
  check: string,
  change: { readonly type: number; readonly value: boolean },
): ProbeFinding {
  const { cryptoki, slot, key } = probed;
  const set = ({ type, value }: typeof change): void =>
    cryptoki.withSession(slot, true, (session) =>
      cryptoki.call('C_SetAttributeValue', (m) =>
        m.C_SetAttributeValue(session, key, [{ type, value }]),
      ),
    );
  const finding = refused(probed, check, () => set(change));
  if (finding.passed) return finding;
  try {
    for (const attribute of EXTRACTABLE) set(attribute);
    const stays = [readingRefused(probed), wrappingRefused(probed)].every(
      ({ passed, isUntried }) => passed && isUntried !== true,
    );
    return stays ? { check, answer: 'allowed, to no effect', passed: true } : finding;
  } catch (error) {
    if (error instanceof CryptokiError) return finding;
    throw error;
  } finally {
    for (const { type, value } of EXTRACTABLE) responseOf(() => set({ type, value: !value }));
  }
}

/** Tries one forbidden use of the key. @throws CryptokiError if the device failed and did not refuse the attempt. */
function refused(probed: Probed, check: string, attempt: (session: Handle) => void): ProbeFinding {
  const { cryptoki, slot } = probed;
  try {
    cryptoki.withSession(slot, true, attempt);
    return { check, answer: 'allowed', passed: false };
  } catch (error) {
    if (!(error instanceof CryptokiError)) throw error;
    const { name, class: failure } = returnValue(error.code);
    if (failure !== 'policy') requireAlive(probed);
    return { check, answer: name, passed: true };
  }
}

/** Checks that the device still works, because a dead one refuses everything. */
function requireAlive({ cryptoki, slot, prove }: Probed): void {
  cryptoki.withSession(slot, false, prove);
}

/** Mechanisms for wrapping keys. The first is the usual way to extract a key from an insecure token. */
const WRAPPINGS = [
  pkcs11.CKM_AES_KEY_WRAP,
  pkcs11.CKM_AES_KEY_WRAP_PAD,
  pkcs11.CKM_AES_ECB,
] as const;

/** Responses that are about the key itself, or say that the token wraps no key at all. */
const NEVER_WRAPPED: readonly number[] = [
  CKR.KEY_UNEXTRACTABLE,
  CKR.KEY_NOT_WRAPPABLE,
  CKR.FUNCTION_NOT_SUPPORTED,
];

/** A full or failing token may well wrap the key later, so these do not excuse a trial. */
const TRANSIENT_FAILURES: readonly number[] = [
  CKR.HOST_MEMORY,
  CKR.DEVICE_ERROR,
  CKR.DEVICE_MEMORY,
];

/**
 * Tries to wrap the key. Other refusals than `NEVER_WRAPPED` prove something only if the same call wraps an extractable
 * key, because an unsupported mechanism or an unfit wrapping key refuses every key.
 */
function wrappingRefused(probed: Probed): ProbeFinding {
  const { cryptoki, slot, key } = probed;
  const check = 'wrap it under another key';
  return cryptoki.withSession(slot, true, (session): ProbeFinding => {
    const helpers = [pkcs11.CKA_WRAP, pkcs11.CKA_EXTRACTABLE].map((may) =>
      helperKey(cryptoki, session, may),
    );
    const [wrapper, control] = helpers.map((made) =>
      made instanceof CryptokiError ? undefined : made,
    );
    const failures = helpers.filter((made) => made instanceof CryptokiError);
    const buffer = Buffer.alloc(4096);
    const wrap = (mechanism: number, wrapped: Handle): number =>
      responseOf(() =>
        cryptoki.call('C_WrapKey', (m) =>
          m.C_WrapKey(session, { mechanism }, wrapper ?? key, wrapped, buffer),
        ),
      );
    try {
      let refusal: string | undefined;
      let name = '';
      for (const mechanism of WRAPPINGS) {
        const response = wrap(mechanism, key);
        if (response === CKR.OK) return { check, answer: 'allowed', passed: false };
        name = returnValue(response).name;
        failures.push(new CryptokiError('C_WrapKey', response));
        const wrapsOthers = control !== undefined && wrap(mechanism, control) === CKR.OK;
        if (wrapsOthers || NEVER_WRAPPED.includes(response)) refusal = name;
      }
      requireAlive(probed);
      if (refusal !== undefined) return { check, answer: refusal, passed: true };
      const transient = failures.find(({ code }) => TRANSIENT_FAILURES.includes(code));
      if (transient !== undefined) throw transient;
      if (attributesOfKey(cryptoki, session, key)['extractable'] === true)
        return { check, answer: 'allowed by its attributes', passed: false };
      return { check, answer: `could not be tried (${name})`, passed: true, isUntried: true };
    } finally {
      buffer.fill(0);
      // NetHSM has no session keys, and would store these permanently.
      for (const helper of [wrapper, control])
        if (helper !== undefined) responseOf(() => cryptoki.destroy(session, [helper]));
    }
  });
}

/** Creates a key for this session with one permitted use, or returns the refusal, as of smart cards and TPMs. */
function helperKey(cryptoki: Cryptoki, session: Handle, may: number): Handle | CryptokiError {
  const template: readonly Attribute[] = [
    { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY },
    { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_AES },
    { type: pkcs11.CKA_VALUE_LEN, value: 32 },
    { type: pkcs11.CKA_TOKEN, value: false },
    // Luna Cloud HSM requires these two in every template.
    { type: pkcs11.CKA_PRIVATE, value: true },
    { type: pkcs11.CKA_SENSITIVE, value: true },
    { type: pkcs11.CKA_ENCRYPT, value: true },
    { type: may, value: true },
  ];
  try {
    return cryptoki.call('C_GenerateKey', (m) =>
      m.C_GenerateKey(session, { mechanism: pkcs11.CKM_AES_KEY_GEN }, [...template]),
    );
  } catch (error) {
    if (error instanceof CryptokiError) return error;
    throw error;
  }
}

/**
 * Whether the token supports a list of permitted mechanisms. Some do not, such as AWS CloudHSM. That does not let the
 * key out, because anybody who can use it in another mode can also decrypt with it.
 */
function hasMechanismList({ cryptoki, slot, key }: Probed): boolean {
  return cryptoki.withSession(slot, false, (session) => {
    try {
      return cryptoki.attribute(session, key, pkcs11.CKA_ALLOWED_MECHANISMS).length > 0;
    } catch (error) {
      if (error instanceof CryptokiError) return false;
      throw error;
    }
  });
}

function wrongAadRefused(probed: Probed, kek: KekInfo): ProbeFinding {
  const { cryptoki, slot, key } = probed;
  const sealed = cryptoki.withSession(slot, false, (session) =>
    encryptWithNewIv(cryptoki, session, key, kek, Uint8Array.of(1), new Uint8Array(16)),
  );
  return refused(probed, 'decrypt with another AAD', (session) => {
    decryptGcm(cryptoki, session, key, sealed, Uint8Array.of(2));
  });
}
