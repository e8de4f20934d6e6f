import {
  type Cancellation,
  type Clock,
  hasCode,
  StrongroomError,
  type Timer,
} from '../../../lib/index.ts';
import { type JobDeps, runGuarded } from '../../../lib/jobs/index.ts';
import type { RaftNode, RaftStatus } from '../../../raft/index.ts';
import type { Revision, Store } from '../../../store/index.ts';
import type { LeaderFallback } from './participation.ts';

const CONFIRM_MS = 10_000;
const AGAIN_MS = 100;
const CUT_OFF_LOOK_MS = 500;

interface LeadershipDeps extends JobDeps {
  /** Resolves when this node may act as a leader, which is once it has checked its clock. */
  readonly beforeLeading: () => Promise<void>;
  /** Whether a learner is cut off. Raft cannot notice that, because a learner never campaigns. */
  readonly isCutOff?: () => boolean;
}

function cutOff(): StrongroomError {
  return new StrongroomError(
    'raft.no-leader',
    'This node cannot reach a majority of the voters and knows of no leader: retry on another node',
  );
}

/**
 * Whether this node leads *and* has applied everything that its predecessors acknowledged. A leader that was elected a
 * moment ago may still have to apply entries of earlier terms. A response from that state could accept a token that was
 * revoked.
 */
export class Leadership implements Disposable {
  readonly #raft: RaftNode;
  readonly #store: Store;
  readonly #clock: Clock;
  readonly #deps: LeadershipDeps;
  readonly #unsubscribe: () => void;
  readonly #listeners = new Set<(isReady: boolean) => void>();
  #readyTerm = 0;
  #again: Timer | undefined;
  #confirming = 0;

  constructor(raft: RaftNode, store: Store, clock: Clock, deps: LeadershipDeps) {
    this.#raft = raft;
    this.#store = store;
    this.#clock = clock;
    this.#deps = deps;
    this.#unsubscribe = raft.onStatusChange((status) => this.#changed(status));
    this.#changed(raft.status());
  }

  get isReady(): boolean {
    const term = this.#raft.leadingTerm;
    return term !== undefined && term === this.#readyTerm;
  }

  /** The leader's id; 0 while none is known. */
  get leader(): number {
    return this.#raft.status().leader ?? 0;
  }

  /** Called when this node becomes a ready leader, and when it stops being one. */
  onChange(listener: (isReady: boolean) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Resolves with the leader's id. If this node is the leader, it resolves once the node is ready.
   *
   * @param fallback `'others'` means that the caller could ask another node as well, so this rejects at once if the node is
   * cut off.
   * @throws StrongroomError `raft.no-leader` when `signal` ends first.
   */
  async whenKnown(signal: Cancellation, fallback: LeaderFallback): Promise<number> {
    const known = () => {
      const { role, leader } = this.#raft.status();
      if (role === 'leader') return this.isReady ? leader : undefined;
      return leader;
    };
    const isHopeless = () =>
      fallback === 'others' && (this.#raft.status().isCutOff || this.#deps.isCutOff?.() === true);
    const now = known();
    if (now !== undefined) return now;
    if (isHopeless()) throw cutOff();
    return new Promise((resolve, reject) => {
      const check = () => {
        const leader = known();
        if (leader !== undefined) done(() => resolve(leader));
        else if (isHopeless()) done(() => reject(cutOff()));
      };
      const abandon = () =>
        done(() =>
          reject(
            new StrongroomError(
              'raft.no-leader',
              'There is no leader at the moment: an election is under way, or most voters are unreachable; retry later',
            ),
          ),
        );
      const poll = () => {
        timer = this.#clock.after(CUT_OFF_LOOK_MS, poll);
        check();
      };
      let timer = this.#clock.after(CUT_OFF_LOOK_MS, poll);
      const stops = [this.#raft.onStatusChange(check), this.onChange(check), () => timer.cancel()];
      const done = (end: () => void) => {
        for (const stop of stops) stop();
        signal.removeEventListener('abort', abandon);
        end();
      };
      signal.addEventListener('abort', abandon, { once: true });
      if (signal.aborted) abandon();
      else check();
    });
  }

  #changed(status: RaftStatus): void {
    if (status.role === 'leader') {
      if (status.term !== this.#readyTerm && status.term !== this.#confirming) {
        this.#confirming = status.term;
        void runGuarded(this.#deps, 'leadership', () => this.#confirm(status.term));
      }
    } else if (this.#readyTerm !== 0) {
      this.#readyTerm = 0;
      this.#notify(false);
    }
  }

  async #confirm(term: number): Promise<void> {
    try {
      const signal = AbortSignal.timeout(CONFIRM_MS);
      const index = await this.#raft.readIndex({ signal });
      await this.#store.whenApplied(index as number as Revision, signal);
      await this.#deps.beforeLeading();
    } catch (error) {
      this.#confirming = 0;
      if (!hasCode(error, 'raft.no-leader', 'raft.stopped'))
        this.#deps.log.warn({ term, error: String(error) }, 'Could not confirm the leadership yet');
      // This node still leads, and a quorum may answer now.
      this.#again = this.#clock.after(AGAIN_MS, () => this.#changed(this.#raft.status()));
      return;
    }
    this.#confirming = 0;
    const status = this.#raft.status();
    if (status.role !== 'leader' || status.term !== term) return;
    this.#readyTerm = term;
    this.#deps.log.info({ term }, 'Leading');
    this.#notify(true);
  }

  #notify(isReady: boolean): void {
    for (const listener of this.#listeners) listener(isReady);
  }

  [Symbol.dispose](): void {
    this.#unsubscribe();
    this.#again?.cancel();
    this.#listeners.clear();
  }
}
