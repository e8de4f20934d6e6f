import type { Clock } from '../../lib/index.ts';
import type { Logger } from '../../lib/telemetry/index.ts';
import type { NodeId, RaftCore } from '../core/index.ts';
import { Applier } from './applier.ts';
import { BatchTiming } from './batch-timing.ts';
import { CommittedLog } from './committed-stream.ts';
import type { DriverMetrics } from './driver-metrics.ts';
import { IgnoredPeers } from './ignored-peers.ts';
import { LeadWatch, type StallCounters } from './lead-watch.ts';
import { LeaderRequests } from './leader-requests.ts';
import { LogRetention } from './log-retention.ts';
import { MessageFilter } from './message-filter.ts';
import type { OpenState } from './open-state.ts';
import { PeerReads } from './peer-reads.ts';
import { PledgeSharing } from './pledge-sharing.ts';
import { Proposals } from './proposals.ts';
import type { RaftStatus } from './raft-node.ts';
import { ReadRounds } from './read-rounds.ts';
import { Recovery } from './recovery.ts';
import { RecoveryRecords } from './recovery-records.ts';
import { RollbackCheck } from './rollback-check.ts';
import { SnapshotIntake } from './snapshot-intake.ts';
import { SnapshotSender } from './snapshots.ts';
import { StandbyConnections } from './standby-connections.ts';
import type { StateMachine } from './state-machine.ts';
import { StatusListeners } from './status-listeners.ts';
import { type Durable, StorageWriter } from './storage-writer.ts';
import { Ticker } from './ticker.ts';
import type { Transport } from './transport/transport.ts';
import type { RaftTuning } from './tuning.ts';

export interface RaftDriverOptions {
  readonly id: NodeId;
  readonly groupId: number;
  readonly core: RaftCore;
  readonly opened: OpenState;
  readonly clock: Clock;
  /** Runs a callback in a later turn of the event loop, after pending input was read. */
  readonly soon: (callback: () => void) => void;
  /** The share of the time since the last call, 0 to 1, in which the event loop was busy. */
  readonly loopLoad: () => number;
  readonly stallCounters: StallCounters | undefined;
  readonly transport: Transport;
  readonly stateMachine: StateMachine;
  readonly log: Logger;
  readonly metrics: DriverMetrics;
  readonly tuning: RaftTuning;
}

/** Events that the parts report to their driver. */
export interface DriverHooks {
  readonly onDurable: (done: readonly Durable[]) => void;
  /** The node must stop. */
  readonly onFailure: (error: unknown) => void;
  readonly onTick: () => void;
  readonly onEntriesRead: (node: NodeId, outcome: 'read' | 'failed') => void;
  readonly onSnapshotSent: (node: NodeId, outcome: 'sent' | 'failed') => void;
  /** The status listeners must be notified. */
  readonly onStatusDue: () => void;
  readonly wake: () => void;
  readonly isRunning: () => boolean;
  readonly status: () => RaftStatus;
}

/** Creates the parts of a driver, without starting them. */
export function driverParts(options: RaftDriverOptions, hooks: DriverHooks) {
  const { core, opened, clock, metrics, tuning, stateMachine, log } = options;
  const { raftLog, highWater, mark } = opened;
  const { applied, membership } = opened.initial;
  const { onFailure, onStatusDue, wake, isRunning, status } = hooks;
  const { markLagMs, persistBytes, readersMax, tickMs } = tuning;
  const { logKeepBytes, catchUpKeepBytes } = tuning;
  const electionMs = tickMs * tuning.electionTicks;
  const listeners = new StatusListeners(clock);
  const pledges = new RecoveryRecords(mark.pledges, () => writer.pledged());
  const writer: StorageWriter = new StorageWriter(
    {
      raftLog,
      highWater,
      pledges,
      clock,
      metrics,
      markLagMs,
      retentionLimits: () => retention.limits(),
      onDurable: hooks.onDurable,
      onFailure,
    },
    mark,
  );
  const proposals = new Proposals({
    clock,
    metrics,
    entryBytesMax: tuning.entryBytesMax,
    batchBytesMax: tuning.appendBytesMax,
    countMax: tuning.proposalsMax,
    timeoutMs: 2 * electionMs,
  });
  const batchTiming = new BatchTiming(tuning.appendBytesMax);
  const reads = new ReadRounds(clock, 2 * tuning.electionTicks, readersMax);
  const committed = new CommittedLog(raftLog, applied);
  const report = hooks.onSnapshotSent;
  const snapshots = new SnapshotSender({ stateMachine, metrics, log, report });
  const retention: LogRetention = new LogRetention(
    {
      core,
      stateMachine,
      raftLog,
      writer,
      persistBytes,
      logKeepBytes,
      catchUpKeepBytes,
      isRunning,
      onFailure,
    },
    applied,
  );
  const peerReads = new PeerReads({ raftLog, log, report: hooks.onEntriesRead });
  const applier = new Applier(
    stateMachine,
    { applied, membership },
    (entry, result) => {
      retention.countApplied(entry.data.length);
      proposals.applied(entry, result);
      if (entry.kind === 'membership') onStatusDue();
    },
    wake,
  );
  const intake = new SnapshotIntake({
    stateMachine,
    applier,
    metrics,
    onInstalled: onStatusDue,
    onFailure,
  });
  const rollbackCheck = new RollbackCheck({
    id: options.id,
    voters: membership.voters,
    isUnnecessary: opened.begins || options.transport.reminds !== true,
    isForgetful: opened.recovering === 'forgetful',
    hard: opened.initial.hard,
    end: core.status(),
    ticks: tuning.electionTicks,
    log,
    onForgotten: (because) => recovery.begin(because, 'reminder'),
  });
  const recovery: Recovery = new Recovery(
    { core, raftLog, writer, reads, rollbackCheck, log, onChange: onStatusDue, wake, isRunning },
    opened.recovering,
  );
  const ignoredPeers = new IgnoredPeers(clock, log, metrics.ignoredPeers);
  const { id } = options;
  const messageFilter = new MessageFilter({
    id,
    core,
    raftLog,
    rollbackCheck,
    ignoredPeers,
    pledges,
    recovery,
  });
  const { incarnation } = opened;
  const pledgeSharing = new PledgeSharing({ id, incarnation, core, pledges });
  const standbyConnections = new StandbyConnections(id, tuning.electionTicks);
  const requests = new LeaderRequests({ core, raftLog, listeners, status, wake, electionMs });
  const { stallCounters } = options;
  const leadWatch = new LeadWatch({ clock, tickMs, log, stallCounters });
  const ticker = new Ticker({ clock, soon: options.soon, tickMs, onTick: hooks.onTick });
  return {
    listeners,
    writer,
    proposals,
    batchTiming,
    reads,
    committed,
    snapshots,
    retention,
    peerReads,
    applier,
    intake,
    recovery,
    messageFilter,
    pledgeSharing,
    standbyConnections,
    requests,
    leadWatch,
    ticker,
  };
}
