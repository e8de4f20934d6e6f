import { dirname, join } from 'node:path';
import { sharedLookup } from '../../client/index.ts';
import type { PrestartedProcesses } from '../../hsm/index.ts';
import {
  type Cancellation,
  deferred,
  type Random,
  ReachabilityProbes,
  StrongroomError,
} from '../../lib/index.ts';
import type { Logger, LogLevels, PromMetrics } from '../../lib/telemetry/index.ts';
import type { NodeId } from '../../raft/index.ts';
import type { RetainedRoot } from '../../seal/index.ts';
import type { Store } from '../../store/index.ts';
import type { NodeTls } from '../cluster/certificates/index.ts';
import type { ClusterClock } from '../cluster/clock/cluster-clock.ts';
import type { Participation } from '../cluster/consensus/participation.ts';
import { startReplica } from '../cluster/consensus/replica.ts';
import { restartPastFork } from '../cluster/consensus/restart-past-fork.ts';
import { type ParticipationOptions, startVoter } from '../cluster/consensus/voter.ts';
import { catchUp, gapBeforeLog } from '../cluster/integrity/catch-up.ts';
import { integrityMetrics } from '../cluster/integrity/integrity-metrics.ts';
import { IntegrityWatch } from '../cluster/integrity/integrity-watch.ts';
import { openState } from '../cluster/integrity/open-state.ts';
import { RebuildEnd } from '../cluster/integrity/rebuild-end.ts';
import { openRebuildResponder } from '../cluster/integrity/rebuild-responder.ts';
import { KnownRecoveries } from '../cluster/lost-majority/known-recoveries.ts';
import { NoticeExchange } from '../cluster/lost-majority/notice-exchange.ts';
import { NoticeFile } from '../cluster/lost-majority/notice-file.ts';
import { KeyProof } from '../cluster/peers/key-proof.ts';
import { peerChannelCredentials } from '../cluster/peers/peer-credentials.ts';
import { PeerGate } from '../cluster/peers/peer-gate.ts';
import { PeerPort } from '../cluster/peers/peer-port.ts';
import { readContacts } from '../cluster/records/contacts.ts';
import type { Identity } from '../cluster/records/identity.ts';
import { MEMBER_RECORDS, Members } from '../cluster/records/members.ts';
import { SystemRecords } from '../cluster/records/system-records.ts';
import type { LiveConfig, NodeConfig } from '../config/index.ts';
import type { AskPin } from '../keys/slots.ts';
import { SpaceWatch } from '../machine/data-directory/space-watch.ts';
import type { Closers } from '../machine/process/closers.ts';
import { type PortGates, portGate } from '../machine/process/port-gate.ts';
import type { Tracing } from '../monitoring/tracing.ts';
import type { Reload } from './reload.ts';

const PREVIOUS_CONNECTIONS_MS = 30_000;

export interface Platform {
  /** The configuration when the node was started. */
  readonly config: NodeConfig;
  /** The configuration with later changes. */
  readonly live: LiveConfig;
  readonly reload: Reload;
  readonly identity: Identity;
  readonly tls: NodeTls;
  readonly clock: ClusterClock;
  readonly random: Random;
  readonly log: Logger;
  readonly logLevels: LogLevels;
  readonly metrics: PromMetrics;
  /** The node's tracer; undefined if tracing is off. */
  readonly tracing: Tracing | undefined;
  readonly version: string;
  /** When the sources of this build were last changed. */
  readonly sourceDateMs: number | undefined;
  readonly retainedRoot: RetainedRoot;
  readonly askPin: AskPin;
  readonly firstRootToken: string | undefined;
  /** Prepares the vault before clients can connect. For development only. */
  readonly setUp: ((address: string) => Promise<void>) | undefined;
  readonly gates: PortGates;
  readonly prestarted: PrestartedProcesses;
}

/** The base of a node: its state, its place in the cluster, and its connections to other nodes. */
export interface Foundation extends Platform {
  readonly store: Store;
  readonly records: SystemRecords;
  readonly members: Members;
  readonly recoveries: KnownRecoveries;
  readonly notices: NoticeExchange;
  readonly participation: Participation;
  readonly integrity: IntegrityWatch;
  readonly space: SpaceWatch;
  readonly peers: OwnPeerPort;
  readonly probes: ReachabilityProbes;
  /** Proves to others that this node is unsealed, once it is. */
  readonly keys: KeyProof;
  readonly stopped: Promise<{ readonly because: unknown }>;
  /** Stops this node, with a reason. */
  readonly end: (because: unknown) => void;
}

/** The port for other nodes, and the certificate that this node shows when it calls them. */
export interface OwnPeerPort {
  readonly port: Pick<PeerPort, 'addService' | 'answer'>;
  /** Returns this node's certificate, as of its last renewal. */
  readonly tls: () => NodeTls;
  renewed(tls: NodeTls): void;
  /**
   * Accepts connections. Until `complete` is called, requests wait, except those for Raft and the feed.
   * @param isLearner makes all requests wait until `started` is called.
   */
  listen(isLearner: boolean): Promise<void>;
  complete(): void;
  /** Reports that the start can't fail any more. */
  started(): void;
}

/** @param signal cancels the rebuild of a damaged state. */
export async function openFoundation(
  platform: Platform,
  closers: Closers,
  signal: Cancellation,
): Promise<Foundation> {
  const { config, identity, clock, log, metrics } = platform;
  const failed = deferred<{ readonly because: unknown }>();
  const fail = (because: unknown) => failed.resolve({ because });
  const { dataDir } = config;
  const opened = await openState({ dataDir, clock, log, metrics, onFailed: fail });
  const { store } = opened;
  closers.own('store', store);
  const late: { participation?: Participation } = {};
  const records = new SystemRecords(store, (transaction, signal) => {
    if (late.participation !== undefined) return late.participation.commit(transaction, signal);
    throw new StrongroomError('raft.stopped', 'Cannot write yet: the node is starting');
  });
  const peers = openPeerPort(platform, records, closers);
  const members = closers.own(
    'members',
    new Members(records, (await readContacts(dataDir)) ?? identity.contacts, config.peer.routes, {
      log,
      metrics,
    }),
  );
  await members.reload();
  const integrity = closers.own(
    'integrity',
    new IntegrityWatch({
      store,
      records,
      node: identity.node,
      clock,
      log: log.child({ part: 'integrity' }),
      metrics,
      recordsPerSecondMax: config.integrity.verifyRecordsPerSecondMax,
      yieldsForMs: config.integrity.verifyEveryMs / 2,
      outOfService(because) {
        integrityMetrics(metrics).outOfService.set(1);
        log.error({ code: because.code, error: because.message }, 'Out of service');
        fail(because);
      },
    }),
  );
  const space = closers.own('space', watchSpace(platform, store));
  const probes = closers.own('probes', new ReachabilityProbes({ clock, lookup: sharedLookup }));
  const keys = closers.own('proof of the keys', new KeyProof());
  const trusted = () => peers.tls().caPem;
  const file = closers.own('recovery notice', new NoticeFile(dataDir, log));
  const recoveries = new KnownRecoveries({ identity, store, records, members, trusted, file, log });
  await recoveries.resume();
  const parts = {
    ...platform,
    store,
    records,
    recoveries,
    keys,
    probes,
    peerServices: peers.port,
    credentials: (node: number) =>
      peerChannelCredentials(peers.tls(), { clusterId: identity.clusterId, node }),
    addressOf: (node: number) => members.peerAddressOf(node),
    members,
    beforeLeading: () => clock.whenCompared(),
  };
  const notices = new NoticeExchange(parts);
  const options = { ...parts, notices };
  const rebuilding =
    opened.rebuilding ??
    (identity.kind === 'voter' ? await gapBeforeLog(dataDir, store.revision) : undefined);
  if (rebuilding !== undefined) await rebuild(options, rebuilding, peers.tls(), signal);
  integrityMetrics(metrics).outOfService.set(0);
  const start = identity.kind === 'replica' ? startReplica : startVoter;
  const participation = await start(options);
  late.participation = participation;
  closers.own('participation', participation);
  closers.add('fork watch', restartPastFork(store, recoveries, fail));
  // The port opens early, because the nodes that this one has called call back at once, and would pause if refused.
  // A learner must not catch up yet. The leader would give it a vote, and keep a dead voter if the start fails after all.
  const voters = participation.raft?.status().membership.voters;
  await peers.listen(voters?.includes(identity.node as NodeId) === false);
  if (rebuilding !== undefined) closers.own('rebuild', new RebuildEnd(dataDir, participation, log));
  return {
    ...platform,
    store,
    records,
    members,
    recoveries,
    notices,
    participation,
    integrity,
    space,
    peers,
    probes,
    keys,
    stopped: Promise.race([failed.promise, participation.stopped]),
    end: fail,
  };
}

/** Rebuilds a node's state. A read replica needs only an empty one, because it is fed anyway. */
async function rebuild(
  options: ParticipationOptions & Platform,
  because: string,
  tls: NodeTls,
  signal: Cancellation,
): Promise<void> {
  const { identity, members, store, log, version } = options;
  if (identity.kind === 'voter') {
    using _desk = await openRebuildResponder({
      self: { clusterId: identity.clusterId, node: identity.node as NodeId, incarnation: 1 },
      because,
      version,
      members,
      applied: () => store.revision,
      port: new PeerPort({ tls, clock: options.clock }),
      listen: (port) => listenForPeers(port, options),
      clock: options.clock,
      log,
    });
    await catchUp(options, signal);
  }
}

/** Watches all folders that a node writes to. New ones will be on the volume of the data directory. */
function watchSpace({ config, clock, log, metrics }: Platform, store: Store): SpaceWatch {
  const { dataDir, sidecarDir = join(dataDir, 'sidecar'), audit } = config;
  return new SpaceWatch({
    dataDir,
    folders: new Map([
      ['data', dataDir],
      ['log', join(dataDir, 'log')],
      ['state', join(dataDir, 'state')],
      ['sidecar', sidecarDir],
      ...audit.files.map(({ name, path }) => [`audit ${name}`, dirname(path)] as const),
    ]),
    onFull: () => store.prepareRestart(),
    clock,
    log: log.child({ part: 'space' }),
    metrics,
  });
}

function openPeerPort(platform: Platform, records: SystemRecords, closers: Closers): OwnPeerPort {
  const { clock } = platform;
  let tls = platform.tls;
  let complete = () => {};
  const started = deferred<void>();
  const members = new PeerGate(records, () => tls.caPem);
  const unwatch = records.onChange(MEMBER_RECORDS, () => members.recheck());
  closers.add('peer gate', unwatch);
  // Closed late, so that other nodes still get answers while this one hands over leadership.
  const port = closers.own('peer port', new PeerPort({ tls, members, clock }));
  return {
    port,
    tls: () => tls,
    renewed(fresh) {
      tls = fresh;
      port.renew(fresh);
      // By then nodes have new connections, and requests on the old ones have their responses.
      clock.after(PREVIOUS_CONNECTIONS_MS, () => members.recheck());
    },
    async listen(isLearner) {
      complete = port.holdEarlyCalls();
      await listenForPeers(port, platform, isLearner ? started.promise : undefined);
    },
    complete: () => complete(),
    started: started.resolve,
  };
}

async function listenForPeers(
  port: PeerPort,
  platform: Platform,
  after?: Promise<void>,
): Promise<void> {
  const { limits, peer } = platform.config;
  await port.listen(peer.listen, portGate('peer', limits, platform), after);
}
