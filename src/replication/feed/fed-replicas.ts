import type { Cancellation, Clock, Timer } from '../../lib/index.ts';
import type { Metrics } from '../../lib/telemetry/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { FollowRequestMessage } from '../peer-channel.ts';
import type { EntrySource } from './entry-source.ts';
import { reportedAgeMs } from './feed-messages.ts';
import { exportLag } from './lag-metrics.ts';

export interface FedReplicasOptions {
  readonly source: EntrySource;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** Whether a node is still a member. It is called repeatedly, so that the feed of a removed replica ends. */
  readonly isMember?: (node: NodeId) => boolean;
  /** Whether a replica that disconnected has another source now. By default, it is assumed. */
  readonly hasMoved?: (node: NodeId) => Promise<boolean>;
}

interface FedReplica {
  readonly region: string;
  applied: number;
  /** Monotonic: its state has everything from before this time. Until it proves that, the time of first contact. */
  asOfMs: number;
  timer?: Timer;
}

const FIRST_QUERY_MS = 1_000;
const QUERY_EVERY_MS = 5_000;

/**
 * The replicas whose lag this source exports. The end of a stream does not show whether a replica is cut off or has
 * moved, so its lag keeps growing until it names another source, or is removed from the cluster.
 */
export class FedReplicas implements Disposable {
  readonly #options: FedReplicasOptions;
  readonly #replicas = new Map<NodeId, FedReplica>();
  readonly #stopExporting: () => void;

  constructor(options: FedReplicasOptions) {
    this.#options = options;
    this.#stopExporting = exportLag(options.metrics, () =>
      [...this.#replicas.values()].map(({ region, applied, asOfMs }) => ({
        region,
        entries: options.source.commitIndex - applied,
        ms: options.clock.monotonicMs() - asOfMs,
      })),
    );
  }

  /** @param signal aborts when the replica's stream ends. */
  connected(node: NodeId, region: string, signal: Cancellation): void {
    const previous = this.#replicas.get(node);
    previous?.timer?.cancel();
    const asOfMs = previous?.asOfMs ?? this.#options.clock.monotonicMs();
    const replica = { region, applied: 0, asOfMs };
    this.#replicas.set(node, replica);
    signal.addEventListener('abort', () => this.#queryLater(node, replica, FIRST_QUERY_MS));
  }

  reported(node: NodeId, message: FollowRequestMessage): void {
    const replica = this.#replicas.get(node);
    if (replica === undefined) return;
    replica.applied = message.appliedIndex ?? 0;
    const ageMs = reportedAgeMs(message);
    if (Number.isFinite(ageMs)) replica.asOfMs = this.#options.clock.monotonicMs() - ageMs;
  }

  [Symbol.dispose](): void {
    this.#stopExporting();
    for (const { timer } of this.#replicas.values()) timer?.cancel();
    this.#replicas.clear();
  }

  #queryLater(node: NodeId, replica: FedReplica, delayMs: number): void {
    if (this.#replicas.get(node) !== replica) return;
    replica.timer = this.#options.clock.after(delayMs, () => void this.#query(node, replica));
  }

  async #query(node: NodeId, replica: FedReplica): Promise<void> {
    const { isMember, hasMoved } = this.#options;
    const isGone =
      isMember?.(node) === false || (await hasMoved?.(node).catch(() => false)) !== false;
    if (!isGone) this.#queryLater(node, replica, QUERY_EVERY_MS);
    else if (this.#replicas.get(node) === replica) this.#replicas.delete(node);
  }
}
