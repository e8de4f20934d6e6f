import { invariant } from '../../lib/index.ts';
import { ApplyQueue } from './apply-queue.ts';
import { DurableCommit } from './durable-commit.ts';
import { Inflights } from './inflights.ts';
import { LeaderLease, VoteSilence } from './lease.ts';
import { LogView } from './log-view.ts';
import { members } from './membership.ts';
import type { LogIndex, Membership, Message, NodeId, Term } from './message.ts';
import {
  APPLY_BATCHES_OUTSTANDING,
  checkOptions,
  INFLIGHT_APPENDS_FULL,
  type RaftCoreOptions,
} from './options.ts';
import { Progress } from './progress.ts';
import { ForwardedReads, ReadRounds } from './read-index.ts';
import type { HardState, ReadState, Role, StorageReceipt } from './ready.ts';
import { StorageWatch } from './storage-watch.ts';
import { type TraceEvent, type TraceName, traceEvent, traceMessage, traceNameOf } from './trace.ts';
import { UnappliedBytes } from './unapplied-bytes.ts';

/** Bounds the random first read number, so that all read numbers stay below `STANDING_QUESTIONS`. */
const READ_NUMBERS = 2 ** 20;

/**
 * The complete consensus state of one node. The files next to this one operate on it: `roles.ts` changes the role,
 * `election.ts` campaigns and votes, `leader.ts` and `follower.ts` handle messages.
 */
export class CoreState {
  readonly options: RaftCoreOptions;
  readonly id: NodeId;
  readonly log: LogView;
  readonly apply: ApplyQueue;
  readonly unapplied: UnappliedBytes;
  readonly rounds = new ReadRounds();
  readonly lease: LeaderLease;
  readonly silence: VoteSilence;
  readonly forwarded: ForwardedReads;
  readonly storage: StorageWatch;
  readonly durableCommit: DurableCommit;

  term: Term;
  vote: NodeId | undefined;
  commit: LogIndex;
  role: Role = 'follower';
  leader: NodeId | undefined;
  membership: Membership;
  /** This node was removed permanently and no longer takes part. */
  removed: boolean;
  /**
   * A leader knows entries that this node acknowledged and no longer has, so its disk was rolled back or replaced. It
   * must not vote, or an acknowledged entry could be lost (etcd #20269).
   */
  logLost = false;
  /**
   * Too few voters responded when this node last needed a majority, as a leader or to become one. It cannot serve
   * requests that need a leader, so clients should send those to another node.
   */
  isCutOff = false;

  electionElapsed = 0;
  heartbeatElapsed = 0;
  /** The number of the latest standing question for the commit index, until the driver takes it. */
  question: number | undefined;
  /** The leader's response to a standing question, for the next `Ready`. */
  standingAnswer: ReadState | undefined;
  electionTimeout: number;
  /** Whether this node avoids becoming leader, because it would perform badly. It grants votes as usual. */
  isReluctant = false;
  votes = new Map<NodeId, boolean>();
  /** Peers in ascending order, never this node itself. Maintained in every role, used by the leader. */
  progress = new Map<NodeId, Progress>();
  /** The last entry of the current term that this leader has stored durably. */
  selfMatch = 0 as LogIndex;
  transferee: NodeId | undefined;
  timeoutNowSent = false;
  /**
   * No membership change may be proposed until everything up to here is applied: the entry that opened this leader's
   * term, its last change, or that change's seal.
   */
  pendingChangeIndex = 0 as LogIndex;
  /** Whether peers may need messages. It is checked once per `Ready`, so that the work is batched. */
  replicationDue = false;
  /** More proposals are about to reach the core, so messages that can travel with their entries wait. */
  entriesExpected = false;
  /** Whether the processor is the limit, so that fewer messages matter more than the quickest response. */
  isBusy = false;
  /** The leader's own append acknowledgements of this term that are not durable yet (for traces). */
  selfAcksDue: LogIndex[] = [];

  /** Entries that peers need next and that are no longer in memory, for the next `Ready`. */
  readBack = new Map<NodeId, LogIndex>();
  sendNow: Message[] = [];
  afterPersist: Message[] = [];
  reads: ReadState[] = [];
  failedReads: number[] = [];

  #leaderSeen: { readonly term: Term; readonly node: NodeId } | undefined;

  constructor(options: RaftCoreOptions) {
    checkOptions(options);
    const { initial } = options;
    this.options = options;
    this.id = options.id;
    this.log = new LogView(options.log);
    this.apply = new ApplyQueue(
      initial.applied,
      options.appendBytesMax * APPLY_BATCHES_OUTSTANDING,
    );
    this.unapplied = new UnappliedBytes(options.unappliedBytesMax);
    const { random } = options;
    this.forwarded = new ForwardedReads(1 + random.below(2 ** 31) * READ_NUMBERS);
    this.storage = new StorageWatch(options.electionTicks);
    this.lease = new LeaderLease(options.lease);
    this.silence = new VoteSilence(
      options.lease === undefined ? 0 : options.electionTicks,
      initial.silentTicks ?? 0,
    );
    this.term = initial.hard.term;
    this.vote = initial.hard.vote;
    // The commit index may not have reached the disk, although the state machine's own write did.
    this.commit = Math.max(initial.hard.commit, initial.applied) as LogIndex;
    this.durableCommit = new DurableCommit(this.commit);
    this.membership = initial.membership;
    this.removed = initial.membership.removed.includes(this.id);
    this.electionTimeout = this.#drawElectionTimeout();
    invariant(this.commit <= this.log.lastIndex(), 'The log ends before its commit index', {
      commit: this.commit,
      last: this.log.lastIndex(),
    });
    invariant(this.log.lastTerm() <= this.term, 'The log is from a later term than the vote', {
      lastTerm: this.log.lastTerm(),
      term: this.term,
    });
    this.rebuildProgress();
  }

  get hard(): HardState {
    return { term: this.term, vote: this.vote, commit: this.commit };
  }

  get isVoter(): boolean {
    return this.membership.voters.includes(this.id);
  }

  /** The voters that count towards a majority. */
  get electorate(): readonly NodeId[] {
    return this.membership.voters;
  }

  /** An entry of this leader's own term is committed, so its commit index covers earlier terms. */
  get committedInOwnTerm(): boolean {
    return this.log.termOf(this.commit) === this.term;
  }

  /**
   * Ticks without a leader before this node campaigns. A reluctant node waits until every other one must have
   * campaigned: two timeouts cover the longest random timeout. So it is elected only if no other node can be. A single
   * voter has no other node to wait for, but as a candidate it still waits for its disk.
   */
  get timeoutTicks(): number {
    if (this.#isAlone) return 1;
    return this.electionTimeout + (this.isReluctant ? 2 * this.options.electionTicks : 0);
  }

  /** Whether no other node votes, leads, or relies on a promise that this node made earlier. */
  get #isAlone(): boolean {
    const { voters } = this.membership;
    const isOnlyVoter = voters.length === 1 && voters[0] === this.id;
    const isFree = this.leader === undefined && !this.silence.isOwed;
    return isOnlyVoter && isFree && this.role === 'follower';
  }

  #drawElectionTimeout(): number {
    const { electionTicks, random } = this.options;
    return electionTicks + random.below(electionTicks);
  }

  /** Clears the state of a term and role; a new term clears the vote. */
  reset(term: Term): void {
    invariant(term >= this.term, 'The term would fall', { from: this.term, to: term });
    if (term !== this.term) {
      this.term = term;
      this.vote = undefined;
    }
    this.leader = undefined;
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.question = undefined;
    this.electionTimeout = this.#drawElectionTimeout();
    this.votes.clear();
    this.transferee = undefined;
    this.timeoutNowSent = false;
    this.pendingChangeIndex = 0 as LogIndex;
    this.selfMatch = 0 as LogIndex;
    this.selfAcksDue = [];
    this.replicationDue = false;
    this.unapplied.clear();
    this.lease.reset();
    this.progress.clear();
    this.rebuildProgress();
    this.failAllReads();
  }

  /** Fails reads that depend on a leadership that has ended, even confirmed ones (etcd #21375). */
  failAllReads(): void {
    for (const request of this.rounds.abandon()) {
      if (request.from === this.id) this.failedReads.push(request.context);
    }
    this.failedReads.push(...this.forwarded.abandon(), ...this.reads.map((read) => read.context));
    this.reads = [];
    this.standingAnswer = undefined;
  }

  /** Forgets what `node` acknowledged, because it restarted and may have lost it. */
  forgetProgress(node: NodeId): void {
    this.lease.forget(node);
    this.rounds.forget(node);
    if (!this.progress.delete(node)) return;
    this.rebuildProgress();
    const fresh = this.progress.get(node);
    if (fresh !== undefined) fresh.wantsProbe = true;
    this.replicationDue = true;
  }

  /** Creates one progress for each peer in the current membership; peers that stay retain theirs. */
  rebuildProgress(): void {
    const { inflightMax, appendBytesMax } = this.options;
    const next = new Map<NodeId, Progress>();
    for (const node of members(this.membership)) {
      if (node === this.id) continue;
      const known = this.progress.get(node);
      if (known !== undefined) {
        next.set(node, known);
        continue;
      }
      const window = new Inflights(inflightMax, appendBytesMax * INFLIGHT_APPENDS_FULL);
      const fresh = new Progress((this.log.lastIndex() + 1) as LogIndex, window);
      // A peer that just joined counts as heard from until the next quorum check.
      if (this.role === 'leader') fresh.heard();
      next.set(node, fresh);
    }
    this.progress = next;
  }

  /** The known leader of `term`, if this is the latest term with a known leader. */
  leaderOf(term: Term): NodeId | undefined {
    return this.#leaderSeen?.term === term ? this.#leaderSeen.node : undefined;
  }

  /** Records the leader of this term, and checks that it is the only one (Raft 5.2, election safety). */
  sawLeader(node: NodeId): void {
    const seen = this.#leaderSeen;
    if (seen?.term === this.term) {
      invariant(seen.node === node, 'Two leaders in one term', {
        term: this.term,
        first: seen.node,
        second: node,
      });
      return;
    }
    this.#leaderSeen = { term: this.term, node };
  }

  /** Sends the message immediately. */
  send(message: Message): void {
    this.traceMessage('Send', message);
    this.sendNow.push(message);
  }

  /** Sends the message when everything that this node has decided so far is durable. */
  sendAfterPersist(message: Message): void {
    this.traceMessage('Send', message);
    this.afterPersist.push(message);
  }

  /** Advances the commit index, which never decreases. `index` must not be beyond the last entry. */
  commitTo(index: LogIndex): void {
    if (index <= this.commit) return;
    invariant(index <= this.log.lastIndex(), 'Committing beyond the log', {
      index,
      last: this.log.lastIndex(),
    });
    this.commit = index;
  }

  /** The commit index that peers may learn: see `DurableCommit`. */
  get announcedCommit(): LogIndex {
    const { index } = this.durableCommit;
    return this.pendingChangeIndex > index ? index : this.commit;
  }

  /** Reports that the write of a storage receipt is durable. */
  stable(receipt: StorageReceipt): void {
    if (receipt.commit !== undefined && this.durableCommit.written(receipt.commit)) {
      if (this.role === 'leader') this.replicationDue = true;
    }
    if (receipt.snapshotIndex !== undefined) {
      this.log.snapshotStable(receipt.snapshotIndex);
      if (this.log.pendingSnapshot === undefined) this.apply.restored(receipt.snapshotIndex);
    }
    // Entries written in an earlier term may have been replaced, and restored, while the write was in progress. So only
    // a receipt of the present term applies to the present log.
    if (receipt.term === this.term) this.log.stableTo(receipt.lastIndex, receipt.lastTerm);
  }

  trace(name: TraceName, more: Pick<TraceEvent, 'msg' | 'prop'> = {}): void {
    const { trace } = this.options;
    if (trace === undefined) return;
    trace(
      traceEvent(
        name,
        {
          id: this.id,
          hard: this.hard,
          role: this.role,
          lastIndex: this.log.lastIndex(),
          membership: this.membership,
        },
        more,
      ),
    );
  }

  traceMessage(leg: 'Send' | 'Receive', message: Message): void {
    if (this.options.trace === undefined) return;
    const name = traceNameOf(leg, message.kind);
    if (name !== undefined) this.trace(name, { msg: traceMessage(message) });
  }
}
