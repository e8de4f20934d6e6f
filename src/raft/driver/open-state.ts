import { InvariantError, StrongroomError } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type {
  HardState,
  InitialState,
  LogIndex,
  Membership,
  NodeId,
  SnapshotMeta,
  Term,
} from '../core/index.ts';
import type { Disk } from './disk.ts';
import { type HighWater, HighWaterFile, holdsPromises, NO_HIGH_WATER } from './log/high-water.ts';
import { LAST_COPY_ADVICE, logUnusable } from './log/log-errors.ts';
import { RaftLog } from './log/raft-log.ts';
import type { LogIdentity } from './log/records.ts';
import type { StateMachine } from './state-machine.ts';
import { promiseMs, type RaftTuning, ticksToKeep } from './tuning.ts';

export interface OpenStateOptions {
  readonly identity: LogIdentity;
  readonly incarnation: number | undefined;
  readonly disk: Disk;
  readonly sidecarDisk: Disk;
  readonly stateMachine: StateMachine;
  readonly bootstrap: Membership | undefined;
  readonly tuning: RaftTuning;
  readonly log: Logger;
}

export interface OpenState {
  readonly raftLog: RaftLog;
  readonly highWater: HighWaterFile;
  readonly mark: HighWater;
  readonly initial: InitialState;
  /** Some promises may be lost, so the node does not vote until it has caught up with the leader's log. */
  readonly recovering: HighWater['recovering'];
  /** Whether this is the first start of a founder, which cannot have forgotten anything. */
  readonly begins: boolean;
  readonly incarnation: number;
}

/**
 * Opens the state on a node's disks, and decides whether it may vote.
 *
 * It may not if a part of what it acknowledged is lost: the log is damaged, shorter than the high-water mark, or
 * missing. It still has the term and vote from the mark, so no promise about votes is ever lost, and it acknowledges
 * only entries that it stores again. It may vote again once it has everything that was committed by a leader that
 * counts only its new acknowledgements.
 *
 * @throws StrongroomError `raft.wrong-cluster`; `raft.log-corrupt` when the mark is lost as well;
 *   `raft.disk-failed`.
 */
export async function openState(options: OpenStateOptions): Promise<OpenState> {
  try {
    return await open(options);
  } catch (error) {
    if (error instanceof StrongroomError || error instanceof InvariantError) throw error;
    throw new StrongroomError(
      'raft.disk-failed',
      'Cannot open the Raft log or the high-water mark beside it: the disk refused a read or a write',
      { cause: error },
    );
  }
}

async function open(options: OpenStateOptions): Promise<OpenState> {
  const { disk, sidecarDisk, identity, stateMachine, tuning, log } = options;
  const highWater = await HighWaterFile.open(sidecarDisk, identity);
  const mark = highWater.current();
  const held = stateMachine.applied();
  const applied: SnapshotMeta = { ...held };
  const opened = await RaftLog.open({
    disk,
    identity,
    applied,
    segmentBytesMax: tuning.segmentBytesMax,
    windowBytesMax: tuning.windowBytesMax,
    onDamage: async (damage) => {
      if (mark === undefined) throw bothLost(damage);
      await highWater.write({ ...mark, recovering: true });
    },
  });
  const { log: raftLog, damage } = opened;
  const lastTerm = raftLog.termOf(raftLog.lastIndex()) ?? (0 as Term);
  const hard = atLeast(lastTerm, latestHardState(opened.hard, mark));
  const lost = describeLoss({ mark, hard: opened.hard, raftLog, damage });
  if (lost !== undefined && mark === undefined) throw bothLost(lost);
  if (lost !== undefined) {
    log.error(
      { code: 'raft.log-corrupt', lost, advice: LAST_COPY_ADVICE },
      'Part of the acknowledged Raft log is lost; this node does not vote until it has caught up',
    );
  }
  const firstStart = opened.empty && mark === undefined;
  const begun = !firstStart && !(lost === undefined && wasFoundingInterrupted(mark, opened));
  const bootstraps = !begun && options.bootstrap !== undefined;
  // A node without any earlier state joins. It cannot know yet what a previous disk with this id promised.
  const joins = firstStart && options.bootstrap === undefined;
  if (bootstraps && options.bootstrap !== undefined) raftLog.begin(options.bootstrap);
  const before = joins ? 'forgetful' : (mark?.recovering ?? false);
  const recovering = before === false ? lost !== undefined : before;
  const incarnation = options.incarnation ?? (mark?.incarnation ?? 0) + 1;
  const promised = mark?.promisedMs ?? 0;
  const newMark: HighWater = {
    ...(mark ?? NO_HIGH_WATER),
    incarnation,
    recovering,
    promisedMs: Math.max(promised, promiseMs(tuning)),
    // The loss is recorded in `recovering`, so the mark starts again and measures the log from here on.
    ...(lost === undefined ? {} : { lastIndex: 0 as LogIndex, lastTerm: 0 as Term }),
    term: hard.term,
    vote: hard.vote,
  };
  await highWater.write(newMark);
  // State that survived a crash of the process may still be lost in a power cut, and the log now begins after it.
  if (raftLog.restsOnState) await stateMachine.persist(applied.index);
  // Proves that the disk accepts writes, and records where this log begins.
  const commit = clamp(hard.commit, applied.index, raftLog.lastIndex());
  await raftLog.write([{ kind: 'hard', hard: { ...hard, commit } }]);
  const origin = opened.origin;
  const atOrigin = origin !== undefined && applied.index <= origin.index;
  const membership = bootstraps
    ? (options.bootstrap ?? held.membership)
    : atOrigin
      ? origin.membership
      : held.membership;
  const initial = {
    hard: { ...hard, commit },
    membership,
    applied: applied.index,
    silentTicks: ticksToKeep(promised, tuning),
  };
  return {
    raftLog,
    highWater,
    mark: newMark,
    initial,
    recovering,
    begins: bootstraps,
    incarnation,
  };
}

/**
 * Whether the first start ended after writing the mark and before writing the log. Then nothing was promised, and the
 * founders are not stored anywhere. Called only if nothing is lost, because a later mark would not match an empty log.
 */
function wasFoundingInterrupted(
  mark: HighWater | undefined,
  opened: { readonly log: RaftLog; readonly origin: SnapshotMeta | undefined },
): boolean {
  if (mark === undefined || mark.recovering) return false;
  return opened.origin === undefined && opened.log.lastIndex() === 0;
}

function describeLoss(found: {
  readonly mark: HighWater | undefined;
  readonly hard: HardState;
  readonly raftLog: RaftLog;
  readonly damage: string | undefined;
}): string | undefined {
  if (found.damage !== undefined) return found.damage;
  const { mark, raftLog } = found;
  if (mark === undefined) return undefined;
  if (holdsPromises(mark, found.hard, raftLog.lastIndex(), (at) => raftLog.termOf(at))) {
    return undefined;
  }
  return `the log ends at entry ${raftLog.lastIndex()} in term ${found.hard.term}, but this node had reached entry ${mark.lastIndex} in term ${mark.term}: the disk was replaced, cut or rolled back`;
}

/** Returns the later term and vote of those in the log and in the high-water mark, which store them separately. */
function latestHardState(hard: HardState, mark: HighWater | undefined): HardState {
  if (mark === undefined || mark.term < hard.term) return hard;
  const vote: NodeId | undefined = mark.term > hard.term ? mark.vote : (mark.vote ?? hard.vote);
  return { term: mark.term, vote, commit: hard.commit };
}

/** Raises the term to that of a snapshot that was installed just before a crash. No vote was cast in it. */
function atLeast(term: Term, hard: HardState): HardState {
  return term > hard.term ? { term, vote: undefined, commit: hard.commit } : hard;
}

function clamp(value: LogIndex, low: LogIndex, high: LogIndex): LogIndex {
  return Math.min(Math.max(value, low), high) as LogIndex;
}

function bothLost(lost: string): StrongroomError {
  return logUnusable(
    `Cannot start from the Raft log: ${lost}, and the high-water mark beside it is gone, so what this node promised is unknown`,
  );
}
