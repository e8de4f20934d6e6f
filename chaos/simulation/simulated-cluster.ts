import {
  type Clock,
  hasCode,
  InvariantError,
  latin1Text,
  type SeededRandom,
} from '../../src/lib/index.ts';
import { type Logger, quietLogger } from '../../src/lib/telemetry/index.ts';
import type { TraceEvent } from '../../src/raft/core/index.ts';
import type {
  Entry,
  Membership,
  NodeId,
  RaftNode,
  RaftTuning,
  Transport,
  TransportHandlers,
} from '../../src/raft/index.ts';
import { Checker } from './checker.ts';
import type { Conditions } from './conditions.ts';
import { anyScale, exponential, oneOf } from './draws.ts';
import { followCommitted } from './follow-committed.ts';
import { MembershipChecker } from './membership-checker.ts';
import { type ProcessTime, Scheduler } from './scheduler.ts';
import type { DiskOutcome, DiskOutcomes } from './simulated-disk.ts';
import { SimulatedNetwork } from './simulated-network.ts';
import { type NodeWorld, SimulatedNode } from './simulated-node.ts';

export interface ClusterOptions {
  readonly random: SeededRandom;
  readonly config: Conditions;
  readonly trace?: (event: TraceEvent) => void;
  /** Receives the story of the run: its faults, its rare states, and what the nodes log. */
  readonly log?: (line: string) => void;
}

export type DiskTrouble = 'full' | 'slow' | 'failing';

/** How often each fault was injected, and how often each rare state began. */
export type Counts = Readonly<Record<'faults' | 'states', Record<string, number>>>;

/** The nodes of one run, with their network and their checker. Clients and faults act on this object. */
export class SimulatedCluster {
  readonly random: SeededRandom;
  readonly config: Conditions;
  readonly scheduler = new Scheduler();
  readonly checker = new Checker();
  readonly founders: Membership;
  readonly membershipChecker: MembershipChecker;
  readonly network: SimulatedNetwork;
  readonly nodes = new Map<NodeId, SimulatedNode>();
  readonly counts: Counts = { faults: {}, states: {} };
  readonly diskTroubles = new Map<NodeId, DiskTrouble>();
  readonly #world: NodeWorld;
  /** The last entry that a node had applied when it got a write, by the write's label. */
  readonly #proposedAt = new Map<string, number>();
  /** Called when a node has started, or its status has changed. */
  onChange = (): void => {};
  /** Called when a leader has appended a change of members that concerns `node`. */
  onChangeOfMembers = (_leader: NodeId, _node: NodeId): void => {};
  /** May replace the handlers through which a starting process gets its messages. */
  intercept = (_node: NodeId, handlers: TransportHandlers, _clock: Clock): TransportHandlers =>
    handlers;
  /** The first violation that was found. */
  violation: unknown;
  /** Whether the faults have ended. */
  isCalm = false;

  constructor(options: ClusterOptions) {
    const { random, config, trace, log } = options;
    this.random = random;
    this.config = config;
    const voters = Array.from({ length: config.nodes }, (_, at) => (at + 1) as NodeId);
    this.founders = { voters, learners: [], removed: [] };
    this.membershipChecker = new MembershipChecker(this.founders);
    this.network = new SimulatedNetwork(this.scheduler, random, config, (message) =>
      this.guard(() => {
        this.checker.sent(message);
        this.membershipChecker.sent(message);
      }),
    );
    this.#world = {
      scheduler: this.scheduler,
      random,
      tuning: tuningOf(config),
      transportOf: (node, time, incarnation) => this.#transportOf(node, time, incarnation),
      diskFate: (operation, node) => this.#diskFate(operation, node),
      installMs: config.installMs,
      applyMs: (entries) => this.#applyMs(entries),
      skewPercent: config.clockSkewPercent,
      onApply: (node, entry, digest) => this.guard(() => this.#applied(node, entry, digest)),
      onStarted: (node) => this.#started(node),
      onStatus: (node) => this.#status(node),
      onEnded: (node, because) => this.#ended(node, because),
      ...(trace === undefined ? {} : { trace }),
      ...(log === undefined ? {} : { logger: timed(log, this.scheduler) }),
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
      if ((node.raft?.leadingTerm ?? 0) > (leader?.raft?.leadingTerm ?? 0)) leader = node;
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
    return oneOf(this.random, up);
  }

  /** A node that believes that it leads. It may have been replaced. */
  anyLeader(): SimulatedNode | undefined {
    const leaders = [...this.nodes.values()].filter(({ raft }) => raft?.leadingTerm !== undefined);
    return oneOf(this.random, leaders);
  }

  /** Repeats an action at random intervals with this mean, until the faults end. */
  every(meanMs: () => number, action: () => void): void {
    if (meanMs() === 0) return;
    const next = () => {
      this.scheduler.after(exponential(this.random, meanMs()), () => {
        if (this.isCalm) return;
        this.guard(action);
        next();
      });
    };
    next();
  }

  /** Call this before a write is proposed. */
  proposing(data: Uint8Array, raft: RaftNode): void {
    if (raft.leadingTerm === undefined) return;
    this.#proposedAt.set(latin1Text(labelOf(data)), raft.status().applied);
  }

  count(kind: keyof Counts, name: string): void {
    this.counts[kind][name] = (this.counts[kind][name] ?? 0) + 1;
  }

  /** Adds a line to the story of the run. */
  tell(line: string): void {
    this.#world.logger?.info({}, line);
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

  #transportOf(node: NodeId, time: ProcessTime, incarnation: number): Transport {
    const transport = this.network.transportOf(node, time, incarnation);
    return {
      ...transport,
      attach: (group, handlers) =>
        transport.attach(group, this.intercept(node, handlers, time.clock)),
    };
  }

  #started({ id, raft }: SimulatedNode): void {
    if (raft === undefined) return;
    this.guard(() => this.checker.started(raft.status()));
    this.guard(this.onChange);
    if (!this.config.feedsReplicas) return;
    void followCommitted(raft, (entry) => this.guard(() => this.checker.fed(id, entry)));
  }

  /** Also checks that a majority has synced a committed write, without waiting for the power cut that would show it. */
  #applied(node: NodeId, entry: Entry, digest: number): void {
    const isFirst = entry.index > this.checker.appliedUpTo;
    this.checker.applied(node, entry, digest);
    if (!isFirst) return;
    this.membershipChecker.committed(entry);
    if (entry.kind === 'membership') this.count('states', 'a change of members is committed');
    if (entry.kind !== 'command') return;
    const label = labelOf(entry.data);
    const proposedAt = this.#proposedAt.get(latin1Text(label)) ?? 0;
    this.membershipChecker.synced(entry.index, proposedAt, (id) => {
      const voter = this.nodes.get(id);
      return voter !== undefined && (voter.hasLostData || voter.logDisk.hasSynced(label));
    });
  }

  #applyMs(entries: readonly Entry[]): number {
    const { applyMsMax } = this.config;
    const mayWait = applyMsMax > 0 && entries.some(({ kind }) => kind === 'membership');
    return mayWait && !this.isCalm && this.random.below(2) === 0
      ? anyScale(this.random, 10, applyMsMax)
      : 0;
  }

  #diskFate(operation: Parameters<DiskOutcomes['next']>[0], node: NodeId): DiskOutcome {
    const { random } = this;
    const delayMs = exponential(random, this.config.diskMsMean);
    if (this.isCalm) return { delayMs: Math.min(delayMs, 5) };
    if (operation === 'read' || operation === 'other') return { delayMs };
    const trouble = this.diskTroubles.get(node);
    if (trouble === 'slow') return { delayMs: anyScale(random, 20, 3_000) };
    if (trouble === 'full' && operation === 'append') return { delayMs, error: 'ENOSPC' };
    if (trouble === 'failing' && random.below(8) === 0) return { delayMs, error: 'EIO' };
    return { delayMs };
  }

  #status({ raft }: SimulatedNode): void {
    const status = raft?.status();
    if (status === undefined) return;
    this.guard(() => this.checker.status(status));
    this.guard(() => this.membershipChecker.status(status));
    this.guard(this.onChange);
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

/** The beginning of a write up to its colon, which is enough to tell it from all others. */
function labelOf(data: Uint8Array): Uint8Array {
  return data.subarray(0, data.indexOf(':'.charCodeAt(0)) + 1);
}

function timed(log: (line: string) => void, scheduler: Scheduler, prefix = ''): Logger {
  const line = (fields: object, message: string) => {
    const facts = Object.keys(fields).length === 0 ? '' : ` ${JSON.stringify(fields)}`;
    log(`${scheduler.nowMs.toFixed(1).padStart(8)} ${prefix}${message}${facts}`);
  };
  const child: Logger['child'] = ({ node }) => timed(log, scheduler, `  node ${String(node)}: `);
  return { ...quietLogger, info: line, warn: line, error: line, child };
}

export function membersOf(membership: Membership): readonly NodeId[] {
  return [...membership.voters, ...membership.learners];
}

function tuningOf(config: Conditions): Partial<RaftTuning> {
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
    segmentBytesMax: Math.ceil(config.logKeepBytes / 2),
    windowBytesMax: 4_000,
    logKeepBytes: config.logKeepBytes,
    // Enough for everything that is written while the slowest snapshot is installed.
    catchUpKeepBytes: 200_000,
    persistBytes: Math.ceil((2 * config.logKeepBytes) / 3),
  };
}
