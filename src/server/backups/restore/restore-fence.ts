/**
 * The fence around a restore. Every proposal of a node passes here, so no request or job has to know about restores.
 *
 * Nothing that was decided from the state before or during a restore commits after the restore has begun:
 *
 * 1. A proposal is refused while the restore's marker exists, and if its task (`lib/jobs/task.ts`) began before the
 *    marker last changed. That also stops work of several steps, such as a sweep that drops an epoch which it found unused.
 * 2. Each entry applies only if the marker is absent. That stops those which are on their way when it is written.
 * 3. The restore's own entries apply only under the marker that this attempt wrote, and end with its leader's term.
 *
 * Only records that keep nodes running are exempt (`isOperational`), or an interrupted restore could not be repeated.
 * Another node's report of what its clients have read is a new task here, because it is an observation and no decision.
 *
 * This is safe with
 *
 * - a replaced leader, because the marker is replicated. A node that has not applied all entries of earlier leaders may
 *   have missed a whole restore, so its entries also expect the keyring, which the restore of every release writes.
 * - a lost disk, because a node that installs another node's state counts that as a restore.
 * - a wrong clock, because no time is used.
 * - mixed releases, because the conditions are ordinary reads, which every release checks when it applies an entry.
 */
import { systemKey } from '../../../barrier/index.ts';
import { equalBytes, StrongroomError } from '../../../lib/index.ts';
import { nextTaskGeneration, taskGeneration } from '../../../lib/jobs/index.ts';
import type { Read, Revision, Transaction, TransactionResult } from '../../../store/index.ts';
import { KEYRING_RECORD } from '../../../vault/index.ts';
import type { RestoreFenceDeps } from '../../cluster/consensus/participation.ts';
import {
  RESTORING_RECORD,
  type SystemCommit,
  SystemRecords,
  unchanged,
} from '../../cluster/records/system-records.ts';
import { isOperational } from './retained-records.ts';

const MARKER = systemKey(RESTORING_RECORD);
const NO_MARKER: Read = { key: MARKER, revision: 0 as Revision };

export class RestoreFence implements Disposable {
  readonly #deps: RestoreFenceDeps;
  readonly #unsubscribe: () => void;
  #isRestoring: boolean;
  /** Tasks of an earlier generation may have read a state that a restore has replaced. */
  #generationMin = 0;

  constructor(deps: RestoreFenceDeps) {
    this.#deps = deps;
    const records = new SystemRecords(deps.store, this.commit);
    this.#isRestoring = records.get(RESTORING_RECORD) !== undefined;
    this.#unsubscribe = records.onChange(RESTORING_RECORD, (names) => {
      if (names.length > 0 && !names.includes(RESTORING_RECORD)) return;
      this.#isRestoring = records.get(RESTORING_RECORD) !== undefined;
      this.#generationMin = nextTaskGeneration();
    });
  }

  /** Proposes any transaction but those of a restore. @throws StrongroomError `cluster.restoring`, with nothing written */
  readonly commit: SystemCommit = async (transaction, signal) => {
    const proposed = await this.#deps.propose(this.#fenced(transaction), signal);
    const result = proposed.result as TransactionResult;
    if (result.kind === 'conflict' && equalBytes(result.key, MARKER)) throw restoring();
    return result;
  };

  /** Returns the function that proposes the entries of one attempt to restore, including the one with its marker. */
  admitRestore(): SystemCommit {
    const { store, propose, readyTerm } = this.#deps;
    this.#requireCurrentTask();
    const term = readyTerm();
    let marker = unchanged(store, RESTORING_RECORD);
    return async ({ reads, writes }, signal) => {
      if (term === undefined || readyTerm() !== term) {
        throw new StrongroomError(
          'raft.not-leader',
          'Cannot continue the restore: the leader has changed; run the restore again',
        );
      }
      const proposed = await propose({ reads: [marker, ...reads], writes }, signal);
      const result = proposed.result as TransactionResult;
      const hasMarker = writes.some((one) => one.kind === 'put' && equalBytes(one.key, MARKER));
      if (hasMarker && result.kind === 'committed')
        marker = { key: MARKER, revision: result.revision };
      return result;
    };
  }

  #fenced(transaction: Transaction): Transaction {
    const { writes } = transaction;
    if (writes.length > 0 && writes.every(isOperational)) return transaction;
    if (this.#isRestoring) throw restoring();
    this.#requireCurrentTask();
    const reads = [NO_MARKER, ...transaction.reads];
    if (this.#deps.readyTerm() === undefined)
      reads.push(unchanged(this.#deps.store, KEYRING_RECORD));
    return { ...transaction, reads };
  }

  #requireCurrentTask(): void {
    if (taskGeneration() >= this.#generationMin) return;
    throw new StrongroomError(
      'cluster.restoring',
      'Cannot write: a snapshot was restored while the request was running; retry',
    );
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
  }
}

function restoring(): StrongroomError {
  return new StrongroomError(
    'cluster.restoring',
    'Cannot write: a snapshot is being restored, or a restore was interrupted and must be run again',
  );
}
