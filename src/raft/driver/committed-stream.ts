import { type Cancellation, invariant } from '../../lib/index.ts';
import type { Entry, LogIndex } from '../core/index.ts';
import type { RaftLog } from './log/raft-log.ts';

/** The size of one batch for a reader of the committed log. */
const BATCH_BYTES_MAX = 1024 * 1024;

/** Notifies the readers of the committed log. */
export class CommittedLog {
  readonly #raftLog: RaftLog;
  #applied: LogIndex;
  /** Log entries after this index may still be replaced. */
  #committed: LogIndex;
  #waiters: (() => void)[] = [];
  #ended: (() => Error) | undefined;

  constructor(raftLog: RaftLog, applied: LogIndex) {
    this.#raftLog = raftLog;
    this.#applied = applied;
    this.#committed = applied;
  }

  /**
   * Advances to the lower of the applied and the committed index. The applied index alone is not enough, because a
   * snapshot can advance the state past entries that were never committed and are still in the log.
   * @param applied the last entry that the state includes
   * @param committed the last entry that the log is known to share with the leader's committed log
   */
  advance(applied: LogIndex, committed: LogIndex): void {
    const before = this.#end;
    this.#applied = applied;
    this.#committed = committed;
    if (this.#end > before) this.#wake();
  }

  get #end(): LogIndex {
    return Math.min(this.#applied, this.#committed) as LogIndex;
  }

  end(error: () => Error): void {
    this.#ended = error;
    this.#wake();
  }

  /** Returns entries that are committed and applied here, starting with `from`, until `signal` aborts. */
  async *follow(from: LogIndex, signal: Cancellation): AsyncGenerator<readonly Entry[]> {
    let next = from;
    while (!signal.aborted) {
      if (this.#ended !== undefined) throw this.#ended();
      if (next > this.#end) {
        await this.#changed(signal);
        continue;
      }
      const end = (this.#end + 1) as LogIndex;
      const entries = await this.#raftLog.read(next, end, BATCH_BYTES_MAX).catch((error) => {
        // An entry that a closed log cannot read is not compacted, so the error must say that the log was closed.
        throw this.#ended?.() ?? error;
      });
      const last = entries.at(-1);
      invariant(last !== undefined, 'A committed entry is not in the log', { next, end });
      next = (last.index + 1) as LogIndex;
      yield entries;
    }
  }

  #changed(signal: Cancellation): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        signal.removeEventListener('abort', wake);
        resolve();
      };
      signal.addEventListener('abort', wake, { once: true });
      this.#waiters.push(wake);
    });
  }

  #wake(): void {
    const waiters = this.#waiters;
    this.#waiters = [];
    for (const wake of waiters) wake();
  }
}
