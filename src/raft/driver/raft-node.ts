import type { Cancellation } from '../../lib/index.ts';
import type {
  Entry,
  LogIndex,
  Membership,
  MembershipChange,
  NodeId,
  Role,
  Term,
} from '../core/index.ts';
import type { BeforeRemoval, LogHold } from './log-retention.ts';
import type { OnConfirmed } from './standing-questions.ts';

export interface Proposed {
  readonly index: LogIndex;
  readonly term: Term;
  /** The result of the state machine's `apply` for this entry. */
  readonly result: unknown;
}

export interface PeerStatus {
  readonly node: NodeId;
  readonly state: 'probe' | 'replicate' | 'snapshot';
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly recentlyActive: boolean;
}

export interface RaftStatus {
  readonly node: NodeId;
  readonly role: Role | 'recovering' | 'stopped';
  readonly term: Term;
  readonly leader: NodeId | undefined;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  /** The term of the last entry. */
  readonly lastTerm: Term;
  readonly membership: Membership;
  /** The status of each peer. Empty unless this node leads. */
  readonly peers: readonly PeerStatus[];
  /**
   * Too few voters responded when this node last led or campaigned. It will know no leader until it reaches more of
   * them, while other nodes may have one.
   */
  readonly isCutOff: boolean;
  /** Whether this node leads, and a majority durably knows the membership, so that a demoted node may stop. */
  readonly settled: boolean;
}

/** One member of one Raft group, running. */
export interface RaftNode extends AsyncDisposable {
  status(): RaftStatus;

  /** The term in which this node leads, if it does. It is cheaper than `status`, for use in every request. */
  readonly leadingTerm: Term | undefined;

  /**
   * Replicates `data` and resolves when it is applied here.
   * @throws StrongroomError `raft.not-leader` (details.leader), `raft.overloaded`,
   *   `raft.proposal-too-large`: certainly not committed. `raft.outcome-unknown`: leadership was
   *   lost meanwhile, it may be committed or not.
   */
  propose(data: Uint8Array, options?: { readonly signal?: Cancellation }): Promise<Proposed>;

  /**
   * The index that a linearizable read must see applied. A quorum confirmed the leader after the call. Works on any
   * voter or learner, because followers forward the request to the leader. Concurrent calls share rounds.
   * @throws StrongroomError `raft.no-leader`
   */
  readIndex(options?: { readonly signal?: Cancellation }): Promise<LogIndex>;

  /**
   * Calls `listener` several times a second, while the leader has a majority, with an index and a time: a read that has
   * applied the index sees everything committed before that time. Heartbeats contain the index, so this sends no extra
   * messages.
   */
  onConfirmed(listener: OnConfirmed): void;

  /**
   * Changes one node of the membership. Resolves when the change is in effect here. If it removed a voter, it resolves
   * when a majority of the remaining voters knows that. A voter must be demoted before it is removed.
   * @throws StrongroomError `raft.membership-refused`, `raft.not-leader`, `raft.outcome-unknown`
   */
  changeMembership(change: MembershipChange): Promise<void>;

  /** Transfers leadership to `target` (or the best follower). @throws `raft.transfer-failed` */
  transferLeadership(target?: NodeId): Promise<void>;

  /**
   * Asks the leader to hand over to this node, as `transferLeadership` does there. It returns at once, and the status
   * shows whether that happened.
   */
  requestLeadership(): void;

  /**
   * While set, the other nodes get a head start in elections, because this one could lead, but would perform badly. It
   * still votes, and it is elected if no other node campaigns.
   */
  setReluctant(isReluctant: boolean): void;

  /**
   * Returns entries from `from` on as they are committed, for read replicas.
   * @throws StrongroomError `store.compacted` if `from` is no longer in the log.
   */
  committedEntries(from: LogIndex, signal: Cancellation): AsyncIterable<readonly Entry[]>;

  /**
   * Makes the log retain everything after `after` until it is released, within `catchUpKeepBytes`, for a node that is
   * catching up with `committedEntries`.
   */
  holdLog(after: LogIndex): LogHold;

  /**
   * Removes all entries that are applied now from the disk. A node that still needs them gets a snapshot.
   * @returns the last entry that is gone.
   * @throws StrongroomError `raft.stopped`
   */
  scrubLog(beforeRemoval: BeforeRemoval): Promise<LogIndex>;

  /** Calls `listener` after each change of role, term, leader, membership, `settled` or `isCutOff`. */
  onStatusChange(listener: (status: RaftStatus) => void): () => void;

  /** Resolves when the node stops by itself: disk failure, removal, broken invariant. */
  readonly stopped: Promise<{ readonly because: unknown }>;

  /** Transfers leadership if this node has it, then closes everything. */
  stop(): Promise<void>;
}
