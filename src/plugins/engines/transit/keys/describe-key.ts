import { createPublicKey } from 'node:crypto';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { isMlDsa, mlDsaPublic, requireAlgorithmOf } from '../../../../formats/key-pairs/index.ts';
import { type MessageOf, message, type ReadContext, revision } from '../../../../vault/index.ts';
import { warningsField } from '../../common-fields.ts';
import { ed25519Public } from './ed25519.ts';
import { type KeyRecord, readVersion, type VersionRecord } from './key-record.ts';
import { isFor, type KeyType, pairTypeOf } from './key-type.ts';
import { OpenVersion } from './open-key.ts';

const version = message('TransitKeyVersion', {
  version: { type: 'uint32', about: 'Its number' },
  createdAtMs: { type: 'uint64', about: 'When it was created or imported' },
  publicKey: {
    type: 'string',
    about:
      'For key pairs: the public key in PEM, or the bytes of an Ed25519 or ML-DSA key in base64',
  },
  certificateChain: { type: 'string', about: 'Its certificate chain, in PEM' },
});
const event = (about: string) => ({ type: { message: moment }, optional: true, about }) as const;
const moment = message('TransitKeyMoment', {
  happenedAtMs: { type: 'uint64', httpName: 'time', about: 'When it happened' },
  version: { type: 'uint32', about: 'The latest version at that time' },
});
/** Marks response fields that are only returned for keys that support them. */
const ofSome = { optional: true } as const;

/** The fields of a key in a response. They are never secret. */
export const keyResponse = message('TransitKey', {
  revision,
  name: { type: 'string', about: 'Name of the key' },
  type: { type: 'string', about: 'Such as "aes256-gcm96" or "ecdsa-p256"' },
  latestVersion: { type: 'uint32', about: 'The version that encrypts and signs' },
  minAvailableVersion: {
    type: 'uint32',
    about: 'The oldest stored version; older ones were deleted permanently; 0: none were',
  },
  minDecryptionVersion: { type: 'uint32', about: 'The oldest version that can decrypt and verify' },
  minEncryptionVersion: { type: 'uint32', about: 'Oldest version that encrypts and signs; 0: any' },
  derived: { type: 'bool', about: 'Whether each context has its own derived key' },
  convergentEncryption: {
    type: 'bool',
    ...ofSome,
    about: 'Whether equal messages with the same context give the same ciphertext',
  },
  kdf: { type: 'string', ...ofSome, about: 'The key derivation function' },
  deletionAllowed: { type: 'bool', about: 'Whether it can be deleted' },
  exportable: { type: 'bool', about: 'Whether it can be exported' },
  allowPlaintextBackup: { type: 'bool', about: 'Whether it can be backed up' },
  autoRotatePeriodMs: { type: 'uint64', about: 'How often it is rotated automatically; 0: never' },
  importedKey: { type: 'bool', about: 'Whether it was imported' },
  importedKeyAllowRotation: {
    type: 'bool',
    ...ofSome,
    about: 'For imported keys: whether the vault may create new versions',
  },
  softDeleted: { type: 'bool', about: "It is deleted, and can't be used until it is restored" },
  keySize: { type: 'uint32', ...ofSome, about: 'Bytes of an HMAC key' },
  supportsEncryption: { type: 'bool', about: 'Whether it can encrypt' },
  supportsDecryption: { type: 'bool', about: 'Whether it can decrypt' },
  supportsSigning: { type: 'bool', about: 'Whether it can sign' },
  supportsDerivation: { type: 'bool', about: 'Whether keys of its type can be derived' },
  backupInfo: event('When it was last backed up'),
  restoreInfo: event('When it was restored from a backup'),
  versions: {
    type: { list: { message: version } },
    httpName: 'keys',
    toHttp: (
      _,
      { type, versions = [] }: { readonly type?: KeyType; readonly versions?: Versions },
    ) => (type === undefined ? undefined : versionsByNumber(type, versions)),
    about: 'All versions that can decrypt and verify; after a change, the latest 32',
  },
  warnings: warningsField,
});

type KeyDescription = Partial<MessageOf<typeof keyResponse>>;
type Versions = readonly MessageOf<typeof version>[];

/** How many versions of a key are read before other work gets a turn on the event loop. */
const AT_ONCE = 256;

/** Describes a key for a response. For a derived Ed25519 key, it has the public key of the context `by`. */
export async function describeKey(
  c: Pick<ReadContext, 'storage' | 'mount'>,
  name: string,
  key: KeyRecord,
  by: Uint8Array = new Uint8Array(),
): Promise<KeyDescription> {
  return await describeFrom(key.minDecryption, c, name, key, by);
}

const CHANGED_VERSIONS_MAX = 32;

/** Describes a changed key with only its latest versions, because all may be more than a transaction can read. */
export async function describeChangedKey(
  c: Pick<ReadContext, 'storage' | 'mount'>,
  name: string,
  key: KeyRecord,
): Promise<KeyDescription> {
  const first = Math.max(key.minDecryption, key.latest - CHANGED_VERSIONS_MAX + 1);
  return await describeFrom(first, c, name, key, new Uint8Array());
}

async function describeFrom(
  first: number,
  c: Pick<ReadContext, 'storage' | 'mount'>,
  name: string,
  key: KeyRecord,
  by: Uint8Array,
): Promise<KeyDescription> {
  const versions: Versions[number][] = [];
  for (let number = first; number <= key.latest; number++) {
    if (versions.length % AT_ONCE === AT_ONCE - 1) await nextTurn();
    const record = readVersion(c, name, number);
    if (record === undefined) continue;
    const publicKey = publicKeyText(key, record, by);
    const { atMs: createdAtMs, certificates: certificateChain = '' } = record;
    versions.push({ version: number, createdAtMs, publicKey, certificateChain });
  }
  return { ...describeSettings(name, key), versions };
}

export function describeSettings(name: string, key: KeyRecord): KeyDescription {
  const { type, isDerived = false, isImported = false } = key;
  return {
    name,
    type: key.isManaged === true ? 'managed_key' : type,
    latestVersion: key.latest,
    minAvailableVersion: key.minAvailable ?? 0,
    minDecryptionVersion: key.minDecryption,
    minEncryptionVersion: key.minEncryption ?? 0,
    derived: isDerived,
    ...(isDerived ? { convergentEncryption: key.isConvergent ?? false, kdf: 'hkdf_sha256' } : {}),
    deletionAllowed: key.mayDelete ?? false,
    exportable: key.isExportable ?? false,
    allowPlaintextBackup: key.mayBackUp ?? false,
    autoRotatePeriodMs: key.rotateMs ?? 0,
    importedKey: isImported,
    ...(isImported ? { importedKeyAllowRotation: key.mayRotate ?? false } : {}),
    softDeleted: key.isDeleted ?? false,
    ...(key.keyBytes === undefined ? {} : { keySize: key.keyBytes }),
    supportsEncryption: isFor('encrypt', key),
    supportsDecryption: isFor('encrypt', key),
    supportsSigning: isFor('sign', key),
    supportsDerivation: isFor('derive', key),
    backupInfo: momentOf(key.backedUp),
    restoreInfo: momentOf(key.restored),
  };
}

function momentOf(moment: readonly [atMs: number, version: number] | undefined) {
  return moment && { happenedAtMs: moment[0], version: moment[1] };
}

function publicKeyText(key: KeyRecord, record: VersionRecord, by: Uint8Array): string {
  if (pairTypeOf(key.type) === undefined) return '';
  if (isMlDsa(key.type))
    return mlDsaPublic(Buffer.from(record.publicKey ?? '', 'base64')).toString('base64');
  if (key.type !== 'ed25519') return publicPem(record);
  if (key.isDerived !== true)
    return ed25519Public(Buffer.from(record.publicKey ?? '', 'base64')).toString('base64');
  if (by.length === 0) return '';
  return ed25519Public(new OpenVersion(key, record).derivedPair(by).publicKey).toString('base64');
}

export function publicPem({ publicKey = '' }: VersionRecord): string {
  const spki = Buffer.from(publicKey, 'base64');
  requireAlgorithmOf(spki);
  const key = createPublicKey({ key: spki, format: 'der', type: 'spki' });
  return key.export({ type: 'spki', format: 'pem' }).toString();
}

/** Formats a key's versions as Vault does, which for symmetric keys shows only the creation time of each. */
function versionsByNumber(type: KeyType, versions: Versions) {
  const isPair = type === 'ed25519' || versions.some(({ publicKey }) => publicKey !== '');
  const described = versions.map(
    ({ version: number, createdAtMs, publicKey, certificateChain }) => [
      number,
      isPair
        ? {
            name: nameOfPair(type),
            public_key: publicKey,
            certificate_chain: certificateChain,
            creation_time: new Date(createdAtMs).toISOString(),
          }
        : Math.floor(createdAtMs / 1000),
    ],
  );
  return Object.fromEntries(described);
}

function nameOfPair(type: KeyType): string {
  return type.startsWith('ecdsa-') ? type.slice('ecdsa-'.length).replace('p', 'P-') : type;
}
