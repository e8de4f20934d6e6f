import {
  type Operation,
  pathSegments,
  requireUnchanged,
  type SecretRef,
  type StorageTransaction,
} from '../../../../vault/index.ts';
import { SECRET } from '../../kv1/plain-secret.ts';
import { kinds } from '../secret.ts';

/** The paths of the writes that change one secret. Those of KV 1 have no step. */
const OF_ONE_SECRET =
  /^\{mount\}\/(?:(?:data|metadata|delete|undelete|destroy|import)\/)?\{path\}$/;

/** Binds the approved writes of a secret to its version. Those of a folder check each of its secrets themselves. */
export function boundToVersions(operations: readonly Operation[]): readonly Operation[] {
  const check: Operation['requireAsApproved'] = (storage, mount, { path }, revision) => {
    if (typeof path === 'string' && path !== '' && !path.endsWith('/'))
      requireAsApproved(storage, { mount, path }, revision);
  };
  return operations.map((operation) =>
    OF_ONE_SECRET.test(operation.pathTemplate)
      ? { ...operation, requireAsApproved: check }
      : operation,
  );
}

/**
 * Checks the target of an approved request, or a secret that it names instead of containing it, such as the source of a
 * copy, which the requester could replace after the approval.
 * @throws StrongroomError `kv.changed-since-preview`
 */
export function requireAsApproved(
  storage: StorageTransaction,
  { mount, path }: SecretRef,
  approvedRevision: number | undefined,
): void {
  if (approvedRevision === undefined) return;
  const area = mount.area(mount.type === 'kv' ? kinds.metadata : SECRET);
  const secret = { area, path: pathSegments(path, 'path'), what: 'secret' };
  requireUnchanged(storage, secret, approvedRevision, 'kv.changed-since-preview');
}
