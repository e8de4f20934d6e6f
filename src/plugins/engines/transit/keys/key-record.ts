import { hex } from '../../../../lib/index.ts';
import type { Effect, MountRef, StorageTransaction, StorageView } from '../../../../vault/index.ts';
import {
  DAMAGED,
  decodeRecord,
  encodeRecord,
  unlessProvedDamaged,
} from '../../../../vault/index.ts';
import type { KeyType, KeyUse } from './key-type.ts';

/** The numbers of the transit engine's kinds of records. They are stored on disk, so never change them. */
export const KEY = 1;
/** The versions of keys, by key and version number. */
export const VERSION = 2;
/** Settings of the mount and its wrapping key, by name. */
export const SETTING = 3;

/**
 * The stored data of a key, except for its versions. Names are short and false or 0 is omitted, because only small
 * records are cached, and each request reads this one.
 */
export interface KeyRecord {
  readonly type: KeyType;
  readonly latest: number;
  /** When the latest version was created. */
  readonly latestAtMs: number;
  /** The oldest version that can decrypt and verify; at least 1. */
  readonly minDecryption: number;
  /** The oldest version that can encrypt and sign; 0: only the latest, unless a request names another. */
  readonly minEncryption?: number;
  /** The oldest version that is still stored. All older ones were deleted. */
  readonly minAvailable?: number | undefined;
  /** Whether `isRetired` of its versions counts. It does until somebody sets the minimum for decrypting. */
  readonly hasRetired?: true | undefined;
  readonly isDerived?: boolean;
  readonly isConvergent?: boolean;
  readonly isExportable?: boolean;
  readonly mayBackUp?: boolean;
  readonly mayDelete?: boolean;
  readonly isDeleted?: boolean;
  readonly isImported?: boolean;
  /** Whether the key's private keys are in HSMs. */
  readonly isManaged?: boolean;
  /**
   * The operations that the HSMs support for all versions of a managed key. Other keys support everything that their
   * type does.
   */
  readonly uses?: readonly KeyUse[];
  /** Whether the vault may create new versions of an imported key. */
  readonly mayRotate?: boolean;
  /** Whether an RSA key may encrypt and decrypt with PKCS #1 v1.5, as it could in the vault that it comes from. */
  readonly mayUsePkcs1?: boolean;
  readonly rotateMs?: number;
  /** Length of an HMAC key. */
  readonly keyBytes?: number;
  /** Time of the last backup and of the last restore, with the latest version at that time. */
  readonly backedUp?: readonly [atMs: number, version: number];
  readonly restored?: readonly [atMs: number, version: number];
}

/** The key material of one version. All bytes are in base64. */
export interface VersionRecord {
  readonly atMs: number;
  /** A raw symmetric key, or a private key in PKCS#8; absent if only the public key was imported. */
  readonly key?: string;
  /** The public key of a key pair, in DER. */
  readonly publicKey?: string;
  /** The separate key for HMACs, which every version has. Keys of the type "hmac" use `key` instead. */
  readonly hmacKey?: string;
  /** Id of the managed key, if the private key is in an HSM. */
  readonly managedKey?: string;
  /** The certificate of a key pair and its chain, in PEM. */
  readonly certificates?: string;
  /** Whether Vault or OpenBao has had this version of a convergent key. See `convergentNonce`. */
  readonly isOfVault?: true;
  /** Number of samples of its encryptions, see `EncryptionSampling`. */
  readonly samples?: number;
  /** Other versions that had this number in another state. They only decrypt and verify. Since data format 6. */
  readonly twins?: readonly Twin[];
  /** It was below the key's minimum in the state that it was carried from. Since data format 6. */
  readonly isRetired?: boolean;
}

export interface Twin extends Omit<VersionRecord, 'twins'> {
  readonly form: KeyForm;
}

/** The settings that say how a version's material is used. */
export type KeyForm = Pick<KeyRecord, 'type' | 'isDerived' | 'isConvergent'>;

export interface InMount<Storage = StorageView> {
  readonly storage: Storage;
  readonly mount: MountRef;
}

export function readVersion(
  { storage, mount }: InMount<Pick<StorageView, 'get'>>,
  name: string,
  version: number,
): VersionRecord | undefined {
  const bytes = storage.get(mount.area(VERSION), [name, String(version)]);
  if (bytes === undefined) return undefined;
  const record = decodeRecord<VersionRecord>(bytes);
  bytes.fill(0);
  return record;
}

export function writeVersion(
  { storage, mount }: InMount<StorageTransaction>,
  name: string,
  version: number,
  record: VersionRecord,
): void {
  storage.put(mount.area(VERSION), [name, String(version)], encodeRecord(record));
}

/**
 * Writes the record of a key, and schedules its automatic rotation. Every change of a key passes here, so dual control
 * refuses one that lets it leave, whichever operation makes it.
 */
export function writeKey(
  { storage, mount }: InMount<StorageTransaction>,
  name: string,
  record: KeyRecord,
): void {
  const before = unlessProvedDamaged(() => storage.read(mount.area(KEY), [name], decodeKey));
  if (before !== undefined && before !== DAMAGED && opensExit(before, record))
    storage.declare(exportEffect(mount, name, before));
  const { rotateMs = 0, latestAtMs } = record;
  const isDue = rotateMs > 0 && record.isDeleted !== true && isRotatable(record);
  const options = isDue ? { expiresAtMs: latestAtMs + rotateMs } : {};
  storage.put(mount.area(KEY), [name], encodeRecord(record), options);
}

const decodeKey = decodeRecord<KeyRecord>;

/** Whether material can leave under the second settings in a way that the first forbid. */
export function opensExit(before: KeyRecord, after: KeyRecord): boolean {
  return (['isExportable', 'mayBackUp'] as const).some((flag) => after[flag] && !before[flag]);
}

/** Names the key's versions too, so that a permit does not cover another key that has taken its name. */
export function exportEffect(mount: MountRef, name: string, key: KeyRecord): Effect {
  return `key-export:${hex(mount.uuid)}/${name}/${key.minAvailable ?? 1}-${key.latest}/${key.latestAtMs}`;
}

/** Whether the vault can create new versions of a key. */
export function isRotatable({
  isImported = false,
  isManaged = false,
  mayRotate = false,
}: KeyRecord): boolean {
  return !isManaged && (!isImported || mayRotate);
}
