import { invariant } from '../../lib/index.ts';
import type { CoreState } from './core-state.ts';
import { entriesBytes } from './entry.ts';
import type { Entry, EntryKind, LogIndex, Message, NodeId, Term } from './message.ts';
import type { Progress } from './progress.ts';
import { quorumValue } from './quorum.ts';

/** The leader appends to its own log. Peers receive the entries at the next flush, so that proposals batch. */
export function appendOwn(
  core: CoreState,
  kind: EntryKind,
  payloads: readonly Uint8Array[],
): { readonly first: LogIndex; readonly last: LogIndex } {
  invariant(core.role === 'leader', 'Only a leader appends', { role: core.role });
  const first = (core.log.lastIndex() + 1) as LogIndex;
  const entries: Entry[] = payloads.map((data, at) => ({
    term: core.term,
    index: (first + at) as LogIndex,
    kind,
    data,
  }));
  core.log.put(entries, core.commit);
  const last = core.log.lastIndex();
  core.replicationDue = true;
  if (core.options.trace !== undefined) {
    core.selfAcksDue.push(last);
    core.traceMessage('Send', selfAck(core, last));
  }
  return { first, last };
}

/** The leader's acknowledgement of its own durable entries. It appears only in traces. */
export function selfAck(core: CoreState, index: LogIndex): Message {
  return {
    kind: 'append-response',
    from: core.id,
    to: core.id,
    term: core.term,
    index,
    reject: false,
    hintIndex: 0 as LogIndex,
    hintTerm: 0 as Term,
  };
}

/**
 * Commits entries that a majority has stored durably, if they are of this leader's own term. An entry of an earlier
 * term may still be replaced even if a majority has it (Raft 5.4.2, figure 8).
 */
export function maybeCommit(core: CoreState): boolean {
  const matches = core.electorate.map((voter) =>
    voter === core.id ? core.selfMatch : (core.progress.get(voter)?.match ?? 0),
  );
  const index = quorumValue(matches) as LogIndex;
  if (index <= core.commit || core.log.termOf(index) !== core.term) return false;
  core.commitTo(index);
  core.replicationDue = true;
  core.trace('Commit');
  return true;
}

/** Sends every peer the entries that it lacks, within its window. Called once per `Ready`. */
export function flushReplication(core: CoreState): void {
  if (!core.replicationDue || core.role !== 'leader') return;
  core.replicationDue = false;
  for (const [node, progress] of core.progress) {
    const evenIfEmpty = progress.wantsProbe || isCommitIndexDue(core, progress);
    progress.wantsProbe = false;
    let sent = sendAppend(core, node, progress, evenIfEmpty);
    // The window limits this loop, because each append with entries occupies a part of it.
    while (sent) sent = sendAppend(core, node, progress, false);
  }
}

/**
 * Whether a new commit index must be sent now. It travels with the next entries if others are in flight or about to be
 * proposed, because a separate message for each batch, and its response, cost a busy cluster as much as the entries do.
 * It waits at most until the peer's next acknowledgement, or for as long as entries are expected and no read on the
 * peer waits for it. Heartbeats contain it, too.
 */
function isCommitIndexDue(core: CoreState, progress: Progress): boolean {
  const change = core.pendingChangeIndex;
  // A removed node must learn of it before the leader forgets the node, because no entries follow that the commit index
  // could travel with.
  const announcesChange = progress.commitSent < change && change <= core.announcedCommit;
  const canWait = core.entriesExpected && progress.commitSent >= progress.readIndex;
  const isBusy = progress.state === 'replicate' && (progress.inflights.count > 0 || canWait);
  // A peer that has not even acknowledged what its read waits for is distant, and that may take another round trip.
  const delaysRead = Math.max(progress.commitSent, progress.match) < progress.readIndex;
  if (isBusy && !announcesChange && !delaysRead) return false;
  return core.announcedCommit > progress.commitSent && progress.commitSent < progress.next - 1;
}

function sendAppend(
  core: CoreState,
  node: NodeId,
  progress: Progress,
  evenIfEmpty: boolean,
): boolean {
  if (progress.blocked) return false;
  const prevIndex = (progress.next - 1) as LogIndex;
  const prevTerm = core.log.termOf(prevIndex);
  const end = (core.log.lastIndex() + 1) as LogIndex;
  const entries = nextEntries(core, node, progress, end);
  // Without the term of the previous entry, the peer would take the append for the start of an empty log (#31).
  if (prevTerm === undefined || entries === undefined) return sendSnapshot(core, node, progress);
  // The entries are too large for a probe, so an empty append is sent, and its response allows the entries to follow.
  const isHeldBack = progress.state === 'probe' && entries.length === 0 && progress.next < end;
  if (entries.length === 0 && !evenIfEmpty && !isHeldBack) return false;
  const last = (prevIndex + entries.length) as LogIndex;
  const commit = Math.min(core.announcedCommit, last) as LogIndex;
  core.send({
    kind: 'append',
    from: core.id,
    to: node,
    term: core.term,
    prevIndex,
    prevTerm,
    entries,
    commit,
  });
  progress.sent(last, entries.length, entriesBytes(entries), commit);
  return entries.length > 0;
}

/**
 * A probe is repeated with every heartbeat response, because it may have been lost. So its entries may be sent many
 * times. On a link that is slower than the heartbeats, copies of one large append would delay everything else.
 */
const PROBE_BYTES_MAX = 16 * 1024;

/** The entries for a peer's next append; `undefined` if the log no longer has them, so that a snapshot is needed. */
function nextEntries(
  core: CoreState,
  node: NodeId,
  progress: Progress,
  end: LogIndex,
): readonly Entry[] | undefined {
  const { appendBytesMax } = core.options;
  const { next } = progress;
  const isInLog = next >= core.log.firstIndex() && !progress.isUnreadable;
  switch (progress.state) {
    case 'replicate': {
      if (progress.inflights.full) return [];
      const entries = core.log.slice(next, end, appendBytesMax);
      if (entries !== undefined || !isInLog) return entries;
      core.readBack.set(node, next);
      return [];
    }
    case 'probe': {
      const bytesMax = Math.min(PROBE_BYTES_MAX, appendBytesMax);
      const entries = core.log.slice(next, end, bytesMax);
      if (entries === undefined) return isInLog ? [] : undefined;
      // A single entry is allowed, however large it is.
      return entriesBytes(entries) > bytesMax ? [] : entries;
    }
    case 'snapshot':
      return [];
  }
}

/** Starts a snapshot transfer. Returns false, because a peer that waits for one receives nothing else. */
function sendSnapshot(core: CoreState, node: NodeId, progress: Progress): false {
  // No snapshot is sent to a silent peer, because the transfer would only hang.
  if (!progress.recentlyActive) return false;
  const meta = core.log.snapshotMeta();
  if (meta === undefined || meta.index < core.log.firstIndex() - 1) return false;
  core.send({ kind: 'snapshot', from: core.id, to: node, term: core.term, meta });
  progress.becomeSnapshot(meta.index);
  return false;
}

/** Ticks from one heartbeat to the next. Leases and pending reads need frequent heartbeats. */
export function heartbeatEvery(core: CoreState): number {
  const { heartbeatTicks, restingHeartbeatTicks = heartbeatTicks, lease } = core.options;
  if (restingHeartbeatTicks === heartbeatTicks || lease !== undefined) return heartbeatTicks;
  return isAtRest(core) ? restingHeartbeatTicks : heartbeatTicks;
}

/** Whether all peers have everything, and no read waits for a response. */
function isAtRest(core: CoreState): boolean {
  if (core.rounds.isAwaited || core.transferee !== undefined) return false;
  const last = core.log.lastIndex();
  if (core.commit < last) return false;
  for (const { state, match, commitSent } of core.progress.values())
    if (state !== 'replicate' || match < last || commitSent < last) return false;
  return true;
}

/** Sends heartbeats to all peers. */
export function sendHeartbeats(core: CoreState): void {
  core.heartbeatElapsed = 0;
  for (const node of core.progress.keys()) sendHeartbeat(core, node);
}

/** Sends a heartbeat with the number of the last round of reads. */
export function sendHeartbeat(core: CoreState, to: NodeId): void {
  // The commit index is capped at the entries that the peer is known to have, because later ones may be from another
  // leader.
  const commit = Math.min(core.progress.get(to)?.match ?? 0, core.announcedCommit) as LogIndex;
  const context = core.rounds.number;
  core.send({ kind: 'heartbeat', from: core.id, to, term: core.term, commit, context });
}
