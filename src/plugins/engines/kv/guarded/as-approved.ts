import { StrongroomError } from '../../../../lib/index.ts';
import { pathSegments, type SecretRef, type StorageTransaction } from '../../../../vault/index.ts';
import { SECRET } from '../../kv1/plain-secret.ts';
import { kinds } from '../secret.ts';

/**
 * For a request that names stored data instead of containing it, such as a copy or a rollback. Without this check, the
 * requester could replace that data after the approval.
 * @throws StrongroomError `kv.changed-since-preview`
 */
export function requireAsApproved(
  storage: StorageTransaction,
  { mount, path }: SecretRef,
  approvedRevision: number | undefined,
): void {
  if (approvedRevision === undefined) return;
  const area = mount.area(mount.type === 'kv' ? kinds.metadata : SECRET);
  // A request from a later revision was restored from another cluster, whose revisions say nothing here.
  const isComparable = approvedRevision <= storage.revision;
  if (isComparable && storage.revisionOf(area, pathSegments(path, 'path')) <= approvedRevision)
    return;
  throw new StrongroomError(
    'kv.changed-since-preview',
    'Cannot apply the request: the secret has changed since approval was requested',
    { details: { next: 'request approval again' } },
  );
}
