import { noteDeletion, type WriteContext } from '../../../vault/index.ts';
import { brokenWarnings, refreshLinking } from './links/refresh.ts';
import { isDeleted, kinds, Secret, versionOf, writeRecord } from './secret.ts';
import type { SecretRecord, StoredVersion } from './secret-record.ts';

type Versions = SecretRecord['versions'];
type SecretContext = Parameters<typeof noteDeletion>[0];

export function softDelete(
  record: SecretRecord,
  versions: readonly number[],
  nowMs: number,
): Versions {
  return record.versions.map((version) =>
    isNamed(record, version, versions) && !isDeleted(version, nowMs)
      ? { ...version, deletedAtMs: nowMs }
      : version,
  );
}

/**
 * Whether one of the numbers names a version. Earlier numbers of a version with links count, except for the current
 * one, because a script that cleans up "all older versions" must not delete it.
 */
export function isNamed(
  { currentVersion }: Pick<SecretRecord, 'currentVersion'>,
  { version, writtenAs }: StoredVersion,
  numbers: readonly number[],
): boolean {
  if (writtenAs === undefined || version === currentVersion) return numbers.includes(version);
  return numbers.some((number) => number >= writtenAs && number <= version);
}

/** Deletes, restores or destroys versions. Like Vault, it ignores missing ones, which the response lists. */
export function changeVersions(
  context: SecretContext,
  path: string,
  requested: readonly number[],
  kind: SecretRecord['change'],
  make: Parameters<typeof changeSecret>[3],
): { readonly passedOver: readonly number[]; readonly warnings?: readonly string[] } {
  const { versions, ...response } = changeSecret(context, path, kind, (record, secret) =>
    make(record, secret).map((version, at) => {
      const before = record.versions[at];
      const comesBack = kind === 'undelete' && before !== undefined && version !== before;
      return comesBack && !hasData(context, secret, version) ? before : version;
    }),
  );
  const currentVersion = versions.at(-1)?.version ?? 0;
  const isThere = (wanted: number) =>
    versions.some(
      (version) =>
        isNamed({ currentVersion }, version, [wanted]) &&
        !(kind === 'undelete' && isDeleted(version, context.nowMs)),
    );
  const passedOver = requested.filter((wanted) => !isThere(wanted));
  const first = versions.at(-1)?.writtenAs ?? currentVersion;
  const spared = passedOver.filter((wanted) => wanted >= first && wanted < currentVersion);
  if (spared.length === 0 || requested.includes(currentVersion)) return { ...response, passedOver };
  const warning = `Version ${spared.join(', ')} was not changed, because it has links and is now the current version, ${currentVersion}`;
  return { passedOver, warnings: [...(response.warnings ?? []), warning] };
}

/** Whether a version's data is stored. A version that was deleted before it was imported has none. */
function hasData(
  { storage, mount }: SecretContext,
  secret: Secret<WriteContext['storage']>,
  version: StoredVersion,
): boolean {
  return storage.has(mount.area(kinds.data), secret.dataPath(version));
}

/** Applies a change to the chosen versions of one secret, and returns its versions afterwards. */
export function changeSecret(
  context: SecretContext,
  path: string,
  kind: SecretRecord['change'],
  make: (record: SecretRecord, secret: Secret<WriteContext['storage']>) => Versions,
): { readonly versions: Versions; readonly warnings?: readonly string[] } {
  const { storage, mount, nowMs } = context;
  const secret = new Secret(storage, mount, path);
  const record = secret.record();
  if (record === undefined) return { versions: [] };
  const versions = make(record, secret);
  const changed = versions.filter((version, at) => version !== record.versions[at]);
  if (changed.length === 0) return { versions };
  writeRecord(storage, mount, secret, {
    ...record,
    versions,
    updatedAtMs: nowMs,
    change: kind,
    changedVersions: changed.map((version) => version.version),
  });
  if (kind === 'delete') noteDeletion(context, path, 'deleted', changed.at(-1)?.version);
  if (kind === 'destroy') noteDeletion(context, path, 'destroyed');
  if (record.isSource !== true) return { versions };
  const current = versionOf({ ...record, versions }, record.currentVersion);
  // During a rotation, some readers get an older version.
  if (current === undefined || !(changed.includes(current) || record.isChanging))
    return { versions };
  const affected = refreshLinking(context, path);
  return { versions, warnings: brokenWarnings(isDeleted(current, nowMs) ? affected : 0) };
}
