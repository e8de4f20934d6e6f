import { utf8Text } from '../../../lib/index.ts';
import {
  knownName,
  type MountRef,
  type StorageTransaction,
  type WriteContext,
} from '../../../vault/index.ts';
import { copyWarnings } from './links/copy-warnings.ts';
import { WHOLE } from './links/declaration.ts';
import { PLAIN_READ } from './links/permissions.ts';
import { refreshAfterWrite, usesChanged } from './links/refresh.ts';
import type { WrittenContent } from './links/write-linked.ts';
import { fieldsOf } from './merge-patch.ts';
import { withoutRetired } from './rotation/retired-values.ts';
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
import { encodeContent, NO_LINKS, type VersionContent } from './version-content.ts';
import { isWrittenByCallers, withWriter, writerOf } from './writers.ts';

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
 * @param data the version's own fields. Links of the current version stay, except those of fields that `data` has. A
 *   function decides about both instead, and gets the current version if that has links.
 * @param isChanging whether a rotation still decides who gets the new version.
 * @returns the fields of the response.
 */
export function writeVersion(
  context: Pick<WriteContext, 'storage' | 'nowMs' | 'mount'> &
    Partial<Pick<WriteContext, 'caller' | 'secrets'>> & { readonly retainsAll?: boolean },
  path: string,
  data: Uint8Array | ((linked: VersionContent | undefined) => WrittenContent),
  cas: number | undefined,
  isChanging = false,
) {
  const { storage, nowMs, mount } = context;
  const secret = new Secret(storage, mount, path);
  const config = readConfig(storage, mount);
  const before = secret.record();
  checkAndSet(before, config, cas);
  const linked = secret.linked(before, nowMs);
  const requested: WrittenContent =
    typeof data === 'function' ? data(linked) : withLinksOf(linked, data);
  const retired =
    before && context.caller && !isWrittenByCallers(before)
      ? withoutRetired(context, path, requested.data, () => mayCompare(context, path))
      : undefined;
  const content = retired === undefined ? requested : { ...requested, data: retired.data };
  const base = before ?? newRecord(nowMs);
  const version = base.currentVersion + 1;
  const settings = settingsInForce(base, config);
  const deletedAtMs = endOfVersion(settings, nowMs);
  // Caches of linked values have to learn of an earlier expiry, even if no value changes.
  const expiresSooner =
    deletedAtMs !== 0 && deletedAtMs < (base.versions.at(-1)?.deletedAtMs || Infinity);
  // Stored versions are read first, because the new one may take the place of one of them.
  const matters =
    base.isSource === true && !base.isChanging && !expiresSooner && mayCompare(context, path)
      ? usesChanged(secret.readable(base, nowMs), content)
      : undefined;
  const mayEndLinks =
    typeof data === 'function' && base.versions.some((one) => one.writtenAs !== undefined);
  let warnings =
    mayEndLinks && context.secrets !== undefined
      ? copyWarnings({ storage, mount, nowMs, secrets: context.secrets }, path, base, content)
      : [];
  for (const warning of [requested.warning, retired?.warning])
    if (warning !== undefined) warnings = [...warnings, warning];
  const overMax = Math.max(0, base.versions.length + 1 - settings.maxVersions);
  const dropsMax = context.retainsAll === true ? 0 : PUT_DROPS_MAX;
  const dropped = base.versions.slice(0, Math.min(overMax, dropsMax));
  const [replaced, ...others] = dropped;
  const added = {
    version,
    createdAtMs: nowMs,
    deletedAtMs,
    destroyed: false,
    place: replaced?.place ?? version,
    ...(content.links.size === 0 ? {} : { writtenAs: version }),
  };
  for (const storedVersion of others) dropData(storage, mount, secret, storedVersion);
  const versions = base.versions.slice(dropped.length).concat(added);
  storage.put(mount.area(kinds.data), secret.dataPath(added), encodeContent(content));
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
  if (record.isSource === true) {
    const ofLinks = refreshAfterWrite(context, path, content, matters);
    if (ofLinks.length > 0 && mayCompare(context, path)) warnings = [...warnings, ...ofLinks];
  }
  return {
    version: { ...added, writtenBy: writerOf(record, version) },
    customMetadata: record.customMetadata,
    ...(warnings.length === 0 ? undefined : { warnings }),
  };
}

function withLinksOf(linked: VersionContent | undefined, data: Uint8Array): VersionContent {
  if (linked === undefined) return { data, links: NO_LINKS };
  const own = fieldsOf(utf8Text(data));
  const links = [...linked.links].filter(([field]) => field === WHOLE || !own.has(field));
  return { data, links: new Map(links) };
}

/**
 * Whether the versions of linking secrets may show which fields a write has changed. For a writer who may not read the
 * source, that would confirm a guess.
 */
function mayCompare(
  { caller, secrets, mount }: Parameters<typeof writeVersion>[0],
  path: string,
): boolean {
  return caller === undefined || secrets?.may({ mount, path }, PLAIN_READ) === true;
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
