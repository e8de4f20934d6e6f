import type { Logger } from '../../lib/telemetry/index.ts';
import { type HardState, type LogIndex, majority, type NodeId, type Term } from '../core/index.ts';
import type { Reminder } from './recovery-records.ts';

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
  /** Whether this node knows at its start that it has lost promises. */
  readonly isForgetful: boolean;
  /** This node's stored term, vote and commit index at its start. */
  readonly hard: HardState;
  /** The end of this node's log at its start. */
  readonly end: LogEnd;
  /** An election timeout: how long to wait for nodes that do not respond. */
  readonly ticks: number;
  readonly log: Logger;
  /** Called if another node remembers a promise that this node's disk lacks. */
  readonly onForgotten: (because: string) => void;
}

/**
 * An election waits this many times longer than following an existing leader, because all nodes start at the same time
 * after a power cut.
 */
const ELECTION_WAITS = 3;

/**
 * When a node starts, it asks the others for its own promises before it takes part. Its own disk cannot show that it
 * was rolled back as a whole, because a restored copy of a machine or volume is consistent.
 *
 * It never listens to a node that has not responded. But it does not wait long for the others, or one dead node would
 * keep another from returning. The leader shares all voters' promises with every voter, so each one remembers nearly
 * the same. docs/design/raft-edge-cases.md states when that is not enough.
 */
export class RollbackCheck {
  readonly #options: RollbackCheckOptions;
  /** The voters of which a majority must have responded before an election. */
  #voters: readonly NodeId[];
  /** Every voter that this node or a responding one has known of, because this node may have promised to any of them. */
  readonly #possibleVoters: Set<NodeId>;
  readonly #answered = new Set<NodeId>();
  #ticks = 0;
  #loggedMissing = '';
  #isForgetful: boolean;
  #hasRecoveredAlone = false;
  /** Whether this node may take part in elections. It stays true, even if the voters change. */
  #mayElect = false;
  /** The latest reminder of each node. */
  readonly #reminders = new Map<NodeId, Reminder>();
  #latestTerm = 0 as Term;
  /** A node responded without a reminder, so its log is unknown. */
  #isPartial = false;

  constructor(options: RollbackCheckOptions) {
    this.#options = options;
    this.#voters = options.voters;
    this.#possibleVoters = new Set(options.voters);
    this.#isForgetful = options.isForgetful;
    this.#judge();
  }

  /** Whether this node may follow a leader. */
  get isOver(): boolean {
    return this.#mayElect || this.#ticks >= this.#options.ticks;
  }

  /** Whether this node may take part in an election, as far as this check is concerned. `Recovery` has its own rules. */
  get mayElect(): boolean {
    return this.#mayElect;
  }

  hasAnswered(node: NodeId): boolean {
    return this.#options.isUnnecessary || this.#answered.has(node);
  }

  /** The possible voters that have not responded yet. */
  get missing(): readonly NodeId[] {
    return this.#unanswered([...this.#possibleVoters]);
  }

  /**
   * Whether every node that may count on a promise of this one has responded. A majority is not enough, because a
   * candidate that has this node's forgotten vote may collect the other votes later.
   */
  get isReminded(): boolean {
    const { isUnnecessary, id } = this.#options;
    return isUnnecessary || (this.#possibleVoters.has(id) && this.missing.length === 0);
  }

  /** Whether no node knows of another voter than this one. */
  get isOnlyVoter(): boolean {
    return this.isReminded && this.#possibleVoters.size === 1;
  }

  /** The latest term of the responding nodes, their logs and the reported promises. */
  get latestTerm(): Term {
    return this.#latestTerm;
  }

  /** Advances time by one tick. `voters` are the present ones, because those from the start may be gone. */
  tick(voters: readonly NodeId[], removed: readonly NodeId[]): void {
    const { id, ticks, log } = this.#options;
    this.#ticks += 1;
    // A node that does not know that it is a voter trusts the longest log, because there may be no majority without
    // this node.
    const reported = this.#furthest?.voters ?? [];
    this.#voters = voters.includes(id) || reported.length === 0 ? voters : reported;
    for (const voter of voters) this.#possibleVoters.add(voter);
    for (const node of removed) this.#possibleVoters.delete(node);
    this.#judge();
    const { missing } = this;
    if (this.#ticks < ticks || missing.length === 0 || missing.join() === this.#loggedMissing)
      return;
    this.#loggedMissing = missing.join();
    log.info({ missing }, 'Some voters have not reported the earlier promises of this node');
  }

  #judge(): void {
    const { isUnnecessary, ticks } = this.#options;
    // Waiting only serves to find out whether promises are lost.
    if (isUnnecessary || this.#isForgetful) this.#mayElect = true;
    if (this.#voters.length === 0) return;
    const isLate = this.#ticks >= ELECTION_WAITS * ticks;
    const isEnough = this.#hasMajority(this.#voters) || this.#hasLaterMajority;
    this.#mayElect ||= this.missing.length === 0 || (isLate && isEnough);
  }

  #hasMajority(voters: readonly NodeId[]): boolean {
    const count = new Set([...voters, this.#options.id]).size;
    return count - this.#unanswered(voters).length >= majority(count);
  }

  /**
   * Whether a majority of the voters in the longest log has responded, if that is ahead of this node's. Most voters that
   * this node knows may be gone, and only a leader could say so, which may need its vote. This is no weaker than the
   * check after a restart with that log, which would count the same voters.
   */
  get #hasLaterMajority(): boolean {
    const { id, end } = this.#options;
    const furthest = this.#furthest;
    if (furthest === undefined || isUpTo(end, furthest)) return false;
    return furthest.voters.includes(id) && this.#hasMajority(furthest.voters);
  }

  #unanswered(nodes: readonly NodeId[]): readonly NodeId[] {
    return nodes.filter((node) => node !== this.#options.id && !this.#answered.has(node));
  }

  /** Handles a node's response to this one's greeting. Each new connection repeats it. */
  answered(node: NodeId, reminder: Reminder | undefined): void {
    this.#answered.add(node);
    if (reminder === undefined) this.#isPartial = true;
    else this.#compare(node, reminder);
    this.#judge();
  }

  #compare(node: NodeId, reminder: Reminder): void {
    const { hard, end, onForgotten } = this.#options;
    const { votedIn, ackedIn, index } = reminder.pledge;
    this.#hasRecoveredAlone ||= this.#isForgetful && this.isOnlyVoter;
    this.#reminders.set(node, reminder);
    this.#latestTerm = Math.max(
      this.#latestTerm,
      reminder.term ?? 0,
      reminder.lastTerm,
      votedIn,
      ackedIn,
    ) as Term;
    for (const voter of reminder.voters) this.#possibleVoters.add(voter);
    // The only voter has recovered without a leader, which was wrong if there are others.
    const isKnown = this.#isForgetful && (!this.#hasRecoveredAlone || this.isOnlyVoter);
    if (isKnown || !isLost(reminder, hard, end)) return;
    // One lost promise proves the rollback. There may be others that no reachable node knows of.
    this.#isForgetful = true;
    this.#hasRecoveredAlone = false;
    onForgotten(
      `node ${node} knows that this node voted in term ${votedIn} and acknowledged entry ${index} in term ${ackedIn}, but this disk ends at entry ${end.lastIndex} in term ${hard.term}: it was rolled back to an older copy, or emptied`,
    );
  }

  /**
   * Whether a log contains everything that this node can ever have acknowledged, because every acknowledgement that
   * mattered is also in another node's log. False until all nodes have responded.
   */
  reaches(end: LogEnd): boolean {
    const furthest = this.#furthest;
    return this.isReminded && !this.#isPartial && furthest !== undefined && isUpTo(end, furthest);
  }

  /** Whether a log goes beyond those that the voters have reported so far. */
  exceeds(end: LogEnd): boolean {
    const furthest = this.#furthest;
    return !this.#isPartial && furthest !== undefined && !isUpTo(furthest, end);
  }

  /** The voter's reminder with the longest log. An entry that only learners have is not committed. */
  get #furthest(): Reminder | undefined {
    let furthest: Reminder | undefined;
    for (const [node, reminder] of this.#reminders) {
      if (!this.#possibleVoters.has(node)) continue;
      if (furthest === undefined || isUpTo(reminder, furthest)) furthest = reminder;
    }
    return furthest;
  }
}

/** Whether a disk lacks a promise that the reminder names. */
function isLost({ pledge, indexTerm }: Reminder, hard: HardState, end: LogEnd): boolean {
  const { votedIn, ackedIn, index } = pledge;
  if (Math.max(votedIn, ackedIn) > hard.term) return true;
  if (votedIn > 0 && votedIn === hard.term && hard.vote === undefined) return true;
  // A later leader may have replaced the entries of an earlier term.
  if (ackedIn < hard.term) return false;
  // A log that is long enough may still end with the uncommitted entries of an earlier leader.
  return index > end.lastIndex || (indexTerm === ackedIn && end.lastTerm < ackedIn);
}

/** Whether the first log is at least as up to date as the other (Raft 5.4.1). */
function isUpTo(end: LogEnd, other: LogEnd): boolean {
  return (
    end.lastTerm > other.lastTerm ||
    (end.lastTerm === other.lastTerm && end.lastIndex >= other.lastIndex)
  );
}
