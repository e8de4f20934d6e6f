import { createHash } from 'node:crypto';
import { invalidRequest, StrongroomError } from '../../../../lib/index.ts';
import type { StorageTransaction, WriteContext } from '../../../../vault/index.ts';
import { withSettings } from '../change-metadata.ts';
import { deleteRecord, refreshLinking } from '../links/refresh.ts';
import { leaveForLater } from '../move-copy/staging.ts';
import { rotations } from '../rotation/rotation-records.ts';
import {
  checkCustomMetadata,
  checkData,
  kinds,
  newRecord,
  Secret,
  versionOf,
  writeRecord,
} from '../secret.ts';
import type { SecretRecord, StoredVersion, VersionRecord } from '../secret-record.ts';
import { DROPS_MAX } from '../write-version.ts';
import { changedHere, Origins } from './origins.ts';

/** The number of the record kind for origins of imported secrets. It is stored on disk, so never change it. */
const ORIGIN = 16;
export const origins = new Origins(ORIGIN);

interface ImportedVersion extends VersionRecord {
  readonly version: number;
  readonly data: Uint8Array | undefined;
}

export interface ImportedSecret {
  readonly path: string;
  readonly overwrite: boolean;
  readonly createdAtMs: number;
  readonly updatedAtMs: number;
  readonly maxVersions: number;
  readonly casRequired: boolean;
  readonly deleteVersionAfterMs: number;
  readonly customMetadata: Readonly<Record<string, string>>;
  readonly versions: readonly ImportedVersion[];
}

type Target = Secret<StorageTransaction>;

/** Makes a secret equal to the one in another vault. @throws StrongroomError `kv.changed-here`, `request.invalid` */
export function importSecret(context: WriteContext, request: ImportedSecret): void {
  const { storage, mount } = context;
  const { path, versions, customMetadata } = request;
  checkHistory(request);
  checkCustomMetadata(customMetadata);
  const secret = new Secret(storage, mount, path);
  const before = secret.record();
  if (!request.overwrite || before?.isChanging === true) requireUntouched(context, path, before);
  const places = new Places(before, versions);
  const stored = versions.map(({ data, version, createdAtMs, deletedAtMs, destroyed }) => {
    // The request's `writtenAs` is ignored, because imported data has no links.
    const imported = { version, createdAtMs, deletedAtMs, destroyed };
    const place = places.of(imported.version);
    const here = versionHere(before, imported);
    if (data !== undefined) storage.put(mount.area(kinds.data), secret.dataPath({ place }), data);
    else requireData(context, secret, imported, here);
    // Data that stays may have links, and the version must then go on following their sources.
    const isLinked = data === undefined && here?.writtenAs !== undefined;
    return { ...imported, place, ...(isLinked ? { writtenAs: imported.version } : {}) };
  });
  const stays = new Set(stored.filter((entry) => !entry.destroyed).map(({ place }) => place));
  const dropped = (before?.versions ?? []).filter(
    (version) => !version.destroyed && !stays.has(version.place),
  );
  leaveForLater(storage, { mount, path }, dropped);
  const changed = stored.filter((entry) => !isSame(entry, versionHere(before, entry)));
  const currentVersion = versions.at(-1)?.version ?? 0;
  const record: SecretRecord = {
    ...withSettings(before ?? newRecord(request.createdAtMs), request),
    createdAtMs: request.createdAtMs,
    updatedAtMs: request.updatedAtMs,
    currentVersion,
    customMetadata,
    versions: stored,
    // Imported versions have no authors, because the other vault doesn't report them.
    writers: undefined,
    isChanging: false,
    change: changed.length > 0 ? 'put' : 'metadata',
    changedVersions: changed.length > 0 ? changed.map(({ version }) => version) : [currentVersion],
  };
  writeRecord(storage, mount, secret, record);
  if (record.isSource === true && changed.length > 0) refreshLinking(context, path);
  origins.note(context, path, markOf(record));
}

/** Deletes a secret that was deleted in the other vault. @throws StrongroomError `kv.changed-here` */
export function removeImported(
  context: WriteContext,
  { path, overwrite }: Pick<ImportedSecret, 'path' | 'overwrite'>,
): void {
  const { storage, mount } = context;
  const secret = new Secret(storage, mount, path);
  const record = secret.record();
  if (record !== undefined) {
    if (!overwrite || rotations.read(context, path) !== undefined)
      requireUntouched(context, path, record);
    deleteRecord(context, path);
    leaveForLater(storage, { mount, path }, record.versions);
  }
  origins.forget(context, path);
}

/**
 * Hashes a secret's metadata, to detect any change in this vault since its import. The fields are listed one by one,
 * because later releases may add others.
 */
function markOf(record: SecretRecord): string {
  const { versions, customMetadata, ...rest } = record;
  const facts = [
    [rest.updatedAtMs, rest.currentVersion],
    [rest.maxVersions, rest.casRequired, rest.deleteVersionAfterMs],
    versions.map((version) => [
      version.version,
      version.createdAtMs,
      version.deletedAtMs,
      version.destroyed,
    ]),
    Object.entries(customMetadata).sort(([a], [b]) => (a < b ? -1 : 1)),
  ];
  return createHash('sha256').update(JSON.stringify(facts)).digest('hex');
}

function requireUntouched(
  context: WriteContext,
  path: string,
  record: SecretRecord | undefined,
): void {
  // A secret that rotates in this vault is not overwritten, because the other vault's value is outdated.
  if (rotations.read(context, path) !== undefined) throw changedHere(false);
  origins.requireSame(context, path, record && markOf(record));
}

/** Finds an imported version. A version that was written here may have the same number, but not the same time. */
function versionHere(
  record: SecretRecord | undefined,
  { version, createdAtMs }: Pick<ImportedVersion, 'version' | 'createdAtMs'>,
): StoredVersion | undefined {
  const here = record && versionOf(record, version);
  return here?.createdAtMs === createdAtMs ? here : undefined;
}

function isSame(version: VersionRecord, here: VersionRecord | undefined): boolean {
  return here?.destroyed === version.destroyed && here.deletedAtMs === version.deletedAtMs;
}

/** A deleted version can be imported without its data, because nobody can read it. */
function requireData(
  { storage, mount, nowMs }: WriteContext,
  secret: Target,
  { version, deletedAtMs, destroyed }: Omit<ImportedVersion, 'data'>,
  here: StoredVersion | undefined,
): void {
  if (destroyed || (deletedAtMs !== 0 && deletedAtMs <= nowMs)) return;
  const isHere = here !== undefined && !here.destroyed;
  if (isHere && storage.has(mount.area(kinds.data), secret.dataPath(here))) return;
  throw invalid(`version ${version} has no data, and is not stored here`);
}

function checkHistory({ versions }: ImportedSecret): void {
  let last = 0;
  for (const { version, data, destroyed } of versions) {
    if (version <= last) throw invalid('its versions must be unique and in ascending order');
    if (destroyed && data !== undefined) throw invalid(`version ${version} is destroyed`);
    if (data !== undefined) checkData(data);
    last = version;
  }
  if (versions.filter(({ data }) => data !== undefined).length > DROPS_MAX)
    throw invalid(`it contains the data of more than ${DROPS_MAX} versions`);
}

function invalid(why: string): StrongroomError {
  return invalidRequest(`Cannot import the secret: ${why}`);
}

/**
 * Chooses the storage number for the data of each imported version. None is above the newest version's number, because
 * the next version will use its own number.
 */
class Places {
  readonly #byVersion = new Map<number, number>();

  constructor(before: SecretRecord | undefined, versions: readonly ImportedVersion[]) {
    for (const version of versions) {
      const here = versionHere(before, version);
      if (here !== undefined) this.#byVersion.set(version.version, here.place);
    }
    const taken = new Set(this.#byVersion.values());
    let free = 1;
    for (const { version } of versions) {
      if (this.#byVersion.has(version)) continue;
      while (taken.has(free)) free++;
      const place = taken.has(version) ? free : version;
      this.#byVersion.set(version, place);
      taken.add(place);
    }
  }

  of(version: number): number {
    return this.#byVersion.get(version) ?? version;
  }
}
