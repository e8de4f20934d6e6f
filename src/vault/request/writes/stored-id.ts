import { hex, sha256 } from '../../../lib/index.ts';
import { ROOT_NAMESPACE, systemKind } from '../../records/record-areas.ts';
import { SYSTEM_MOUNT } from '../../storage/system-record.ts';
import type { RequestDeps } from '../request-deps.ts';

/**
 * The id under which a write is stored. The scoped id is a plain hash of the request, which may include a password, so a
 * disk would let anyone who knows the client's id test guesses. The stored id therefore depends on the key of the root
 * namespace's names, which no rotation changes.
 *
 * @param scoped the result of `scopedRequestId`.
 */
export function storedId(
  { records, backend: { store } }: Pick<RequestDeps, 'records' | 'backend'>,
  scoped: Uint8Array,
): Uint8Array {
  // Before the migration, a leader stored the scoped id itself. The retry of such a write must find it.
  if (store.receiptOf(scoped) !== undefined || store.mayHaveForgotten(scoped, 0)) return scoped;
  const location = {
    namespace: ROOT_NAMESPACE,
    mount: SYSTEM_MOUNT,
    kind: systemKind.receipt,
    path: [hex(scoped)],
  };
  return sha256(records.barrier().sealLocationOnce(location));
}
