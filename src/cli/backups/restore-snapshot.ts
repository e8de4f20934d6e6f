import { setTimeout as pause } from 'node:timers/promises';
import { type ErrorCode, hasCode } from '../../lib/index.ts';
import type { ApiClient } from '../io.ts';

type RestoreOptions = Parameters<ApiClient['restoreSnapshot']>[2];

/** Attempts to find a leader for a restore. They cover an election or the restart of a node. */
const TRIES_MAX = 60;
/** Attempts after which the user is told the reason. */
const TRIES_QUIET = 2;
const TRY_MS = 500;

/**
 * Restores a snapshot. Only the leader accepts it, and the leader may change before it arrives. Nothing was changed
 * then, so the bytes are read again for the new leader.
 *
 * @param open reads the snapshot from the beginning.
 * @param options `onWait` is called once if the restore has to wait.
 * @param early further error codes that mean that the node is not ready yet.
 */
export async function restoreSnapshot(
  client: Pick<ApiClient, 'restoreSnapshot'>,
  open: () => AsyncIterable<Uint8Array>,
  signal: AbortSignal,
  { onWait, ...options }: RestoreOptions & { readonly onWait?: (because: Error) => void },
  ...early: readonly ErrorCode[]
): Promise<number> {
  for (let tried = 1; ; tried++) {
    try {
      return await client.restoreSnapshot(open(), signal, options);
    } catch (error) {
      const isEarly = hasCode(error, 'raft.not-leader', 'raft.no-leader', ...early);
      if (!isEarly || tried === TRIES_MAX) throw error;
      if (tried === TRIES_QUIET) onWait?.(error);
      await pause(TRY_MS, undefined, { signal });
    }
  }
}
