import { StrongroomError } from '../../../../lib/index.ts';
import type { PlainRequest, SecretGuard, SecretRef } from '../../../../vault/index.ts';
import { isDeleted } from '../secret.ts';
import type { SecretRecord, StoredVersion } from '../secret-record.ts';
import type { Links } from '../version-content.ts';

export type MoveOrCopyAction = 'move' | 'copy';

/** The move or copy of one secret. */
export interface MoveOrCopy {
  readonly how: MoveOrCopyAction;
  readonly from: SecretRef;
  readonly to: SecretRef;
  readonly nowMs: number;
  readonly secrets: SecretGuard;
}

/**
 * Checks whether the caller may move or copy a secret, before anything is read.
 *
 * They may do what they could do by hand: read it, write it there, and delete the original. Without the right to read
 * it, they can still move or copy it unseen. This needs `sudo` on `MOUNT/move/PATH` or `MOUNT/copy/PATH`, because
 * whoever chooses the new path decides who can read the secret, and no other rule grants that. The new path must not be
 * readable for them, so that no number of steps reveals the secret. The same applies to its metadata.
 *
 * @throws StrongroomError `auth.permission-denied`
 */
export function requireMoveOrCopy({ secrets, how, from, to }: MoveOrCopy): void {
  const own = { as: how, fields: { to: `${to.mount.path}/${to.path}` } };
  // Mounts without versions have no separate path for moving and copying, so these always need the right to read.
  secrets.require(from, from.mount.type === 'kv' ? own : { as: 'get' });
  if (how === 'move') secrets.require(from, { as: 'deleteMetadata' });
  for (const as of to.mount.type === 'kv' ? (['put', 'putMetadata'] as const) : (['put'] as const))
    if (!secrets.mightIfApproved(to, { as, creates: true }))
      secrets.require(to, { as, creates: true });
  // The right to read a secret's data also covers its metadata, because a read returns both.
  if (secrets.may(from)) return;
  secrets.require(from, { ...own, sudo: true });
  const gains = (as: PlainRequest['as'], ...ways: readonly PlainRequest['as'][]) =>
    !secrets.may(from, { as }) &&
    [as, ...ways].some((way) => secrets.mightIfApproved(to, { as: way }));
  // The response to a write has the metadata, too.
  if (gains('get') || gains('getSubkeys') || gains('getMetadata', 'put', 'patch'))
    throw wouldReveal(how, 'the source, but could read the target');
}

/**
 * Returns the record that the target gets. In a copy, versions that the caller can't get at the source are destroyed.
 * A move must lose nothing, so it takes them along, unless the caller could get them at the target.
 * @throws StrongroomError `auth.permission-denied`
 */
export function recordForTarget(task: MoveOrCopy, record: SecretRecord): SecretRecord {
  const { secrets, how, from, to } = task;
  const gets = versionCheck(task, record);
  const hidden = new Set(
    record.versions.filter((one) => !one.destroyed && !gets('may', from, one)),
  );
  if (hidden.size === 0) return record;
  if (how === 'copy' && secrets.may(from)) {
    const versions = record.versions.map((one) =>
      hidden.has(one) ? { ...one, destroyed: true } : one,
    );
    return { ...record, versions };
  }
  const isRevealed = (one: StoredVersion) =>
    gets('mightIfApproved', to, one) ||
    (gets('mightIfApproved', to, one, 'getSubkeys') && !gets('may', from, one, 'getSubkeys'));
  if ([...hidden].some(isRevealed))
    throw wouldReveal(how, 'some old or deleted versions, but could read them at the target');
  secrets.recordUnchecked('carry-unread', from, 'inspect');
  return record;
}

/** Whether the caller may learn that the target has the same values as the source, which would confirm a guess. */
export function mayCompare(task: MoveOrCopy, record: SecretRecord): boolean {
  const gets = versionCheck(task, record);
  return record.versions.every(
    (one) => one.destroyed || (gets('may', task.from, one) && gets('may', task.to, one)),
  );
}

/** Requires a plain put of a moved or copied value at the target. @throws StrongroomError `auth.permission-denied` */
export function requireValueAtTarget(
  { secrets, to }: MoveOrCopy,
  { data, links }: { readonly data: Uint8Array; readonly links?: Links },
): void {
  const fields = { data, ...(links && { links: Object.fromEntries(links) }) };
  const put = { as: 'put', creates: true, fields } as const;
  // A target with versions is recorded by `completeMoveOrCopy`. The caller could write it with or without `cas`.
  if (to.mount.type !== 'kv') secrets.write(to, put);
  else if (!secrets.may(to, put)) secrets.require(to, { ...put, fields: { ...fields, cas: 0 } });
}

/**
 * Requires a plain write of the settings at the target, and records what happens to the source.
 * @param record undefined if only a value is moved or copied.
 * @throws StrongroomError `auth.permission-denied`
 */
export function completeMoveOrCopy(
  { secrets, how, from, to }: MoveOrCopy,
  record?: SecretRecord,
): void {
  const entries = record?.customMetadata ?? {};
  const fields = {
    maxVersions: record?.maxVersions || undefined,
    casRequired: record?.casRequired || undefined,
    deleteVersionAfterMs: record?.deleteVersionAfterMs || undefined,
    offlineTtlMs: record?.offlineTtlMs,
    customMetadata: Object.keys(entries).length === 0 ? undefined : { entries },
  };
  if (to.mount.type === 'kv') secrets.write(to, { as: 'putMetadata', creates: true, fields });
  if (how === 'move') secrets.write(from, { as: 'deleteMetadata' });
  // A move counts as a read too, because the caller could read the secret at the new path and move it back.
  if (secrets.may(from)) secrets.read(from, 'read');
  else secrets.recordUnchecked('carry-unread', from, 'inspect');
}

/** Returns a function that says whether plain requests get a version, if necessary after undeleting it. */
function versionCheck({ secrets, nowMs }: MoveOrCopy, { currentVersion }: SecretRecord) {
  return (
    check: 'may' | 'mightIfApproved',
    secret: SecretRef,
    stored: StoredVersion,
    as: 'get' | 'getSubkeys' = 'get',
  ) => {
    const { version } = stored;
    const allows = (plain: PlainRequest) => secrets[check](secret, plain);
    if (isDeleted(stored, nowMs) && !allows({ as: 'undelete', fields: { versions: [version] } }))
      return false;
    return (version === currentVersion && allows({ as })) || allows({ as, fields: { version } });
  };
}

function wouldReveal(how: MoveOrCopyAction, what: string): StrongroomError {
  return new StrongroomError(
    'auth.permission-denied',
    `Cannot ${how} the secret: this token may not read ${what}`,
    { details: { because: 'would-reveal' } },
  );
}
