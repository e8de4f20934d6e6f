import {
  type LogIndex,
  type Membership,
  membershipAfter,
  type NodeId,
  type Term,
} from '../core/index.ts';
import type { Disk } from './disk.ts';
import { HighWaterFile, NO_HIGH_WATER } from './log/high-water.ts';
import { RaftLog } from './log/raft-log.ts';
import type { LogIdentity } from './log/records.ts';
import type { StateMachine } from './state-machine.ts';
import { DEFAULT_TUNING } from './tuning.ts';

/** The lost voters may have held elections that this node missed, and a learner must not see two leaders in a term. */
const TERMS_SKIPPED = 1_000;

export interface SoleVoterStart {
  /** The last entry known to be committed. The lost voters may have committed other entries after it. */
  readonly committed: LogIndex;
  readonly term: Term;
  readonly membership: Membership;
}

/**
 * Prepares a node to be the only voter of its group, before it starts. It applies its whole log, because it may have
 * the last copy of an acknowledged entry. Other remaining voters become learners.
 *
 * The caller then stores the returned term and membership in the state, at an index beyond every other node's log. Raft
 * starts from that state as from a snapshot, and sends it to the learners. After a crash before that, call this again.
 *
 * @param gone the voters that are permanently lost.
 * @throws StrongroomError `raft.wrong-cluster`, `raft.disk-failed`
 */
export async function makeSoleVoter(options: {
  readonly identity: LogIdentity;
  readonly disk: Disk;
  readonly sidecarDisk: Disk;
  readonly stateMachine: StateMachine;
  readonly gone: readonly NodeId[];
}): Promise<SoleVoterStart> {
  const { identity, disk, sidecarDisk, stateMachine, gone } = options;
  const applied = { ...stateMachine.applied() };
  // The log may begin after the state's position then, so the state must be durable.
  await stateMachine.persist(applied.index);
  const highWater = await HighWaterFile.open(sidecarDisk, identity);
  const mark = highWater.current() ?? NO_HIGH_WATER;
  const { log, hard } = await RaftLog.open({
    disk,
    identity,
    applied,
    segmentBytesMax: DEFAULT_TUNING.segmentBytesMax,
    windowBytesMax: DEFAULT_TUNING.windowBytesMax,
    onDamage: () => Promise.resolve(),
  });
  try {
    await applyAll(log, stateMachine);
    const last = stateMachine.applied();
    const committed = Math.max(applied.index, Math.min(hard.commit, last.index)) as LogIndex;
    const term = (Math.max(hard.term, mark.term, last.term) + TERMS_SKIPPED) as Term;
    const vote = identity.node;
    await log.write([{ kind: 'hard', hard: { term, vote, commit: committed } }]);
    // Promises that this node forgot no longer matter, because no other voter is left.
    await highWater.write({
      ...mark,
      term,
      vote,
      lastIndex: 0 as LogIndex,
      lastTerm: 0 as Term,
      recovering: false,
    });
    return { committed, term, membership: withSoleVoter(last.membership, vote, gone) };
  } finally {
    await log.close();
    await highWater.close();
  }
}

async function applyAll(log: RaftLog, stateMachine: StateMachine): Promise<void> {
  const end = (log.lastIndex() + 1) as LogIndex;
  while (stateMachine.applied().index < log.lastIndex()) {
    const { index, membership } = stateMachine.applied();
    const entries = await log.read((index + 1) as LogIndex, end, DEFAULT_TUNING.appendBytesMax);
    await stateMachine.whenWritable?.();
    stateMachine.apply(entries, membershipAfter(membership, entries));
  }
}

function withSoleVoter(before: Membership, voter: NodeId, gone: readonly NodeId[]): Membership {
  const others = (nodes: readonly NodeId[]) =>
    [...new Set(nodes)].filter((node) => node !== voter).sort((a, b) => a - b);
  return {
    voters: [voter],
    learners: others([...before.voters, ...before.learners]).filter((node) => !gone.includes(node)),
    removed: others([...before.removed, ...gone]),
  };
}
