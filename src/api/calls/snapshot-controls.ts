import type { StreamCaller } from './stream-caller.ts';

/** Snapshots are larger than a message, so they are streamed outside the operation table. The node authorises them. */
export interface SnapshotControls {
  /**
   * A snapshot of the whole state, sealed as it is on disk, in chunks of at most 1 MiB.
   * @param form `archive`: as clients of Vault expect it; a restore takes both.
   */
  save(caller: StreamCaller, form?: 'archive'): AsyncIterable<Uint8Array>;
  /** Replaces the whole state with a snapshot. @returns the revision of the restored state. */
  restore(
    caller: StreamCaller,
    chunks: AsyncIterable<Uint8Array>,
    options: RestoreOptions,
  ): Promise<number>;
}

export interface RestoreOptions {
  /** Whether the snapshot may come from another cluster. */
  readonly foreign: boolean;
  /** Key shares of the snapshot's cluster, needed if none of its other seal slots opens here. */
  readonly shares: readonly string[];
  /** Whether tokens that have ended since the snapshot was taken become valid again. */
  readonly reviveTokens: boolean;
  /** Called for each thing that had ended since the snapshot and is valid again, such as a revoked certificate. */
  readonly onWarning?: (warning: string) => void;
}
