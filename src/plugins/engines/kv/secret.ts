import { invalidRequest, StrongroomError, utf8Bytes } from '../../../lib/index.ts';
import {
  decodeRecord,
  encodeRecord,
  type MountRef,
  pathSegments,
  type StorageTransaction,
  type StorageView,
  SWITCHED_OFF_MS,
} from '../../../vault/index.ts';
import { ENVIRONMENT_FIELDS, isMarksKey } from './field-marks.ts';
import {
  decodeSecret,
  encodeSecret,
  type SecretRecord,
  type StoredVersion,
  type VersionRecord,
} from './secret-record.ts';
import { decodeContent, type VersionContent } from './version-content.ts';

/** The numbers of the KV engine's kinds of records. They are stored on disk, so never change them. */
export const kinds = {
  config: 1,
  metadata: 2,
  data: 3,
  loose: 4,
  /** Settings and state of a secret's rotation, at its path. */
  rotation: 5,
  rotationState: 6,
  /** The rotations that follow a secret's rotation, at the secret's path. */
  rotationFollowers: 7,
  /** The secrets that may link to a secret, at its path. */
  linkPermissions: 12,
  linkRefresh: 13,
} as const;

const MAX_VERSIONS_DEFAULT = 10;
/** The name of the mount option for the number of versions to retain. */
export const MAX_VERSIONS = 'max_versions';
/** The most versions that a secret can retain. All are in one record, which is written again with each new version. */
export const MAX_VERSIONS_MAX = 1000;
/** The longest `delete_version_after`: 100 years. Some clients can't display later dates. */
export const DELETE_AFTER_MS_MAX = 100 * 365 * 86_400_000;
/** The longest time for which a program may use a copy of a secret without the vault: one year. */
export const OFFLINE_TTL_MS_MAX = 366 * 86_400_000;
/** Maximum nesting depth of a secret's JSON. */
const DEPTH_MAX = 100;
const [QUOTE, BACKSLASH, OPEN_BRACE, CLOSE_BRACE, OPEN_BRACKET, CLOSE_BRACKET] =
  utf8Bytes('"\\{}[]');
/** This decoder retains a byte order mark, so that JSON with one is rejected, as other parsers would do. */
const strictUtf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
const CUSTOM_ENTRIES_MAX = 64;
const CUSTOM_KEY_BYTES_MAX = 128;
const CUSTOM_VALUE_BYTES_MAX = 512;

export interface MountConfig {
  readonly maxVersions: number;
  readonly casRequired: boolean;
  readonly deleteVersionAfterMs: number;
  /**
   * How long programs may use a copy after the last response of the vault, from memory or disk. Undefined: a day, and
   * only from memory.
   */
  readonly offlineTtlMs?: number | undefined;
}

export const firstConfig: MountConfig = {
  maxVersions: 0,
  casRequired: false,
  deleteVersionAfterMs: 0,
};

/** A secret of a mount, in a storage view or transaction. */
export class Secret<Storage extends StorageView> {
  readonly #storage: Storage;
  readonly #mount: MountRef;
  readonly #segments: readonly string[];

  constructor(storage: Storage, mount: MountRef, path: string) {
    this.#storage = storage;
    this.#mount = mount;
    this.#segments = pathSegments(path, 'path');
  }

  record(): SecretRecord | undefined {
    return this.#storage.read(this.#mount.area(kinds.metadata), this.#segments, decodeSecret);
  }

  /** Whether the secret exists. This doesn't decrypt its record. */
  isThere(): boolean {
    return this.#storage.has(this.#mount.area(kinds.metadata), this.#segments);
  }

  /** @throws StrongroomError `kv.not-found` */
  requireRecord(): SecretRecord {
    const record = this.record();
    if (record === undefined) throw secretNotFound();
    return record;
  }

  /** A version's own fields, without the linked ones. */
  data(version: Pick<StoredVersion, 'place'>): Uint8Array | undefined {
    return this.content(version)?.data;
  }

  content(version: Pick<StoredVersion, 'place'>): VersionContent | undefined {
    const record = this.encoded(version);
    return record && decodeContent(record);
  }

  /** A version's record as it is stored. */
  encoded(version: Pick<StoredVersion, 'place'>): Uint8Array | undefined {
    return this.#storage.get(this.#mount.area(kinds.data), this.dataPath(version));
  }

  /** The content of a version, by default of the current one; undefined if it is deleted or doesn't exist. */
  readable(
    record: SecretRecord | undefined,
    nowMs: number,
    wanted = record?.currentVersion ?? 0,
  ): VersionContent | undefined {
    const version = record && versionOf(record, wanted);
    return version === undefined || isDeleted(version, nowMs) ? undefined : this.content(version);
  }

  /** Like `readable` for the current version, but only if it has links. Otherwise nothing is read. */
  linked(record: SecretRecord | undefined, nowMs: number): VersionContent | undefined {
    const hasLinks = record?.versions.at(-1)?.writtenAs !== undefined;
    return hasLinks ? this.readable(record, nowMs) : undefined;
  }

  /** Preloads the secret's record, see `StorageView.preload`. */
  async preloadRecord(): Promise<void> {
    await this.#storage.preload(this.#mount.area(kinds.metadata), this.#segments);
  }

  /** Like `preloadRecord`, also for the data of a version. @param version 0 for the current one. */
  async preloadVersion(version: number): Promise<void> {
    await this.preloadRecord();
    const record = this.record();
    const wanted = record && versionOf(record, version || record.currentVersion);
    if (wanted !== undefined)
      await this.#storage.preload(this.#mount.area(kinds.data), this.dataPath(wanted));
  }

  dataPath({ place }: Pick<StoredVersion, 'place'>): readonly string[] {
    return [...this.#segments, `v${place}`];
  }

  get metadataPath(): readonly string[] {
    return this.#segments;
  }
}

/** The settings of a mount. Its options are the defaults. */
export function readConfig(storage: StorageView, mount: MountRef): MountConfig {
  const config = storedConfig(storage, mount);
  const option = mount.options[MAX_VERSIONS];
  return option === undefined || config.maxVersions > 0
    ? config
    : { ...config, maxVersions: Number(option) };
}

export function storedConfig(storage: StorageView, mount: MountRef): MountConfig {
  return (
    storage.read(mount.area(kinds.config), ['config'], decodeRecord<MountConfig>) ?? firstConfig
  );
}

/** The settings for a secret's next version, which combine its own and those of the mount. */
export function settingsInForce(own: MountConfig, config: MountConfig): MountConfig {
  return {
    // As in Vault, a secret can only raise the number of versions of its mount.
    maxVersions: Math.max(own.maxVersions, config.maxVersions) || MAX_VERSIONS_DEFAULT,
    casRequired: own.casRequired || config.casRequired,
    deleteVersionAfterMs:
      config.deleteVersionAfterMs === SWITCHED_OFF_MS
        ? 0
        : lesser(own.deleteVersionAfterMs, config.deleteVersionAfterMs),
    offlineTtlMs: own.offlineTtlMs ?? config.offlineTtlMs,
  };
}

/** When a version that becomes readable now expires; 0: never. */
export function endOfVersion(
  { deleteVersionAfterMs }: Pick<MountConfig, 'deleteVersionAfterMs'>,
  nowMs: number,
): number {
  return deleteVersionAfterMs === 0 ? 0 : nowMs + deleteVersionAfterMs;
}

/** The shorter one of two durations, where 0 means that none is set. */
function lesser(a: number, b: number): number {
  return a === 0 || b === 0 ? a || b : Math.min(a, b);
}

export function writeConfig(
  storage: StorageTransaction,
  mount: MountRef,
  config: MountConfig,
): void {
  storage.put(mount.area(kinds.config), ['config'], encodeRecord(config));
}

export function writeRecord(
  storage: StorageTransaction,
  mount: MountRef,
  secret: Secret<StorageTransaction>,
  record: SecretRecord,
): void {
  const bytes = encodeSecret(record);
  try {
    storage.put(mount.area(kinds.metadata), secret.metadataPath, bytes);
  } finally {
    // The plaintext is overwritten once the record is encrypted, because its memory comes from a shared pool.
    bytes.fill(0);
  }
}

export function newRecord(nowMs: number): SecretRecord {
  return {
    createdAtMs: nowMs,
    updatedAtMs: nowMs,
    currentVersion: 0,
    versions: [],
    maxVersions: 0,
    casRequired: false,
    deleteVersionAfterMs: 0,
    customMetadata: {},
    isChanging: false,
    change: 'metadata',
    changedVersions: [],
  };
}

/** A version of a secret by any number that it has had; undefined if it never existed or was replaced by newer ones. */
export function versionOf(record: SecretRecord, version: number) {
  return record.versions.find(
    (candidate) =>
      version <= candidate.version && version >= (candidate.writtenAs ?? candidate.version),
  );
}

export function isDeleted(version: VersionRecord, nowMs: number): boolean {
  return version.destroyed || (version.deletedAtMs !== 0 && version.deletedAtMs <= nowMs);
}

/** @throws StrongroomError `kv.check-and-set-mismatch`, `kv.check-and-set-required` */
export function checkAndSet(
  record: SecretRecord | undefined,
  config: MountConfig,
  cas: number | undefined,
): void {
  if (cas === undefined) {
    if (!config.casRequired && record?.casRequired !== true) return;
    throw new StrongroomError(
      'kv.check-and-set-required',
      'Cannot write the secret: a write must name the version that it replaces (cas)',
    );
  }
  const current = record?.currentVersion ?? 0;
  if (cas === current) return;
  throw new StrongroomError(
    'kv.check-and-set-mismatch',
    `Cannot write the secret: cas is ${cas}, but the current version is ${current}; read it again`,
    { details: { currentVersion: current } },
  );
}

/** Checks that a secret's data is a JSON object. @throws StrongroomError `kv.invalid-data` */
export function checkData(data: Uint8Array): void {
  if (depthOf(data) > DEPTH_MAX) throw invalidData(`it is nested deeper than ${DEPTH_MAX} levels`);
  let value: unknown;
  try {
    value = JSON.parse(strictUtf8.decode(data));
  } catch (error) {
    // The error leaves out the parser's message, because that quotes the secret.
    throw invalidData(error instanceof SyntaxError ? 'it is not JSON' : 'it is not UTF-8');
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) {
    throw invalidData('it is not a JSON object');
  }
}

/**
 * The nesting depth of JSON text. It is computed without parsing, because a parser is recursive and could overflow the
 * stack.
 */
function depthOf(json: Uint8Array): number {
  let depth = 0;
  let deepest = 0;
  let isInString = false;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (isInString) {
      if (byte === BACKSLASH) at++;
      else if (byte === QUOTE) isInString = false;
    } else if (byte === QUOTE) isInString = true;
    else if (byte === OPEN_BRACE || byte === OPEN_BRACKET) deepest = Math.max(deepest, ++depth);
    else if (byte === CLOSE_BRACE || byte === CLOSE_BRACKET) depth--;
  }
  return deepest;
}

/** @throws StrongroomError `request.invalid` */
export function checkCustomMetadata(entries: Readonly<Record<string, string>>): void {
  const all = Object.entries(entries);
  const refuse = (why: string) => invalidRequest(`Cannot write the metadata: ${why}`);
  // Marks count separately, because they are retained when all other entries are replaced.
  const marks = all.filter(([key]) => isMarksKey(key)).length;
  if (Math.max(marks, all.length - marks) > CUSTOM_ENTRIES_MAX)
    throw refuse(`it has over ${CUSTOM_ENTRIES_MAX} entries`);
  for (const [key, value] of all) {
    if (key === '' || utf8Bytes(key).length > CUSTOM_KEY_BYTES_MAX) {
      throw refuse(`a key is empty or over ${CUSTOM_KEY_BYTES_MAX} bytes`);
    }
    if (utf8Bytes(value).length > CUSTOM_VALUE_BYTES_MAX) {
      const next = isMarksKey(key)
        ? `; continue the list under another key, such as "${ENVIRONMENT_FIELDS}_2"`
        : '';
      throw refuse(`a value is over ${CUSTOM_VALUE_BYTES_MAX} bytes${next}`);
    }
  }
}

export function secretNotFound(): StrongroomError {
  return new StrongroomError('kv.not-found', 'Cannot find the secret: there is none at this path');
}

export function versionNotFound(): StrongroomError {
  return new StrongroomError(
    'kv.version-not-found',
    'Cannot find the version: it never existed, or was dropped for newer ones',
  );
}

function invalidData(why: string): StrongroomError {
  return new StrongroomError('kv.invalid-data', `Cannot write the secret: ${why}`);
}
