import type { Cancellation } from '../lib/index.ts';
import type { Entry, LogIndex, Membership, SnapshotSource, StateMachine } from '../raft/index.ts';
import type { HistoryRecord } from './codec/history-block.ts';
import type { KeyRange } from './codec/records.ts';
import type { CountedFolders } from './folder-counts.ts';
import type { Sizes } from './group-sizes.ts';
import type { ScanPace } from './scan-pace.ts';
import type { Revision } from './transaction.ts';
import type { Pause, StateContent } from './verify-state.ts';
import type { ExpiredKey, ExpiredSearch, KeyTest, View, WatchEvent, WatchNeeds } from './view.ts';

/**
 * Called synchronously after each applied batch. `changedRanges` were deleted as a whole, or may have any content after
 * a snapshot was installed, so caches must drop them.
 */
export type AppliedListener = (
  changedKeys: readonly Uint8Array[],
  revision: Revision,
  changedRanges: readonly KeyRange[],
) => void;

/** The replicated ordered state of one group on this node. */
export interface Store extends StateMachine, AsyncDisposable {
  readonly revision: Revision;
  /** Sets the pauses of scans of the whole state. It counts log entries itself, and the vault counts requests. */
  readonly scans: ScanPace;
  /** @param options `isWatched: false` hides the view's reads from `onRead`, and `authorises` is passed on to it. */
  view(options?: { readonly isWatched?: boolean; readonly authorises?: boolean }): View;
  /** Gets each key that is looked up in a view which is opened while this is set. */
  onRead: ((key: Uint8Array, authorises: boolean) => void) | undefined;
  /** Applies an entry whose index skips revisions, and makes it durable. Only a snapshot brings others past the gap. */
  jumpTo(entry: Entry, membershipAfter: Membership): Promise<void>;
  /** Returns a promise to await before the next `apply` if too much data waits for the disk; otherwise undefined. */
  whenWritable(): Promise<void> | undefined;
  /** Resolves when everything up to `revision` is applied here. */
  whenApplied(revision: Revision, signal: Cancellation): Promise<void>;
  /**
   * Returns the changes of keys with `prefix`, starting with revision `from`: complete, in order, each once. A batch
   * contains whole revisions. Ends when `signal` aborts.
   * @param needs filters the changes.
   * @throws StrongroomError `store.compacted` if `from` is older than the window.
   */
  watch(
    prefix: Uint8Array,
    from: Revision,
    signal: Cancellation,
    needs?: WatchNeeds,
  ): AsyncIterable<readonly WatchEvent[]>;
  /**
   * Protects changes from the budget for caches, for a watch that may be resumed here, until `signal` aborts. The
   * window's own limits still apply.
   * @param after returns the revision after which that watch would continue now.
   */
  holdChanges(after: () => number, signal: Cancellation): void;
  /** Calls the listener after each applied batch, for caches. Returns a function that unsubscribes. */
  onApplied(listener: AppliedListener): () => void;
  /**
   * The keys and ranges that each transaction after `revision` has changed. Unlike a watch, this also reaches back
   * before a restart. Use the result in the same turn of the event loop.
   * @returns undefined if the revision is older than the history (`historyLimits`), or doesn't exist yet.
   */
  changesSince(revision: Revision): readonly Pick<HistoryRecord, 'keys' | 'ranges'>[] | undefined;
  /**
   * The first result of a transaction that was applied here under `requestId`, while it is remembered. The leader uses
   * it to answer a retry without deciding again. Synchronous.
   */
  receiptOf(
    requestId: Uint8Array,
  ): { readonly revision: Revision; readonly receipt: Uint8Array | undefined } | undefined;
  /**
   * Whether a transaction with this id, first sent `ageMs` ago, may have been applied although `receiptOf` does not
   * find it. 0 means that it is sent for the first time, or that the age is unknown.
   */
  mayHaveForgotten(requestId: Uint8Array, ageMs: number): boolean;
  /**
   * Restores from the log the request ids that the previous process remembered longer than the state does. Only useful
   * directly after a restart, because they are remembered for a minute.
   *
   * @param from the first entry that may belong to a request that is still retried.
   * @param entries the entries from there on.
   */
  recall(from: LogIndex, entries: AsyncIterable<readonly Entry[]>): Promise<void>;
  /** Set while `recall` is running, because its request ids are not complete yet. */
  readonly recalling: Promise<void> | undefined;
  /** Keys whose deadline is at or before `nowMs`, earliest first. */
  expired(nowMs: number, limit: number, search?: ExpiredSearch): Promise<readonly ExpiredKey[]>;
  /** The number of records in the counted folders; undefined until all records have been counted. */
  countedFolders(): CountedFolders | undefined;
  /** The bytes and records of each group that the folder rules name. */
  readonly sizes: Sizes;
  /** Prepares the files on disk so that the next start needs hardly any free space. */
  prepareRestart(): Promise<void>;
  /** Empties the receipts up to a revision. Their request ids stay, so no retry is applied again. */
  expireReceipts(upTo: number): Promise<void>;
  /**
   * Removes all values from the files that were deleted or overwritten so far. It waits for the views that are open.
   * @throws StrongroomError `store.disk-full`, `store.disk-failed`, `store.conflict`
   */
  scrub(signal: Cancellation): Promise<void>;
  /** Returns a function that reports whether a view or snapshot that is open now is still open. */
  watchViews(): () => boolean;
  /**
   * @param omits makes a snapshot for restores, without these records and without the history. A node must never
   *   continue from it, because it would apply retries again.
   */
  openSnapshot(omits?: KeyTest): Promise<SnapshotSource>;
  /** The running digest of everything applied: equal on all nodes at the same revision. */
  digest(): { readonly revision: Revision; readonly digest: Uint8Array };
  /** The digest at an earlier revision, while it is remembered. */
  digestAt(revision: Revision): Uint8Array | undefined;
  /**
   * Reads every record, and checks that the state is the one that the log has produced. Snapshots and `contentAt` do
   * so, too. Each of them reports damage to `onFailed`.
   * @throws StrongroomError `store.corrupt`
   */
  verify(signal: Cancellation, pause?: Pause): Promise<{ readonly records: number }>;
  /** A file of the state that somebody has removed. `verify` misses that, because an open file stays readable. */
  removedFile(): string | undefined;
  /** The number of data records. */
  readonly recordCount: number;
  /** When `verify` or `contentAt` last passed, in wall time; undefined before that, and after any damage. */
  readonly checkedAtMs: number | undefined;
  /** Whether an earlier release wrote the state, so that its checks miss damage from that time. */
  readonly adoptsSums: boolean;
  /** Ends `adoptsSums`, because a majority of the voters has the same content. */
  trustSums(): void;
  /**
   * Reads and checks every record as it was at `revision`, which must be in the last applied batch. Call it in an
   * `onApplied` listener, so that all nodes read exactly the same state.
   * @param omits the records that the result does not cover.
   * @throws StrongroomError `store.corrupt`; `store.compacted` for any other revision.
   */
  contentAt(
    revision: Revision,
    signal: Cancellation,
    pause?: Pause,
    omits?: KeyTest,
  ): Promise<StateContent>;
}
