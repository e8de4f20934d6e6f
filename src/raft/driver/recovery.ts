import type { Logger } from '../../telemetry/index.ts';
import {
  type LogIndex,
  type Message,
  NO_QUESTION,
  type RaftCore,
  type Term,
} from '../core/index.ts';
import type { HighWater } from './log/high-water.ts';
import type { ReadRounds } from './read-rounds.ts';
import type { LogEnd } from './rollback-check.ts';
import type { StorageWriter } from './storage-writer.ts';

export interface RecoveryOptions {
  readonly core: RaftCore;
  readonly writer: StorageWriter;
  readonly reads: ReadRounds;
  /** Whether a log contains everything that this node can have acknowledged; false while that is unknown. */
  readonly reaches: (end: LogEnd) => boolean;
  /** Whether enough other nodes have reported the terms that they know. */
  readonly isReminded: () => boolean;
  /** The latest term of the entries that the other nodes have reported. */
  readonly latestTerm: () => Term;
  readonly log: Logger;
  /** The status changed: the node stopped voting, or votes again. */
  readonly onChange: () => void;
  readonly wake: () => void;
  readonly isRunning: () => boolean;
}

/**
 * The state of a node that lost a part of its log. It takes part in no election until it has caught up with a leader
 * that does not rely on the lost part.
 */
export class Recovery {
  readonly #options: RecoveryOptions;
  #active: boolean;
  #isForgetful: boolean;
  /** The entry that the log must reach before this node votes again, according to a leader. */
  #target: LogIndex | undefined;
  #requested = false;
  #isLeaving = false;

  constructor(options: RecoveryOptions, found: HighWater['recovering']) {
    this.#options = options;
    this.#active = found !== false;
    this.#isForgetful = found === 'forgetful';
  }

  get active(): boolean {
    return this.#active;
  }

  /**
   * Whether this node may have acknowledged entries to a later leader than the present one. If so, it must not help the
   * present one to commit other entries in their place, or to prove that it leads.
   */
  get isBound(): boolean {
    return this.#active && this.#isForgetful && !this.#options.isReminded();
  }

  /** Handles a reminder, in which another node reports what it knows of this one's promises. */
  reminded(): void {
    const { core, latestTerm } = this.#options;
    // This node must no longer support a leader from before that term.
    if (this.#active && this.#isForgetful) core.hasVotedIn(latestTerm());
  }

  /** Starts the recovery. @param because the reason, as a sentence for the log. */
  begin(because: string): void {
    this.#isForgetful = true;
    if (this.#active) return;
    const { core, log, writer, onChange } = this.#options;
    log.error(
      { code: 'raft.log-corrupt', because },
      'Part of what this node acknowledged is lost; it does not vote until it has caught up',
    );
    this.#active = true;
    core.abortCampaign();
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
    if (!this.#active) return;
    const target = this.#target;
    if (target === undefined) this.#requestTarget();
    else if (this.#options.core.secured >= target && !this.#isLeaving) this.#leave(target);
  }

  #requestTarget(): void {
    const { core, reads, wake } = this.#options;
    if (this.#requested || core.status().leader === undefined) return;
    this.#requested = true;
    reads.add(undefined).then(
      (index) => {
        this.#target = index;
        wake();
      },
      () => {
        // No leader is known yet, or it does not count this node. The next turn tries again.
        this.#requested = false;
      },
    );
  }

  #leave(target: LogIndex): void {
    const { core, writer, log, onChange, wake, isRunning } = this.#options;
    this.#isLeaving = true;
    void writer.setRecovering(false).then(() => {
      if (!isRunning()) return;
      this.#isLeaving = false;
      this.#active = false;
      this.#target = undefined;
      this.#requested = false;
      core.logRecovered();
      onChange();
      log.info({ index: target }, 'Caught up with the leader: may vote again');
      wake();
    });
  }

  /**
   * Whether to handle a message. While promises may be lost, this node neither votes nor campaigns. But it may vote for
   * a candidate whose log contains everything that this node can have acknowledged, or no node could lead after a
   * majority was rolled back at the same time.
   */
  accepts(message: Message): boolean {
    if (!this.#active) return true;
    switch (message.kind) {
      case 'vote':
      case 'pre-vote':
        return this.#options.reaches(message);
      case 'timeout-now':
        return false;
      default:
        return true;
    }
  }

  /** Marks this node's responses as recovering, because a leader must not promote a node that grants no votes. */
  marked(messages: readonly Message[]): readonly Message[] {
    if (!this.#active) return messages;
    if (!this.isBound) return messages.map(markRecovering);
    const { secured } = this.#options.core;
    return messages.map((message) => markRecovering(withoutPromise(message, secured)));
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
