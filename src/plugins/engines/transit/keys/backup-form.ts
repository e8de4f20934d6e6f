import * as z from 'zod';
import type { KeyRecord, VersionRecord } from './key-record.ts';
import type { KeyType } from './key-type.ts';

// Backups have the format of Vault and OpenBao, so that a key can move between them and this vault with everything
// that it has encrypted. It is JSON with numbers of any length, encoded in base64.

/** A transit key with all its versions, beginning with `minAvailable`, or 1. */
export interface WholeKey {
  readonly key: KeyRecord;
  readonly versions: readonly VersionRecord[];
}

/** The key types, at the indexes that are their numbers in OpenBao's backups. */
const numbered: readonly KeyType[] = [
  'aes256-gcm96',
  'ecdsa-p256',
  'ed25519',
  'rsa-2048',
  'rsa-4096',
  'chacha20-poly1305',
  'ecdsa-p384',
  'ecdsa-p521',
  'aes128-gcm96',
  'rsa-3072',
  'hmac',
  'xchacha20-poly1305',
];

/**
 * The key types by their numbers. Those of ML-DSA are our own, so other vaults refuse such a backup and can't misread it.
 * Its versions have `key` and `public_key` in DER.
 */
export const typeNumbers: ReadonlyMap<number, KeyType> = new Map([
  ...numbered.entries(),
  [1044, 'mldsa-44'],
  [1065, 'mldsa-65'],
  [1087, 'mldsa-87'],
]);

/** The most certificates that one version of a key can have in a backup. */
export const CERTIFICATES_MAX = 16;
export const HKDF = 1;
export const NANOSECONDS = 1_000_000;
export const CONVERGENT = 3;

/** Gives a backup's field a default value, because Vault omits missing fields, or writes null. */
function withDefault<Value, Default>(field: z.ZodType<Value>, otherwise: Default) {
  return field.nullish().transform((value) => value ?? otherwise);
}

const text = withDefault(z.string(), '');
const flag = withDefault(z.boolean(), false);
const whole = withDefault(z.int(), 0);
/** The largest version number that a ciphertext can contain. */
const versionNumber = withDefault(z.int().min(0).max(999_999_999), 0);
/** A duration in nanoseconds. It arrives as a string if JavaScript can't represent the number exactly. */
const nanoseconds = withDefault(z.union([z.number(), z.string()]), 0)
  .transform(Number)
  .pipe(
    z
      .number()
      .min(0)
      .max(2 ** 63),
  );
/** A big integer of a key. It has at most 4,096 bits, because calculations with longer numbers would block the node. */
const longNumber = withDefault(
  z.union([z.int().min(0), z.string().regex(/^\d{1,1234}$/)]),
  0,
).transform(BigInt);
const rsaNumbers = withDefault(
  z.object({
    N: longNumber,
    E: longNumber,
    D: longNumber,
    Primes: withDefault(z.array(longNumber).max(2), []),
  }),
  undefined,
);

const storedVersion = z.object({
  key: text,
  hmac_key: text,
  time: text,
  ec_x: longNumber,
  ec_y: longNumber,
  ec_d: longNumber,
  rsa_key: rsaNumbers,
  rsa_public_key: rsaNumbers,
  public_key: text,
  convergent_version: whole,
  /** Our own field for `isOfVault`. */
  of_vault: flag,
  /** The certificates of a key's version, each as DER in base64. */
  certificate_chain: withDefault(z.array(z.base64()).max(CERTIFICATES_MAX), []),
});
export type StoredVersion = z.output<typeof storedVersion>;

const NO_VERSIONS: Readonly<Record<string, StoredVersion>> = {};

/** The supported fields of a backup. Others are ignored. */
export const backupForm = z.object({
  policy: z.object({
    name: text,
    type: z.int(),
    keys: withDefault(z.record(z.string(), storedVersion), NO_VERSIONS),
    derived: flag,
    kdf: whole,
    convergent_encryption: flag,
    convergent_version: whole,
    exportable: flag,
    allow_plaintext_backup: flag,
    deletion_allowed: flag,
    min_decryption_version: versionNumber,
    min_encryption_version: versionNumber,
    min_available_version: versionNumber,
    latest_version: versionNumber,
    auto_rotate_period: nanoseconds,
    Imported: flag,
    AllowImportedKeyRotation: flag,
    /** Our own field, so that a restore doesn't enable PKCS #1 v1.5 for an RSA key. Other vaults ignore it. */
    oaep_only: flag,
    /** Vault and OpenBao always write this field, and we never do. */
    storage_prefix: z.string().optional(),
    backup_info: withDefault(z.object({ time: z.string(), version: versionNumber }), undefined),
  }),
  archived_keys: withDefault(z.object({ keys: withDefault(z.array(storedVersion), []) }), {
    keys: [],
  }),
});
export type Backup = z.output<typeof backupForm>;
