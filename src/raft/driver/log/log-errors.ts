import { StrongroomError } from '../../../lib/index.ts';
import type { LogIndex } from '../../core/index.ts';

export function diskFailed(cause: unknown): StrongroomError {
  return new StrongroomError(
    'raft.disk-failed',
    'Cannot write the Raft log: the disk refused a write or a sync; nothing more is acknowledged by this node',
    { cause },
  );
}

export function compacted(from: LogIndex, first: LogIndex): StrongroomError {
  return new StrongroomError(
    'store.compacted',
    `Cannot read the log from entry ${from}: it begins at ${first}, start from a snapshot`,
  );
}

export const LAST_COPY_ADVICE =
  'If no other node has the data, keep all files, stop this node, and run "strongroom operator salvage"';

/** The error for a log from which the node cannot even start to recover. */
export function logUnusable(because: string): StrongroomError {
  return new StrongroomError(
    'raft.log-corrupt',
    `${because}. If the other voters have a leader, replace this node by one with a new id. ${LAST_COPY_ADVICE}`,
  );
}
