import type { Term } from '../core/index.ts';
import type { Applier } from './applier.ts';
import type { DriverMetrics } from './driver-metrics.ts';
import { isSnapshotRefusal, snapshotBusy } from './snapshots.ts';
import type { StateMachine } from './state-machine.ts';
import type { SnapshotMessage } from './transport/transport.ts';

export interface SnapshotIntakeOptions {
  readonly stateMachine: StateMachine;
  readonly applier: Applier;
  readonly metrics: DriverMetrics;
  /** Called when the attempt to replace the state has ended. */
  readonly onInstalled: () => void;
  /** Called if the state machine failed, so that the state is unknown. */
  readonly onFailure: (error: unknown) => void;
}

/** Installs the state that a leader sends if its log no longer has the needed entries. One at a time. */
export class SnapshotIntake {
  readonly #options: SnapshotIntakeOptions;
  #installing = false;

  constructor(options: SnapshotIntakeOptions) {
    this.#options = options;
  }

  /**
   * Installs the snapshot, unless it contains nothing new.
   * @throws StrongroomError `raft.overloaded` while another one is being installed, `store.snapshot-invalid`.
   */
  async take(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
    term: Term,
  ): Promise<void> {
    const { applier } = this.#options;
    const isStale = message.term < term;
    if (isStale || message.meta.index <= applier.applied) return;
    if (this.#installing) throw snapshotBusy();
    this.#installing = true;
    applier.pause();
    try {
      await this.#install(message, chunks);
    } finally {
      this.#installing = false;
      applier.resume();
      this.#options.onInstalled();
    }
  }

  async #install(message: SnapshotMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { stateMachine, metrics, onFailure } = this.#options;
    const source = { broken: false };
    try {
      await stateMachine.installSnapshot(message.meta, noteBreak(chunks, source));
      metrics.snapshots.add(1, { direction: 'received', outcome: 'installed' });
    } catch (error) {
      metrics.snapshots.add(1, { direction: 'received', outcome: 'failed' });
      // If the snapshot was at fault, the old state is unchanged. Otherwise the state is unknown.
      if (!source.broken && !isSnapshotRefusal(error)) onFailure(error);
      throw error;
    }
  }
}

/** Distinguishes a sender that stopped responding from a state machine that failed. */
async function* noteBreak(
  chunks: AsyncIterable<Uint8Array>,
  source: { broken: boolean },
): AsyncGenerator<Uint8Array> {
  try {
    yield* chunks;
  } catch (error) {
    source.broken = true;
    throw error;
  }
}
