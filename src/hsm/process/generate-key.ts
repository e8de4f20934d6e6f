import { randomBytes } from 'node:crypto';
import pkcs11 from 'pkcs11js';
import type { KeyPairType } from '../../formats/key-pairs/index.ts';
import { invariant } from '../../lib/index.ts';
import type { KeyPairUse } from '../token.ts';
import { type Attribute, type Cryptoki, CryptokiError, type Handle } from './cryptoki.ts';
import { CKR } from './return-values.ts';

// The binding lacks this constant (PKCS#11 v3.0, `pkcs11t.h`).
const CKM_EC_EDWARDS_KEY_PAIR_GEN = 0x1055;
export const CKM_EDDSA = 0x1057;

const AES_KEY_BYTES = 32;
const ID_BYTES = 20;
/** The size of new RSA keys. The second size is for tokens without 3072 bits, such as most TPMs. */
const RSA_MODULUS_BITS = 3072;
const RSA_MODULUS_BITS_LEAST = 2048;

const ulong = (value: number): Buffer => {
  const out = Buffer.alloc(8);
  out.writeBigUInt64LE(BigInt(value));
  return out;
};

/**
 * Groups of attributes in a template. The defaults of modules permit everything, so every attribute is set explicitly.
 * A module rejects the whole template because of one unknown attribute, so the last groups are left out until it is
 * accepted:
 * - `copying` (`CKA_COPYABLE`) and `mechanism` (`CKA_ALLOWED_MECHANISMS`) need later versions of PKCS#11.
 * - `fixed`: AWS CloudHSM accepts only private public keys, and older versions no unmodifiable attributes.
 * - `uses`: tpm2-pkcs11 does not know the attributes for forbidden uses.
 *
 * The conformance probe then finds out what the key really allows.
 */
const DEMANDS = ['needed', 'uses', 'fixed', 'mechanism', 'copying'] as const;
type Demand = (typeof DEMANDS)[number];
type Template = readonly (readonly [Demand, Attribute])[];

const SLOW_REFUSAL_MS = 500;

/** The return values for a rejected attribute. NSS returns a general error. */
const ATTRIBUTE_REFUSED: readonly number[] = [
  CKR.GENERAL_ERROR,
  CKR.ATTRIBUTE_READ_ONLY,
  CKR.ATTRIBUTE_TYPE_INVALID,
  CKR.ATTRIBUTE_VALUE_INVALID,
  CKR.TEMPLATE_INCOMPLETE,
  CKR.TEMPLATE_INCONSISTENT,
];

/** Generates an AES key for wrapping. @returns the new objects. The key that decrypts is the first. */
export function generateAes(
  cryptoki: Cryptoki,
  session: Handle,
  label: string,
): readonly [Handle, ...Handle[]] {
  const template: Template = [
    ...aesOf(label),
    ['needed', { type: pkcs11.CKA_VALUE_LEN, value: AES_KEY_BYTES }],
  ];
  const mechanism = { mechanism: pkcs11.CKM_AES_KEY_GEN };
  return withMostDemands((request) => [
    cryptoki.call('C_GenerateKey', (m) =>
      m.C_GenerateKey(session, mechanism, [...request(template)]),
    ),
  ]);
}

/** Creates a key that can be exported, but only under a public key that the security officer trusts. */
export function generateExportableAes(cryptoki: Cryptoki, session: Handle, label: string): Handle {
  const leaving = [pkcs11.CKA_EXTRACTABLE, pkcs11.CKA_MODIFIABLE, pkcs11.CKA_COPYABLE];
  const template: Template = [
    ...aesOf(label).filter(([, { type }]) => !leaving.includes(type)),
    ['needed', { type: pkcs11.CKA_VALUE_LEN, value: AES_KEY_BYTES }],
    ['needed', { type: pkcs11.CKA_EXTRACTABLE, value: true }],
    ['needed', { type: pkcs11.CKA_WRAP_WITH_TRUSTED, value: true }],
  ];
  const mechanism = { mechanism: pkcs11.CKM_AES_KEY_GEN };
  return withMostDemands((request) =>
    cryptoki.call('C_GenerateKey', (m) =>
      m.C_GenerateKey(session, mechanism, [...request(template)]),
    ),
  );
}

/** Imports a key with the attributes of one that was created here. */
export function receivedAes(
  label: string,
  unwrap: (template: readonly Attribute[]) => Handle,
): Handle {
  return withMostDemands((request) => unwrap(request(aesOf(label))));
}

/** Generates an RSA key pair for wrapping. @returns the new objects. The key that decrypts is the first. */
export function generateRsa(
  cryptoki: Cryptoki,
  slot: Handle,
  session: Handle,
  label: string,
  bits = modulusBits(cryptoki, slot),
): readonly [Handle, ...Handle[]] {
  const publicTemplate: Template = [
    ['needed', { type: pkcs11.CKA_TOKEN, value: true }],
    ['needed', { type: pkcs11.CKA_ENCRYPT, value: true }],
    ['needed', { type: pkcs11.CKA_MODULUS_BITS, value: bits }],
    ['needed', { type: pkcs11.CKA_PUBLIC_EXPONENT, value: Buffer.from([1, 0, 1]) }],
    ['needed', { type: pkcs11.CKA_LABEL, value: label }],
    ['uses', { type: pkcs11.CKA_WRAP, value: false }],
    ['uses', { type: pkcs11.CKA_VERIFY, value: false }],
    ['fixed', { type: pkcs11.CKA_PRIVATE, value: false }],
    ['fixed', { type: pkcs11.CKA_MODIFIABLE, value: false }],
  ];
  const privateTemplate = decryptingOnly(label, pkcs11.CKM_RSA_PKCS_OAEP);
  const mechanism = { mechanism: pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN };
  return withMostDemands((request) => {
    const { privateKey, publicKey } = cryptoki.call('C_GenerateKeyPair', (m) =>
      m.C_GenerateKeyPair(
        session,
        mechanism,
        [...request(publicTemplate)],
        [...request(privateTemplate)],
      ),
    );
    return [privateKey, publicKey];
  });
}

/** Generates a key pair for an engine. @returns the private key first. Both keys have the same new id. */
export function generateKeyPair(
  cryptoki: Cryptoki,
  session: Handle,
  label: string,
  type: KeyPairType,
  use: KeyPairUse,
  id: Buffer = randomBytes(ID_BYTES),
): readonly [Handle, Handle] {
  const kind = pairKinds[type];
  invariant(kind !== undefined, 'a type of key that HSMs generate', { type });
  try {
    return generatePair(cryptoki, session, label, kind, use, id);
  } catch (error) {
    const isRefused = error instanceof CryptokiError && CURVE_REFUSED.includes(error.code);
    if (type !== 'ed25519' || !isRefused) throw error;
    return generatePair(
      cryptoki,
      session,
      label,
      { ...kind, parameters: ED25519_BY_NAME },
      use,
      id,
    );
  }
}

const CURVE_REFUSED: readonly number[] = [
  CKR.CURVE_NOT_SUPPORTED,
  CKR.DOMAIN_PARAMS_INVALID,
  CKR.ATTRIBUTE_VALUE_INVALID,
];

/** PKCS#11 v3.0 also allows the curve's name, as a DER PrintableString. YubiHSM 2 accepts only that. */
const ED25519_BY_NAME = [
  { type: pkcs11.CKA_EC_PARAMS, value: Buffer.from('\x13\x0cedwards25519') },
];

function generatePair(
  cryptoki: Cryptoki,
  session: Handle,
  label: string,
  { mechanism, parameters, signs }: PairKind,
  use: KeyPairUse,
  idBytes: Buffer,
): readonly [Handle, Handle] {
  const id = { type: pkcs11.CKA_ID, value: idBytes };
  const allowed = use === 'sign' ? signs : [pkcs11.CKM_RSA_PKCS_OAEP];
  const publicTemplate: Template = [
    ['needed', { type: pkcs11.CKA_TOKEN, value: true }],
    ...parameters.map((parameter) => ['needed', parameter] as const),
    ['needed', { type: pkcs11.CKA_LABEL, value: label }],
    ['needed', id],
    ['uses', { type: pkcs11.CKA_VERIFY, value: use === 'sign' }],
    ['uses', { type: pkcs11.CKA_ENCRYPT, value: use === 'decrypt' }],
    ['uses', { type: pkcs11.CKA_WRAP, value: false }],
    ['fixed', { type: pkcs11.CKA_PRIVATE, value: false }],
    ['fixed', { type: pkcs11.CKA_MODIFIABLE, value: false }],
  ];
  const privateTemplate: Template = [
    ...nonExtractable(label),
    ['needed', id],
    ['needed', { type: use === 'sign' ? pkcs11.CKA_SIGN : pkcs11.CKA_DECRYPT, value: true }],
    ['uses', { type: use === 'sign' ? pkcs11.CKA_DECRYPT : pkcs11.CKA_SIGN, value: false }],
    [
      'mechanism',
      { type: pkcs11.CKA_ALLOWED_MECHANISMS, value: Buffer.concat(allowed.map(ulong)) },
    ],
  ];
  return withMostDemands((request) => {
    const { privateKey, publicKey } = cryptoki.call('C_GenerateKeyPair', (m) =>
      m.C_GenerateKeyPair(
        session,
        { mechanism },
        [...request(publicTemplate)],
        [...request(privateTemplate)],
      ),
    );
    return [privateKey, publicKey];
  });
}

interface PairKind {
  readonly mechanism: number;
  readonly parameters: readonly Attribute[];
  /** The mechanisms with which this kind of key pair signs. */
  readonly signs: readonly number[];
}

const rsaOf = (bits: number): PairKind => ({
  mechanism: pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN,
  parameters: [
    { type: pkcs11.CKA_MODULUS_BITS, value: bits },
    { type: pkcs11.CKA_PUBLIC_EXPONENT, value: Buffer.from([1, 0, 1]) },
  ],
  signs: [pkcs11.CKM_RSA_PKCS, pkcs11.CKM_RSA_PKCS_PSS],
});

/** Describes an ECDSA key pair. @param curve the curve's object identifier as DER. */
const ecdsaOn = (curve: string): PairKind => ({
  mechanism: pkcs11.CKM_EC_KEY_PAIR_GEN,
  parameters: [{ type: pkcs11.CKA_EC_PARAMS, value: Buffer.from(curve, 'hex') }],
  signs: [pkcs11.CKM_ECDSA],
});

const pairKinds: Readonly<Partial<Record<KeyPairType, PairKind>>> = {
  'rsa-2048': rsaOf(2048),
  'rsa-3072': rsaOf(3072),
  'rsa-4096': rsaOf(4096),
  'ecdsa-p256': ecdsaOn('06082a8648ce3d030107'),
  'ecdsa-p384': ecdsaOn('06052b81040022'),
  'ecdsa-p521': ecdsaOn('06052b81040023'),
  ed25519: {
    mechanism: CKM_EC_EDWARDS_KEY_PAIR_GEN,
    parameters: [{ type: pkcs11.CKA_EC_PARAMS, value: Buffer.from('06032b6570', 'hex') }],
    signs: [CKM_EDDSA],
  },
};

function aesOf(label: string): Template {
  return [
    ...decryptingOnly(label, pkcs11.CKM_AES_GCM),
    ['needed', { type: pkcs11.CKA_CLASS, value: pkcs11.CKO_SECRET_KEY }],
    ['needed', { type: pkcs11.CKA_KEY_TYPE, value: pkcs11.CKK_AES }],
    ['needed', { type: pkcs11.CKA_ENCRYPT, value: true }],
    ['uses', { type: pkcs11.CKA_WRAP, value: false }],
    ['uses', { type: pkcs11.CKA_VERIFY, value: false }],
  ];
}

function decryptingOnly(label: string, mechanism: number): Template {
  return [
    ...nonExtractable(label),
    ['needed', { type: pkcs11.CKA_DECRYPT, value: true }],
    ['uses', { type: pkcs11.CKA_SIGN, value: false }],
    ['mechanism', { type: pkcs11.CKA_ALLOWED_MECHANISMS, value: ulong(mechanism) }],
  ];
}

/** Attributes of every key that never leaves its token. */
function nonExtractable(label: string): Template {
  return [
    ['needed', { type: pkcs11.CKA_TOKEN, value: true }],
    ['needed', { type: pkcs11.CKA_PRIVATE, value: true }],
    ['needed', { type: pkcs11.CKA_SENSITIVE, value: true }],
    ['needed', { type: pkcs11.CKA_EXTRACTABLE, value: false }],
    ['needed', { type: pkcs11.CKA_LABEL, value: label }],
    // A key with both UNWRAP and DECRYPT could be used to extract any other key.
    ['uses', { type: pkcs11.CKA_UNWRAP, value: false }],
    ['uses', { type: pkcs11.CKA_DERIVE, value: false }],
    ['fixed', { type: pkcs11.CKA_MODIFIABLE, value: false }],
    ['copying', { type: pkcs11.CKA_COPYABLE, value: false }],
  ];
}

function withMostDemands<T>(
  generate: (request: (template: Template) => readonly Attribute[]) => T,
): T {
  const demands: Demand[] = [...DEMANDS];
  for (;;) {
    const began = performance.now();
    try {
      return generate((template) =>
        template.filter(([demand]) => demands.includes(demand)).map(([, attribute]) => attribute),
      );
    } catch (error) {
      const isRefused = error instanceof CryptokiError && ATTRIBUTE_REFUSED.includes(error.code);
      if (!isRefused || demands.length === 1) throw error;
      // A TPM takes many seconds to create the key before it checks the template, so the next try is the last.
      if (performance.now() - began > SLOW_REFUSAL_MS) demands.length = 1;
      else demands.pop();
    }
  }
}

function modulusBits(cryptoki: Cryptoki, slot: Handle): number {
  const { maxKeySize } = cryptoki.call('C_GetMechanismInfo', (m) =>
    m.C_GetMechanismInfo(slot, pkcs11.CKM_RSA_PKCS_KEY_PAIR_GEN),
  );
  // Some modules return bytes or no limit, so only a plausible value is used.
  const isLower = maxKeySize >= RSA_MODULUS_BITS_LEAST && maxKeySize < RSA_MODULUS_BITS;
  return isLower ? RSA_MODULUS_BITS_LEAST : RSA_MODULUS_BITS;
}
