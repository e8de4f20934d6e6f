import { type Cancellation, invariant } from '../../lib/index.ts';
import {
  type CoreStatus,
  type Entry,
  isStanding,
  type LogIndex,
  type MembershipChange,
  type Message,
  type NodeId,
  type RaftCore,
  type Ready,
  type Term,
} from '../core/index.ts';
import type { Applier } from './applier.ts';
import type { Awaited, BatchTiming } from './batch-timing.ts';
import type { CommittedLog } from './committed-stream.ts';
import { driverParts, type RaftDriverOptions } from './driver-deps.ts';
import { observeStatus } from './driver-metrics.ts';
import { logEnding, noLeader, removed, stopped } from './failures.ts';
import type { LeadWatch } from './lead-watch.ts';
import type { LeaderRequests } from './leader-requests.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { BeforeRemoval, LogHold, LogRetention } from './log-retention.ts';
import type { MessageFilter } from './message-filter.ts';
import { readOlderLog } from './older-log.ts';
import type { PeerReads } from './peer-reads.ts';
import type { PledgeSharing } from './pledge-sharing.ts';
import type { Proposals } from './proposals.ts';
import type { Proposed, RaftNode, RaftStatus } from './raft-node.ts';
import type { ReadRounds } from './read-rounds.ts';
import type { Recovery } from './recovery.ts';
import type { SnapshotIntake } from './snapshot-intake.ts';
import { type SnapshotSender, snapshotBusy } from './snapshots.ts';
import type { StandbyConnections } from './standby-connections.ts';
import { type OnConfirmed, StandingQuestions } from './standing-questions.ts';
import type { StatusListeners } from './status-listeners.ts';
import type { Durable, StorageWriter } from './storage-writer.ts';
import type { Ticker } from './ticker.ts';
import type { SnapshotMessage, TransportLink } from './transport/transport.ts';

/** The most `Ready`s per turn, because each can cause the next, and other work in the event loop must not starve. */
const READIES_PER_TURN_MAX = 8;

/**
 * Runs one core, and is the only place that connects its decisions to disk, network and time. Every event leads to a
 * turn (`#turn`): it passes proposals and reads to the core, and carries out the resulting `Ready`s. All calls of the
 * core are synchronous.
 */
export class RaftDriver implements RaftNode {
  readonly #options: RaftDriverOptions;
  readonly #core: RaftCore;
  readonly #raftLog: RaftLog;
  readonly #writer: StorageWriter;
  readonly #applier: Applier;
  readonly #proposals: Proposals;
  readonly #batchTiming: BatchTiming;
  /** The event that the gathered proposals wait for. */
  #awaited: Awaited | undefined;
  readonly #reads: ReadRounds;
  readonly #standing = new StandingQuestions();
  readonly #committed: CommittedLog;
  readonly #snapshots: SnapshotSender;
  readonly #link: TransportLink;
  readonly #intake: SnapshotIntake;
  readonly #recovery: Recovery;
  readonly #messageFilter: MessageFilter;
  readonly #pledgeSharing: PledgeSharing;
  readonly #standbyConnections: StandbyConnections;
  readonly #retention: LogRetention;
  readonly #peerReads: PeerReads;
  readonly #listeners: StatusListeners;
  readonly #requests: LeaderRequests;
  readonly #leadWatch: LeadWatch;
  readonly #ticker: Ticker;
  readonly stopped: Promise<{ readonly because: unknown }>;
  #resolveStopped: (ending: { readonly because: unknown }) => void = () => {};
  #state: 'running' | 'stopping' | 'ended' = 'running';
  #turnDue = false;
  /** Something other than a heartbeat has happened since the last tick. */
  #isActive = true;
  /** Ticks that only the core has counted so far. */
  #quietTicks = 0;
  #isInTurn = false;
  #soft: { readonly leader: NodeId | undefined; readonly role: CoreStatus['role'] };
  #term: Term;
  /** The commit index of the last `Ready`. The log contains all entries up to it. */
  #loggedCommit: LogIndex;
  #isCutOff = false;
  #statusDue = false;

  constructor(options: RaftDriverOptions) {
    this.#options = options;
    const { core, opened } = options;
    this.#core = core;
    this.#raftLog = opened.raftLog;
    this.stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve;
    });
    const parts = driverParts(options, {
      onDurable: (done) => this.#guard(() => this.#durable(done)),
      onFailure: (error) => this.#end(error),
      onTick: () => this.#guard(() => this.#tick()),
      onEntriesRead: (node, outcome) => this.#input(() => core.entriesRead(node, outcome)),
      onSnapshotSent: (node, outcome) => this.#input(() => core.reportSnapshot(node, outcome)),
      onStatusDue: () => {
        this.#statusDue = true;
      },
      wake: () => this.#wake(),
      isRunning: () => this.#state === 'running',
      status: () => this.status(),
    });
    this.#listeners = parts.listeners;
    this.#writer = parts.writer;
    this.#proposals = parts.proposals;
    this.#batchTiming = parts.batchTiming;
    this.#reads = parts.reads;
    this.#committed = parts.committed;
    this.#snapshots = parts.snapshots;
    this.#retention = parts.retention;
    this.#peerReads = parts.peerReads;
    this.#applier = parts.applier;
    this.#intake = parts.intake;
    this.#recovery = parts.recovery;
    this.#messageFilter = parts.messageFilter;
    this.#pledgeSharing = parts.pledgeSharing;
    this.#standbyConnections = parts.standbyConnections;
    this.#requests = parts.requests;
    this.#leadWatch = parts.leadWatch;
    this.#ticker = parts.ticker;
    const status = core.status();
    this.#soft = { leader: status.leader, role: status.role };
    this.#term = status.term;
    this.#loggedCommit = status.commit;
    this.#link = options.transport.attach(options.groupId, {
      message: (message) => this.#receive(message),
      snapshot: (message, chunks) => this.#receiveSnapshot(message, chunks),
      restarted: (node) => this.#input(() => this.#messageFilter.restarted(node)),
      greeted: (node, incarnation) => this.#messageFilter.greeted(node, incarnation),
      reminded: (node, reminder) => this.#input(() => this.#messageFilter.reminded(node, reminder)),
      receivePledges: (node, pledges) =>
        this.#guard(() => this.#messageFilter.receivePledges(node, pledges)),
      unreachable: (node) => this.#input(() => core.reportUnreachable(node)),
    });
    this.#offerSnapshot();
    this.#ticker.arm();
    this.#link.send(this.#messageFilter.tick());
    this.#wake();
    const { clock, log, stateMachine } = options;
    void readOlderLog({
      raftLog: this.#raftLog,
      stateMachine,
      clock,
      log,
      onFailure: (error) => this.#end(error),
    });
  }

  status(): RaftStatus {
    const status = this.#core.status();
    const isStopped = this.#state === 'ended';
    const role = isStopped ? 'stopped' : this.#recovery.active ? 'recovering' : status.role;
    const { applied } = this.#applier;
    const { raftLog } = this.#options.opened;
    return {
      node: status.node,
      term: status.term,
      commit: status.commit,
      lastIndex: status.lastIndex,
      lastTerm: status.lastTerm,
      membership: status.membership,
      peers: status.peers,
      settled: status.settled,
      role,
      // A client that needs the leader must not be sent back to this node.
      leader:
        isStopped || (role !== 'leader' && status.leader === status.node)
          ? undefined
          : status.leader,
      isCutOff: isStopped || status.isCutOff,
      applied,
      firstIndex: raftLog.firstIndex(),
    };
  }

  get leadingTerm(): Term | undefined {
    return this.#state === 'ended' || this.#recovery.active ? undefined : this.#core.leadingTerm;
  }

  async propose(
    data: Uint8Array,
    options: { readonly signal?: Cancellation } = {},
  ): Promise<Proposed> {
    this.#endQuietTicks();
    this.#requireRunning();
    const proposed = this.#proposals.add(data, options.signal);
    this.#wake();
    return await proposed;
  }

  async readIndex(options: { readonly signal?: Cancellation } = {}): Promise<LogIndex> {
    this.#endQuietTicks();
    this.#requireRunning();
    if (this.#recovery.active) throw noLeader('read from a node that is catching up');
    const index = this.#reads.add(options.signal);
    this.#wake();
    return await index;
  }

  onConfirmed(listener: OnConfirmed): void {
    this.#standing.onConfirmed(listener);
  }

  async changeMembership(change: MembershipChange): Promise<void> {
    this.#endQuietTicks();
    this.#requireRunning();
    await this.#requests.changeMembership(change);
  }

  async transferLeadership(target?: NodeId): Promise<void> {
    this.#endQuietTicks();
    this.#requireRunning();
    this.#leadWatch.beginTransfer();
    await this.#requests.transferLeadership(target);
  }

  requestLeadership(): void {
    this.#requireRunning();
    this.#input(() => this.#core.requestLeadership());
  }

  setReluctant(isReluctant: boolean): void {
    this.#guard(() => {
      this.#core.setReluctant(isReluctant);
      this.#checkQuietTicks();
    });
  }

  committedEntries(from: LogIndex, signal: Cancellation): AsyncIterable<readonly Entry[]> {
    return this.#committed.follow(from, signal);
  }

  holdLog(after: LogIndex): LogHold {
    return this.#retention.hold(after);
  }

  async scrubLog(beforeRemoval: BeforeRemoval): Promise<LogIndex> {
    const index = await this.#retention.scrub(beforeRemoval);
    if (index === undefined) throw stopped(this.#options.id);
    return index;
  }

  onStatusChange(listener: (status: RaftStatus) => void): () => void {
    return this.#listeners.add(listener);
  }

  async stop(): Promise<void> {
    if (this.#state === 'stopping') await this.stopped;
    if (this.#state !== 'running') return;
    const status = this.#core.status();
    if (status.role === 'leader' && status.membership.voters.length > 1) {
      await this.transferLeadership().catch((error: unknown) => {
        this.#options.log.warn(
          { error: error instanceof Error ? error.message : String(error) },
          'Stopping without a leadership transfer: the other nodes will elect a leader',
        );
      });
    }
    if (this.#isEnded()) return;
    this.#state = 'stopping';
    this.#release();
    await this.#writer.close().catch((error: unknown) => logEnding(this.#options.log, error));
    await this.#raftLog.close();
    this.#state = 'ended';
    this.#resolveStopped({ because: 'asked to' });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  // Handlers of input. Each is guarded, because a broken invariant stops the node.

  #receive(message: Message): void {
    if (!this.#messageFilter.accepts(message)) {
      // The next tick may have to greet the sender.
      this.#endQuietTicks();
      return;
    }
    if (message.kind === 'append' && message.entries.length > 0 && this.#isFull) return;
    if (isHeartbeatTraffic(message))
      this.#stepQuietly(this.#recovery.withoutUnprovenCommit(message));
    else this.#step(message);
    if (message.kind === 'removed') this.#statusDue = true;
  }

  #step(message: Message): void {
    this.#input(() => this.#messageFilter.handled(message, this.#core.step(message)));
  }

  /**
   * Whether too many unapplied entries are in memory. Further entries are then dropped as if the network had lost them,
   * and the leader sends them again.
   */
  get #isFull(): boolean {
    const { windowBytesMax, unappliedBytesMax } = this.#options.tuning;
    return this.#raftLog.heldBytes > windowBytesMax + unappliedBytesMax;
  }

  async #receiveSnapshot(
    message: SnapshotMessage,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    this.#requireRunning();
    if (!this.#messageFilter.listensTo(message.from)) throw snapshotBusy();
    await this.#intake.take(message, chunks, this.#term);
    this.#offerSnapshot();
    this.#step(message);
  }

  /** Handles the messages that an idle node mostly receives, without ending the quiet ticks. */
  #stepQuietly(message: Message): void {
    this.#guard(() => {
      this.#countQuiet(this.#ticker.takePassed());
      this.#trackQuestions(() => this.#messageFilter.handled(message, this.#core.step(message)));
      this.#checkQuietTicks();
      this.#wake();
    });
  }

  /** Ends the quiet ticks, so that every tick is reported separately from now on. */
  #endQuietTicks(): void {
    this.#isActive = true;
    if (this.#ticker.quietTicks > 0) this.#guard(() => this.#countQuiet(this.#ticker.hurry()));
  }

  /** Ends the quiet ticks if the core has something to do before they are over. */
  #checkQuietTicks(): void {
    if (this.#ticker.quietTicks > this.#core.quietTicks) this.#endQuietTicks();
  }

  #countQuiet(ticks: number): void {
    for (let left = ticks; left > 0; left--) this.#tickCore();
    this.#quietTicks += ticks;
  }

  #tickCore(): void {
    this.#trackQuestions(() => this.#core.tick(this.#messageFilter.mayCampaign));
  }

  /** Runs `action`, and records the time of any standing question for the commit index that it sends. */
  #trackQuestions(action: () => void): void {
    const beforeMs = this.#options.clock.monotonicMs();
    action();
    this.#standing.record(this.#core.takeQuestion(), beforeMs);
  }

  #tick(): void {
    this.#countQuiet(this.#ticker.takeQuiet());
    const ticks = this.#quietTicks + 1;
    this.#quietTicks = 0;
    this.#batchTiming.tick(this.#options.loopLoad());
    this.#core.setBusy(this.#batchTiming.isBusy);
    this.#link.send(this.#messageFilter.tick());
    this.#tickCore();
    this.#proposals.tick();
    const status = this.#core.status();
    for (let left = ticks; left > 0; left--) {
      this.#pledgeSharing.tick(this.#link);
      this.#standbyConnections.tick(this.#link, status.membership.voters);
    }
    this.#leadWatch.tick(status, ticks);
    this.#reads.tick(status.isCutOff);
    if (status.isCutOff !== this.#isCutOff) {
      this.#isCutOff = status.isCutOff;
      this.#statusDue = true;
    }
    if (status.logLost) {
      this.#recovery.begin('this node acknowledged entries that its disk lacks', 'heartbeat');
    }
    if (status.removed) this.#end(removed(this.#options.id));
    observeStatus(
      this.#options.metrics,
      { ...status, applied: this.#applier.applied },
      this.#raftLog.diskBytes,
    );
    if (this.#isEnded()) return;
    this.#ticker.arm(this.#isIdle ? this.#core.quietTicks : 0);
    this.#isActive = false;
    // Runs immediately, because a separate turn would wake the loop once more.
    if (!this.#turnDue) this.#turn();
  }

  /** Whether nothing needs attention soon. */
  get #isIdle(): boolean {
    return (
      !this.#isActive &&
      !this.#isCutOff &&
      !this.#reads.hasReaders &&
      this.#proposals.queued.count === 0 &&
      this.#proposals.awaitingResultsMs === undefined &&
      this.#messageFilter.mayCampaign
    );
  }

  #input(action: () => void): void {
    this.#guard(() => {
      this.#endQuietTicks();
      action();
      this.#wake();
    });
  }

  #wake(): void {
    if (this.#turnDue || this.#state !== 'running') return;
    this.#turnDue = true;
    this.#options.soon(() => {
      this.#turnDue = false;
      this.#guard(() => this.#turn());
    });
  }

  #turn(): void {
    this.#isInTurn = true;
    this.#propose();
    this.#reads.flush(this.#core, this.#batchTiming.isBusy);
    let readies = 0;
    while (readies < READIES_PER_TURN_MAX && this.#core.hasReady(this.#nowMs())) {
      this.#carryOut(this.#core.ready(this.#nowMs()));
      readies += 1;
    }
    this.#applySlice();
    this.#committed.advance(this.#applier.applied, this.#loggedCommit);
    this.#recovery.check();
    if (this.#statusDue) this.#publishStatus();
    this.#isInTurn = false;
    if (this.#hasMore) this.#wake();
  }

  #propose(): void {
    const isLeading = this.#core.leadingTerm !== undefined;
    const underWay = {
      writingMs: this.#writer.writingEntriesForMs,
      resultsMs: this.#proposals.awaitingResultsMs,
    };
    this.#awaited = isLeading
      ? this.#batchTiming.waitsFor(this.#proposals.queued, underWay)
      : undefined;
    this.#core.expectEntries(this.#awaited !== undefined || this.#batchTiming.expectsMore);
    if (this.#awaited === undefined) this.#proposals.flush(this.#core);
    // The end of a write causes a turn by itself, and so does a tick.
    else if (this.#awaited === 'turn') this.#wake();
  }

  /** Whether the last turn has caused more work. */
  get #hasMore(): boolean {
    const hasResults =
      this.#awaited === 'results' && this.#proposals.awaitingResultsMs === undefined;
    return (
      hasResults || this.#reads.isDue || this.#applier.hasWork || this.#core.hasReady(this.#nowMs())
    );
  }

  /** Reads the clock for leases. An earlier reading would not do, because the process may have been paused since. */
  #nowMs(): number | undefined {
    const { tuning, clock } = this.#options;
    return tuning.leaseReads ? clock.monotonicMs() : undefined;
  }

  #carryOut(ready: Ready): void {
    if (ready.snapshot !== undefined) {
      const held = this.#options.stateMachine.applied().index;
      invariant(held >= ready.snapshot.index, 'A snapshot was taken that is not installed', {
        held,
        snapshot: ready.snapshot.index,
      });
      this.#raftLog.stageReset(ready.snapshot);
    }
    this.#raftLog.stage(ready.append);
    if (ready.hard !== undefined) this.#loggedCommit = ready.hard.commit;
    this.#peerReads.begin(ready.readBack);
    this.#send(ready.sendNow);
    this.#writer.submit(ready);
    this.#applier.enqueue(ready.apply);
    this.#reads.confirmed(ready.reads);
    if (ready.standingAnswer !== undefined) this.#standing.answered(ready.standingAnswer);
    this.#reads.failed(ready.failedReads);
    if (ready.hard !== undefined && ready.hard.term !== this.#term) {
      this.#term = ready.hard.term;
      this.#standing.forget();
      this.#statusDue = true;
    }
    if (ready.soft !== undefined) this.#softChanged(ready.soft);
  }

  #durable(done: readonly Durable[]): void {
    if (this.#state !== 'running') return;
    for (const { afterPersist, receipt } of done) {
      this.#send(afterPersist);
      if (receipt !== undefined) this.#core.storageAppended(receipt);
    }
    // Messages that need no write are handled within the current turn, which checks for more work by itself.
    if (!this.#isInTurn) this.#wake();
  }

  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    const snapshots = messages.filter((message) => message.kind === 'snapshot');
    const outgoing = this.#recovery.marked(messages);
    for (const message of snapshots) this.#snapshots.send(message, this.#link);
    this.#link.send(
      snapshots.length === 0 ? outgoing : outgoing.filter((message) => message.kind !== 'snapshot'),
    );
  }

  #applySlice(): void {
    if (!this.#applier.hasWork) return;
    const slice = this.#leadWatch.applying(() => this.#applier.run());
    const last = slice.at(-1);
    if (last === undefined) return;
    this.#options.metrics.applyEntries.observe(slice.length);
    this.#retention.coreApplied(last.index);
    const wasSettled = this.#core.settled;
    this.#core.applied(last.index);
    if (this.#core.settled !== wasSettled) this.#statusDue = true;
    this.#offerSnapshot();
    this.#retention.trim();
  }

  #offerSnapshot(): void {
    const { index, term, membership } = this.#options.stateMachine.applied();
    this.#raftLog.offerSnapshot(index > 0 ? { index, term, membership } : undefined);
  }

  #softChanged(soft: NonNullable<Ready['soft']>): void {
    const { log, metrics } = this.#options;
    if (soft.leader !== this.#soft.leader && soft.leader !== undefined) {
      metrics.leaderChanges.add();
      log.info({ leader: soft.leader, term: this.#term }, 'A leader was elected');
    }
    if (this.#soft.role === 'leader' && soft.role !== 'leader') {
      this.#proposals.leadershipLost(this.#term, this.#core.status().isCutOff);
      this.#raftLog.forgetReadBack();
    }
    this.#soft = soft;
    this.#statusDue = true;
  }

  #publishStatus(): void {
    this.#statusDue = false;
    this.#listeners.notify(this.status());
  }

  #guard(action: () => void): void {
    if (this.#state === 'ended' || this.#state === 'stopping') return;
    try {
      action();
    } catch (error) {
      this.#end(error);
    }
  }

  /** Stops the node because of a failure. It sends, writes and acknowledges nothing more. */
  #end(because: unknown): void {
    if (this.#state === 'ended') return;
    const isStopping = this.#state === 'stopping';
    this.#state = 'ended';
    logEnding(this.#options.log, because);
    if (!isStopping) this.#release();
    this.#writer.abandon();
    void this.#raftLog.close().catch(() => {
      // An error on closing is ignored, because the node has stopped either way.
    });
    this.#publishStatus();
    this.#resolveStopped({ because });
  }

  #release(): void {
    this.#ticker.stop();
    this.#leadWatch.stop();
    this.#link.detach();
    this.#snapshots.stop();
    const error = () => stopped(this.#options.id);
    this.#proposals.stop(error);
    this.#reads.stop(error);
    this.#committed.end(error);
  }

  #isEnded(): boolean {
    return this.#state === 'ended';
  }

  #requireRunning(): void {
    if (this.#state !== 'running') throw stopped(this.#options.id);
  }
}

/** Whether a message is a heartbeat, its response, or a response to a standing question, which travels with them. */
function isHeartbeatTraffic(message: Message): boolean {
  const { kind } = message;
  return kind === 'heartbeat' || kind === 'heartbeat-response' || isStanding(message);
}
