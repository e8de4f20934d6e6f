import type { NodeId, RaftNode } from '../../src/raft/index.ts';
import { changeMembership, transfer } from './cluster-faults.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { DataImage, SimulatedNode } from './simulated-node.ts';

const WATCH_MS = 20;
const COPIES_MAX = 6;
/** Faults last up to this long, which is enough for several elections. */
const FAULT_MS_MAX = 8_000;

interface Position {
  readonly term: number;
  readonly index: number;
}

interface Copy extends Position {
  readonly image: DataImage;
  readonly voters: readonly NodeId[];
}

interface Loss {
  readonly node: SimulatedNode;
  /** The voters that know of the loss. Empty once the node has stored that it is recovering. */
  witnesses: readonly NodeId[];
  isNoticed: boolean;
}

/**
 * Sets disks back or empties them, among pauses, cut links, kills, transfers and changes of members. Each seed uses a
 * random subset of these faults, at its own rates.
 *
 * The faults stay clear of what docs/raft-edge-cases.md calls impossible to notice: one disk is lost at a time, and the
 * first voter that answers a node with an older disk has a record of a later promise.
 */
export class LostDisks {
  readonly #cluster: SimulatedCluster;
  readonly #copies = new Map<NodeId, Copy[]>();
  /** The latest promise of each peer that a process has received. */
  readonly #records = new WeakMap<RaftNode, Map<NodeId, Position>>();
  #loss: Loss | undefined;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  start(): void {
    const cluster = this.#cluster;
    const { random, config } = cluster;
    const sometimes = (fault: () => void) => {
      if (random.below(3) > 0) cluster.every(1_500 + random.below(8_000), fault);
    };
    sometimes(() => this.#withTarget((node) => this.#pause(node)));
    sometimes(() => this.#withTarget((node) => this.#cutLinks(node, random.below(100))));
    sometimes(() => this.#withTarget((node) => this.#kill(node)));
    sometimes(() => transfer(cluster));
    sometimes(() => {
      // A change could remove the last witness.
      if (this.#loss === undefined || this.#loss.isNoticed) changeMembership(cluster);
    });
    cluster.every(1_000 + random.below(4_000), () => this.#withTarget((it) => this.#suspend(it)));
    cluster.every(200 + random.below(1_000), () => this.#copy());
    cluster.every(config.forgetEveryMs, () => this.#loseDisk());
    // Two leaders at once are rare and brief, so disks are lost more often then.
    cluster.every(300, () => {
      if (this.#inRole('leader').length > 1) this.#loseDisk();
    });
    cluster.network.isHeld = (from, to) => this.#isHeld(from, to) || this.#isHeld(to, from);
    this.#watch();
  }

  /** Prefers candidates and leaders, because they hold the promises of other nodes. */
  #withTarget(fault: (node: SimulatedNode) => void): void {
    const cluster = this.#cluster;
    const preferred = this.#inRole('candidate')[0] ?? cluster.leader();
    const node = cluster.random.below(3) > 0 ? preferred : cluster.anyNode();
    if (node !== undefined) fault(node);
  }

  #inRole(role: string): readonly SimulatedNode[] {
    return [...this.#cluster.nodes.values()].filter(({ raft }) => raft?.status().role === role);
  }

  #pause(node: SimulatedNode): void {
    node.pause(this.#cluster.random.below(FAULT_MS_MAX));
    this.#cluster.count('pauses');
  }

  /** Suspends a whole machine, so that no message waits for it when it resumes. */
  #suspend(node: SimulatedNode): void {
    this.#pause(node);
    this.#cutLinks(node, 100);
  }

  /** Cuts this share of the node's links. Each one heals at its own time, and some are cut in one direction only. */
  #cutLinks({ id }: SimulatedNode, percent: number): void {
    const { random, scheduler, network, nodes } = this.#cluster;
    for (const other of nodes.keys()) {
      if (other === id || random.below(100) >= percent) continue;
      const forMs = random.below(2 * FAULT_MS_MAX);
      const spared = random.below(10);
      if (spared !== 0) network.cut(id, other);
      if (spared !== 1) network.cut(other, id);
      scheduler.after(forMs, () => network.healLink(id, other));
    }
  }

  #kill(node: SimulatedNode): void {
    const { random, scheduler } = this.#cluster;
    const loss = this.#loss;
    // The records of a process reach its disk with a delay.
    if (loss?.witnesses.includes(node.id) || (loss?.node === node && !loss.isNoticed)) return;
    if (random.below(2) === 0) node.powerCut();
    else node.kill();
    scheduler.after(random.below(2_500), () => node.start());
  }

  #copy(): void {
    const node = this.#cluster.anyNode();
    if (node?.raft === undefined) return;
    const { term, lastIndex: index, membership } = node.raft.status();
    const copy = { image: node.image(), term, index, voters: membership.voters };
    this.#copies.set(node.id, [...(this.#copies.get(node.id) ?? []), copy].slice(-COPIES_MAX));
  }

  #loseDisk(): void {
    const cluster = this.#cluster;
    const { random, scheduler } = cluster;
    const node = cluster.anyNode();
    if (node === undefined || this.#loss !== undefined) return;
    const isEmptied = random.below(3) === 0;
    const copies = this.#copies.get(node.id) ?? [];
    const [copy] = isEmptied ? [] : copies.splice(random.below(Math.max(1, copies.length)), 1);
    const witnesses = copy === undefined ? [] : this.#witnesses(node.id, copy);
    if (!isEmptied && witnesses.length === 0) return;
    if (this.#inRole('leader').some((it) => it !== node && it !== cluster.leader())) {
      cluster.count('formerLeaders');
    }
    node.kill();
    if (copy === undefined) node.empty(random.below(2) === 0);
    else node.setBack(copy.image);
    cluster.checker.forgot(node.id);
    cluster.count(isEmptied ? 'emptied' : 'setBacks');
    this.#loss = { node, witnesses, isNoticed: false };
    this.#cutLinks(node, random.below(100));
    scheduler.after(random.below(500), () => node.start());
  }

  /** The voters that have received a promise from `id` after the copy was made. */
  #witnesses(id: NodeId, copy: Copy): readonly NodeId[] {
    const { nodes } = this.#cluster;
    const voters = this.#cluster.leader()?.raft?.status().membership.voters ?? [];
    return copy.voters.filter((voter) => {
      const raft = nodes.get(voter)?.raft;
      const record = raft && this.#records.get(raft)?.get(id);
      return (
        voter !== id && voters.includes(voter) && record !== undefined && isLater(record, copy)
      );
    });
  }

  /** Whether `id` has an older disk and must hear from a witness before it may reach `other`. */
  #isHeld(id: NodeId, other: NodeId): boolean {
    if (this.#loss?.node.id !== id) return false;
    const { witnesses } = this.#loss;
    if (witnesses.length === 0 || witnesses.includes(other)) return false;
    return !witnesses.some((witness) => this.#cluster.network.hasMet(id, witness));
  }

  #watch(): void {
    for (const { raft } of this.#cluster.nodes.values()) if (raft !== undefined) this.#record(raft);
    const loss = this.#loss;
    if (loss?.node.isRemoved) this.#loss = undefined;
    else if (loss?.node.phase === 'up' && loss.node.mark().recovering !== false) {
      loss.isNoticed = true;
      loss.witnesses = [];
    } else if (loss?.isNoticed && loss.node.raft?.status().role === 'follower') {
      this.#loss = undefined;
    }
    this.#cluster.scheduler.after(WATCH_MS, () => this.#watch());
  }

  #record(raft: RaftNode): void {
    const records = this.#records.get(raft) ?? new Map<NodeId, Position>();
    this.#records.set(raft, records);
    const { term, leader, peers } = raft.status();
    const promises = peers.filter(({ match }) => match > 0);
    // A leader has voted for itself.
    const all = leader === undefined ? promises : [...promises, { node: leader, match: 0 }];
    for (const { node, match: index } of all) {
      const known = records.get(node);
      if (known === undefined || isLater({ term, index }, known))
        records.set(node, { term, index });
    }
  }
}

function isLater(one: Position, other: Position): boolean {
  return one.term > other.term || (one.term === other.term && one.index > other.index);
}
