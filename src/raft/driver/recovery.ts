/**
 * The recovery of a voter.
 *
 * Raft assumes that a node never forgets what it has synced. Real disks are damaged, emptied, or restored from an older
 * copy. A voter that has forgotten a vote can vote twice in one term. One that has forgotten an acknowledgement can
 * help to elect a leader that lacks a committed entry, or confirm a leader that was replaced long ago. So with three
 * voters, one bad disk could lose an acknowledged write or make a read stale.
 *
 * First the node has to notice. Checksums show damage, and a high-water mark outside the log shows a log that is too
 * short (`open-state.ts`). A restored copy of the whole disk is consistent, so only the other voters can know. They
 * record each other's promises, and a starting node asks for its own (`rollback-check.ts`).
 *
 * A lost promise does harm only while another node counts on it. So the node continues to follow the leader, but
 * withholds whatever could contradict a promise that it no longer knows:
 *
 * - It doesn't campaign. It votes only if all voters have responded, and only for a log that is as up to date as each
 *   of theirs. A committed entry is on a majority, so another voter has it, and so does such a log (Raft 5.4.1).
 * - If it has also forgotten its term, it counts for no commit, read or lease until all voters have responded. It then
 *   enters the latest term that they report, and so rejects a replaced leader. A new entry that the others commit
 *   without it also ends this wait, because a candidate that holds a forgotten vote lacks that entry and can't win.
 * - It is a full voter again when it has logged and applied everything that a confirmed leader has committed, which
 *   includes all that it can have helped to commit. If no voter's log is ahead of its own, it may need no leader.
 *
 * The price is availability: with three voters, a lost disk and a second missing voter stop the cluster. No timeout
 * ends a recovery, so a wrong clock can't shorten it. "A disk that was set back" in docs/design/raft-edge-cases.md has
 * further rules, and the cases that no protocol can notice.
 */

import type { Logger } from '../../lib/telemetry/index.ts';
import {
  type LogIndex,
  type LogReader,
  type Message,
  NO_QUESTION,
  type RaftCore,
} from '../core/index.ts';
import type { HighWater } from './log/high-water.ts';
import type { ReadRounds } from './read-rounds.ts';
import type { RollbackCheck } from './rollback-check.ts';
import type { StorageWriter } from './storage-writer.ts';

export interface RecoveryOptions {
  readonly core: RaftCore;
  readonly raftLog: Pick<LogReader, 'termOf'>;
  readonly writer: StorageWriter;
  readonly reads: ReadRounds;
  readonly rollbackCheck: RollbackCheck;
  readonly log: Logger;
  /** The status changed: the node stopped voting, or votes again. */
  readonly onChange: () => void;
  readonly wake: () => void;
  readonly isRunning: () => boolean;
}

/** One attempt to catch up. It is replaced if the loss turns out to be greater, because its target is then unproven. */
interface Attempt {
  /** Whether the node has also lost the record of the terms in which it made promises. */
  readonly isForgetful: boolean;
  /** Whether only a reminder shows the loss, so that the log may lack nothing. */
  readonly mayBeWhole?: boolean;
  isRequested?: boolean;
  /** The entry that the log must reach before this node votes again, according to a leader. */
  target?: LogIndex;
  isLeaving?: boolean;
}

/**
 * The state of a node that lost a part of its log. It takes part in no election until it has caught up with a leader
 * that does not rely on the lost part.
 */
export class Recovery {
  readonly #options: RecoveryOptions;
  #attempt: Attempt | undefined;

  constructor(options: RecoveryOptions, found: HighWater['recovering']) {
    this.#options = options;
    if (found !== false) this.#attempt = { isForgetful: found === 'forgetful' };
  }

  get active(): boolean {
    return this.#attempt !== undefined;
  }

  /**
   * Whether this node may have made promises to a later leader or candidate than the present leader. If so, it must not
   * help the present one to commit entries, or to prove that it leads.
   */
  get #isBound(): boolean {
    if (this.#attempt?.isForgetful !== true) return false;
    return !this.#options.rollbackCheck.isReminded && !this.#hasNewCommit;
  }

  /**
   * Whether the other voters have committed an entry that the leader created after it heard of this process. A
   * candidate with a forgotten vote of this node lacks that entry, so it cannot win any more.
   */
  get #hasNewCommit(): boolean {
    const { core, raftLog, rollbackCheck } = this.#options;
    const { leader, term } = core.status();
    if (leader === undefined || raftLog.termOf(core.secured) !== term) return false;
    return rollbackCheck.exceeds({ lastIndex: core.secured, lastTerm: term });
  }

  /** Handles a reminder, in which another node reports what it knows of this one's promises. */
  reminded(): void {
    const { core, rollbackCheck } = this.#options;
    // This node must no longer support a leader from before that term.
    if (this.#attempt?.isForgetful === true) core.hasVotedIn(rollbackCheck.latestTerm);
  }

  /**
   * Starts the recovery.
   *
   * @param because the reason, as a sentence for the log.
   * @param shownBy a reminder may concern only a vote, but a leader's heartbeat proves that entries are lost.
   */
  begin(because: string, shownBy: 'reminder' | 'heartbeat'): void {
    // An attempt that is ending has not considered this reminder.
    const isOutdated = shownBy === 'reminder' && this.#attempt?.isLeaving === true;
    if (this.#attempt?.isForgetful === true && !isOutdated) return;
    const { core, log, writer, onChange } = this.#options;
    log.error(
      { code: 'raft.log-corrupt', because },
      'Part of what this node acknowledged is lost; it does not vote until it has caught up',
    );
    this.#attempt = { isForgetful: true, mayBeWhole: shownBy === 'reminder' && !this.active };
    core.stepDown();
    this.reminded();
    onChange();
    void writer.setRecovering('forgetful');
  }

  /**
   * Ends the recovery if the node has caught up. It has caught up once its log contains everything that a leader had
   * committed after it heard of this process. That leader ignores acknowledgements of earlier processes
   * (`peerRestarted`), and has everything that was ever committed (Raft 5.4.3). A majority confirmed it while it
   * responded.
   *
   * The log counts, and not the state, because votes depend on the log. The state from a snapshot can be far ahead of a
   * log that does not begin after it yet, because the term changed during the transfer.
   */
  check(): void {
    const attempt = this.#attempt;
    if (attempt === undefined || attempt.isLeaving === true) return;
    const { target } = attempt;
    if (attempt.mayBeWhole === true && this.#isFurthest) void this.#leave(attempt);
    else if (target === undefined) this.#requestTarget(attempt);
    else if (this.#hasReached(target) && !this.#isBoundVoter) void this.#leave(attempt);
  }

  /**
   * The entries must also be applied, because only then do their changes of members survive a power cut. Otherwise this
   * node could have the longest log without knowing that it is a voter, and nobody would be elected.
   */
  #hasReached(target: LogIndex): boolean {
    return this.#options.core.secured >= target && this.#options.core.status().applied >= target;
  }

  /** Whether no other voter has anything that this node lacks. With one or two voters, no other one could lead then. */
  get #isFurthest(): boolean {
    const { core, rollbackCheck } = this.#options;
    return rollbackCheck.isOnlyVoter || rollbackCheck.reaches(core.status());
  }

  /** A learner need not wait for the voters that are down, because no majority counts on it. */
  get #isBoundVoter(): boolean {
    const { node, membership } = this.#options.core.status();
    return this.#isBound && membership.voters.includes(node);
  }

  #requestTarget(attempt: Attempt): void {
    const { core, reads, wake } = this.#options;
    if (attempt.isRequested === true || core.status().leader === undefined) return;
    attempt.isRequested = true;
    reads.add(undefined).then(
      (index) => {
        attempt.target = index;
        wake();
      },
      () => {
        // No leader is known yet, or it does not count this node. The next turn tries again.
        attempt.isRequested = false;
      },
    );
  }

  async #leave(attempt: Attempt): Promise<void> {
    const { core, writer, log, onChange, wake, isRunning } = this.#options;
    const isCurrent = () => isRunning() && this.#attempt === attempt;
    attempt.isLeaving = true;
    // The mark is written before waiting writes, but the term that this node was reminded of must be durable first.
    await writer.idle();
    if (!isCurrent()) return;
    await writer.setRecovering(false);
    if (!isCurrent()) return;
    this.#attempt = undefined;
    core.logRecovered();
    onChange();
    log.info({ index: attempt.target }, 'Caught up with the leader: may vote again');
    wake();
  }

  /**
   * Whether to handle a message. While promises may be lost, this node neither votes nor campaigns. But it may vote for
   * a candidate whose log contains everything that this node can have acknowledged, or no node could lead after a
   * majority was rolled back at the same time.
   */
  accepts(message: Message): boolean {
    if (!this.active) return true;
    switch (message.kind) {
      case 'vote':
      case 'pre-vote':
        return this.#options.rollbackCheck.reaches(message);
      case 'timeout-now':
        return false;
      default:
        return true;
    }
  }

  /**
   * Removes a heartbeat's commit index, unless an entry of the leader's term proves that the logs match (Raft 5.3). The
   * leader may have sent it before it heard of the restart, and so relied on an acknowledgement that is lost.
   */
  withoutUnprovenCommit(message: Message): Message {
    if (!this.active || message.kind !== 'heartbeat') return message;
    const isProven = this.#options.core.status().lastTerm === message.term;
    return isProven ? message : { ...message, commit: 0 as LogIndex };
  }

  /** Marks this node's responses as recovering, because a leader must not promote a node that grants no votes. */
  marked(messages: readonly Message[]): readonly Message[] {
    if (!this.active) return messages;
    const { core, rollbackCheck } = this.#options;
    const isBound = this.#isBound;
    // A node that still has its term and vote does not enter the reported term, and keeps its promises by itself.
    const termMin = this.#attempt?.isForgetful === true ? rollbackCheck.latestTerm : 0;
    return messages.map((message) => {
      // A response to a replaced leader may have waited for the disk while the last reminder arrived.
      const isVoid = isBound || message.term < termMin;
      return markRecovering(isVoid ? withoutPromise(message, core.secured) : message);
    });
  }
}

/**
 * Limits an acknowledgement to entries that are committed without this node, so that the leader keeps sending entries
 * but cannot count on them.
 */
function withoutPromise(message: Message, secured: LogIndex): Message {
  if (message.kind === 'append-response' && !message.reject) {
    return { ...message, index: Math.min(message.index, secured) as LogIndex };
  }
  if (message.kind !== 'heartbeat-response') return message;
  const { promiseMs: _, ...rest } = message;
  return { ...rest, context: NO_QUESTION };
}

function markRecovering(message: Message): Message {
  return message.kind === 'heartbeat-response' ? { ...message, recovering: true } : message;
}
