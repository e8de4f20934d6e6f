import { isStanding, type Message, NO_QUESTION } from '../../src/raft/core/index.ts';
import type {
  Entry,
  MembershipChange,
  NodeId,
  Proposed,
  RaftStatus,
} from '../../src/raft/index.ts';

/** A guarantee was violated. */
export class Violation extends Error {
  override readonly name = 'Violation';
}

/** Messages that commit their sender to its term, which must be on its disk before they are sent. */
const PROMISES: ReadonlySet<Message['kind']> = new Set([
  'vote',
  'vote-response',
  'append',
  'append-response',
]);

interface Applied {
  readonly digest: number;
  readonly data: string;
  readonly term: number;
}

/**
 * Observes everything that all nodes do and checks it against Raft's guarantees (Raft thesis, figure 3.2) and the
 * answers to clients.
 */
export class Checker {
  /** The first applied entry at each index. All nodes must apply the same one. */
  readonly #applied = new Map<number, Applied>();
  readonly #leaderOf = new Map<number, NodeId>();
  readonly #termOf = new Map<NodeId, number>();
  /**
   * Contents of all writes that were definitely refused. Checksums are not enough, because they would collide within a
   * few thousand runs.
   */
  readonly #refused = new Set<string>();
  readonly #appliedData = new Set<string>();
  /** The votes that each node has sent, from `node/term` to the candidate. */
  readonly #votes = new Map<string, NodeId>();
  readonly #reportedTerm = new Map<NodeId, number>();
  /** The last acknowledged entry at the time of each request for a read index, by `node/context`. */
  readonly #ackedAtRequest = new Map<string, number>();
  #appliedUpTo = 0;
  #ackedUpTo = 0;
  /** The leader of the latest term that has had one. It may have stopped since. */
  latestLeader: Pick<RaftStatus, 'node' | 'term'> | undefined;
  acked = 0;
  reads = 0;

  get appliedUpTo(): number {
    return this.#appliedUpTo;
  }

  get ackedUpTo(): number {
    return this.#ackedUpTo;
  }

  /** Checks State Machine Safety and, because digests are chained, Log Matching for all applied entries. */
  applied(node: NodeId, entry: Entry, digest: number): void {
    const data = textOf(entry.data);
    const first = this.#applied.get(entry.index);
    if (first === undefined) {
      this.#appliedUpTo = Math.max(this.#appliedUpTo, entry.index);
      this.#applied.set(entry.index, { digest, data, term: entry.term });
      if (entry.kind === 'command') this.#appliedOnce(data, entry);
      return;
    }
    if (first.digest !== digest || first.term !== entry.term) {
      throw new Violation(
        `Node ${node} applied another entry ${entry.index} (term ${entry.term}, others ${first.term})`,
      );
    }
  }

  #appliedOnce(data: string, entry: Entry): void {
    if (this.#refused.has(data)) {
      throw new Violation(`Entry ${entry.index} was applied, but its client got a refusal`);
    }
    if (this.#appliedData.has(data)) {
      throw new Violation(`Entry ${entry.index} was applied before, at another index`);
    }
    this.#appliedData.add(data);
  }

  /** Entries that are sent to a replica must be committed, because a replica has no vote and cannot roll back. */
  fed(node: NodeId, { index, term, data }: Entry): void {
    const applied = this.#applied.get(index);
    if (applied?.term === term && applied.data === textOf(data)) return;
    throw new Violation(
      `Node ${node} fed a replica an entry ${index} of term ${term} that was never committed`,
    );
  }

  /** Checks a sent message: a node must remember its votes and its term after every crash. */
  sent(message: Message): void {
    const { from, to, term, kind } = message;
    this.#sentForRead(message);
    if (!PROMISES.has(kind)) return;
    this.#reportedTerm.set(from, Math.max(term, this.#reportedTerm.get(from) ?? 0));
    if (kind !== 'vote-response' || message.reject) return;
    const other = this.#votes.get(`${from}/${term}`);
    if (other !== undefined && other !== to) {
      throw new Violation(`Node ${from} voted for ${other} and for ${to} in term ${term}`);
    }
    this.#votes.set(`${from}/${term}`, to);
  }

  /** Checks every read index that a leader sends, because a recovering voter relies on one as a client does. */
  #sentForRead(message: Message): void {
    const { from, to } = message;
    if (message.kind === 'read-index' && message.context !== NO_QUESTION)
      this.#ackedAtRequest.set(`${from}/${message.context}`, this.#ackedUpTo);
    if (message.kind !== 'read-index-response' || isStanding(message)) return;
    const acked = this.#ackedAtRequest.get(`${to}/${message.context}`) ?? 0;
    if (message.index >= acked) return;
    throw new Violation(
      `Node ${from} gave node ${to} the read index ${message.index}, but ${acked} was acknowledged before`,
    );
  }

  /** Whether another entry than this one was committed at its index. */
  isReplaced(index: number, term: number): boolean {
    return (this.#applied.get(index)?.term ?? term) !== term;
  }

  /**
   * Must be called if a machine has lost its data or was rolled back, so it cannot remember its promises by itself. The
   * cluster's guarantees must still hold: one leader per term, and no loss of acknowledged writes.
   */
  forgot(node: NodeId): void {
    this.#reportedTerm.delete(node);
    for (const key of this.#votes.keys()) {
      if (key.startsWith(`${node}/`)) this.#votes.delete(key);
    }
  }

  started(status: RaftStatus): void {
    const lastTerm = this.#reportedTerm.get(status.node) ?? 0;
    this.#termOf.set(status.node, status.term);
    if (status.term >= lastTerm) return;
    throw new Violation(
      `Node ${status.node} came back in term ${status.term}, it had acted in ${lastTerm}`,
    );
  }

  /** Checks Election Safety, the length of a new leader's log, and that a node's term never decreases while it runs. */
  status(status: RaftStatus): void {
    const { node, term, role } = status;
    const before = this.#termOf.get(node) ?? 0;
    if (term < before) throw new Violation(`Node ${node} went from term ${before} to ${term}`);
    this.#termOf.set(node, term);
    if (status.applied > status.commit && role !== 'stopped' && role !== 'recovering') {
      // While a snapshot is being installed, it may be ahead of the commit index for a moment.
      if (status.applied > this.#appliedUpTo) {
        throw new Violation(`Node ${node} applied ${status.applied}, which nobody committed`);
      }
    }
    if (role !== 'leader') return;
    const other = this.#leaderOf.get(term);
    if (other !== undefined && other !== node) {
      throw new Violation(`Nodes ${other} and ${node} both lead term ${term}`);
    }
    this.#leaderOf.set(term, node);
    if (term <= (this.latestLeader?.term ?? 0)) return;
    this.latestLeader = { node, term };
    if (status.lastIndex >= this.#appliedUpTo) return;
    throw new Violation(`Node ${node} leads term ${term} without entry ${this.#appliedUpTo}`);
  }

  /** Checks that a change of members that was reported as done is committed, and that a demotion is sealed. */
  changed({ kind }: MembershipChange, index: number, term: number): void {
    const isSealed = kind !== 'demote' || this.#appliedUpTo > index;
    if (this.#applied.get(index)?.term === term && isSealed) return;
    throw new Violation(`The change at entry ${index} (${kind}) was reported before it was done`);
  }

  /** Checks that an acknowledged write was applied exactly as it was sent. */
  acknowledged(data: Uint8Array, proposed: Proposed): void {
    const applied = this.#applied.get(proposed.index);
    if (applied?.data !== textOf(data) || applied.digest !== proposed.result) {
      throw new Violation(`Entry ${proposed.index} was acknowledged, but is another one`);
    }
    this.acked += 1;
    if (proposed.index > this.#ackedUpTo) this.#ackedUpTo = proposed.index;
  }

  refusedForCertain(data: Uint8Array): void {
    const sum = textOf(data);
    if (this.#appliedData.has(sum)) {
      throw new Violation('A write was refused for certain, and applied');
    }
    this.#refused.add(sum);
  }

  /** Checks that reads are linearizable: a read must see everything that was acknowledged before it began. */
  read(ackedBefore: number, index: number): void {
    if (index < ackedBefore) {
      throw new Violation(`A read saw entry ${index}, but ${ackedBefore} was acknowledged before`);
    }
    this.reads += 1;
  }

  /** Checks an index that a majority has confirmed for an earlier time, at which `ackedThen` was acknowledged. */
  confirmed(ackedThen: number, index: number): void {
    if (index >= ackedThen) return;
    throw new Violation(
      `Entry ${index} was confirmed as the last, but ${ackedThen} was acknowledged`,
    );
  }

  /** Checks Leader Completeness at the end: every running node must have everything that was acknowledged. */
  finalState(node: NodeId, index: number, digest: number): void {
    const applied = this.#applied.get(index);
    if (index < this.#ackedUpTo || applied?.digest !== digest) {
      throw new Violation(
        `Node ${node} ends at entry ${index}, but ${this.#ackedUpTo} was acknowledged, or its state differs`,
      );
    }
  }
}

function textOf(data: Uint8Array): string {
  return Buffer.from(data).toString('latin1');
}
