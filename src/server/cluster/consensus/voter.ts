import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { ChannelCredentials, Server } from '@grpc/grpc-js';
import {
  type Cancellation,
  memoryBudget,
  type Random,
  type ReachabilityProbes,
  writeAtomically,
} from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import {
  DEFAULT_TUNING,
  GrpcTransport,
  type NodeId,
  nextIncarnation,
  nodeDisk,
  type RaftNode,
  startRaftNode,
} from '../../../raft/index.ts';
import { ConsistencyGate, Freshness, raftSource } from '../../../replication/index.ts';
import { encodeTransaction, type Store } from '../../../store/index.ts';
import type { NodeConfig } from '../../config/index.ts';
import type { ClusterClock } from '../clock/cluster-clock.ts';
import type { KnownRecoveries } from '../lost-majority/known-recoveries.ts';
import type { NoticeExchange } from '../lost-majority/notice-exchange.ts';
import { watchForks } from '../lost-majority/recoveries.ts';
import { becomeSoleVoter } from '../lost-majority/sole-voter.ts';
import type { KeyProof } from '../peers/key-proof.ts';
import { readCaKey } from '../records/ca-key.ts';
import type { Identity } from '../records/identity.ts';
import type { Members } from '../records/members.ts';
import type { SystemRecords } from '../records/system-records.ts';
import { feedReplicas } from './feed-replicas.ts';
import { feedWorkers } from './feed-workers.ts';
import { Leadership } from './leadership.ts';
import type { Participation, Proposals, RestoreFenceDeps } from './participation.ts';
import { firstRecentEntry, recallRequests } from './recall-requests.ts';
import { openSidecar } from './sidecar.ts';
import { takesPart } from './takes-part.ts';
import { trackAge } from './track-age.ts';
import { VoterPosition } from './voter-position.ts';

const GROUP = 0;

const foundedFile = (dataDir: string) => join(dataDir, 'founded');

export interface ParticipationOptions {
  readonly config: NodeConfig;
  readonly identity: Identity;
  readonly store: Store;
  readonly peerServices: Pick<Server, 'addService'>;
  readonly credentials: (peer: number) => ChannelCredentials;
  readonly addressOf: (node: number) => string | undefined;
  readonly members: Members;
  /** See `OldPeers.isCleared`. */
  readonly isCleared: (node: number) => boolean;
  readonly records: SystemRecords;
  readonly recoveries: KnownRecoveries;
  readonly notices: NoticeExchange;
  readonly keys: Pick<KeyProof, 'of' | 'onChange'>;
  readonly probes: ReachabilityProbes;
  /** Resolves when this node may act as a leader. */
  readonly beforeLeading: () => Promise<void>;
  /** Builds the checks that every proposal of a voter passes. */
  readonly openProposals: (deps: RestoreFenceDeps, raft: RaftNode) => Proposals;
  readonly clock: ClusterClock;
  readonly random: Random;
  readonly log: Logger;
  readonly metrics: Metrics;
}

/** Takes part in the Raft group: as a voter, or as a learner until it may vote. */
export async function startVoter(options: ParticipationOptions): Promise<Participation> {
  const { config, store, clock, log, metrics } = options;
  const { self, transport, raft } = await startRaft(options);
  const isNonVoter = () => options.members.get(self.node)?.kind === 'learner';
  const leadership = new Leadership(raft, store, clock, {
    ...options,
    isCutOff: (): boolean => isNonVoter() && clock.isIsolated && age.state().isCutOff === true,
  });
  const toLog: RestoreFenceDeps = {
    store,
    propose: (transaction, signal) => raft.propose(encodeTransaction(transaction), { signal }),
    readyTerm: () => (leadership.isReady ? raft.leadingTerm : undefined),
  };
  const proposals = options.openProposals(toLog, raft);
  const readIndex = async (signal: Cancellation) => (await raft.readIndex({ signal })) as number;
  const freshness = new Freshness({ store, clock, requestReadIndex: readIndex });
  raft.onConfirmed((index, asOfMs) => freshness.confirm(index, asOfMs));
  // For a voter that is cut off, the same limit applies as for a replica.
  const { stalenessMaxMs } = config.replica;
  const position = new VoterPosition({
    status: () => raft.status(),
    freshness,
    clock,
    log,
    metrics,
    stalenessMaxMs,
  });
  const gate = new ConsistencyGate({
    store,
    freshness,
    clock,
    stalenessMaxMs,
    queriesLeaderWhenStale: true,
    forkBefore: watchForks(options.records),
  });
  const age = trackAge(options, freshness);
  const feed = { self, source: raftSource(raft), store, readIndex, clock };
  const feeding = feedReplicas(feed, options);
  return {
    self,
    raft,
    readIndex,
    isNonVoter,
    isLeader: () => leadership.isReady,
    leader: () => leadership.leader,
    whenLeaderKnown: (signal, fallback) => leadership.whenKnown(signal, fallback),
    anotherWay: (tried) =>
      leadership.leader === 0 || tried.has(leadership.leader) ? undefined : leadership.leader,
    commit: proposals.commit,
    confirmReads: proposals.confirmReads,
    admitRestore: proposals.admitRestore,
    freshen: (consistency, signal) => gate.ready(consistency, signal),
    stateAge: () => age.state(),
    age,
    position: () => position.position(),
    feedWorkers: (port) => feedWorkers(port, feed, log),
    onLeading: (listener) => leadership.onChange(listener),
    stopped: raft.stopped,
    async [Symbol.asyncDispose]() {
      feeding[Symbol.dispose]();
      leadership[Symbol.dispose]();
      age[Symbol.dispose]();
      position[Symbol.dispose]();
      await raft.stop();
      proposals[Symbol.dispose]();
      transport.close();
      await freshness[Symbol.asyncDispose]();
    },
  };
}

/** Opens the log on disk, and starts Raft on it. */
async function startRaft(options: ParticipationOptions) {
  const { config, identity, store, clock, random, log, metrics } = options;
  const logFolder = join(config.dataDir, 'log');
  await mkdir(logFolder, { recursive: true, mode: 0o700 });
  const sidecarDisk = await openSidecar(config);
  const id = identity.node as NodeId;
  const { clusterId } = identity;
  const incarnation = await nextIncarnation(sidecarDisk, { clusterId, groupId: GROUP, node: id });
  const self = { clusterId, node: id, incarnation };
  const transport = new GrpcTransport({
    self,
    credentials: options.credentials,
    addressOf: options.addressOf,
    requirePeerCertificate: true,
    takesPart: (node, role) =>
      options.isCleared(node) &&
      !options.recoveries.isWrittenOff(node) &&
      takesPart(options.members.get(node), role),
    clock,
    random,
    probes: options.probes,
    log: log.child({ part: 'transport' }),
    metrics,
  });
  transport.register(options.peerServices);
  const lately = await firstRecentEntry(logFolder, clock.wallMs());
  const founds = identity.founder && !(await hasFounded(config.dataDir, store.revision));
  const disk = await nodeDisk(logFolder);
  const { dataDir } = config;
  const isLogReplaced = await becomeSoleVoter({
    ...options,
    dataDir,
    groupId: GROUP,
    disk,
    sidecarDisk,
  });
  const raft = await startRaftNode({
    id,
    clusterId,
    groupId: GROUP,
    incarnation,
    disk,
    sidecarDisk,
    clock,
    random,
    transport,
    stateMachine: store,
    tuning: tuningOf(config.raft),
    log: log.child({ part: 'raft' }),
    metrics,
    ...(founds ? { bootstrap: { voters: [id], learners: [], removed: [] } } : {}),
  });
  if (identity.founder) await noteFounded(config.dataDir);
  if (lately !== undefined && !isLogReplaced) void recallRequests(raft, store, lately, log);
  return { self, transport, raft };
}

/** The log has at least this many segments, because only whole segments are removed, and never the newest. */
const SEGMENTS_MIN = 4;

/** Returns the Raft tuning. A short log also needs small segments, and a state that is persisted often. */
function tuningOf(raft: NodeConfig['raft']) {
  const share = Math.floor(raft.logKeepBytes / SEGMENTS_MIN);
  return {
    ...raft,
    segmentBytesMax: Math.min(DEFAULT_TUNING.segmentBytesMax, share),
    persistBytes: Math.min(DEFAULT_TUNING.persistBytes, share),
    unappliedBytesMax: memoryBudget.scaled(DEFAULT_TUNING.unappliedBytesMax),
    windowBytesMax: Math.min(DEFAULT_TUNING.windowBytesMax, raft.logKeepBytes),
  };
}

/**
 * Whether this founder's cluster exists. If it does, a missing log was lost, and a new log would start a second cluster
 * with the same name next to the other nodes.
 *
 * @param applied number of entries in the node's state
 */
async function hasFounded(dataDir: string, applied: number): Promise<boolean> {
  if (existsSync(foundedFile(dataDir)) || applied > 0) return true;
  // An older version left no such file. Then the CA's key decides, because `init` removes it from the disk. Before
  // `init`, the cluster has no other nodes, and nothing that could be lost.
  return (await readCaKey(dataDir)) === undefined;
}

/** Records that the cluster was founded. Call it once its first log is on disk. */
async function noteFounded(dataDir: string): Promise<void> {
  if (existsSync(foundedFile(dataDir))) return;
  const text = 'This node has founded its cluster. Keep this file with identity.json.\n';
  await writeAtomically(foundedFile(dataDir), text, 0o600);
}
