import type { CoreState } from './core-state.ts';
import { isMember } from './membership.ts';
import type { Message } from './message.ts';
import { type ConfirmedRead, STANDING_QUESTIONS } from './read-index.ts';
import { sendHeartbeat, sendHeartbeats } from './replication.ts';

/** Requests the index that a linearizable read of a local caller must see applied (Raft thesis 6.4). */
export function readIndex(core: CoreState, context: number): void {
  const taken =
    core.role === 'leader'
      ? core.rounds.add({ from: core.id, context })
      : core.leader !== undefined && core.forwarded.add(context);
  if (!taken) core.failedReads.push(context);
}

/** Handles a follower's request. An overloaded leader does not respond, and the follower gives up after a while. */
export function handleReadIndex(
  core: CoreState,
  message: Extract<Message, { kind: 'read-index' }>,
): void {
  if (core.role !== 'leader' || !isMember(core.membership, message.from)) return;
  core.rounds.add({ from: message.from, context: message.context });
}

export function handleReadIndexResponse(
  core: CoreState,
  message: Extract<Message, { kind: 'read-index-response' }>,
): void {
  if (message.from !== core.leader) return;
  const { context, index } = message;
  if (isStanding(message)) core.standingAnswer = { context, index };
  else
    core.reads.push(
      ...core.forwarded.answered(context).map((request) => ({ context: request, index })),
    );
}

/** Whether the message answers a standing question. It travels with a heartbeat, and no read waits for it. */
export function isStanding(message: Message): boolean {
  return message.kind === 'read-index-response' && message.context > STANDING_QUESTIONS;
}

/**
 * Sends the regular heartbeats. They also answer the peers' standing questions, with the commit index at the time of
 * the last heartbeat that a majority has responded to. So this needs no separate request, and wakes no node.
 */
export function beat(core: CoreState): void {
  const { id: from, term, rounds } = core;
  const answered = rounds.answeredBeat(from, core.electorate);
  rounds.beat(core.committedInOwnTerm ? core.commit : undefined);
  core.question = STANDING_QUESTIONS + rounds.number;
  sendHeartbeats(core);
  if (answered === undefined) return;
  const { index, number } = answered;
  core.standingAnswer = { context: STANDING_QUESTIONS + number, index };
  for (const to of core.progress.keys()) {
    const round = answered.answered.get(to);
    if (round === undefined) continue;
    const context = STANDING_QUESTIONS + round;
    core.send({ kind: 'read-index-response', from, to, term, context, index });
  }
}

/**
 * All reads since the last `Ready` share one round, or a lease that is valid now. A new leader's reads wait until an
 * entry of its own term is committed, because until then its commit index may be behind the previous leader's.
 */
export function flushReads(core: CoreState, nowMs: number | undefined): void {
  if (core.role === 'leader') {
    if (core.rounds.hasWaiting && core.committedInOwnTerm) {
      if (nowMs !== undefined && core.lease.holds(core.id, core.membership, nowMs)) {
        for (const request of core.rounds.takeWaiting()) {
          release(core, { ...request, index: core.commit });
        }
      } else openRound(core);
    }
    releaseReads(core);
    return;
  }
  if (core.forwarded.hasWaiting && core.leader !== undefined) {
    const context = core.forwarded.register(core.options.electionTicks);
    const { id: from, leader: to, term } = core;
    core.send({ kind: 'read-index', from, to, term, context });
  }
}

/**
 * Asks the peers to confirm this leader. A busy leader asks only as many as it needs, because each of them costs both
 * nodes as much as several reads. If one of those is slow, the next round or the next regular heartbeat goes to all,
 * and confirms the earlier rounds too.
 */
function openRound(core: CoreState): void {
  const { rounds } = core;
  const asked =
    core.isBusy && !rounds.isAwaited ? rounds.quickestPeers(core.id, core.electorate) : undefined;
  rounds.open(core.commit);
  if (asked === undefined) sendHeartbeats(core);
  else for (const node of asked) sendHeartbeat(core, node);
}

function releaseReads(core: CoreState): void {
  for (const read of core.rounds.confirmed(core.id, core.electorate)) release(core, read);
}

function release(core: CoreState, { from: to, context, index }: ConfirmedRead): void {
  const { id: from, term } = core;
  if (to === from) {
    core.reads.push({ context, index });
    return;
  }
  core.send({ kind: 'read-index-response', from, to, term, context, index });
  const progress = core.progress.get(to);
  if (progress === undefined || progress.commitSent >= index) return;
  progress.readIndex = index;
  core.replicationDue = true;
}
