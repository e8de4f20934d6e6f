import { type Cancellation, StrongroomError } from '../../../lib/index.ts';
import type { VaultBackend } from '../../contract/vault-backend.ts';

/** Statuses of errors that say something about the stored data. */
const ABOUT_STATE: ReadonlySet<string> = new Set([
  'ALREADY_EXISTS',
  'FAILED_PRECONDITION',
  'NOT_FOUND',
  'PERMISSION_DENIED',
]);

/**
 * Delays a refusal that depends on stored data until a majority has confirmed this leader. A replaced leader must not
 * claim that something doesn't exist if the new one has just created it.
 * @returns `error`, or the reason why the leadership can't be confirmed.
 */
export async function provenRefusal(
  error: unknown,
  backend: VaultBackend,
  signal: Cancellation,
): Promise<unknown> {
  if (!dependsOnState(error)) return error;
  try {
    await proveLeadership(backend, signal);
    return error;
  } catch (failure) {
    return failure;
  }
}

/** Waits until a majority has confirmed this leader. @throws StrongroomError `raft.not-leader`, and those of `freshen` */
export async function proveLeadership(backend: VaultBackend, signal: Cancellation): Promise<void> {
  await backend.freshen({ kind: 'linearizable' }, signal);
  if (backend.isLeader()) return;
  throw new StrongroomError(
    'raft.not-leader',
    'Another node is now the leader, and must handle the request',
  );
}

function dependsOnState(error: unknown): boolean {
  if (!(error instanceof StrongroomError) || error.traits.retry !== 'never') return false;
  return ABOUT_STATE.has(error.traits.grpc);
}
