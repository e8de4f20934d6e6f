import { type Cancellation, StrongroomError } from '../../lib/index.ts';
import type { DutyContext } from '../plugin/hooks/duty-context.ts';
import type { TransactionRunner } from '../storage/transaction-runner.ts';

export type Transact = DutyContext['transact'];

/** Errors that end a job without a warning, because another node or a later pass continues it. */
export const HANDOVER_CODES = [
  'cluster.restoring',
  'raft.not-leader',
  'raft.outcome-unknown',
  'seal.sealed',
  'store.conflict',
] as const;

/** Runs each job in its own transaction. */
export function transactAlone(runner: TransactionRunner, signal: Cancellation): Transact {
  return async (work) => {
    const outcome = await runner.run(work, { signal });
    if (outcome.kind === 'done') return outcome.result;
    throw new StrongroomError('node.internal', 'Only requests with an id are replayed');
  };
}
