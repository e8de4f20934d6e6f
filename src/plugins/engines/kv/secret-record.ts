import { StrongroomError, utf8Bytes, utf8Text } from '../../../lib/index.ts';

export interface VersionRecord {
  readonly createdAtMs: number;
  /** When the version was deleted; 0 if it wasn't. A time in the future is when it expires. */
  readonly deletedAtMs: number;
  readonly destroyed: boolean;
}

/** A version in the history of its secret. */
export interface StoredVersion extends VersionRecord {
  readonly version: number;
  /**
   * The storage number of the version's data: its own number, or that of an older version that it has replaced. This way,
   * a put overwrites one record instead of adding one and deleting another.
   */
  readonly place: number;
  /**
   * Only for a version with links: the number with which it was written. It gets the next one whenever a source changes,
   * and its earlier numbers still name it.
   */
  readonly writtenAs?: number;
}

/** The metadata of a secret. */
export interface SecretRecord {
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly currentVersion: number;
  /** The secret's versions, oldest first. */
  readonly versions: readonly StoredVersion[];
  readonly maxVersions: number;
  readonly casRequired: boolean;
  readonly deleteVersionAfterMs: number;
  /** How long a copy may be used while the vault does not answer; undefined: the default of the mount. */
  readonly offlineTtlMs?: number | undefined;
  readonly customMetadata: Readonly<Record<string, string>>;
  /** The authors of the versions, encoded by `writers.ts`. */
  readonly writers?: string | undefined;
  /** Whether a rotation is in progress, which decides if readers get another version than the newest, or wait. */
  readonly isChanging: boolean;
  /** Whether other secrets are allowed to link to this one. Only then do writes look for them. */
  readonly isSource?: boolean;
  /** The kind of the secret's last change, which is reported to watchers. */
  readonly change: 'put' | 'delete' | 'undelete' | 'destroy' | 'metadata';
  readonly changedVersions: readonly number[];
}

/**
 * The formats of a secret's record. In `own`, each version's data is stored under that version's number. It is written
 * whenever that is the case. `linked` is only written while a version has links. Older releases refuse it, because they
 * would return something else than the secret.
 */
const FORMATS = { own: 1, placed: 2, linked: 3 } as const;
/** The kinds of changes. Their indexes are stored on disk, so only append to this list. */
const CHANGES = ['put', 'delete', 'undelete', 'destroy', 'metadata'] as const;
/** A record's header: format (1) | change (1) | flags (1) | three counts (4) | two u32 | three float64. */
const HEAD_BYTES = 3 + 3 * 4 + 2 * 4 + 3 * 8;
/** The size of one encoded version: number (4) | created (8) | deleted (8) | destroyed (1). */
const VERSION_BYTES = 4 + 8 + 8 + 1;
const PLACE_BYTES = 4;
const WRITTEN_AS_BYTES = 4;
const CHANGED_BYTES = 4;
const TEXT_HEAD_BYTES = 2;
const CAS_REQUIRED = 1;
const CHANGING = 2;
/** The flag for a record that ends with eight more bytes for `offlineTtlMs`. Older releases ignore them. */
const HAS_OFFLINE_TTL = 4;
const OFFLINE_TTL_BYTES = 8;
/** The flag for a record with its writers and their length, before `offlineTtlMs`. Older releases ignore them. */
const HAS_WRITERS = 8;
const WRITERS_TAIL_BYTES = 4;
const IS_SOURCE = 16;

/**
 * Encodes metadata in a binary format, because it is read with every get, and read and written with every put. Times
 * are float64, so that any JavaScript number fits. All numbers are big-endian.
 */
export function encodeSecret(record: SecretRecord): Uint8Array {
  const { versions, changedVersions, offlineTtlMs } = record;
  const writers = record.writers === undefined ? undefined : utf8Bytes(record.writers);
  const format = formatOf(versions);
  const texts = Object.entries(record.customMetadata).flat().map(utf8Bytes);
  const textBytes = texts.reduce((sum, text) => sum + TEXT_HEAD_BYTES + text.length, 0);
  // The buffer comes uninitialized from Node's pool, because allocating a new array would take longer than filling it.
  // Every byte is overwritten.
  const out = Buffer.allocUnsafe(
    HEAD_BYTES +
      versions.length * versionBytes(format) +
      changedVersions.length * CHANGED_BYTES +
      textBytes +
      (writers === undefined ? 0 : writers.length + WRITERS_TAIL_BYTES) +
      (offlineTtlMs === undefined ? 0 : OFFLINE_TTL_BYTES),
  );
  const view = new DataView(out.buffer, out.byteOffset, out.length);
  out[0] = format;
  out[1] = CHANGES.indexOf(record.change);
  out[2] =
    (record.casRequired ? CAS_REQUIRED : 0) |
    (record.isChanging ? CHANGING : 0) |
    (record.isSource === true ? IS_SOURCE : 0) |
    (writers === undefined ? 0 : HAS_WRITERS) |
    (offlineTtlMs === undefined ? 0 : HAS_OFFLINE_TTL);
  view.setUint32(3, versions.length);
  view.setUint32(7, changedVersions.length);
  view.setUint32(11, texts.length);
  view.setUint32(15, record.currentVersion);
  view.setUint32(19, record.maxVersions);
  view.setFloat64(23, record.createdAtMs);
  view.setFloat64(31, record.updatedAtMs);
  view.setFloat64(39, record.deleteVersionAfterMs);
  let at = HEAD_BYTES;
  for (const version of versions) {
    view.setUint32(at, version.version);
    view.setFloat64(at + 4, version.createdAtMs);
    view.setFloat64(at + 12, version.deletedAtMs);
    out[at + 20] = version.destroyed ? 1 : 0;
    if (format !== FORMATS.own) view.setUint32(at + VERSION_BYTES, version.place);
    if (format === FORMATS.linked)
      view.setUint32(at + VERSION_BYTES + PLACE_BYTES, version.writtenAs ?? 0);
    at += versionBytes(format);
  }
  for (const version of changedVersions) {
    view.setUint32(at, version);
    at += CHANGED_BYTES;
  }
  for (const text of texts) {
    view.setUint16(at, text.length);
    out.set(text, at + TEXT_HEAD_BYTES);
    at += TEXT_HEAD_BYTES + text.length;
  }
  if (writers !== undefined) {
    out.set(writers, at);
    view.setUint32(at + writers.length, writers.length);
    at += writers.length + WRITERS_TAIL_BYTES;
  }
  if (offlineTtlMs !== undefined) view.setFloat64(at, offlineTtlMs);
  return out;
}

/**
 * Decodes a secret's metadata. The format is trusted, because only this program can encrypt records.
 * @throws StrongroomError `barrier.tampered` if a newer release wrote the record.
 */
export function decodeSecret(bytes: Uint8Array): SecretRecord {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  const change = CHANGES[view.getUint8(1)];
  const format = view.getUint8(0);
  if (format < FORMATS.own || format > FORMATS.linked || change === undefined) {
    throw new StrongroomError(
      'barrier.tampered',
      'Cannot read the stored secret: a newer release has written it, so upgrade this node',
    );
  }
  const counts = {
    versions: view.getUint32(3),
    changed: view.getUint32(7),
    texts: view.getUint32(11),
  };
  const changedAt = HEAD_BYTES + counts.versions * versionBytes(format);
  const textsAt = changedAt + counts.changed * CHANGED_BYTES;
  const hasOfflineTtl = (view.getUint8(2) & HAS_OFFLINE_TTL) !== 0;
  const hasWriters = (view.getUint8(2) & HAS_WRITERS) !== 0;
  const writersEnd = bytes.length - (hasOfflineTtl ? OFFLINE_TTL_BYTES : 0);
  return {
    createdAtMs: view.getFloat64(23),
    updatedAtMs: view.getFloat64(31),
    currentVersion: view.getUint32(15),
    versions: decodeVersions(view, counts.versions, format),
    maxVersions: view.getUint32(19),
    casRequired: (view.getUint8(2) & CAS_REQUIRED) !== 0,
    deleteVersionAfterMs: view.getFloat64(39),
    ...(hasOfflineTtl ? { offlineTtlMs: view.getFloat64(bytes.length - OFFLINE_TTL_BYTES) } : {}),
    ...(hasWriters ? { writers: decodeWriters(bytes, view, writersEnd) } : {}),
    isChanging: (view.getUint8(2) & CHANGING) !== 0,
    ...((view.getUint8(2) & IS_SOURCE) === 0 ? {} : { isSource: true }),
    customMetadata: counts.texts === 0 ? {} : decodeTexts(bytes, view, textsAt, counts.texts),
    change,
    changedVersions: decodeChanged(view, changedAt, counts.changed),
  };
}

function decodeWriters(bytes: Uint8Array, view: DataView, end: number): string {
  const tail = end - WRITERS_TAIL_BYTES;
  return utf8Text(bytes.subarray(tail - view.getUint32(tail), tail));
}

function decodeChanged(view: DataView, from: number, count: number): readonly number[] {
  const changed: number[] = [];
  for (let i = 0; i < count; i++) changed.push(view.getUint32(from + i * CHANGED_BYTES));
  return changed;
}

function formatOf(versions: readonly StoredVersion[]): number {
  if (versions.some((version) => version.writtenAs !== undefined)) return FORMATS.linked;
  return versions.some(({ place, version }) => place !== version) ? FORMATS.placed : FORMATS.own;
}

function versionBytes(format: number): number {
  if (format === FORMATS.own) return VERSION_BYTES;
  return VERSION_BYTES + PLACE_BYTES + (format === FORMATS.linked ? WRITTEN_AS_BYTES : 0);
}

function decodeVersions(view: DataView, count: number, format: number): readonly StoredVersion[] {
  const versions: StoredVersion[] = [];
  for (let i = 0, at = HEAD_BYTES; i < count; i++, at += versionBytes(format)) {
    const version = view.getUint32(at);
    const stored = {
      version,
      place: format === FORMATS.own ? version : view.getUint32(at + VERSION_BYTES),
      createdAtMs: view.getFloat64(at + 4),
      deletedAtMs: view.getFloat64(at + 12),
      destroyed: view.getUint8(at + 20) !== 0,
    };
    const writtenAs =
      format === FORMATS.linked ? view.getUint32(at + VERSION_BYTES + PLACE_BYTES) : 0;
    versions.push(writtenAs === 0 ? stored : { ...stored, writtenAs });
  }
  return versions;
}

/** Decodes a map of texts from alternating keys and values. Object.fromEntries is safe for keys such as `__proto__`. */
function decodeTexts(
  bytes: Uint8Array,
  view: DataView,
  from: number,
  count: number,
): Record<string, string> {
  const entries: [string, string][] = [];
  let at = from;
  const next = () => {
    const end = at + TEXT_HEAD_BYTES + view.getUint16(at);
    const text = utf8Text(bytes.subarray(at + TEXT_HEAD_BYTES, end));
    at = end;
    return text;
  };
  for (let i = 0; i < count; i += 2) entries.push([next(), next()]);
  return Object.fromEntries(entries);
}
