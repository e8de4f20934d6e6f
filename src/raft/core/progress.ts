import { invariant } from '../../lib/index.ts';
import { Inflights } from './inflights.ts';
import type { LogIndex } from './message.ts';

/**
 * `probe`: one append per round, to find where the logs agree. `replicate`: pipelined appends. `snapshot`: no appends
 * until the peer has a snapshot.
 */
export type ProgressState = 'probe' | 'replicate' | 'snapshot';

/**
 * The leader's knowledge of one peer (after etcd's tracker.Progress).
 *
 * Invariant: `match < next`; everything between is in flight, or a guess while probing.
 */
export class Progress {
  readonly inflights: Inflights;
  state: ProgressState = 'probe';
  match: LogIndex;
  next: LogIndex;
  /** Whether the peer was heard from recently: see `tick`. */
  recentlyActive = false;
  #quietTicks = 0;
  /** Whether the peer reported that it grants votes. False before its first heartbeat response. */
  grantsVotes = false;
  /** An append was sent without a response. The next one waits for a response to it or to a heartbeat. */
  paused = false;
  /** Send an append at the next flush even if it carries no entry: a probe. */
  wantsProbe = false;
  /** The highest commit index sent to the peer. */
  commitSent: LogIndex;
  /** A read on the peer waits until it has applied everything up to here. */
  readIndex: LogIndex;
  /** The snapshot in transfer, 0 for none. */
  snapshotIndex: LogIndex;
  /** The next entry that the peer needs is in the log, but damaged, so only a snapshot helps. */
  isUnreadable = false;

  constructor(next: LogIndex, inflights: Inflights) {
    this.match = 0 as LogIndex;
    this.next = next;
    this.commitSent = 0 as LogIndex;
    this.readIndex = 0 as LogIndex;
    this.snapshotIndex = 0 as LogIndex;
    this.inflights = inflights;
  }

  heard(): void {
    this.recentlyActive = true;
    this.#quietTicks = 0;
  }

  /** Counts one tick of the leader. @param quietTicksMax ticks of silence after which the peer counts as gone */
  tick(quietTicksMax: number): void {
    this.#quietTicks += 1;
    if (this.#quietTicks >= quietTicksMax) this.recentlyActive = false;
  }

  becomeProbe(): void {
    // The peer may have installed a snapshot whose outcome was not reported, so the next probe assumes that it did.
    const next = this.state === 'snapshot' ? Math.max(this.match, this.snapshotIndex) : this.match;
    this.#reset('probe');
    this.next = (next + 1) as LogIndex;
    this.commitSent = Math.min(this.commitSent, next) as LogIndex;
  }

  becomeReplicate(): void {
    this.#reset('replicate');
    this.next = (this.match + 1) as LogIndex;
  }

  becomeSnapshot(index: LogIndex): void {
    this.#reset('snapshot');
    this.snapshotIndex = index;
    this.next = (Math.max(index, this.match) + 1) as LogIndex;
    this.commitSent = index;
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.paused = false;
    this.snapshotIndex = 0 as LogIndex;
    this.isUnreadable = false;
    this.inflights.clear();
  }

  /** The peer will need the entries after this index; `undefined` while it is silent and may be gone. */
  get neededAfter(): LogIndex | undefined {
    if (this.state === 'snapshot') return this.snapshotIndex;
    if (!this.recentlyActive) return undefined;
    return this.state === 'probe' ? ((this.next - 1) as LogIndex) : this.match;
  }

  /** Whether no appends may be sent now. */
  get blocked(): boolean {
    return this.state === 'snapshot' || this.paused;
  }

  sent(last: LogIndex, entries: number, bytes: number, commit: LogIndex): void {
    if (this.state === 'replicate') {
      if (entries > 0) {
        this.next = (last + 1) as LogIndex;
        this.inflights.add(last, bytes);
      }
      // If the window is full, a heartbeat response allows one empty append, so that a lost window recovers.
      this.paused = this.inflights.full;
    } else {
      this.paused = true;
    }
    this.commitSent = Math.max(this.commitSent, commit) as LogIndex;
    invariant(this.match < this.next, 'Progress ran backwards', {
      match: this.match,
      next: this.next,
    });
  }

  /** Records the peer's acknowledgement. @returns whether `match` has advanced. */
  acknowledge(index: LogIndex): boolean {
    const moved = index > this.match;
    if (moved) {
      this.match = index;
      this.paused = false;
    }
    // `next` never falls to `match` or below, in whatever order responses arrive (etcd raft #149).
    this.next = Math.max(this.next, index + 1) as LogIndex;
    return moved;
  }

  /**
   * Handles a rejection: the peer does not have the entry that the append at `rejected` builds on.
   *
   * @param guess the highest index at which the logs may agree.
   * @returns false for a stale rejection, because a newer response is known already.
   */
  reject(rejected: LogIndex, guess: LogIndex): boolean {
    if (rejected > 0 && rejected === this.match && this.next - 1 === rejected) {
      // Nothing is in flight, and the peer rejects an entry that it acknowledged, so its disk was replaced. Its
      // acknowledgement is revoked, or it could never catch up again. A late copy of an old rejection looks the same
      // and costs one probe, because a lower `match` only makes the leader more careful.
      if (this.state === 'probe') {
        this.match = Math.min(guess, rejected - 1) as LogIndex;
        this.next = (this.match + 1) as LogIndex;
        this.paused = false;
      }
      return true;
    }
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = (this.match + 1) as LogIndex;
      return true;
    }
    if (this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, guess + 1), this.match + 1) as LogIndex;
    this.paused = false;
    return true;
  }
}
