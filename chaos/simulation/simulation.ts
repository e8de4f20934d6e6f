import { hasCode, SeededRandom, utf8Bytes } from '../../src/lib/index.ts';
import type { TraceEvent } from '../../src/raft/core/index.ts';
import type { NodeId } from '../../src/raft/index.ts';
import type { Logger } from '../../src/telemetry/index.ts';
import { Violation } from './checker.ts';
import {
  changeMembership,
  fillDisk,
  loseConnections,
  partition,
  pause,
  transfer,
} from './cluster-faults.ts';
import { forgetting } from './forgetful-machine.ts';
import { LostDisks } from './lost-disks.ts';
import { breakRule } from './rule-breaker.ts';
import { membersOf, SimulatedCluster } from './simulated-cluster.ts';
import { StorageFaults } from './storage-faults.ts';
import { drawSwarm, type SwarmConfig } from './swarm.ts';

/** After the faults end, all members must agree within this simulated time. */
const LIVENESS_MS = 60_000;
/** While writes continue, no node may be further behind than this. */
const BEHIND_MS_MAX = 400;
const LOOK_MS = 100;
const LOAD_EVERY_MS = 4;

export interface SimulationOptions {
  readonly seed: number;
  readonly config?: Partial<SwarmConfig>;
  readonly trace?: (event: TraceEvent) => void;
  readonly logger?: Logger;
}

export interface SimulationResult {
  readonly seed: number;
  readonly config: SwarmConfig;
  readonly acked: number;
  readonly reads: number;
  readonly events: number;
  readonly delivered: number;
  readonly faults: Readonly<Record<string, number>>;
  /** Digest of everything that was applied. Identical runs have the same digest. */
  readonly digest: number;
  readonly simulatedMs: number;
}

/**
 * Runs a whole cluster of production drivers in one thread, from one seed. Faults come first. Then they stop, and the
 * cluster must recover.
 * @throws Violation if a guarantee of Raft was violated or the cluster does not recover.
 */
export async function simulate(options: SimulationOptions): Promise<SimulationResult> {
  return await new Simulation(options).run();
}

class Simulation {
  readonly #seed: number;
  readonly #cluster: SimulatedCluster;
  #writes = 0;
  #ackedWhenCalm = 0;

  constructor(options: SimulationOptions) {
    const { seed, config, ...watchers } = options;
    this.#seed = seed;
    const random = new SeededRandom(seed);
    const drawn = { ...drawSwarm(seed, random), ...config };
    this.#cluster = new SimulatedCluster({ random, config: drawn, ...watchers });
  }

  async run(): Promise<SimulationResult> {
    const cluster = this.#cluster;
    const { config, scheduler, checker } = cluster;
    const voters = Array.from({ length: config.nodes }, (_, at) => (at + 1) as NodeId);
    const bootstrap = { voters, learners: [], removed: [] };
    for (const id of voters) cluster.addNode(id, bootstrap).start();
    const storage = new StorageFaults(cluster);
    cluster.every(config.proposeEveryMs, () => this.#propose());
    cluster.every(config.readEveryMs, () => this.#read());
    cluster.every(config.crashEveryMs, () => storage.crash());
    cluster.every(config.partitionEveryMs, () => partition(cluster));
    cluster.every(config.amnesiaEveryMs, () => storage.amnesia());
    const { forgets, forgetEveryMs } = config;
    if (forgets !== 'at random') cluster.every(forgetEveryMs, () => forgetting[forgets](cluster));
    else if (forgetEveryMs > 0) new LostDisks(cluster).start();
    cluster.every(config.ruleBreakEveryMs, () => breakRule(cluster));
    cluster.every(config.pauseEveryMs, () => pause(cluster));
    cluster.every(config.membershipEveryMs, () => changeMembership(cluster));
    cluster.every(config.transferEveryMs, () => transfer(cluster));
    cluster.every(config.diskFullEveryMs, () => fillDisk(cluster));
    cluster.every(config.loseConnectionsEveryMs, () => loseConnections(cluster));
    const failed = () => cluster.violation !== undefined;
    await scheduler.runUntil(config.activeMs, failed);
    cluster.isCalm = true;
    cluster.network.calm();
    if (!failed() && config.writesGoOn) await this.#catchUp(failed);
    if (!failed()) await this.#converge(failed);
    if (failed()) throw cluster.violation;
    const [anyone] = cluster.members();
    return {
      seed: this.#seed,
      config,
      acked: checker.acked,
      reads: checker.reads,
      events: scheduler.eventsRun,
      delivered: cluster.network.delivered,
      faults: cluster.faults,
      digest: anyone?.machine?.digest ?? 0,
      simulatedMs: scheduler.nowMs,
    };
  }

  /** Ends the faults. A new write must then reach all members, and their states must be equal. */
  async #converge(failed: () => boolean): Promise<void> {
    const cluster = this.#cluster;
    const { scheduler, checker } = cluster;
    let agreed = false;
    const check = () => {
      for (const node of cluster.nodes.values()) if (!node.isRemoved) node.start();
      agreed = this.#isConverged();
      if (!agreed) scheduler.after(200, check);
    };
    check();
    // A removed node may come back, too, and must not disturb the others.
    await scheduler.runUntil(scheduler.nowMs + LIVENESS_MS, () => agreed || failed());
    if (failed()) return;
    cluster.guard(() => {
      if (!agreed)
        throw new Violation(
          `No agreement ${LIVENESS_MS} ms after the last fault: ${cluster.describe()}`,
        );
      for (const { id, raft, machine } of cluster.members()) {
        checker.finalState(id, raft?.status().applied ?? 0, machine?.digest ?? 0);
      }
    });
  }

  /** Clients continue as before, and every member must catch up with the leader except for a short delay. */
  async #catchUp(failed: () => boolean): Promise<void> {
    const cluster = this.#cluster;
    const { scheduler, config } = cluster;
    const startedMs = scheduler.nowMs;
    /** Commit index at each check, oldest first. */
    const before: number[] = [];
    let isCaughtUp = false;
    const write = () => {
      if (isCaughtUp) return;
      this.#propose();
      scheduler.after(Math.min(LOAD_EVERY_MS, config.proposeEveryMs), write);
    };
    const check = () => {
      for (const node of cluster.nodes.values()) if (!node.isRemoved) node.start();
      const status = cluster.leader()?.raft?.status();
      const members = cluster.members();
      before.push(status?.commit ?? 0);
      const due = before.length > BEHIND_MS_MAX / LOOK_MS ? before.shift() : undefined;
      isCaughtUp =
        status !== undefined &&
        due !== undefined &&
        members.length === membersOf(status.membership).length &&
        members.every(({ raft }) => (raft?.status().applied ?? 0) >= due);
      if (!isCaughtUp) scheduler.after(LOOK_MS, check);
    };
    write();
    check();
    await scheduler.runUntil(startedMs + LIVENESS_MS, () => isCaughtUp || failed());
    if (isCaughtUp || failed()) return;
    isCaughtUp = true;
    cluster.violation = new Violation(
      `Somebody still lags ${LIVENESS_MS} ms after the last fault, while writes go on: ${cluster.describe()}`,
    );
  }

  /** Proposes writes until one succeeds and every member has applied it. */
  #isConverged(): boolean {
    const { checker } = this.#cluster;
    const leader = this.#cluster.leader();
    const members = this.#cluster.members();
    if (leader?.raft === undefined) return false;
    const status = leader.raft.status();
    const at = status.applied;
    const isFresh = at > checker.ackedUpTo || checker.acked > this.#ackedWhenCalm;
    if (!isFresh || members.length < membersOf(status.membership).length) {
      this.#propose();
      return false;
    }
    return members.every(({ raft, machine }) => {
      const own = raft?.status();
      const isUp = own?.role === 'follower' || own?.role === 'leader';
      return isUp && own.applied === at && machine?.digest === leader.machine?.digest;
    });
  }

  #propose(): void {
    const cluster = this.#cluster;
    const { random, checker, isCalm } = cluster;
    const node =
      random.below(4) === 0 ? cluster.anyNode() : (cluster.leader() ?? cluster.anyNode());
    if (node?.raft === undefined) return;
    this.#writes += 1;
    const size = random.below(20) === 0 ? random.below(3_000) : random.below(40);
    const data = utf8Bytes(`${this.#writes}:${'x'.repeat(size)}`);
    node.raft.propose(data).then(
      (proposed) => {
        cluster.guard(() => checker.acknowledged(data, proposed));
        if (!isCalm) this.#ackedWhenCalm = checker.acked;
      },
      (error: unknown) => {
        if (hasCode(error, 'raft.outcome-unknown')) return;
        cluster.guard(() => checker.refusedForCertain(data));
      },
    );
  }

  #read(): void {
    const { checker } = this.#cluster;
    const raft = this.#cluster.anyNode()?.raft;
    if (raft === undefined) return;
    const before = checker.ackedUpTo;
    raft.readIndex().then(
      (index) => this.#cluster.guard(() => checker.read(before, index)),
      () => {
        // There is no leader, or the node went down. A missing answer is not a violation.
      },
    );
  }
}
