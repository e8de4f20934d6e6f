import { hasCode } from '../../src/lib/index.ts';
import type { RaftNode } from '../../src/raft/index.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';

const BATCH_BYTES = 3_000;

/** The last acknowledged entry at a time of one process's clock. */
interface Moment {
  readonly atMs: number;
  readonly acked: number;
}

/** Sends writes and reads, and gives their results to the checker. */
export class Clients {
  readonly #cluster: SimulatedCluster;
  readonly #moments = new WeakMap<RaftNode, Moment[]>();
  #writes = 0;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
  }

  /** Sends a write, mostly to a node that believes that it leads. */
  write(): void {
    const cluster = this.#cluster;
    const { random } = cluster;
    const node = (random.below(4) > 0 ? cluster.anyLeader() : undefined) ?? cluster.anyNode();
    const bytes = random.below(random.below(20) === 0 ? BATCH_BYTES : 40);
    if (node?.raft !== undefined) void this.#propose(node.raft, bytes);
  }

  read(): void {
    const cluster = this.#cluster;
    const { checker, random } = cluster;
    const node = (random.below(4) === 0 ? cluster.anyLeader() : undefined) ?? cluster.anyNode();
    if (node?.raft === undefined) return;
    const acked = checker.ackedUpTo;
    this.#momentsOf(node.raft).push({ atMs: node.monotonicMs(), acked });
    node.raft.readIndex().then(
      (index) => cluster.guard(() => checker.read(acked, index)),
      () => {
        // There is no leader, or the node went down. A missing answer is not a violation.
      },
    );
  }

  /**
   * Does to Raft what the restore of a snapshot does: the leader proposes large batches, one after another.
   *
   * @returns whether there is a leader.
   */
  restore(): boolean {
    const raft = this.#cluster.anyLeader()?.raft;
    if (raft === undefined) return false;
    let left = 5 + this.#cluster.random.below(30);
    void (async () => {
      while (left > 0 && (await this.#propose(raft, BATCH_BYTES))) left -= 1;
    })();
    return true;
  }

  /** Also checks the indexes that heartbeats confirm, on which reads with a bounded age rely. */
  #momentsOf(raft: RaftNode): Moment[] {
    const known = this.#moments.get(raft);
    if (known !== undefined) return known;
    const cluster = this.#cluster;
    const moments: Moment[] = [];
    this.#moments.set(raft, moments);
    raft.onConfirmed((index, asOfMs) => {
      const acked = moments.findLast(({ atMs }) => atMs < asOfMs)?.acked ?? 0;
      cluster.guard(() => cluster.checker.confirmed(acked, index));
    });
    return moments;
  }

  /** @returns whether the write was acknowledged. */
  async #propose(raft: RaftNode, bytes: number): Promise<boolean> {
    const cluster = this.#cluster;
    const { checker } = cluster;
    this.#writes += 1;
    const data = Buffer.from(`write ${this.#writes}:${'x'.repeat(bytes)}`);
    cluster.proposing(data, raft);
    try {
      const proposed = await raft.propose(data);
      cluster.guard(() => checker.acknowledged(data, proposed));
      return true;
    } catch (error) {
      if (!hasCode(error, 'raft.outcome-unknown'))
        cluster.guard(() => checker.refusedForCertain(data));
      return false;
    }
  }
}
