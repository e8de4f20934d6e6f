import {
  type Breach,
  type Message,
  NO_QUESTION,
  type NodeId,
  type RaftCore,
  type Term,
} from '../core/index.ts';
import type { IgnoredPeers } from './ignored-peers.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { PeerPledge, Pledges, Reminder } from './pledges.ts';
import type { Recovery } from './recovery.ts';
import type { RollbackCheck } from './rollback-check.ts';

export interface MessageFilterParts {
  readonly id: NodeId;
  readonly core: RaftCore;
  readonly raftLog: RaftLog;
  readonly rollbackCheck: RollbackCheck;
  readonly ignoredPeers: IgnoredPeers;
  readonly pledges: Pledges;
  readonly recovery: Recovery;
}

/**
 * Decides which messages from peers a node handles. It ignores members that broke a rule, and messages that it could
 * answer only with knowledge that it may have lost. Ignored messages will be sent again.
 */
export class MessageFilter {
  readonly #parts: MessageFilterParts;

  constructor(parts: MessageFilterParts) {
    this.#parts = parts;
  }

  accepts(message: Message): boolean {
    const { rollbackCheck, ignoredPeers, recovery } = this.#parts;
    if (recovery.active) rollbackCheck.met(message.from);
    if (!rollbackCheck.isOver || ignoredPeers.has(message.from) || !recovery.accepts(message))
      return false;
    return rollbackCheck.mayElect || !isVoteRequest(message);
  }

  /** Records how the core handled a message. */
  handled(message: Message, breach: Breach | undefined): void {
    if (breach === undefined) this.#parts.pledges.heard(message);
    else this.#parts.ignoredPeers.add(message.from, breach);
  }

  /** Whether snapshots are accepted. Accepting one acknowledges its entries. */
  get acceptsSnapshots(): boolean {
    return this.#parts.rollbackCheck.isOver;
  }

  get mayCampaign(): boolean {
    return this.#parts.rollbackCheck.mayElect && !this.#parts.recovery.active;
  }

  restarted(node: NodeId): void {
    this.#parts.ignoredPeers.forgive(node);
    this.#parts.core.peerRestarted(node);
  }

  reminded(node: NodeId, reminder: Reminder | undefined): void {
    this.#parts.rollbackCheck.answered(node, reminder);
    this.#parts.recovery.reminded();
  }

  /** Handles a greeting from `node`. @returns the reminder of what that node has promised. */
  greeted(node: NodeId, incarnation: number): Reminder {
    const { pledges, raftLog, core } = this.#parts;
    const pledge = pledges.greeted(node, incarnation);
    const lastIndex = raftLog.lastIndex();
    const lastTerm = raftLog.termOf(lastIndex) ?? (0 as Term);
    return { pledge, lastIndex, lastTerm, voters: core.electorate };
  }

  /** Stores the pledges of other voters, but only if they come from the leader that this node follows. */
  receivePledges(node: NodeId, pledges: readonly PeerPledge[]): void {
    const { id, core, pledges: own } = this.#parts;
    if (core.status().leader !== node) return;
    for (const pledge of pledges) if (pledge.node !== id) own.learned(pledge);
  }

  /**
   * Advances time by one tick.
   *
   * @returns messages for the nodes that have not reminded this node yet. Every stream begins with a greeting, and
   *   these messages have no other effect on their receivers.
   */
  tick(): readonly Message[] {
    const { id: from, rollbackCheck, core, recovery } = this.#parts;
    if (rollbackCheck.mayElect && !recovery.active) return [];
    const { term } = core.status();
    rollbackCheck.tick(core.electorate);
    return rollbackCheck.toQuery.map((to) => ({
      kind: 'read-index',
      from,
      to,
      term,
      context: NO_QUESTION,
    }));
  }
}

function isVoteRequest({ kind }: Message): boolean {
  return kind === 'vote' || kind === 'pre-vote' || kind === 'timeout-now';
}
