import type { Clock } from '../../src/lib/index.ts';
import type { Reminder } from '../../src/raft/driver/recovery-records.ts';
import type { NodeId, RaftNode, RaftStatus, TransportHandlers } from '../../src/raft/index.ts';
import { Violation } from './checker.ts';
import { anyScale, oneOf } from './draws.ts';
import type { SimulatedCluster } from './simulated-cluster.ts';
import type { DataImage, SimulatedNode } from './simulated-node.ts';

const COPY_EVERY_MS = 300;
const COPIES_MAX = 8;
/** A starting node waits an election timeout for the other voters. This is that time, less a few ticks for rounding. */
const WAIT_MS = 450;
/** Before it takes part in an election, it waits three times as long. */
const ELECTION_WAIT_MS = 1_800;

interface Copy {
  readonly image: DataImage;
  readonly status: RaftStatus;
}

interface Loss {
  readonly node: SimulatedNode;
  /** The node had applied this entry, so it must have it again before it votes. */
  readonly applied: number;
  /** Set for as long as nothing on the node's own disks shows the loss. */
  hidden?: HiddenLoss | undefined;
}

interface HiddenLoss {
  readonly copy: RaftStatus;
  /** The disks as they were before. */
  readonly whole: DataImage;
  /** Processes whose status proves that they know of a promise after the copy. */
  readonly witnesses: readonly (RaftNode | undefined)[];
  /** The node's latest process that was told of such a promise. */
  told?: () => boolean;
  isOverdue?: true;
}

/**
 * Damages disks, empties them and sets them back, as far as docs/design/raft-edge-cases.md promises safety.
 *
 * One disk is lost at a time. A node with an older disk gets every message while it must wait for the other voters. If
 * none has told it of a later promise by then, the loss is impossible to notice. So it gets no further messages until one
 * does, or until the fault ends and its whole disks are put back.
 */
export class LostDisks {
  readonly #cluster: SimulatedCluster;
  readonly #copies = new Map<NodeId, Copy[]>();
  #loss: Loss | undefined;

  constructor(cluster: SimulatedCluster) {
    this.#cluster = cluster;
    if (cluster.config.losesDisks)
      cluster.every(
        () => COPY_EVERY_MS,
        () => this.#copy(),
      );
    cluster.intercept = (node, handlers, clock) => this.#intercept(node, handlers, clock);
  }

  setBack(node: SimulatedNode, until: (end: () => void) => void): boolean {
    const copy = this.#takeCopy(node);
    if (copy === undefined) return false;
    const witnesses = [...this.#cluster.nodes.values()]
      .map(({ raft }) => raft)
      .filter((raft) => raft !== undefined && hasLaterPromise(raft.status(), copy.status));
    const loss = this.#lose(node);
    const hidden: HiddenLoss = { copy: copy.status, whole: node.image(), witnesses };
    loss.hidden = hidden;
    node.setBack(copy.image);
    this.#cluster.checker.forgot(node.id);
    until(() => {
      hidden.isOverdue = true;
    });
    return true;
  }

  empty(node: SimulatedNode): boolean {
    if (this.#loss !== undefined || !this.#cluster.config.losesDisks) return false;
    this.#lose(node);
    node.empty(this.#cluster.random.below(2) === 0);
    this.#cluster.checker.forgot(node.id);
    return true;
  }

  /** Flips a bit of the log, deletes it or sets it back. The high-water mark stays, and shows the loss. */
  damageLog(node: SimulatedNode): boolean {
    const { random } = this.#cluster;
    const copy = this.#takeCopy(node);
    if (copy === undefined) return false;
    this.#lose(node);
    const { lastIndex } = node.mark();
    const kind = random.below(3);
    if (kind === 0 && lastIndex > copy.status.lastIndex) node.rollBack(copy.image);
    else if (kind === 1 && lastIndex > 0) node.wipe();
    else node.flipLogBit();
    return true;
  }

  /** Ends the loss once the node has recovered, or has got its disks back. */
  look(): void {
    const loss = this.#loss;
    if (loss === undefined) return;
    const { node, applied } = loss;
    if (loss.hidden !== undefined && node.mark().recovering === 'forgetful') {
      this.#cluster.count('states', 'an older disk is noticed');
      loss.hidden = undefined;
    }
    if (loss.hidden !== undefined && loss.hidden.told?.() !== true) {
      // This may be called within a turn of the node, which must not be killed there.
      if (loss.hidden.isOverdue) this.#cluster.scheduler.after(0, () => this.#undo(loss));
      return;
    }
    if (node.isRemoved) this.#loss = undefined;
    const status = node.raft?.status();
    if (status === undefined || status.role === 'recovering' || status.role === 'stopped') return;
    this.#loss = undefined;
    node.hasLostData = false;
    if (Math.max(status.lastIndex, status.applied) >= applied) return;
    throw new Violation(
      `Node ${node.id} votes again with a log up to entry ${status.lastIndex}, but it had applied ${applied}`,
    );
  }

  #undo(loss: Loss): void {
    const { node, hidden } = loss;
    if (this.#loss !== loss || hidden === undefined || hidden.told?.() === true) return;
    if (node.mark().recovering === 'forgetful') return;
    this.#loss = undefined;
    this.#cluster.tell(`node ${node.id} gets its disks back, because nobody knew of the loss`);
    node.kill();
    node.setBack(hidden.whole);
    node.hasLostData = false;
    this.#cluster.checker.forgot(node.id);
    node.start();
  }

  #lose(node: SimulatedNode): Loss {
    const { scheduler, random } = this.#cluster;
    const loss = { node, applied: node.raft?.status().applied ?? 0 };
    this.#loss = loss;
    node.hasLostData = true;
    node.kill();
    scheduler.after(anyScale(random, 1, 1_000), () => node.start());
    return loss;
  }

  #copy(): void {
    const node = this.#cluster.anyNode();
    if (node?.raft === undefined || node === this.#loss?.node) return;
    const copies = this.#copies.get(node.id) ?? [];
    this.#copies.set(node.id, copies);
    // A random copy is dropped, so that old ones remain.
    if (copies.length === COPIES_MAX) copies.splice(this.#cluster.random.below(COPIES_MAX), 1);
    copies.push({ image: node.image(), status: node.raft.status() });
  }

  /** @returns undefined if there is no copy, or if no disk may be lost now. */
  #takeCopy({ id }: SimulatedNode): Copy | undefined {
    if (this.#loss !== undefined) return undefined;
    const copies = this.#copies.get(id) ?? [];
    const copy = oneOf(this.#cluster.random, copies);
    if (copy !== undefined) copies.splice(copies.indexOf(copy), 1);
    return copy;
  }

  /** Withholds messages from a process with an older disk, once it is right in believing that nothing is lost. */
  #intercept(id: NodeId, handlers: TransportHandlers, clock: Clock): TransportHandlers {
    const loss = this.#loss;
    if (loss?.node.id !== id || loss.hidden === undefined) return handlers;
    const { node, hidden } = loss;
    const startedMs = clock.monotonicMs();
    const voters = new Set(hidden.copy.membership.voters);
    const answered = new Set([id]);
    let [hasAskedAll, isTold] = [false, false];
    const isHeld = (waitMs = WAIT_MS) => {
      const removed = node.raft?.status().membership.removed ?? [];
      hasAskedAll ||= [...voters].every((voter) => answered.has(voter) || removed.includes(voter));
      const hasWaited = hasAskedAll || clock.monotonicMs() - startedMs >= waitMs;
      return hasWaited && !isTold && loss.hidden !== undefined;
    };
    return {
      ...handlers,
      message(message) {
        const isElection = message.kind === 'vote' || message.kind === 'pre-vote';
        if (!isHeld(isElection ? ELECTION_WAIT_MS : WAIT_MS)) handlers.message(message);
      },
      snapshot: (message, chunks) =>
        isHeld() ? Promise.reject(new Error('withheld')) : handlers.snapshot(message, chunks),
      reminded: (from, reminder) => {
        isHeld();
        answered.add(from);
        for (const voter of reminder?.voters ?? []) voters.add(voter);
        handlers.reminded(from, reminder);
        const isWitness = hidden.witnesses.includes(this.#cluster.nodes.get(from)?.raft);
        if (!isWitness && !namesLaterPromise(reminder, hidden.copy)) return;
        const { raft } = node;
        isTold = true;
        hidden.told = () => node.raft === raft;
      },
    };
  }
}

/** Whether a node follows the copy's node in a later term, or leads and has a later acknowledgement of it. */
function hasLaterPromise({ term, leader, peers }: RaftStatus, copy: RaftStatus): boolean {
  const match = peers.find(({ node }) => node === copy.node)?.match ?? 0;
  if (term > copy.term) return match > 0 || leader === copy.node;
  return term === copy.term && match > copy.lastIndex;
}

function namesLaterPromise(reminder: Reminder | undefined, copy: RaftStatus): boolean {
  if (reminder === undefined) return false;
  const { votedIn, ackedIn, index } = reminder.pledge;
  return (
    Math.max(votedIn, ackedIn) > copy.term || (ackedIn === copy.term && index > copy.lastIndex)
  );
}
