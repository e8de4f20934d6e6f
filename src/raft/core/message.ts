import type { Branded } from '../../lib/index.ts';

/** A node's id: assigned by the cluster, counted up from 1, and never reused. */
export type NodeId = Branded<number, 'NodeId'>;
export type Term = Branded<number, 'Term'>;
/** Position in the log, counted from 1; 0 is before the first entry. */
export type LogIndex = Branded<number, 'LogIndex'>;

/**
 * `command` carries opaque bytes; `membership` changes one node; `empty` opens a leader's term or
 * seals a change (see `sealChange`), and the one at index 1 names the founders.
 */
export type EntryKind = (typeof entryKinds)[number];

/** Logs, messages and digests encode a kind as its index in this list, so the order must never change. */
export const entryKinds = ['command', 'empty', 'membership'] as const;

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly kind: EntryKind;
  readonly data: Uint8Array;
}

/** The members of the cluster. Sorted ascending, so that iteration is the same everywhere. */
export interface Membership {
  readonly voters: readonly NodeId[];
  readonly learners: readonly NodeId[];
  /** Ids that were removed permanently. Messages from them are answered with `removed`. */
  readonly removed: readonly NodeId[];
}

/** One change of one node (Raft thesis 4.1), effective when it is applied. */
export type MembershipChange =
  | { readonly kind: 'add-learner'; readonly node: NodeId; readonly context: Uint8Array }
  | { readonly kind: 'promote'; readonly node: NodeId }
  | { readonly kind: 'demote'; readonly node: NodeId }
  | { readonly kind: 'remove'; readonly node: NodeId };

/** Describes a snapshot: the state after applying the entry at `index`, which had `term`. */
export interface SnapshotMeta {
  readonly index: LogIndex;
  readonly term: Term;
  readonly membership: Membership;
}

interface Addressed {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
}

/** An entry that is certainly committed, together with all entries before it: see `learnCommit`. */
export interface CommitPoint {
  readonly commit: LogIndex;
  readonly commitTerm: Term;
}

/**
 * The messages between nodes. The driver adds cluster id, group id and incarnation; the core receives only messages
 * that passed that check.
 */
export type Message =
  | (Addressed & {
      readonly kind: 'append';
      readonly prevIndex: LogIndex;
      readonly prevTerm: Term;
      readonly entries: readonly Entry[];
      /** The leader's commit index, capped at the last entry that this message contains or builds on. */
      readonly commit: LogIndex;
    })
  | (Addressed & {
      readonly kind: 'append-response';
      /** Accepted: the last index that now matches. Rejected: the `prevIndex` that did not match. */
      readonly index: LogIndex;
      readonly reject: boolean;
      readonly hintIndex: LogIndex;
      readonly hintTerm: Term;
    })
  | (Addressed & {
      readonly kind: 'heartbeat';
      readonly commit: LogIndex;
      /** The leader's read-round counter (never a caller's id: etcd #20418), 0 for none. */
      readonly context: number;
    })
  | (Addressed & {
      readonly kind: 'heartbeat-response';
      readonly context: number;
      /** The sender is catching up and grants no votes, so it must not become a voter yet. */
      readonly recovering?: true;
      /** How long the sender votes for nobody else, by its own clock: see `VoteSilence`. */
      readonly promiseMs?: number;
    })
  | (Addressed &
      CommitPoint & {
        readonly kind: 'pre-vote' | 'vote';
        readonly lastIndex: LogIndex;
        readonly lastTerm: Term;
        /** A leadership transfer: voters respond although they hear from a leader. */
        readonly transfer: boolean;
      })
  | (Addressed &
      CommitPoint & {
        readonly kind: 'pre-vote-response' | 'vote-response';
        readonly reject: boolean;
      })
  | (Addressed & { readonly kind: 'snapshot'; readonly meta: SnapshotMeta })
  | (Addressed & { readonly kind: 'timeout-now' })
  | (Addressed & { readonly kind: 'transfer-leader'; readonly target: NodeId })
  | (Addressed & { readonly kind: 'read-index'; readonly context: number })
  | (Addressed & {
      readonly kind: 'read-index-response';
      readonly context: number;
      readonly index: LogIndex;
    })
  | (Addressed & { readonly kind: 'removed' });

export type MessageKind = Message['kind'];
