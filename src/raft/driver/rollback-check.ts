import type { Logger } from '../../telemetry/index.ts';
import { type HardState, type LogIndex, majority, type NodeId, type Term } from '../core/index.ts';
import type { Reminder } from './pledges.ts';

/** The end of a log. */
export interface LogEnd {
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

export interface RollbackCheckOptions {
  readonly id: NodeId;
  /** The voters that this node knows of at its start. */
  readonly voters: readonly NodeId[];
  /** Skips the check, because this node cannot have forgotten anything, or its transport does not support reminders. */
  readonly isUnnecessary: boolean;
  /** This node's stored term, vote and commit index at its start. */
  readonly hard: HardState;
  readonly lastIndex: LogIndex;
  /** An election timeout: how long to wait for nodes that do not respond. */
  readonly ticks: number;
  readonly log: Logger;
  /** Called if this node voted in `term` but has no record of it. */
  readonly onForgottenVote: (term: Term) => void;
  /** Called if this node acknowledged entries but no longer has them. */
  readonly onForgottenEntries: (because: string) => void;
}

/**
 * An election waits this many times longer than following an existing leader, because all nodes start at the same time
 * after a power cut.
 */
const ELECTION_WAITS = 3;

/**
 * When a voter starts, it asks the others for its own promises before it takes part. Its own disk cannot show that it
 * was rolled back as a whole, because a restored copy of a machine or volume is consistent.
 *
 * It does not wait long for nodes that do not respond, or one dead node would keep another from returning. This is safe
 * because the leader shares all voters' promises with every voter, so the other nodes remember the same. But an
 * election needs enough responses to form a majority with this node. Without them, it could not be won anyway.
 */
export class RollbackCheck {
  readonly #options: RollbackCheckOptions;
  #voters: readonly NodeId[];
  readonly #answered = new Set<NodeId>();
  readonly #met = new Set<NodeId>();
  #ticks = 0;
  /** Whether this node may take part in elections. It stays true, even if the voters change. */
  #mayElect = false;
  /** The reminder with the longest log among the responses. */
  #furthest: Reminder | undefined;
  /** A node responded without a reminder, as older versions do. */
  #isPartial = false;

  constructor(options: RollbackCheckOptions) {
    this.#options = options;
    this.#voters = options.voters;
    this.#judge();
  }

  /** Whether this node may follow a leader. */
  get isOver(): boolean {
    return this.#mayElect || this.#ticks >= this.#options.ticks;
  }

  /** Whether this node may take part in an election. */
  get mayElect(): boolean {
    return this.#mayElect;
  }

  /** Voters that have not responded yet. */
  get missing(): readonly NodeId[] {
    const { id } = this.#options;
    if (!this.#voters.includes(id)) return [];
    return this.#voters.filter((voter) => voter !== id && !this.#answered.has(voter));
  }

  /** Records that `node` has contacted this node, which may not know any voters itself. */
  met(node: NodeId): void {
    this.#met.add(node);
  }

  /** The nodes to greet, because a greeted node responds with a reminder. */
  get toQuery(): readonly NodeId[] {
    const met = [...this.#met].filter((node) => !this.#answered.has(node));
    return [...new Set([...this.missing, ...met])];
  }

  /**
   * Whether at least one of the nodes that responded must know the last relevant leader that this node acknowledged
   * entries to. That leader had a majority, and this many of the other nodes overlap with every majority that includes
   * this node.
   */
  get isReminded(): boolean {
    const { isUnnecessary, id } = this.#options;
    const count = this.#voters.length;
    if (isUnnecessary) return true;
    return this.#voters.includes(id) && count - 1 - this.missing.length > count - majority(count);
  }

  /** The term of the last entry in the longest reported log. */
  get latestTerm(): Term {
    return this.#furthest?.lastTerm ?? (0 as Term);
  }

  /** Advances time by one tick. `voters` are the present ones, because those from the start may be gone. */
  tick(voters: readonly NodeId[]): void {
    this.#ticks += 1;
    // A node that does not know that it is a voter trusts the longest log, because there may be no majority without
    // this node.
    const isKnown = voters.includes(this.#options.id);
    this.#voters = isKnown ? voters : (this.#furthest?.voters ?? voters);
    this.#judge();
  }

  #judge(): void {
    if (this.#options.isUnnecessary) this.#mayElect = true;
    const missing = this.missing.length;
    const isLate = this.#ticks >= ELECTION_WAITS * this.#options.ticks;
    const isEnough = this.#voters.length - missing >= majority(this.#voters.length);
    this.#mayElect ||= missing === 0 || (isLate && isEnough);
  }

  /** Handles a node's response to this one's greeting. Older versions send no `reminder`. */
  answered(node: NodeId, reminder: Reminder | undefined): void {
    this.#answered.add(node);
    this.#judge();
    if (reminder === undefined) {
      this.#isPartial = true;
      return;
    }
    if (this.#furthest === undefined || isUpTo(reminder, this.#furthest)) this.#furthest = reminder;
    const { hard, lastIndex, log, onForgottenVote, onForgottenEntries } = this.#options;
    const { votedIn, ackedIn, index } = reminder.pledge;
    const isVoteGone = votedIn > 0 && votedIn === hard.term && hard.vote === undefined;
    const lostVote = votedIn > hard.term || isVoteGone;
    const lostEntries = ackedIn > hard.term || (ackedIn === hard.term && index > lastIndex);
    if (!lostVote && !lostEntries) return;
    log.warn(
      { peer: node, ...reminder.pledge, term: hard.term, lastIndex },
      'Another node remembers more about this one than its own disk does',
    );
    // A node that acknowledged entries to the leader of a term had entered that term, even if it voted for another
    // candidate.
    onForgottenVote(Math.max(votedIn, ackedIn) as Term);
    if (lostEntries) {
      onForgottenEntries(
        `node ${node} knows that entry ${index} of term ${ackedIn} was safe here, but this disk ends at entry ${lastIndex} in term ${hard.term}: it was set back to an older copy, or emptied`,
      );
    }
  }

  /**
   * Whether a log contains everything that this node can ever have acknowledged, because every acknowledgement that
   * mattered is also in another node's log. False until all nodes have responded.
   */
  reaches(end: LogEnd): boolean {
    const hasQueried = this.#voters.includes(this.#options.id) && this.missing.length === 0;
    if (!hasQueried || this.#isPartial || this.#furthest === undefined) return false;
    return isUpTo(end, this.#furthest);
  }
}

/** Whether the first log is at least as up to date as the other (Raft 5.4.1). */
function isUpTo(end: LogEnd, other: LogEnd): boolean {
  return (
    end.lastTerm > other.lastTerm ||
    (end.lastTerm === other.lastTerm && end.lastIndex >= other.lastIndex)
  );
}
