import { SeededRandom } from '../../src/lib/index.ts';
import { keepChangingMembers } from './change-members.ts';
import { Violation } from './checker.ts';
import { Clients } from './clients.ts';
import type { Conditions } from './conditions.ts';
import { type Branch, FaultInjector } from './fault-injector.ts';
import { FAULT_NAMES, type FaultName } from './faults.ts';
import { type Focus, LEADERS } from './focus.ts';
import { keepScrubbingLogs } from './scrub-logs.ts';
import {
  type ClusterOptions,
  type Counts,
  membersOf,
  SimulatedCluster,
} from './simulated-cluster.ts';
import { drawSwarm, type SwarmConfig } from './swarm.ts';

/** After the faults end, all members must agree within this simulated time. */
const LIVENESS_MS = 60_000;
/** While writes continue, no node may be further behind than this. */
const BEHIND_MS_MAX = 400;
const LOOK_MS = 100;
const LOAD_EVERY_MS = 4;

/** Settings within the trace specification, which has no snapshots, lost data or forged messages. */
export const TRACEABLE = {
  config: { compacts: false, losesDisks: false },
  faults: FAULT_NAMES.filter((name) => name !== 'broken rule'),
} as const;

export interface SimulationOptions extends Pick<ClusterOptions, 'trace' | 'log'> {
  readonly seed: number;
  /** The faults from which the seed chooses. Default: all. */
  readonly faults?: readonly FaultName[];
  /** Default: `LEADERS`. */
  readonly focus?: Focus;
  /** The moments at which this run leaves the seed's first one. */
  readonly branches?: readonly Branch[];
  /** Replaces what the seed has drawn. */
  readonly config?: Partial<SwarmConfig>;
}

export interface SimulationResult extends Counts {
  readonly seed: number;
  readonly config: Conditions;
  readonly beganAtMs: FaultInjector['beganAtMs'];
  readonly acked: number;
  readonly reads: number;
  readonly events: number;
  readonly delivered: number;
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
  readonly #clients: Clients;
  readonly #injector: FaultInjector;
  readonly #scrubs: boolean;
  #ackedWhenCalm = 0;

  constructor(options: SimulationOptions) {
    const {
      seed,
      faults = FAULT_NAMES,
      focus = LEADERS,
      branches = [],
      config,
      ...watchers
    } = options;
    this.#seed = seed;
    const random = new SeededRandom(seed);
    const drawn = { ...drawSwarm(random, faults, focus), ...config };
    // A caller that sets the log's size relies on it.
    this.#scrubs = drawn.compacts && config?.logKeepBytes === undefined && seed % 2 === 0;
    this.#cluster = new SimulatedCluster({ random, config: drawn, ...watchers });
    this.#clients = new Clients(this.#cluster);
    this.#injector = new FaultInjector(this.#cluster, this.#clients, drawn, {
      faults,
      focus,
      branches,
    });
    this.#cluster.tell(JSON.stringify(drawn));
  }

  async run(): Promise<SimulationResult> {
    const cluster = this.#cluster;
    const { config, scheduler, checker, founders } = cluster;
    for (const id of founders.voters) cluster.addNode(id, founders).start();
    keepChangingMembers(cluster);
    if (this.#scrubs) keepScrubbingLogs(cluster);
    cluster.every(
      () => config.proposeEveryMs,
      () => this.#clients.write(),
    );
    cluster.every(
      () => config.readEveryMs,
      () => this.#clients.read(),
    );
    const injector = this.#injector;
    injector.start();
    const failed = () => cluster.violation !== undefined;
    await scheduler.runUntil(injector.endsAtMs, failed);
    cluster.isCalm = true;
    this.#ackedWhenCalm = checker.acked;
    cluster.network.calm();
    if (!failed()) injector.endAll();
    if (!failed() && config.writesGoOn) await this.#catchUp(failed);
    if (!failed()) await this.#converge(failed);
    if (failed()) throw cluster.violation;
    const [anyone] = cluster.members();
    return {
      seed: this.#seed,
      config,
      beganAtMs: injector.beganAtMs,
      acked: checker.acked,
      reads: checker.reads,
      events: scheduler.eventsRun,
      delivered: cluster.network.delivered,
      ...cluster.counts,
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
      this.#repair();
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
        for (const { membership } of [raft?.status() ?? [], machine?.applied() ?? []].flat())
          cluster.membershipChecker.state(id, checker.appliedUpTo, membership);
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
      this.#clients.write();
      scheduler.after(Math.min(LOAD_EVERY_MS, config.proposeEveryMs), write);
    };
    const check = () => {
      this.#repair();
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
      this.#clients.write();
      return false;
    }
    return members.every(({ raft, machine }) => {
      const own = raft?.status();
      const isUp = own?.role === 'follower' || own?.role === 'leader';
      return isUp && own.applied === at && machine?.digest === leader.machine?.digest;
    });
  }

  /** Does what the manual tells an operator: starts the nodes that are down, and restarts those that refuse a peer. */
  #repair(): void {
    const cluster = this.#cluster;
    const [refusing] = cluster.network.refusing();
    if (refusing !== undefined) {
      cluster.tell(`node ${refusing} is restarted, because it refuses a peer's incarnation`);
      cluster.nodes.get(refusing)?.kill();
    }
    for (const node of cluster.nodes.values()) if (!node.isRemoved) node.start();
  }
}
