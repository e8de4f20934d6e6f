import type { LogIndex, NodeId } from './message.ts';
import { majority, quorumValue } from './quorum.ts';

/** The origin of a read: a local caller, or a follower that forwarded the reads of its own callers. */
export interface ReadRequest {
  readonly from: NodeId;
  readonly context: number;
}

interface Round {
  readonly number: number;
  readonly index: LogIndex;
  readonly requests: readonly ReadRequest[];
}

export interface ConfirmedRead extends ReadRequest {
  readonly index: LogIndex;
}

/** A regular heartbeat: the commit index at that time, and the last round that each peer had responded to before. */
export interface Beat {
  readonly number: number;
  readonly index: LogIndex;
  readonly answered: ReadonlyMap<NodeId, number>;
}

/**
 * A node's response to a heartbeat also asks for the commit index, because callers on that node may want to know how
 * old its state can be. The number of such a standing question is this constant plus the number of the heartbeat's
 * round. All other questions have lower numbers.
 */
export const STANDING_QUESTIONS = 2 ** 52;

/** Heartbeats that may wait for a majority; responses to older ones are useless. */
const BEATS_MAX = 16;

/** Reads that may wait for a leader's confirmation at the same time; further ones fail immediately. */
export const READS_WAITING_MAX = 65_536;

/**
 * The leader's side of ReadIndex (Raft thesis 6.4). Waiting requests share a round, whose number is the context of
 * heartbeats. When a majority has responded with that number or a later one, this leader was still the leader after
 * every request of the round had arrived.
 *
 * Rounds are counted here and never use a caller's id: if a caller retried with the same id, a response to its first
 * attempt would release a read on a stale leader (etcd #20418).
 */
export class ReadRounds {
  /** The number of the last round. It is never reset, in any term. */
  #number = 0;
  #waiting: ReadRequest[] = [];
  #rounds: Round[] = [];
  /** The last round that each peer has responded to, in the order of these responses. */
  #acked = new Map<NodeId, number>();
  #unconfirmed = 0;
  #beats: Beat[] = [];

  /** Queues a read for the next round. @returns false if too many reads are waiting already. */
  add(request: ReadRequest): boolean {
    if (this.#waiting.length + this.#unconfirmed >= READS_WAITING_MAX) return false;
    this.#waiting.push(request);
    return true;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Whether reads wait for the responses to a round. */
  get isAwaited(): boolean {
    return this.#rounds.length > 0;
  }

  /** The last round that was started, which heartbeats contain; 0 before the first. */
  get number(): number {
    return this.#number;
  }

  /**
   * A regular heartbeat is a round without reads. Its responses renew a lease, and allow standing questions to be
   * answered.
   *
   * @param commit as for `open`; undefined while earlier terms may have committed more.
   */
  beat(commit: LogIndex | undefined): void {
    this.#number += 1;
    if (commit === undefined) return;
    const answered = new Map(this.#acked);
    this.#beats.push({ number: this.#number, index: commit, answered });
    if (this.#beats.length > BEATS_MAX) this.#beats.shift();
  }

  /** The last regular heartbeat that a majority has responded to; each is returned once. */
  answeredBeat(self: NodeId, voters: readonly NodeId[]): Beat | undefined {
    const upTo = this.#answeredUpTo(self, voters);
    const open = this.#beats.findIndex(({ number }) => number > upTo);
    return this.#beats.splice(0, open < 0 ? this.#beats.length : open).at(-1);
  }

  /** Takes the waiting reads, which need no round. */
  takeWaiting(): readonly ReadRequest[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    return waiting;
  }

  /**
   * Starts one round for all waiting reads.
   *
   * @param commit the present commit index, which must cover all earlier terms: an entry of this leader's own term is
   *   committed.
   */
  open(commit: LogIndex): void {
    this.#number += 1;
    this.#rounds.push({ number: this.#number, index: commit, requests: this.#waiting });
    this.#unconfirmed += this.#waiting.length;
    this.#waiting = [];
  }

  acknowledge(node: NodeId, round: number): void {
    if (round <= (this.#acked.get(node) ?? 0)) return;
    this.#acked.delete(node);
    this.#acked.set(node, round);
  }

  /**
   * The peers that were the first to respond to the latest rounds, and that make a majority with this node.
   *
   * @returns undefined if too few have responded.
   */
  quickestPeers(self: NodeId, voters: readonly NodeId[]): readonly NodeId[] | undefined {
    const needed = majority(voters.length) - (voters.includes(self) ? 1 : 0);
    const peers = [...this.#acked]
      .filter(([node]) => voters.includes(node))
      .sort(([, id], [, other]) => other - id)
      .slice(0, needed);
    return peers.length === needed ? peers.map(([node]) => node) : undefined;
  }

  /** Forgets the acknowledgements and questions of `node`, because it restarted. */
  forget(node: NodeId): void {
    this.#acked.delete(node);
    this.#beats = [];
  }

  /** Removes and returns the reads of all rounds that a majority of voters has confirmed. */
  confirmed(self: NodeId, voters: readonly NodeId[]): readonly ConfirmedRead[] {
    if (this.#rounds.length === 0) return [];
    const upTo = this.#answeredUpTo(self, voters);
    const out: ConfirmedRead[] = [];
    let done = 0;
    for (const round of this.#rounds) {
      if (round.number > upTo) break;
      done += 1;
      this.#unconfirmed -= round.requests.length;
      for (const request of round.requests) out.push({ ...request, index: round.index });
    }
    this.#rounds.splice(0, done);
    return out;
  }

  /** The last round that a majority has responded to. */
  #answeredUpTo(self: NodeId, voters: readonly NodeId[]): number {
    const acked = voters.map((voter) =>
      voter === self ? this.#number : (this.#acked.get(voter) ?? 0),
    );
    return quorumValue(acked);
  }

  /** Leadership ended: returns all unanswered reads. */
  abandon(): readonly ReadRequest[] {
    const lost = [...this.#rounds.flatMap((round) => round.requests), ...this.#waiting];
    this.#waiting = [];
    this.#rounds = [];
    this.#unconfirmed = 0;
    this.#beats = [];
    this.#acked.clear();
    return lost;
  }
}

interface Forwarded {
  readonly contexts: readonly number[];
  readonly ticks: number;
  ticksLeft: number;
}

/** Tracks the reads that a follower has forwarded to its leader, under the follower's own numbers. */
export class ForwardedReads {
  #next: number;
  #waiting: number[] = [];
  readonly #pending = new Map<number, Forwarded>();
  #count = 0;

  /** @param first a random first number, so that answers from before a restart match no new question. */
  constructor(first: number) {
    this.#next = first;
  }

  /** Queues a read for the next question to the leader. @returns false if too many reads are waiting already. */
  add(context: number): boolean {
    if (this.#count >= READS_WAITING_MAX) return false;
    this.#count += 1;
    this.#waiting.push(context);
    return true;
  }

  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Combines all waiting reads into one question. @returns its number. */
  register(ticks: number): number {
    const question = this.#next;
    this.#next += 1;
    this.#pending.set(question, { contexts: this.#waiting, ticks, ticksLeft: ticks });
    this.#waiting = [];
    return question;
  }

  /** Handles the leader's response to a question. @returns the callers' contexts; none for an unknown question. */
  answered(question: number): readonly number[] {
    // Later questions are probably queued behind this one, not lost. If they timed out, a slow leader's answers would
    // all come too late.
    for (const [other, request] of this.#pending)
      if (other > question) request.ticksLeft = request.ticks;
    return this.#take(question);
  }

  #take(question: number): readonly number[] {
    const contexts = this.#pending.get(question)?.contexts ?? [];
    this.#pending.delete(question);
    this.#count -= contexts.length;
    return contexts;
  }

  /** Advances time by one tick. @returns the contexts of the reads whose questions timed out. */
  tick(): readonly number[] {
    const expired: number[] = [];
    for (const [question, request] of this.#pending) {
      request.ticksLeft -= 1;
      if (request.ticksLeft <= 0) expired.push(...this.#take(question));
    }
    return expired;
  }

  abandon(): readonly number[] {
    const lost = [...this.#pending.values()].flatMap((request) => request.contexts);
    lost.push(...this.#waiting);
    this.#pending.clear();
    this.#waiting = [];
    this.#count = 0;
    return lost;
  }
}
