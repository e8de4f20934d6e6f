import { StrongroomError } from '../../../../lib/index.ts';
import type { ReadContext, SecretRef, StorageView } from '../../../../vault/index.ts';
import { resolveContent } from '../links/read-linked.ts';
import type { Resolution } from '../links/resolve.ts';
import { rotations } from '../rotation/rotation-records.ts';
import { Secret, versionNotFound, versionOf } from '../secret.ts';
import type { SecretRecord } from '../secret-record.ts';
import type { VersionContent } from '../version-content.ts';

interface ReadSecret {
  readonly record: SecretRecord | undefined;
  /** The current version; undefined if there is none, or if it is deleted. */
  readonly content: VersionContent | undefined;
  /** Its linked fields, if it has links. */
  readonly links?: Resolution;
  /** The fields that a rotation changes. */
  readonly rotated: readonly string[];
}

/**
 * Reads the current version of a secret for a caller.
 * @param purpose what the caller gets: a copy of the values, the result of comparing them, only the names of the
 *   fields, or nothing, because a write merely retains them.
 * @throws StrongroomError `auth.permission-denied`
 */
export async function readSecret(
  { storage, nowMs, secrets }: ReadContext,
  location: SecretRef,
  purpose: 'copy' | 'compare' | 'names' | 'retain',
): Promise<ReadSecret> {
  const { mount, path } = location;
  if (purpose === 'retain') secrets.recordUnchecked('write-unread', location, 'inspect');
  else if (purpose === 'names') secrets.read(location, 'inspect', { as: 'getSubkeys' });
  else secrets.read(location, purpose === 'copy' ? 'read' : 'inspect');
  const secret = new Secret(storage, mount, path);
  if (storage.isDiskSlow) await secret.preloadVersion(0);
  const record = secret.record();
  const content = secret.readable(record, nowMs);
  const rotated = record === undefined ? [] : rotatedFields(storage, location);
  if (content === undefined || content.links.size === 0) return { record, content, rotated };
  const { resolution: links } = resolveContent({ storage, mount, nowMs }, path, content);
  for (const source of links.uses.keys())
    secrets.recordUnchecked('link', { mount, path: source }, 'inspect');
  return { record, content, rotated, links };
}

/**
 * Reads a version in order to make it the current one. A caller who can then read it must be able to read it now.
 * @param wanted 0: the previous version.
 * @throws StrongroomError `auth.permission-denied`, `kv.not-found`, `kv.version-not-found`, `kv.version-deleted`
 */
export function versionToRestore(
  { storage, nowMs, secrets }: ReadContext,
  location: SecretRef,
  wanted: number,
) {
  const secret = new Secret(storage, location.mount, location.path);
  const record = secret.requireRecord();
  // A version with links has several numbers, so the previous one is before its first.
  const version = wanted || (record.versions.at(-1)?.writtenAs ?? record.currentVersion) - 1;
  if (version < 1) {
    throw new StrongroomError(
      'kv.version-not-found',
      'Cannot roll back: the secret has no previous version',
    );
  }
  const isReadable = secrets.may(location, { as: 'get', fields: { version } });
  for (const as of isReadable ? [] : (['get', 'getSubkeys'] as const)) {
    const plain = { as, fields: { version } };
    const afterwards = [{ as }, { as, fields: { version: record.currentVersion + 1 } }];
    if (
      afterwards.some((one) => secrets.mightIfApproved(location, one)) &&
      !secrets.mightIfApproved(location, plain)
    )
      secrets.require(location, plain);
  }
  if (versionOf(record, version) === undefined) throw versionNotFound();
  const content = secret.readable(record, nowMs, version);
  if (content === undefined) {
    throw new StrongroomError(
      'kv.version-deleted',
      'Cannot roll back: that version is deleted or destroyed; undelete it, or choose another',
    );
  }
  secrets.recordUnchecked('write-unread', location, 'inspect');
  return content;
}

/** For the declaration of a write, because policies distinguish `create` from `update`. */
export function isSecretThere(storage: StorageView, { mount, path }: SecretRef): boolean {
  return new Secret(storage, mount, path).isThere();
}

function rotatedFields(storage: StorageView, { mount, path }: SecretRef): readonly string[] {
  const rotation = rotations.read({ storage, mount }, path);
  return rotation === undefined ? [] : [...rotation.fields, ...rotation.hookFields];
}
