import {
  knownName,
  type MountRef,
  type StorageTransaction,
  type WriteContext,
} from '../../../vault/index.ts';
import {
  checkAndSet,
  endOfVersion,
  kinds,
  newRecord,
  readConfig,
  Secret,
  settingsInForce,
  writeRecord,
} from './secret.ts';
import type { SecretRecord, StoredVersion } from './secret-record.ts';
import { withWriter, writerOf } from './writers.ts';

/**
 * The most versions that one transaction deletes. A transaction is limited to 4 MiB, and the path of each version can
 * take 8 KiB if it is long and encrypted.
 */
export const DROPS_MAX = 256;
/** The most old versions that a put deletes, because it also writes the data. The next puts delete the rest. */
const PUT_DROPS_MAX = 64;

/**
 * Adds a version, which changes two records: the data and the secret's metadata. If there are too many versions, the
 * oldest are deleted, and the new one takes the place of the first of them.
 *
 * @param context without a caller if the vault itself writes the version, as in a rotation. With `retainsAll`, no
 * version is deleted.
 * @param isChanging whether a rotation still decides who gets the new version.
 * @returns the fields of the response.
 */
export function writeVersion(
  context: Pick<WriteContext, 'storage' | 'nowMs' | 'mount'> &
    Partial<Pick<WriteContext, 'caller'>> & { readonly retainsAll?: boolean },
  path: string,
  data: Uint8Array,
  cas: number | undefined,
  isChanging = false,
) {
  const { storage, nowMs, mount } = context;
  const secret = new Secret(storage, mount, path);
  const config = readConfig(storage, mount);
  const before = secret.record();
  checkAndSet(before, config, cas);
  const base = before ?? newRecord(nowMs);
  const version = base.currentVersion + 1;
  const settings = settingsInForce(base, config);
  const overMax = Math.max(0, base.versions.length + 1 - settings.maxVersions);
  const dropsMax = context.retainsAll === true ? 0 : PUT_DROPS_MAX;
  const dropped = base.versions.slice(0, Math.min(overMax, dropsMax));
  const [replaced, ...others] = dropped;
  const added = {
    version,
    createdAtMs: nowMs,
    deletedAtMs: endOfVersion(settings, nowMs),
    destroyed: false,
    place: replaced?.place ?? version,
  };
  for (const storedVersion of others) dropData(storage, mount, secret, storedVersion);
  const versions = base.versions.slice(dropped.length).concat(added);
  storage.put(mount.area(kinds.data), secret.dataPath(added), data);
  const { caller } = context;
  const written = { version, name: caller === undefined ? '' : knownName(caller) };
  const record: SecretRecord = {
    ...base,
    writers: withWriter(base, written, versions[0]?.version ?? version),
    updatedAtMs: nowMs,
    currentVersion: version,
    versions,
    isChanging,
    change: 'put',
    changedVersions: [version],
  };
  writeRecord(storage, mount, secret, record);
  return {
    version: { ...added, writtenBy: writerOf(record, version) },
    customMetadata: record.customMetadata,
  };
}

/** Writes version 1 of a secret, unless an interrupted attempt has already written it. */
export function writeFirstVersion(
  context: Parameters<typeof writeVersion>[0],
  path: string,
  data: Uint8Array,
): void {
  const { storage, mount } = context;
  if (!new Secret(storage, mount, path).isThere()) writeVersion(context, path, data, undefined);
}

export function dropData(
  storage: StorageTransaction,
  mount: MountRef,
  secret: Secret<StorageTransaction>,
  version: StoredVersion,
): void {
  storage.delete(mount.area(kinds.data), secret.dataPath(version));
}
