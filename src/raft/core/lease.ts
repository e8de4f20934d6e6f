import type { Membership, NodeId } from './message.ts';
import { quorumValue } from './quorum.ts';

/** With these options, a leader serves reads from a lease, and every node makes the promise that a lease depends on. */
export interface LeaseOptions {
  /**
   * The minimum time, by this node's clock, in which it votes for nobody except the leader that it heard from. At most
   * the duration of `electionTicks - 1` ticks, because the first tick may follow immediately.
   */
  readonly promiseMs: number;
  /** The share of a promise that a leader relies on: below 1, by as much as the speed of clocks may differ. */
  readonly share: number;
}

interface Sent {
  readonly round: number;
  readonly atMs: number;
}

/** How many heartbeat rounds have their send time stored. A response to an older round proves nothing. */
const ROUNDS_MAX = 256;

/**
 * A leader's side of lease reads (Raft thesis 6.4.1): while a majority has promised to vote for nobody else, no other
 * leader can exist, and a read needs no round of its own.
 *
 * A promise counts from the time when its request was *sent*, which is before the peer made it. The peer decides how
 * long the promise lasts, so that nodes can be configured one after another.
 */
export class LeaderLease {
  readonly #share: number;
  #sent: Sent[] = [];
  readonly #until = new Map<NodeId, number>();
  #isBarred = false;

  constructor(options: LeaseOptions | undefined) {
    this.#share = options?.share ?? 0;
  }

  /** Heartbeats of `round` are sent after `nowMs`. */
  sent(round: number, nowMs: number): void {
    const last = this.#sent.at(-1);
    if (last !== undefined && last.round >= round) return;
    this.#sent.push({ round, atMs: nowMs });
    if (this.#sent.length > ROUNDS_MAX) this.#sent.shift();
  }

  /** Records that `node` responded to a heartbeat of `round`, and promised for `promiseMs` to vote for nobody else. */
  acknowledged(node: NodeId, round: number, promiseMs: number): void {
    // A round without a stored time was sent after the last earlier round that has one.
    const sent = this.#sent.findLast((known) => known.round <= round);
    if (sent === undefined) return;
    const until = sent.atMs + promiseMs * this.#share;
    if (until > (this.#until.get(node) ?? 0)) this.#until.set(node, until);
  }

  /** Whether no other node can be elected before `nowMs`. */
  holds(self: NodeId, membership: Membership, nowMs: number): boolean {
    if (this.#isBarred) return false;
    const promised = membership.voters.map((voter) =>
      voter === self ? Number.POSITIVE_INFINITY : (this.#until.get(voter) ?? 0),
    );
    return nowMs < quorumValue(promised);
  }

  /** Disables leases for this term, because voters grant the request of a leadership transfer at once. */
  bar(): void {
    this.#isBarred = true;
  }

  forget(node: NodeId): void {
    this.#until.delete(node);
  }

  /** Drops all promises at a new term or role, because they were made to another leadership. */
  reset(): void {
    this.#sent = [];
    this.#until.clear();
    this.#isBarred = false;
  }
}

/** A voter's promise to its leader to vote for nobody else. It survives a later term and a restart. */
export class VoteSilence {
  readonly #ticks: number;
  #left: number;
  #leader: NodeId | undefined;

  /**
   * @param ticks how long the promise to a leader lasts after each of its messages; 0 for no promise.
   * @param left the most ticks that promises of earlier processes of this node may still last.
   */
  constructor(ticks: number, left: number) {
    this.#ticks = ticks;
    this.#left = left;
  }

  heard(leader: NodeId): void {
    this.#leader = leader;
    this.#left = Math.max(this.#left, this.#ticks);
  }

  tick(): void {
    if (this.#left > 0) this.#left -= 1;
  }

  /** Whether a leader may still rely on the promise. */
  get isOwed(): boolean {
    return this.#left > 0;
  }

  /**
   * Whether the promise forbids this vote. It does not if the leader itself requests votes or transfers its leadership,
   * because that leader has given up its leases.
   */
  forbids(request: { readonly from: NodeId; readonly transfer: boolean }): boolean {
    return this.#left > 0 && !request.transfer && request.from !== this.#leader;
  }
}
