/**
 * An approved write is bound to the version that was there when it was requested. Otherwise it would overwrite what
 * its approvers have never seen.
 */
import type { RecordArea, StorageTransaction } from '../../storage/storage.ts';
import { pluginError } from '../plugin-errors.ts';

/** Refuses a request if a record was written after approval was requested. @throws StrongroomError with `code` */
export function requireUnchanged(
  storage: StorageTransaction,
  {
    area,
    path,
    what,
  }: { readonly area: RecordArea; readonly path: readonly string[]; readonly what: string },
  approvedRevision: number | undefined,
  code = 'approval.not-possible',
): void {
  if (approvedRevision === undefined) return;
  // A request from a later revision was restored from another cluster, whose revisions say nothing here.
  const isComparable = approvedRevision <= storage.revision;
  if (isComparable && storage.revisionOf(area, path) <= approvedRevision) return;
  throw pluginError(
    code,
    `Cannot apply the request: the ${what} has changed since approval was requested`,
    { details: { next: 'request approval again' } },
  );
}
