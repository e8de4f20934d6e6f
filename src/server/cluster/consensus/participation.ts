import type { Server } from '@grpc/grpc-js';
import type { Cancellation, StateAge } from '../../../lib/index.ts';
import type { RaftNode, SelfIdentity } from '../../../raft/index.ts';
import type { AgeTracker } from '../../../replication/index.ts';
import type { Store, Transaction, TransactionResult } from '../../../store/index.ts';
import type { Consistency } from '../../../vault/index.ts';

/** The role and progress of a node, for reports and metrics. */
export interface Position {
  /** "leader", "follower", "pre-candidate", "candidate", "learner", "recovering", "replica". */
  readonly role: string;
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly lagMs: number;
  /** The node that feeds a read replica now. */
  readonly source?: number | undefined;
  /** How long ago this node had everything that was committed anywhere; infinite if never in this process. */
  readonly completeAgoMs: number;
  readonly healthy: boolean;
  /** Whether a read replica's backlog is arriving. It has found its cluster then, and searching would slow the link. */
  readonly isCatchingUp?: boolean;
  /** Why no other voter should be stopped now: this one is unhealthy, or may still lack data. Otherwise empty. */
  readonly reason: string;
}

/** Whether the caller that needs the leader could ask another node as well, or only this one. */
export type LeaderFallback = 'others' | 'this-node';

/**
 * How a node takes part in its cluster: a voter (or learner) through Raft, a read replica through the feed. The layers
 * above need not know which.
 */
export interface Participation extends AsyncDisposable {
  /** The identity of this process towards other nodes. */
  readonly self: SelfIdentity;
  /** This node's Raft instance; undefined on a read replica. */
  readonly raft: RaftNode | undefined;
  /** Whether this is a read replica or a demoted voter. Both may restart and serve in an outage. */
  isNonVoter(): boolean;
  /** Whether this node leads and has applied everything that was acknowledged before. */
  isLeader(): boolean;
  /** The leader's id; 0 while none is known. */
  leader(): number;
  /**
   * The node for requests that only the leader can answer. It is this node itself if it is a ready leader. With
   * `'others'` it does not wait while this node is cut off.
   * @throws StrongroomError `raft.no-leader`
   */
  whenLeaderKnown(signal: Cancellation, fallback: LeaderFallback): Promise<number>;
  /** Another node to try after those in `tried` found no leader; undefined if none is known. */
  anotherWay(tried: ReadonlySet<number>): number | undefined;
  /** Reports the failure of a client's request at `node`, so that a replica may choose another voter next time. */
  readonly forwardFailed?: (node: number, error: unknown) => void;
  /** @throws StrongroomError `raft.not-leader`, `raft.outcome-unknown`, `cluster.restoring` */
  commit(transaction: Transaction, signal: Cancellation): Promise<TransactionResult>;
  /** See `VaultBackend.confirmReads`. Only voters have it. */
  readonly confirmReads?: (
    transaction: Transaction,
    signal: Cancellation,
  ) => Promise<void> | undefined;
  /** Returns the `commit` for one attempt to restore a snapshot, which alone passes the `RestoreFence`. */
  admitRestore(): Participation['commit'];
  /** Resolves once the local state is as fresh as `consistency` requires. */
  freshen(consistency: Consistency, signal: Cancellation): Promise<void>;
  /** The commit index at the time of the call or later, confirmed by a quorum. */
  readIndex(signal: Cancellation): Promise<number>;
  stateAge(): StateAge;
  readonly age: Pick<AgeTracker, 'resume' | 'requireRevision'>;
  position(): Position;
  /** Feeds the committed log to workers of this node, which need no certificate. */
  feedWorkers(port: Pick<Server, 'addService'>): void;
  /** Calls `listener` when this node becomes a ready leader, and when it stops being one. */
  onLeading(listener: (leads: boolean) => void): () => void;
  /** Resolves when the node ends by itself: disk failure, removal, divergence, broken invariant. */
  readonly stopped: Promise<{ readonly because: unknown }>;
}

/** A voter's only ways to the log. */
export type Proposals = Required<Pick<Participation, 'commit' | 'confirmReads' | 'admitRestore'>> &
  Disposable;

export interface RestoreFenceDeps {
  readonly store: Store;
  /** Appends a transaction to the log. Nothing but the fence may hold this function. */
  readonly propose: (
    transaction: Transaction,
    signal: Cancellation,
  ) => Promise<{ readonly result: unknown }>;
  /** The term in which this node leads, once it has applied the entries of all earlier leaders. */
  readonly readyTerm: () => number | undefined;
}
