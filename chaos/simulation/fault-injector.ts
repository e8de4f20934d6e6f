import type { NodeId } from '../../src/raft/index.ts';
import type { Clients } from './clients.ts';
import { anyScale, exponential, oneOf, weighted } from './draws.ts';
import { FAULTS, type FaultName } from './faults.ts';
import type { Focus } from './focus.ts';
import { LostDisks } from './lost-disks.ts';
import { groupsOf, RARE_STATES, STATE_NAMES, type StateName } from './rare-states.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { drawMix, type FaultMix } from './swarm.ts';

/** Some states begin without a change of any node's role, so they are also looked for at this interval. */
const LOOK_MS = 50;
/** A state that ends sooner is no place for a branch, because it would end in most continuations, too. */
const LASTING_MS = 400;
/** How long faults go on after a branch. */
const BRANCH_MS = 5_000;

/** A moment from which a run continues with other faults, and other random numbers. */
export interface Branch {
  readonly atMs: number;
  /** The state that begins then. */
  readonly state: StateName;
  readonly variant: number;
}

interface Plan {
  /** The faults from which the run may choose. */
  readonly faults: readonly FaultName[];
  readonly focus: Focus;
  readonly branches: readonly Branch[];
}

/** A state at the last look. */
interface Seen {
  readonly ids: readonly NodeId[];
  /** The nodes and their terms, or nothing if the state did not hold. */
  readonly key: string;
  readonly sinceMs: number;
}

/**
 * Injects the faults of a seed at random times, and ends them at random times.
 *
 * Chance alone seldom hits the short moments that matter. So when one of the seed's rare states begins or ends, a few
 * more random steps follow at once. They favour the nodes that are involved, and often lead to a rarer state.
 */
export class FaultInjector {
  readonly #cluster: SimulatedCluster;
  readonly #clients: Clients;
  readonly #disks: LostDisks;
  /** The functions that end the running faults, each with its fault's description. */
  readonly #running = new Map<() => void, string>();
  readonly #seen = new Map<StateName, Seen>();
  readonly #allowed: readonly FaultName[];
  readonly #basicFaults: readonly FaultName[];
  readonly #focus: Focus;
  readonly #branches: readonly Branch[];
  #mix: FaultMix;
  #quietUntilMs = 0;
  #lastTarget: SimulatedNode | undefined;
  /** When each state first began, if it lasted. */
  readonly beganAtMs: Partial<Record<StateName, number>> = {};

  constructor(
    cluster: SimulatedCluster,
    clients: Clients,
    mix: FaultMix,
    { faults, focus, branches }: Plan,
  ) {
    this.#cluster = cluster;
    this.#clients = clients;
    this.#disks = new LostDisks(cluster);
    this.#allowed = faults;
    this.#focus = focus;
    this.#basicFaults = focus.basicFaults.filter((name) => faults.includes(name));
    this.#branches = branches;
    this.#mix = mix;
  }

  get endsAtMs(): number {
    const last = this.#branches.at(-1);
    return last === undefined ? this.#cluster.config.activeMs : last.atMs + BRANCH_MS;
  }

  start(): void {
    const cluster = this.#cluster;
    cluster.every(
      () => this.#mix.faultEveryMs,
      () => this.#step([]),
    );
    // The event in which the state began must come first.
    for (const branch of this.#branches)
      cluster.scheduler.after(branch.atMs + 0.001, () => this.#branch(branch));
    cluster.onChange = () => this.#look();
    if (cluster.config.changeEveryMs > 0)
      cluster.onChangeOfMembers = (leader, node) => this.#disturbChange(leader, node);
    const look = () => {
      cluster.guard(() => this.#look());
      cluster.scheduler.after(LOOK_MS, look);
    };
    look();
  }

  endAll(): void {
    for (const end of this.#running.keys()) this.#end(end);
  }

  /** Takes one or two steps, and waits for their effect, because most further steps would only end the rare state. */
  #branch({ state, variant }: Branch): void {
    const { random, scheduler } = this.#cluster;
    // Each variant goes on at a distant position in the stream of random numbers.
    random.bytes(variant * 10_007);
    this.#mix = drawMix(random, this.#allowed, this.#focus);
    this.#cluster.tell(`from here on ${JSON.stringify(this.#mix)}`);
    const running = [...this.#running];
    do {
      if (random.below(3) === 0) this.#end(oneOf(random, running)?.[0]);
      else
        this.#inject(
          this.#target(this.#seen.get(state)?.ids ?? []),
          oneOf(random, this.#basicFaults),
        );
    } while (random.below(3) === 0);
    this.#quietUntilMs = scheduler.nowMs + anyScale(random, LASTING_MS, 4 * LASTING_MS);
    // Otherwise every continuation would end the running faults at the same times.
    for (const [end, description] of running)
      if (this.#running.delete(end)) this.#endLater(() => end(), description, BRANCH_MS / 2);
  }

  /** Sometimes injects a fault while a change of members is on its way, at the leader or the node that it concerns. */
  #disturbChange(leader: NodeId, node: NodeId): void {
    const cluster = this.#cluster;
    const { random, scheduler } = cluster;
    if (random.below(3) > 0) return;
    // A leader that is cut off steps down, so only a paused one still leads when its successor changes the members.
    const isPause = random.below(3) === 0 && this.#allowed.includes('pause');
    const name = isPause ? 'pause' : oneOf(random, this.#basicFaults);
    const target = cluster.nodes.get(isPause || random.below(2) === 0 ? leader : node);
    scheduler.after(anyScale(random, 0.5, 200), () => {
      if (!cluster.isCalm) cluster.guard(() => this.#inject(target, name));
    });
  }

  /** Ends one fault early, or injects some at one node. */
  #step(involved: readonly NodeId[]): void {
    const { random, scheduler } = this.#cluster;
    if (scheduler.nowMs < this.#quietUntilMs) return;
    const running = [...this.#running.keys()];
    if (random.float() < (running.length / this.#mix.runningMax) ** 2) {
      this.#end(oneOf(random, running));
      return;
    }
    const node = this.#target(involved);
    this.#lastTarget = node;
    do {
      this.#inject(node, weighted(random, this.#mix.faults));
    } while (random.below(3) === 0);
  }

  #target(involved: readonly NodeId[]): SimulatedNode | undefined {
    const cluster = this.#cluster;
    const { random } = cluster;
    const id = oneOf(random, involved);
    const usual = [cluster.leader(), cluster.leader(), this.#lastTarget][random.below(5)];
    const favoured = id !== undefined && random.below(2) === 0 ? cluster.nodes.get(id) : usual;
    return favoured?.phase === 'up' ? favoured : cluster.anyNode();
  }

  #inject(node: SimulatedNode | undefined, name: FaultName | undefined): void {
    const cluster = this.#cluster;
    const { random } = cluster;
    if (node?.phase !== 'up' || name === undefined) return;
    const description = `${name} at node ${node.id}`;
    // Some faults are over at once, such as a kill under a supervisor.
    const until = (end: () => void) =>
      this.#endLater(end, description, random.below(5) === 0 ? 50 : this.#mix.faultMsMean);
    if (!FAULTS[name]({ cluster, node, clients: this.#clients, disks: this.#disks, until })) return;
    cluster.count('faults', name);
    cluster.tell(description);
  }

  #endLater(end: () => void, description: string, meanMs: number): void {
    const { random, scheduler } = this.#cluster;
    this.#running.set(end, description);
    const quietMs = Math.max(0, this.#quietUntilMs - scheduler.nowMs);
    scheduler.after(quietMs + exponential(random, meanMs), () => this.#end(end));
  }

  #end(end: (() => void) | undefined): void {
    if (end === undefined || !this.#running.has(end)) return;
    this.#cluster.tell(`end of ${this.#running.get(end)}`);
    this.#running.delete(end);
    end();
  }

  #look(): void {
    const cluster = this.#cluster;
    this.#disks.look();
    if (cluster.isCalm) return;
    const { nowMs } = cluster.scheduler;
    const groups = groupsOf(cluster);
    for (const name of STATE_NAMES) {
      const involved = RARE_STATES[name](groups);
      const key = involved.map(({ node, term }) => `${node} in term ${term}`).join(', ');
      const before = this.#seen.get(name) ?? { ids: [], key: '', sinceMs: 0 };
      if (before.key !== '' && nowMs - before.sinceMs >= LASTING_MS)
        this.beganAtMs[name] ??= before.sinceMs;
      if (key === before.key) continue;
      const ids = involved.map(({ node }) => node);
      this.#seen.set(name, { ids, key, sinceMs: nowMs });
      if (key !== '') {
        cluster.count('states', name);
        cluster.tell(`${name}: ${key}`);
      }
      this.#steer(name, [...ids, ...before.ids]);
    }
  }

  #steer(name: StateName, involved: readonly NodeId[]): void {
    const cluster = this.#cluster;
    const { random, scheduler } = cluster;
    // A state that is common in this run gets less attention, or the cluster would never work in between.
    if (!this.#mix.steersAt.includes(name) || random.below(cluster.counts.states[name] ?? 0) > 1)
      return;
    do {
      scheduler.after(anyScale(random, 0.1, 1_000), () => {
        if (!cluster.isCalm) cluster.guard(() => this.#step(involved));
      });
    } while (random.below(3) > 0);
  }
}
