import type { Entry, LogIndex, Membership, SnapshotMeta, Term } from '../core/index.ts';

/** A consistent copy of the state, streamed. */
export interface SnapshotSource extends AsyncDisposable {
  readonly meta: SnapshotMeta;
  /** Chunks of at most 256 KiB, which contain their own checksums. */
  chunks(): AsyncIterable<Uint8Array>;
}

/** The replicated state machine, as the driver sees it: it takes and returns opaque values. */
export interface StateMachine {
  /** The last entry whose effects this state includes. After opening: the state that survived the last process. */
  applied(): { readonly index: LogIndex; readonly term: Term; readonly membership: Membership };

  /**
   * Applies committed entries, in order and synchronously, so that reads see them on return. The result of each
   * `command` goes to the caller that proposed it here. `membershipAfter` is the membership after the last entry; it is
   * stored with the state. Must be deterministic. An exception stops the node.
   *
   * @returns one result per entry (`undefined` for entries that are not commands).
   */
  apply(entries: readonly Entry[], membershipAfter: Membership): readonly unknown[];

  /** Returns a promise to await before the next `apply` if too much data waits for the disk; otherwise undefined. */
  whenWritable?(): Promise<void> | undefined;

  /** Returns a promise to await before applying these entries, if that would otherwise wait for the disk. */
  preload?(entries: readonly Entry[]): Promise<void> | undefined;

  /** Resolves when everything up to `index` would survive a power cut, so that the log up to there can be deleted. */
  persist(index: LogIndex): Promise<void>;

  /** Opens a copy of the present state. */
  openSnapshot(): Promise<SnapshotSource>;

  /**
   * Replaces the whole state: written next to the old one, verified, then switched atomically.
   * @throws StrongroomError `store.snapshot-invalid`, with the old state unchanged.
   */
  installSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}
