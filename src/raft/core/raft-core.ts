import { unreachable } from '../../lib/index.ts';
import { entriesRead, neededByPeers } from './catching-up.ts';
import { CoreState } from './core-state.ts';
import {
  campaign,
  isHeard,
  ownVoteDurable,
  repeatVoteRequests,
  whyNotCampaign,
} from './election.ts';
import { sendSignOfLife } from './follower.ts';
import { checkQuorum, ownAppendDurable, peerUnreachable, snapshotEnded } from './leader.ts';
import { decodeMembershipChange, isVoter, membershipAfter } from './membership.ts';
import type {
  Entry,
  LogIndex,
  Membership,
  MembershipChange,
  Message,
  NodeId,
  Term,
} from './message.ts';
import type { RaftCoreOptions } from './options.ts';
import type { ProgressState } from './progress.ts';
import {
  isSettled,
  type MembershipOutcome,
  type ProposeOutcome,
  propose,
  proposeMembership,
  sealChange,
} from './proposals.ts';
import { beat, readIndex } from './reads.ts';
import type { Ready, Role, StorageReceipt } from './ready.ts';
import { ReadyMaker } from './ready-maker.ts';
import { heartbeatEvery } from './replication.ts';
import { becomeFollower } from './roles.ts';
import type { Breach } from './rules.ts';
import { step } from './step.ts';
import { traceChange, traceConf } from './trace.ts';
import {
  abortTransfer,
  requestLeadership,
  type TransferOutcome,
  transferLeadership,
} from './transfer.ts';
import { possibleVoters } from './unapplied-change.ts';

export interface CorePeer {
  readonly node: NodeId;
  readonly state: ProgressState;
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly recentlyActive: boolean;
}

export interface CoreStatus {
  readonly node: NodeId;
  readonly role: Role;
  readonly term: Term;
  readonly leader: NodeId | undefined;
  readonly commit: LogIndex;
  readonly applied: LogIndex;
  readonly firstIndex: LogIndex;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  readonly membership: Membership;
  /** The progress of each peer, by ascending id. Empty unless this node leads. */
  readonly peers: readonly CorePeer[];
  /** The node that leadership is being transferred to. */
  readonly transferring: NodeId | undefined;
  /** This node was removed permanently, so the driver stops it. */
  readonly removed: boolean;
  /** The leader knows entries that were acknowledged here and that this node no longer has: the disk lost them. */
  readonly logLost: boolean;
  /** Too few voters responded when this node last needed a majority. */
  readonly isCutOff: boolean;
  /** Whether this node leads, and a majority durably knows the membership, so that removed nodes may stop. */
  readonly settled: boolean;
}

/**
 * One node's Raft, as a synchronous state machine: it takes ticks, messages and receipts, and returns `Ready`. It has
 * no clock, no disk and no network, and the same inputs lead to the same outputs. Every error that it throws is an
 * `InvariantError`: the node must stop.
 *
 * Raft (Ongaro and Ousterhout 2014) with PreVote, CheckQuorum, ReadIndex, learners, membership changes of one node at a
 * time that take effect when applied, and leadership transfer.
 */
export class RaftCore {
  readonly #core: CoreState;
  readonly #maker: ReadyMaker;

  constructor(options: RaftCoreOptions) {
    this.#core = new CoreState(options);
    this.#maker = new ReadyMaker(this.#core);
    this.#core.trace('InitState');
  }

  /**
   * Advances time by one tick. The driver must not make up for late ticks with several at once.
   *
   * @param mayCampaign false for a node that may have forgotten its promises: it waits until a leader contacts it.
   */
  tick(mayCampaign = true): void {
    const core = this.#core;
    core.storage.tick();
    core.silence.tick();
    core.failedReads.push(...core.forwarded.tick());
    core.electionElapsed += 1;
    if (core.role === 'leader') this.#tickLeader();
    else if (core.electionElapsed >= core.timeoutTicks) {
      core.electionElapsed = 0;
      if (core.role !== 'follower' && !isHeard(core)) core.isCutOff = true;
      if (mayCampaign && whyNotCampaign(core) === undefined) campaign(core, 'pre-vote');
      else if (core.leader !== undefined) becomeFollower(core, core.term, undefined);
      else if (!core.isVoter) sendSignOfLife(core);
    } else if (mayCampaign && core.electionElapsed % core.options.heartbeatTicks === 0) {
      repeatVoteRequests(core);
    }
  }

  /** How many of the next ticks only increase counters, unless something else happens first. */
  get quietTicks(): number {
    const { role, timeoutTicks, electionElapsed, heartbeatElapsed } = this.#core;
    const loudIn =
      role === 'leader'
        ? heartbeatEvery(this.#core) - heartbeatElapsed
        : role === 'follower'
          ? timeoutTicks - electionElapsed
          : 1;
    return Math.max(0, loudIn - 1);
  }

  #tickLeader(): void {
    const core = this.#core;
    const { electionTicks } = core.options;
    core.heartbeatElapsed += 1;
    // A single voter cannot hand over to another node, so clients see the stalled disk.
    if (core.storage.stalled && core.membership.voters.length > 1) {
      becomeFollower(core, core.term, undefined);
      return;
    }
    if (core.electionElapsed >= electionTicks) {
      core.electionElapsed = 0;
      abortTransfer(core);
    }
    checkQuorum(core);
    if (core.role === 'leader' && core.heartbeatElapsed >= heartbeatEvery(core)) {
      beat(core);
    }
  }

  /**
   * Handles a message from a peer, already checked for cluster, group and incarnation.
   *
   * @returns the rule that its sender broke; in that case, nothing was changed.
   */
  step(message: Message): Breach | undefined {
    return step(this.#core, message);
  }

  /** Appends commands to the log if this node leads: one entry each, all or none. */
  propose(data: readonly Uint8Array[]): ProposeOutcome {
    return propose(this.#core, data);
  }

  /**
   * Announces that more proposals will follow within a few event loop turns. Commit messages wait for them, and are
   * sent separately once no more proposals are expected.
   */
  expectEntries(isExpected: boolean): void {
    if (this.#core.entriesExpected && !isExpected) this.#core.replicationDue = true;
    this.#core.entriesExpected = isExpected;
  }

  /** Sets whether the processor is the limit. A busy leader asks only a majority to confirm reads. */
  setBusy(isBusy: boolean): void {
    this.#core.isBusy = isBusy;
  }

  /** Proposes a change of one node. A `refused` outcome names the guard that rejected it. */
  proposeMembership(change: MembershipChange): MembershipOutcome {
    return proposeMembership(this.#core, change);
  }

  /** Requests the index for a linearizable read. The result is in `Ready.reads` or `Ready.failedReads`. */
  readIndex(context: number): void {
    readIndex(this.#core, context);
  }

  /**
   * The number of the standing question that this node has asked since the last call, if any. Questions travel with
   * heartbeats and their responses. A later heartbeat brings `Ready.standingAnswer`, for this question or a later one.
   */
  takeQuestion(): number | undefined {
    const { question } = this.#core;
    this.#core.question = undefined;
    return question;
  }

  /** Starts a leadership transfer. @param target `undefined` for the follower with the most entries. */
  transferLeadership(target: NodeId | undefined): TransferOutcome {
    return transferLeadership(this.#core, target);
  }

  /** Asks the leader to hand over to this node. The message may be lost, and the leader may refuse. */
  requestLeadership(): void {
    requestLeadership(this.#core);
  }

  /** Sets whether this node lets others go first in elections: see `CoreState.timeoutTicks`. */
  setReluctant(isReluctant: boolean): void {
    this.#core.isReluctant = isReluctant;
  }

  /** Reports that the connection to `node` broke, so messages may have been lost. */
  reportUnreachable(node: NodeId): void {
    peerUnreachable(this.#core, node);
  }

  /** The voters that count towards a majority. */
  get electorate(): readonly NodeId[] {
    return this.#core.electorate;
  }

  /** The electorate, and the voters that unapplied entries add. It reads all unapplied entries. */
  possibleVoters(): readonly NodeId[] {
    return possibleVoters(this.#core);
  }

  /** The log is durable and committed up to here. */
  get secured(): LogIndex {
    const { commit, log } = this.#core;
    return Math.min(commit, log.durableIndex()) as LogIndex;
  }

  /**
   * `node` restarted as a new process. Its disk may have lost what the previous process acknowledged, so only
   * acknowledgements of the new one count. Call this before any message of the new process.
   */
  peerRestarted(node: NodeId): void {
    if (this.#core.role === 'leader') this.#core.forgetProgress(node);
  }

  /** Ends this node's campaign or leadership. */
  stepDown(): void {
    const { role, term } = this.#core;
    if (role !== 'follower') becomeFollower(this.#core, term, undefined);
  }

  /** Records that this node voted in `term` but has forgotten for whom, so that it votes for nobody else. */
  hasVotedIn(term: Term): void {
    const core = this.#core;
    if (term < core.term) return;
    if (term > core.term) becomeFollower(core, term, undefined);
    core.vote ??= core.id;
  }

  /** Reports that this node has recovered all committed entries that it may have acknowledged. */
  logRecovered(): void {
    this.#core.logLost = false;
  }

  /** The snapshot transfer to `node` ended. Call this after every transfer. */
  reportSnapshot(node: NodeId, outcome: 'sent' | 'failed'): void {
    snapshotEnded(this.#core, node, outcome);
  }

  /** Reports whether the entries that `Ready.readBack` requested for `node` could be read from the log. */
  entriesRead(node: NodeId, outcome: 'read' | 'failed'): void {
    entriesRead(this.#core, node, outcome);
  }

  /** The log must retain everything after this index for peers that are catching up. */
  get neededByPeers(): LogIndex | undefined {
    return neededByPeers(this.#core);
  }

  /** Reports that the write of the `Ready` with this `receipt`, and all writes before it, are durable. */
  storageAppended(receipt: StorageReceipt): void {
    const core = this.#core;
    core.storage.done(receipt);
    core.stable(receipt);
    if (receipt.term !== core.term) return;
    switch (core.role) {
      case 'candidate':
        ownVoteDurable(core);
        return;
      case 'leader':
        ownAppendDurable(core, Math.min(receipt.lastIndex, core.log.durableIndex()) as LogIndex);
        return;
      case 'follower':
      case 'pre-candidate':
        return;
      default:
        unreachable(core.role);
    }
  }

  /** Reports that the state machine has applied everything up to `index`. */
  applied(index: LogIndex): void {
    const core = this.#core;
    core.unapplied.applied(index);
    for (const entry of core.apply.appliedTo(index)) this.#switchMembership(entry);
  }

  #switchMembership(entry: Entry): void {
    const core = this.#core;
    const after = membershipAfter(core.membership, [entry]);
    if (entry.kind === 'membership') {
      const change = traceChange(decodeMembershipChange(entry.data));
      core.trace('ApplyConfChange', { prop: { cc: { ...change, newconf: traceConf(after) } } });
    }
    const lostVote = core.membership.voters.some((voter) => !isVoter(after, voter));
    core.membership = after;
    core.removed ||= after.removed.includes(core.id);
    core.rebuildProgress();
    if (core.transferee !== undefined && !isVoter(after, core.transferee)) abortTransfer(core);
    if (core.role === 'follower') return;
    // A leader without a vote would commit entries without being part of the majority.
    if (!core.isVoter) becomeFollower(core, core.term, undefined);
    // The smaller majority may already have been reached, and a new peer waits for entries.
    else if (core.role === 'leader') {
      if (lostVote) sealChange(core);
      this.#maker.membershipChanged();
    }
  }

  hasReady(nowMs?: number): boolean {
    return this.#maker.hasReady(nowMs);
  }

  /**
   * Takes the pending work; several `Ready`s may be outstanding. See `Ready`.
   *
   * @param nowMs the present time of a clock that never stops or goes back while this process lives, because leases are
   *   measured by it. Without it, no lease is used.
   */
  ready(nowMs?: number): Ready {
    return this.#maker.ready(nowMs);
  }

  /** The term that this node leads in; undefined if it does not lead. Called for each request. */
  get leadingTerm(): Term | undefined {
    return this.#core.role === 'leader' ? this.#core.term : undefined;
  }

  status(): CoreStatus {
    const core = this.#core;
    const peers = core.role === 'leader' ? [...core.progress] : [];
    return {
      node: core.id,
      role: core.role,
      term: core.term,
      leader: core.leader,
      commit: core.commit,
      applied: core.apply.applied,
      firstIndex: core.log.firstIndex(),
      lastIndex: core.log.lastIndex(),
      lastTerm: core.log.lastTerm(),
      membership: core.membership,
      peers: peers.map(([node, { state, match, next, recentlyActive }]) => ({
        node,
        state,
        match,
        next,
        recentlyActive,
      })),
      transferring: core.transferee,
      removed: core.removed,
      logLost: core.logLost,
      isCutOff: core.isCutOff,
      settled: this.settled,
    };
  }

  /** Whether this node leads, and a majority of the voters durably knows the membership. */
  get settled(): boolean {
    return isSettled(this.#core);
  }
}
