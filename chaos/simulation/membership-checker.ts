import { type Message, membershipAfter } from '../../src/raft/core/index.ts';
import type { Entry, Membership, NodeId, RaftStatus } from '../../src/raft/index.ts';
import { Violation } from './checker.ts';

/** The members from one committed entry on. */
interface Configuration {
  readonly index: number;
  readonly membership: Membership;
}

/**
 * Knows the members at each committed entry, and checks that every majority is one of the right voters (Raft thesis 4.1).
 * It reports a wrong majority at once, because it takes several more faults until one loses a write.
 */
export class MembershipChecker {
  /** Oldest first. */
  readonly #history: [Configuration, ...Configuration[]];
  /** The nodes that have voted for a candidate, by `candidate/term`. */
  readonly #votes = new Map<string, Set<NodeId>>();
  /** The last change that the leader of each term has accepted. */
  readonly #acceptedIn = new Map<number, number>();
  /** The first committed entry of each term. */
  readonly #firstOf = new Map<number, number>();
  readonly #ledTerms = new Set<number>();

  constructor(founders: Membership) {
    this.#history = [{ index: 0, membership: founders }];
  }

  /** Call this once for each entry, in the order of the log. */
  committed(entry: Entry): void {
    const { index, term } = entry;
    if (!this.#firstOf.has(term)) this.#firstOf.set(term, index);
    if (entry.kind !== 'membership') return;
    const before = this.#at(index).membership;
    const membership = membershipAfter(before, [entry]);
    this.#history.push({ index, membership });
    const active = [...before.voters, ...membership.voters, ...membership.learners];
    if (!active.some((node) => membership.removed.includes(node))) return;
    throw new Violation(`Entry ${index} removes a voter, or brings back a removed node`);
  }

  /**
   * Checks that a committed entry is on a majority. A change takes effect when it is applied, so the voters may be
   * any since `proposedAt`, the last entry that the leader had applied when it got the write.
   */
  synced(index: number, proposedAt: number, hasSynced: (node: NodeId) => boolean): void {
    const possible = this.#history.slice(this.#history.indexOf(this.#at(proposedAt)));
    if (possible.some(({ membership }) => isMajority(membership, hasSynced))) return;
    const { voters } = this.#at(index).membership;
    throw new Violation(
      `Entry ${index} was applied, but of the voters ${voters.join()} only [${voters.filter(hasSynced).join()}] had synced it`,
    );
  }

  sent(message: Message): void {
    if (message.kind !== 'vote-response' || message.reject) return;
    const key = `${message.to}/${message.term}`;
    this.#votes.set(key, (this.#votes.get(key) ?? new Set<NodeId>()).add(message.from));
  }

  /** Checks the voters that a candidate or a new leader counts. */
  status({ node, term, role, commit, membership }: RaftStatus): void {
    const isElected = role === 'leader' && !this.#ledTerms.has(term);
    if (role !== 'candidate' && !isElected) return;
    this.state(node, commit, membership);
    if (!membership.voters.includes(node))
      throw new Violation(`Node ${node} campaigns in term ${term}, but is no voter`);
    if (!isElected) return;
    this.#ledTerms.add(term);
    const votes = this.#votes.get(`${node}/${term}`);
    if (isMajority(membership, (voter) => voter === node || votes?.has(voter) === true)) return;
    throw new Violation(
      `Node ${node} leads term ${term} without a majority of ${membership.voters.join()}`,
    );
  }

  /** Checks that a node has the members that follow from the log up to `index`. */
  state(node: NodeId, index: number, membership: Membership): void {
    const expected = textOf(this.#at(index).membership);
    if (textOf(membership) === expected) return;
    throw new Violation(
      `Node ${node} has the members ${textOf(membership)} at entry ${index}, but they are ${expected}`,
    );
  }

  /** Checks that no other change can be under way, when a leader has just appended one. */
  accepted({ node, term, applied, lastIndex }: RaftStatus): void {
    const previous = this.#acceptedIn.get(term) ?? this.#firstOf.get(term);
    this.#acceptedIn.set(term, lastIndex);
    if (previous !== undefined && previous <= applied) return;
    throw new Violation(
      `Node ${node} began a change at entry ${lastIndex}, while an earlier one may be under way`,
    );
  }

  #at(index: number): Configuration {
    return this.#history.findLast((it) => it.index <= index) ?? this.#history[0];
  }
}

function isMajority({ voters }: Membership, counts: (node: NodeId) => boolean): boolean {
  return 2 * voters.filter(counts).length > voters.length;
}

function textOf({ voters, learners, removed }: Membership): string {
  return `${voters.join()}+${learners.join()}-${removed.join()}`;
}
