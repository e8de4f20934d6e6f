import { dirname, join } from 'node:path';
import { sharedLookup } from '../../client/index.ts';
import {
  type Cancellation,
  deferred,
  ReachabilityProbes,
  StrongroomError,
} from '../../lib/index.ts';
import { quietLogger } from '../../lib/telemetry/index.ts';
import { LAST_COPY_ADVICE, type NodeId } from '../../raft/index.ts';
import type { Store } from '../../store/index.ts';
import { hasExpired, type NodeTls } from '../cluster/certificates/index.ts';
import { isolateSalvaged } from '../cluster/consensus/isolate-salvaged.ts';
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
import type { Needs, OwnPeerPort } from '../cluster/needs.ts';
import { KeyProof } from '../cluster/peers/key-proof.ts';
import { peerChannelCredentials } from '../cluster/peers/peer-credentials.ts';
import { PeerGate } from '../cluster/peers/peer-gate.ts';
import { PeerLinks } from '../cluster/peers/peer-links.ts';
import { PeerPort } from '../cluster/peers/peer-port.ts';
import { AUTHORITY_RECORD } from '../cluster/records/authority.ts';
import { readContacts } from '../cluster/records/contacts.ts';
import type { Identity } from '../cluster/records/identity.ts';
import { MEMBER_RECORDS, Members } from '../cluster/records/members.ts';
import { SystemRecords } from '../cluster/records/system-records.ts';
import { OldPeers } from '../cluster/upgrades/old-peers.ts';
import { SpaceWatch } from '../machine/data-directory/space-watch.ts';
import { portGate } from '../machine/process/port-gate.ts';
import type { NodeProcess } from './prepare-process.ts';
import { openProposalChecks } from './proposal-checks.ts';

const PREVIOUS_CONNECTIONS_MS = 30_000;

/** A prepared process that knows which node it is. */
type Platform = NodeProcess & { readonly identity: Identity; readonly tls: NodeTls };

/** The base of a node: its state, its place in the cluster, and its connections to other nodes. */
export type Foundation = Awaited<ReturnType<typeof openFoundation>>;

/**
 * @param signal cancels the rebuild of a damaged state.
 * @param onStoreFailed is called also while the node starts, when nobody waits for `stopped` yet.
 */
export async function openFoundation(
  platform: Platform,
  signal: Cancellation,
  onStoreFailed: (error: Error) => void,
) {
  const { config, identity, clock, log, metrics, closers, late } = platform;
  const failed = deferred<{ readonly because: unknown }>();
  const end = (because: unknown) => failed.resolve({ because });
  const { dataDir } = config;
  const onFailed = (error: Error) => {
    onStoreFailed(error);
    end(error);
  };
  const opened = await openState({ ...platform, dataDir, settings: config.integrity, onFailed });
  const store = closers.own('store', opened.store);
  const records = new SystemRecords(store, (transaction, signal) => {
    const participation = late.participation.ifSet();
    if (participation !== undefined) return participation.commit(transaction, signal);
    throw new StrongroomError('raft.stopped', 'Cannot write yet: the node is starting');
  });
  const peers = openPeerPort(platform, records);
  const contacts = (await readContacts(dataDir)) ?? identity.contacts;
  const members = new Members(records, contacts, config.peer.routes, { log, metrics });
  await closers.own('members', members).reload();
  const state = { ...platform, store, records, members, peers, end };
  const oldPeers = closers.own('old peers', late.oldPeers.set(openOldPeers(state)));
  await oldPeers.requireNoneRunning(signal);
  const integrity = closers.own('integrity', watchIntegrity(state));
  const space = closers.own('space', watchSpace(platform, store));
  const probes = closers.own('probes', new ReachabilityProbes({ clock, lookup: sharedLookup }));
  const keys = closers.own('proof of the keys', new KeyProof());
  const trusted = () => peers.tls().caPem;
  const file = closers.own('recovery notice', new NoticeFile(dataDir, log));
  const recoveries = new KnownRecoveries({ identity, store, records, members, trusted, file, log });
  await recoveries.resume();
  const parts = { ...state, recoveries, keys, probes, ...consensusAccess(state, oldPeers) };
  const notices = new NoticeExchange(parts);
  const options = { ...parts, notices, openProposals: proposalsOf(state, integrity) };
  const rebuilding =
    opened.rebuilding ??
    (identity.kind === 'voter' ? await gapBeforeLog(dataDir, store.revision) : undefined);
  if (rebuilding !== undefined) await rebuild(options, rebuilding, peers.tls(), signal);
  integrityMetrics(metrics).outOfService.set(0);
  const start = identity.kind === 'replica' ? startReplica : startVoter;
  const started = await start(await isolateSalvaged(options));
  const participation = closers.own('participation', late.participation.set(started));
  closers.add('fork watch', restartPastFork(store, recoveries, end));
  // The port opens early, because the nodes that this one has called call back at once, and would pause if refused.
  // A learner must not catch up yet. The leader would give it a vote, and keep a dead voter if the start fails after all.
  const voters = participation.raft?.status().membership.voters;
  await peers.listen(voters?.includes(identity.node as NodeId) === false);
  if (rebuilding !== undefined) closers.own('rebuild', new RebuildEnd(dataDir, participation, log));
  const stopped = Promise.race([failed.promise, participation.stopped]);
  return { ...state, recoveries, notices, participation, integrity, space, probes, keys, stopped };
}

/** How a voter or replica reaches the others, and what guards its leadership. */
function consensusAccess(
  { peers, members, identity, clock }: Needs<'peers' | 'members'>,
  oldPeers: OldPeers,
) {
  const { clusterId } = identity;
  return {
    peerServices: peers.port,
    credentials: (node: number) => peerChannelCredentials(peers.tls(), { clusterId, node }),
    addressOf: (node: number) =>
      oldPeers.isCleared(node) ? members.peerAddressOf(node) : undefined,
    isCleared: (node: number) => oldPeers.isCleared(node),
    beforeLeading: () => clock.whenCompared(),
  };
}

/** It has connections of its own, because it is needed before Raft starts. Only Raft checks the incarnation. */
function openOldPeers(parts: Needs<'peers' | 'members'>): OldPeers {
  const { peers, members, identity, clock } = parts;
  const { clusterId } = identity;
  const links = new PeerLinks({
    self: { clusterId, node: identity.node as NodeId, incarnation: 1 },
    credentials: (node) => peerChannelCredentials(peers.tls(), { clusterId, node }),
    addressOf: (node) => members.peerAddressOf(node),
    clock,
    log: quietLogger,
  });
  return new OldPeers({ ...parts, node: identity.node, links });
}

function proposalsOf(
  { clock, log, late }: Platform,
  { checks }: IntegrityWatch,
): ParticipationOptions['openProposals'] {
  return (deps, raft) =>
    openProposalChecks(deps, {
      raft,
      query: async (node, request, signal) =>
        late.exchange.ifSet()?.calls.request(node, request, signal),
      checkNow: () => checks.request(),
      clock,
      log: log.child({ part: 'integrity' }),
    });
}

function watchIntegrity(parts: Needs<'store' | 'records' | 'end'>): IntegrityWatch {
  const { config, identity, log, metrics } = parts;
  return new IntegrityWatch({
    ...parts,
    node: identity.node,
    log: log.child({ part: 'integrity' }),
    settings: config.integrity,
    outOfService(because) {
      integrityMetrics(metrics).outOfService.set(1);
      log.error({ code: because.code, error: because.message }, 'Out of service');
      parts.end(because);
    },
  });
}

/** Rebuilds a node's state. A read replica needs only an empty one, because it is fed anyway. */
async function rebuild(
  options: ParticipationOptions & Platform,
  because: string,
  tls: NodeTls,
  signal: Cancellation,
): Promise<void> {
  const { identity, members, store, clock, log, version } = options;
  if (hasExpired(tls.certificatePem, clock.wallMs())) {
    throw new StrongroomError(
      'cluster.certificate-invalid',
      `Cannot rebuild the state (${because}): the certificate has expired, if the clock is right, and without a state the node cannot renew it. If the other voters have a leader, replace this node. ${LAST_COPY_ADVICE}`,
    );
  }
  if (identity.kind === 'voter') {
    using _desk = await openRebuildResponder({
      self: { clusterId: identity.clusterId, node: identity.node as NodeId, incarnation: 1 },
      because,
      version,
      members,
      applied: () => store.revision,
      port: new PeerPort({ tls, clock }),
      listen: (port) => listenForPeers(port, options),
      clock,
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

function openPeerPort(platform: Platform, records: SystemRecords): OwnPeerPort {
  const { clock, closers, late } = platform;
  let tls = platform.tls;
  let complete = () => {};
  const started = deferred<void>();
  const members = new PeerGate(
    records,
    () => tls.caPem,
    (node) => late.oldPeers.get().refusalOf(node),
  );
  const unwatch = records.onChange(MEMBER_RECORDS, () => members.recheck());
  closers.add('peer gate', unwatch);
  // Connections with a certificate of a leaked CA get no time to finish.
  closers.add(
    'peer gate',
    records.onChange(AUTHORITY_RECORD, () => members.recheck()),
  );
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
