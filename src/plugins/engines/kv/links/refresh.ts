/**
 * Watchers, agents, sync and check-and-set notice a change by the version of a secret. So when a source changes, the
 * current version of each secret that uses it gets the next number. It keeps its stored data, its time and its place
 * in the history, so no number of such changes pushes an older version out.
 *
 * A source has to allow every secret that its values reach, also through others. Its permissions are therefore a
 * complete list of the secrets to look at, and there is no second index that could be wrong.
 */
import { utf8Bytes } from '../../../../lib/index.ts';
import {
  forgetDeliveries,
  MountRecords,
  pathSegments,
  type RecordKind,
  type WriteContext,
} from '../../../../vault/index.ts';
import { isDeleted, kinds, Secret, versionOf, writeRecord } from '../secret.ts';
import { encodeSecret, type SecretRecord } from '../secret-record.ts';
import type { VersionContent } from '../version-content.ts';
import { WHOLE } from './declaration.ts';
import { covers, type Permission, permissionsOf, writePermissions } from './permissions.ts';
import { Resolution, type SourceUse } from './resolve.ts';
import { openVersion, type SourceContext, Sources } from './sources.ts';

type RefreshContext = Pick<WriteContext, 'storage' | 'mount' | 'nowMs'>;
/** Whether a change of a source matters to a secret that uses it. */
type Matters = (use: SourceUse, permission: Permission) => boolean;

/** The most bytes that a refresh adds to a transaction, so that large linking secrets can't make their source's fail. */
const COST_MAX = 768 * 1024;
/** Bytes that are only decrypted count for less than those that are written. */
const READ_BYTES_PER_COST = 16;
const SEGMENT_OVERHEAD = 64;
/** A deadline in the past, so that the record is processed at once. */
const DUE = 1;

/** The linking secrets that still need a new number, at the path of their source. */
const pending = new MountRecords<{ readonly paths: readonly string[] }>(kinds.linkRefresh);

/**
 * Renumbers the secrets that use the source at `path`. Call it after the source was changed.
 * @returns how many secrets may be affected.
 */
export function refreshLinking(
  c: RefreshContext,
  path: string,
  matters: Matters = () => true,
  permissions = permissionsOf(c, path),
): number {
  const sources = new Sources(c);
  const left: string[] = [];
  let cost = 0;
  let count = 0;
  for (const permission of permissions) {
    if (cost + sources.bytesRead / READ_BYTES_PER_COST > COST_MAX) {
      left.push(permission.to);
      continue;
    }
    const { uses, bytes } = usesOf(c, sources, permission.to);
    cost += bytes / READ_BYTES_PER_COST + nameCost(permission.to);
    for (const other of uses.keys()) if (other !== path) cost += nameCost(other);
    const use = uses.get(path);
    if (use === undefined || !matters(use, permission)) continue;
    cost += renumber(c, permission.to);
    count++;
  }
  if (left.length > 0) {
    const segments = pathSegments(path, 'path');
    const paths = new Set([...(pending.read(c, ...segments)?.paths ?? []), ...left]);
    pending.write(c, segments, { paths: [...paths] }, DUE);
  }
  return count + left.length;
}

/**
 * Like `refreshLinking`, after a new version of the source.
 * @returns warnings about the secrets that link to a field which that version lacks.
 */
export function refreshAfterWrite(
  c: RefreshContext,
  path: string,
  content: VersionContent,
  matters: Matters = () => true,
): readonly string[] {
  const { own, links } = openVersion(path, content);
  // A link to a whole secret may supply any field.
  const isMissing = (name: string) => !own.has(name) && !links.has(name) && !links.has(WHOLE);
  let broken = 0;
  refreshLinking(c, path, (use, permission) => {
    if (!matters(use, permission)) return false;
    if ([...use.fields].some(isMissing)) broken++;
    return true;
  });
  return brokenWarnings(broken);
}

/** What the current version of a secret needs of others, and the size of its own data. */
export function usesOf(c: SourceContext, sources: Sources, path: string) {
  const secret = new Secret(c.storage, c.mount, path);
  const content = secret.linked(secret.record(), c.nowMs);
  const uses: ReadonlyMap<string, SourceUse> =
    content === undefined ? new Map() : new Resolution(sources, openVersion(path, content)).uses;
  return { uses, bytes: content?.data.length ?? 0 };
}

/** Selects the secrets that use a field which differs between two versions of their source. */
export function usesChanged(before: VersionContent | undefined, after: VersionContent): Matters {
  if (before === undefined || before.links.get(WHOLE) !== after.links.get(WHOLE)) return () => true;
  const [a, b] = [openVersion('', before), openVersion('', after)];
  const changed = [
    ...new Set([...a.own.keys(), ...b.own.keys(), ...a.links.keys(), ...b.links.keys()]),
  ].filter(
    (name) => a.own.get(name) !== b.own.get(name) || a.links.get(name) !== b.links.get(name),
  );
  return ({ fields, isWhole }, permission) =>
    changed.some((name) => fields.has(name) || (isWhole && covers(permission, name)));
}

/**
 * Deletes a secret's record together with its permissions and readers, because a new secret at its path may have another owner.
 * @returns warnings about the secrets that linked to it.
 */
export function deleteRecord(c: RefreshContext, path: string): readonly string[] {
  const permissions = permissionsOf(c, path);
  c.storage.delete(c.mount.area(kinds.metadata), pathSegments(path, 'path'));
  forgetDeliveries(c.storage, c.mount, path);
  if (permissions.length === 0) return [];
  writePermissions(c, path, []);
  return brokenWarnings(refreshLinking(c, path, undefined, permissions));
}

export function brokenWarnings(count: number): readonly string[] {
  if (count === 0) return [];
  const who = count === 1 ? '1 secret links' : `${count} secrets link`;
  return [`${who} to this one, and cannot be read until the link works again or is ended`];
}

/** Renumbers the secrets that didn't fit into the transaction of the change. */
export const refreshKind: RecordKind = {
  number: kinds.linkRefresh,
  inRestore: 'data',
  async ended({ mount, nowMs, transact }, source) {
    const step = (storage: RefreshContext['storage']) => {
      const c = { storage, mount, nowMs };
      const paths = [...(pending.read(c, ...source)?.paths ?? [])];
      for (let cost = 0; cost <= COST_MAX; ) {
        const path = paths.pop();
        if (path === undefined) break;
        cost += nameCost(path) + renumber(c, path);
      }
      if (paths.length === 0) pending.delete(c, ...source);
      else pending.write(c, source, { paths }, DUE);
      return paths.length > 0;
    };
    while (await transact(step));
  },
};

/** Gives the current version the next number, if it has links. @returns the bytes that this writes. */
function renumber({ storage, mount, nowMs }: RefreshContext, path: string): number {
  const secret = new Secret(storage, mount, path);
  const before = secret.record();
  const current = before && versionOf(before, before.currentVersion);
  if (before === undefined || current?.writtenAs === undefined || isDeleted(current, nowMs))
    return 0;
  const version = before.currentVersion + 1;
  const record: SecretRecord = {
    ...before,
    versions: before.versions.map((one) => (one === current ? { ...one, version } : one)),
    currentVersion: version,
    updatedAtMs: nowMs,
    change: 'put',
    changedVersions: [version],
  };
  writeRecord(storage, mount, secret, record);
  return encodeSecret(record).fill(0).length;
}

/** The bytes of the encrypted names with which a transaction records that it has read a secret. */
function nameCost(path: string): number {
  return 3 * (utf8Bytes(path).length + (path.split('/').length + 1) * SEGMENT_OVERHEAD);
}
