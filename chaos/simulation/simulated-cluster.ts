import { hasCode, InvariantError, type SeededRandom } from '../../src/lib/index.ts';
import type { TraceEvent } from '../../src/raft/core/index.ts';
import type { Membership, NodeId, RaftTuning } from '../../src/raft/index.ts';
import type { Logger } from '../../src/telemetry/index.ts';
import { Checker } from './checker.ts';
import { followCommitted } from './follow-committed.ts';
import { Scheduler } from './scheduler.ts';
import type { DiskOutcome, DiskOutcomes } from './simulated-disk.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import { type NodeWorld, SimulatedNode } from './simulated-node.ts';
import type { SwarmConfig } from './swarm.ts';

export interface ClusterOptions {
  readonly random: SeededRandom;
  readonly config: SwarmConfig;
  readonly trace?: (event: TraceEvent) => void;
  readonly logger?: Logger;
}

/** The nodes of one run, with their network and their checker. Clients and faults act on this object. */
export class SimulatedCluster {
  readonly random: SeededRandom;
  readonly config: SwarmConfig;
  readonly scheduler = new Scheduler();
  readonly checker = new Checker();
  readonly network: SimulatedNetwork;
  readonly nodes = new Map<NodeId, SimulatedNode>();
  readonly faults: Record<string, number> = {};
  readonly #world: NodeWorld;
  readonly #full = new Set<NodeId>();
  /** The first violation that was found. */
  violation: unknown;
  /** Whether the faults have ended. */
  isCalm = false;

  constructor(options: ClusterOptions) {
    const { random, config, trace, logger } = options;
    this.random = random;
    this.config = config;
    this.network = new SimulatedNetwork(this.scheduler, random, config, (message) =>
      this.guard(() => this.checker.sent(message)),
    );
    this.#world = {
      scheduler: this.scheduler,
      random,
      tuning: tuningOf(config),
      transportOf: (node, time, incarnation) => this.network.transportOf(node, time, incarnation),
      diskFate: (operation, node) => this.#diskFate(operation, node),
      installMs: config.installMs,
      skewPercent: config.clockSkewPercent,
      onApply: (node, entry, digest) => this.guard(() => this.checker.applied(node, entry, digest)),
      onStarted: (node) => this.#started(node),
      onStatus: (node) => this.#status(node),
      onEnded: (node, because) => this.#ended(node, because),
      ...(trace === undefined ? {} : { trace }),
      ...(logger === undefined ? {} : { logger }),
    };
  }

  addNode(id: NodeId, bootstrap?: Membership): SimulatedNode {
    const node = new SimulatedNode(id, this.#world, bootstrap);
    this.nodes.set(id, node);
    return node;
  }

  leader(): SimulatedNode | undefined {
    let leader: SimulatedNode | undefined;
    for (const node of this.nodes.values()) {
      const status = node.raft?.status();
      if (status?.role !== 'leader') continue;
      if (status.term > (leader?.raft?.status().term ?? 0)) leader = node;
    }
    return leader;
  }

  /**
   * Running nodes that are members according to the current leader, or else according to the cluster's configuration.
   */
  members(): readonly SimulatedNode[] {
    const membership = this.leader()?.raft?.status().membership;
    return [...this.nodes.values()].filter(
      (node) =>
        node.phase === 'up' &&
        (membership === undefined || membersOf(membership).includes(node.id)),
    );
  }

  anyNode(): SimulatedNode | undefined {
    const up = [...this.nodes.values()].filter((node) => node.phase === 'up');
    return up[this.random.below(Math.max(1, up.length))];
  }

  isolate(node: NodeId): void {
    for (const other of this.nodes.keys()) {
      if (other === node) continue;
      this.network.cut(node, other);
      this.network.cut(other, node);
    }
  }

  /** Repeats an action at random intervals with this mean, until the faults end. */
  every(meanMs: number, action: () => void): void {
    if (meanMs === 0) return;
    const next = () => {
      this.scheduler.after(-Math.log(1 - this.random.float()) * meanMs, () => {
        if (this.isCalm) return;
        this.guard(action);
        next();
      });
    };
    next();
  }

  count(fault: string): void {
    this.faults[fault] = (this.faults[fault] ?? 0) + 1;
  }

  guard(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.violation ??= error;
    }
  }

  describe(): string {
    return [...this.nodes.values()]
      .map(({ id, phase, raft, isRemoved }) => {
        const status = raft?.status();
        if (status === undefined) return `${id} ${isRemoved ? 'removed' : phase}`;
        const { role, term, applied, lastIndex, membership } = status;
        return `${id} ${role} term ${term} applied ${applied}/${lastIndex} of ${membership.voters.join()}+${membership.learners.join()}`;
      })
      .join('; ');
  }

  #started({ id, raft }: SimulatedNode): void {
    if (raft === undefined) return;
    this.guard(() => this.checker.started(raft.status()));
    if (!this.config.feedsReplicas) return;
    void followCommitted(raft, (entry) => this.guard(() => this.checker.fed(id, entry)));
  }

  /** Makes the node's disk refuse further log entries for this time. */
  fillDisk(node: NodeId, forMs: number): void {
    this.#full.add(node);
    this.scheduler.after(forMs, () => this.#full.delete(node));
  }

  #diskFate(operation: Parameters<DiskOutcomes['next']>[0], node: NodeId): DiskOutcome {
    const { diskMsMean, diskErrorOnceIn, diskStallOnceIn } = this.config;
    const delayMs = -Math.log(1 - this.random.float()) * diskMsMean;
    if (this.isCalm) return { delayMs: Math.min(delayMs, 5) };
    if (operation === 'read' || operation === 'other') return { delayMs };
    if (operation === 'append' && this.#full.has(node)) return { delayMs, error: 'ENOSPC' };
    if (diskErrorOnceIn > 0 && this.random.below(diskErrorOnceIn) === 0) {
      this.count('diskErrors');
      return { delayMs, error: this.random.below(2) === 0 ? 'EIO' : 'ENOSPC' };
    }
    if (diskStallOnceIn > 0 && this.random.below(diskStallOnceIn) === 0) {
      this.count('diskStalls');
      return { delayMs: 500 + this.random.below(3_000) };
    }
    return { delayMs };
  }

  #status(node: SimulatedNode): void {
    const status = node.raft?.status();
    if (status === undefined) return;
    node.lastSeenIndex = status.lastIndex;
    if (status.role === 'recovering') this.count('recoveringSeen');
    // A node that stops while it catches up has not recovered its lost data yet.
    else if (status.role !== 'stopped') node.isDamaged = false;
    this.guard(() => this.checker.status(status));
  }

  #ended(node: SimulatedNode, because: unknown): void {
    if (
      because instanceof InvariantError ||
      !hasCode(because, 'raft.disk-failed', 'raft.stopped')
    ) {
      this.violation ??= because;
      return;
    }
    if (hasCode(because, 'raft.stopped')) {
      node.isRemoved = true;
      return;
    }
    this.scheduler.after(500 + this.random.below(1_500), () => node.start());
  }
}

export function membersOf(membership: Membership): readonly NodeId[] {
  return [...membership.voters, ...membership.learners];
}

function tuningOf(config: SwarmConfig): Partial<RaftTuning> {
  const base = {
    tickMs: 100,
    electionTicks: 8,
    heartbeatTicks: 2,
    appendBytesMax: 4_096,
    leaseReads: config.leaseReads,
    // The largest difference between two clocks, if one is fast and the other is slow.
    leaseDriftPercent: 2 * config.clockSkewPercent,
  };
  if (!config.compacts) return base;
  return {
    ...base,
    segmentBytesMax: 1_500,
    windowBytesMax: 4_000,
    logKeepBytes: 3_000,
    // Enough for everything that is written while the slowest snapshot is installed.
    catchUpKeepBytes: 200_000,
    persistBytes: 2_000,
  };
}
