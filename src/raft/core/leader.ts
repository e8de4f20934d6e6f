import type { CoreState } from './core-state.ts';
import type { LogIndex, Message, NodeId } from './message.ts';
import type { Progress } from './progress.ts';
import { majority } from './quorum.ts';
import { maybeCommit, selfAck } from './replication.ts';
import { becomeFollower } from './roles.ts';
import { targetCaughtUp } from './transfer.ts';

/** A peer counts as gone after this many silent election timeouts. Shorter stalls aren't worth an election. */
const QUIET_TIMEOUTS = 1.5;

type AppendResponse = Extract<Message, { kind: 'append-response' }>;

export function handleAppendResponse(core: CoreState, message: AppendResponse): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined) return;
  progress.heard();
  if (message.reject) handleRejection(core, progress, message);
  else handleAcceptance(core, progress, message);
}

function handleRejection(core: CoreState, progress: Progress, message: AppendResponse): void {
  // The peer named an index where the logs may agree; this log may show that the leader must go back further (both
  // sides of Raft 5.3).
  const guess =
    message.hintTerm > 0
      ? core.log.lastIndexAtOrBelowTerm(
          Math.min(message.hintIndex, core.log.lastIndex()) as LogIndex,
          message.hintTerm,
        ).index
      : message.hintIndex;
  if (!progress.reject(message.index, guess)) return;
  if (progress.state === 'replicate') progress.becomeProbe();
  progress.wantsProbe = true;
  core.replicationDue = true;
}

function handleAcceptance(core: CoreState, progress: Progress, message: AppendResponse): void {
  const { index, from } = message;
  const moved = progress.acknowledge(index);
  // A response that confirms only known entries still ends the search for where the logs agree.
  if (!moved && !(progress.state === 'probe' && progress.match === index)) return;
  core.replicationDue = true;
  switch (progress.state) {
    case 'probe':
      // A recovering peer acknowledges less than it has, even nothing of a snapshot. Continuing from there would take
      // another snapshot, so the next probe decides.
      if (progress.match + 1 >= core.log.firstIndex()) progress.becomeReplicate();
      break;
    case 'snapshot':
      // The peer may have reached the log by other means than the snapshot that was sent (etcd #110).
      if (progress.match + 1 >= core.log.firstIndex()) {
        progress.becomeProbe();
        progress.becomeReplicate();
      }
      break;
    case 'replicate':
      progress.inflights.freeUpTo(index);
      progress.paused = false;
      break;
  }
  maybeCommit(core);
  targetCaughtUp(core, from);
}

export function handleHeartbeatResponse(
  core: CoreState,
  message: Extract<Message, { kind: 'heartbeat-response' }>,
): void {
  const progress = core.progress.get(message.from);
  if (progress === undefined) return;
  progress.heard();
  progress.grantsVotes = message.recovering !== true;
  // Messages in flight may be lost, so one more append may be sent. That way, a full window recovers.
  progress.paused = false;
  if (progress.match < core.log.lastIndex() || progress.state === 'probe') {
    progress.wantsProbe = true;
    core.replicationDue = true;
  }
  if (message.context === 0) return;
  core.rounds.acknowledge(message.from, message.context);
  const { promiseMs } = message;
  if (promiseMs !== undefined) core.lease.acknowledged(message.from, message.context, promiseMs);
}

/** The leader's own entries are durable up to `index`, so it counts like any other voter. */
export function ownAppendDurable(core: CoreState, index: LogIndex): void {
  while (core.selfAcksDue[0] !== undefined && core.selfAcksDue[0] <= index) {
    core.traceMessage('Receive', selfAck(core, core.selfAcksDue.shift() ?? index));
  }
  if (index <= core.selfMatch) return;
  core.selfMatch = index;
  maybeCommit(core);
}

/**
 * Steps down if this leader does not hear from a majority, because another one may have replaced it without its
 * knowledge; then its clients try other nodes (Raft thesis 6.2). Checked every tick: a leader whose followers hear it,
 * but which does not hear them, prevents an election only for this long.
 */
export function checkQuorum(core: CoreState): void {
  const voters = core.electorate;
  const quietTicksMax = Math.ceil(QUIET_TIMEOUTS * core.options.electionTicks);
  for (const progress of core.progress.values()) progress.tick(quietTicksMax);
  const active = voters.filter(
    (voter) => voter === core.id || core.progress.get(voter)?.recentlyActive === true,
  );
  if (active.length >= majority(voters.length)) return;
  becomeFollower(core, core.term, undefined);
  core.isCutOff = true;
}

/** Probes a peer's log again, because messages since its last acknowledgement may be lost. */
export function peerUnreachable(core: CoreState, node: NodeId): void {
  const progress = core.progress.get(node);
  if (core.role !== 'leader' || progress?.state !== 'replicate') return;
  progress.becomeProbe();
  progress.wantsProbe = true;
  core.replicationDue = true;
}

export function snapshotEnded(core: CoreState, node: NodeId, outcome: 'sent' | 'failed'): void {
  const progress = core.progress.get(node);
  if (core.role !== 'leader' || progress?.state !== 'snapshot') return;
  if (outcome === 'failed') progress.snapshotIndex = 0 as LogIndex;
  progress.becomeProbe();
  // The peer takes a while to install the snapshot, so the leader waits for its response, or for that to a heartbeat.
  progress.paused = true;
}
