import type { NodeId } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { DataImage, SimulatedNode } from './simulated-node.ts';

/** Kills processes, and makes disks lose or change their data. */
export class StorageFaults {
  readonly #cluster: SimulatedCluster;
  readonly #images = new Map<NodeId, DataImage>();

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  crash(): void {
    const { random, scheduler, config } = this.#cluster;
    const node = this.#cluster.anyNode();
    if (node === undefined) return;
    const { powerCutPercent, damagePercent } = config;
    const isPowerCut = random.below(100) < powerCutPercent;
    this.#cluster.count(isPowerCut ? 'powerCuts' : 'kills');
    if (isPowerCut) node.powerCut();
    else node.kill();
    if (random.below(100) < damagePercent) this.#damage(node);
    else if (node.logDisk.names().length > 0 && random.below(3) === 0) this.#image(node);
    scheduler.after(random.below(2_500), () => node.start());
  }

  /**
   * One follower is cut off while the others commit. Then one of those loses its log, and the leader is cut off in
   * turn. The two remaining nodes are a majority, but they must not elect a leader if the commits depended on the node
   * that lost its log.
   */
  amnesia(): void {
    const cluster = this.#cluster;
    const { random, scheduler, network } = cluster;
    const leader = cluster.leader();
    const voters = leader?.raft?.status().membership.voters ?? [];
    const [behind, forgets] = [...cluster.nodes.values()].filter(
      (node) => node !== leader && node.phase === 'up' && voters.includes(node.id),
    );
    if (leader === undefined || behind === undefined || forgets === undefined) return;
    cluster.count('amnesia');
    cluster.isolate(behind.id);
    this.#image(forgets);
    scheduler.after(400 + random.below(1_500), () => {
      if (cluster.isCalm || !this.#mayDamage() || forgets.phase !== 'up') return;
      forgets.kill();
      this.#damage(forgets);
      scheduler.after(100, () => forgets.start());
      // This happens before the node is back, or while it catches up.
      scheduler.after(random.below(250), () => {
        network.heal();
        if (!cluster.isCalm) cluster.isolate(leader.id);
      });
      scheduler.after(2_000 + random.below(3_000), () => network.heal());
    });
  }

  /** Only one node at a time may have lost data that it had acknowledged, so a majority always has it. */
  #damage(node: SimulatedNode): void {
    if (!this.#mayDamage()) return;
    const { random } = this.#cluster;
    const names = node.logDisk.names().filter((name) => name.endsWith('.log'));
    const kind = random.below(3);
    const image = this.#images.get(node.id);
    const name = names[random.below(Math.max(1, names.length))];
    if (kind === 0 && name !== undefined) {
      const bytes = node.logDisk.contentOf(name).length;
      if (bytes === 0) return;
      node.logDisk.flipBit(name, random.below(bytes), random.below(8));
      this.#cluster.count('bitFlips');
    } else if (kind === 1 && node.mark().lastIndex > 0) {
      node.wipe();
      this.#cluster.count('wipes');
    } else if (kind === 2 && image !== undefined && node.mark().lastIndex > image.index) {
      node.rollBack(image);
      this.#images.delete(node.id);
      this.#cluster.count('rollbacks');
    } else return;
    node.isDamaged = true;
  }

  #mayDamage(): boolean {
    const { config, nodes } = this.#cluster;
    return config.nodes >= 3 && ![...nodes.values()].some((node) => node.isDamaged);
  }

  #image(node: SimulatedNode): void {
    this.#images.set(node.id, node.image());
  }
}
