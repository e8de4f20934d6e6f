import type { messages } from '../../lib/wire/index.ts';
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
  /** Whether only the report is made. */
  readonly dryRun?: boolean;
  /** Names the default, in which newer keys, passwords, leases and revocations are kept. */
  readonly carryForward?: boolean;
  /** Whether the snapshot is taken as it is. */
  readonly noCarryForward?: boolean;
  /** Whether the snapshot's cluster still runs, so that this one must not contact its servers by itself. */
  readonly rehearsal?: boolean;
  /** The id of a replaced state, which is restored instead of a file. */
  readonly replacedState?: string;
  /** The paths that are not carried forward, each with its namespace in front. A release before 0.4.0 refuses them. */
  readonly except?: readonly string[];
  /** Called with everything that the restore loses or carries forward. */
  readonly onReport?: (report: messages.ClusterRestoreReport) => void;
  /** Called for each thing that had ended since the snapshot and is valid again, such as a revoked certificate. */
  readonly onWarning?: (warning: string) => void;
}

export interface RestoreResult {
  readonly revision: number;
  readonly warnings: string[];
  readonly report?: messages.ClusterRestoreReport;
}

/** Runs a restore, and collects its warnings and its report for one response. */
export async function restoreResult(
  controls: SnapshotControls,
  caller: StreamCaller,
  chunks: AsyncIterable<Uint8Array>,
  options: RestoreOptions,
): Promise<RestoreResult> {
  const result: Omit<RestoreResult, 'revision'> = { warnings: [] };
  const revision = await controls.restore(caller, chunks, {
    ...options,
    onWarning: (warning) => result.warnings.push(warning),
    onReport: (report) => Object.assign(result, { report }),
  });
  return { ...result, revision };
}
