import { rm } from 'node:fs/promises';
import { isAbsolute, join, relative } from 'node:path';
import { loadSodium } from '../../barrier/index.ts';
import { shareHostNames } from '../../client/index.ts';
import { PrestartedProcesses } from '../../hsm/index.ts';
import {
  type Cancellation,
  hasCode,
  programVersion,
  SystemRandom,
  sourceDateMs,
  systemClock,
} from '../../lib/index.ts';
import type { ClosableLogger, Logger, PromMetrics } from '../../lib/telemetry/index.ts';
import type { NodeId, RaftNode } from '../../raft/index.ts';
import type { RetainedRoot } from '../../seal/index.ts';
import { diskRefused } from '../../store/index.ts';
import { writeAtomically } from '../cluster/certificates/index.ts';
import { clockFault } from '../cluster/clock/clock-fault.ts';
import { ClusterClock } from '../cluster/clock/cluster-clock.ts';
import { readNotedTime } from '../cluster/clock/noted-time.ts';
import { bestOf } from '../cluster/leadership/fitness.ts';
import { withdrawOutdatedRecovery } from '../cluster/lost-majority/sole-voter.ts';
import type { LiveConfig, NodeConfig } from '../config/index.ts';
import { type AskPin, tokenAddresses } from '../keys/slots.ts';
import { holdDataDirectory } from '../machine/data-directory/hold.ts';
import { deleteCopies } from '../machine/data-directory/state-copies.ts';
import { reportMemory } from '../machine/memory/memory-metrics.ts';
import { Closers } from '../machine/process/closers.ts';
import { disableCoreDumps } from '../machine/process/core-dumps.ts';
import { limitNodeOptions } from '../machine/process/node-options.ts';
import { type PortGates, portGate } from '../machine/process/port-gate.ts';
import { requireNativeCode } from '../machine/process/require-native-code.ts';
import { openIdentity } from '../members/joining/open-identity.ts';
import { clearForRejoin } from '../members/removal/rejoin.ts';
import { refuseRetired } from '../members/removal/removal.ts';
import { retireIfRemoved } from '../members/removal/removal-watch.ts';
import { startMetricsServer } from '../monitoring/metrics-server.ts';
import { Tracing } from '../monitoring/tracing.ts';
import { listenForClients, setUpAlone } from '../serving/ports/api.ts';
import { type Foundation, openFoundation } from './foundation.ts';
import { Reload } from './reload.ts';
import { openService, type Service } from './service.ts';
import { startBackgroundJobs } from './start-background-jobs.ts';
import { watchVoterSpace } from './voter-space-watch.ts';

const HAND_OVER_MS = 5_000;
const FAREWELL_MS = 10_000;
/** How long to wait for the reports of possible leaders. Raft chooses among those that do not answer. */
const QUERY_MS = 300;

export interface RunningNode {
  readonly node: number;
  /** Resolves when the node ends by itself: disk failure, removal, divergence, broken invariant. */
  readonly stopped: Promise<{ readonly because: unknown }>;
  /**
   * Hands over leadership if the node has it, lets requests finish, and closes everything. A node that is out of
   * service stops answering first.
   *
   * @param next `begin-again` if a node follows in this process, which then gets the root key.
   */
  stop(next?: 'begin-again'): Promise<void>;
}

/**
 * Starts one node from its configuration: founds a cluster, joins one, or continues from its data directory. Resolves
 * when the node serves, sealed or not. From then on, `ready.json` is in the data directory, so that other programs can
 * wait for it.
 *
 * @throws StrongroomError if the node cannot start. Everything is closed then.
 */
export async function startNode(
  live: LiveConfig,
  options: {
    readonly log: ClosableLogger;
    readonly metrics: PromMetrics;
    readonly signal: Cancellation;
    readonly retainedRoot: RetainedRoot;
    /** Asks for the PIN of seal slots with `pinPrompt`. */
    readonly askPin: AskPin;
    /** The root token of a vault that is set up on this node. For development only. */
    readonly firstRootToken?: string | undefined;
    /** Prepares the vault at a separate address. Clients can connect afterwards. For development only. */
    readonly setUp?: ((address: string) => Promise<void>) | undefined;
  },
): Promise<RunningNode> {
  const closers = new Closers(options.log);
  try {
    return await start(live, options, closers);
  } catch (error) {
    await closers.closeAll();
    const { dataDir } = live.current;
    // A file in the data directory is unusable, most often because root created it instead of the service's user.
    if (isFileTrouble(error, dataDir))
      throw diskRefused(`start from data directory ${dataDir}`, error);
    throw error;
  }
}

function isFileTrouble(error: unknown, dataDir: string): boolean {
  if (!(error instanceof Error) || !('syscall' in error) || !('path' in error)) return false;
  const within = relative(dataDir, String(error.path));
  return !within.startsWith('..') && !isAbsolute(within);
}

async function start(
  live: LiveConfig,
  options: Parameters<typeof startNode>[1],
  closers: Closers,
): Promise<RunningNode> {
  const { signal, retainedRoot, askPin, firstRootToken, setUp } = options;
  const config = live.current;
  const version = programVersion();
  const random = new SystemRandom();
  const tracing = await startTracing(config, { ...options, random, version }, closers);
  const log = tracing?.log(options.log) ?? options.log;
  const metrics = tracing?.metrics(options.metrics) ?? options.metrics;
  await requireNativeCode(config, log);
  // The lock comes first, because until then the node's files and ports may belong to another process.
  closers.own('data directory', await holdDataDirectory(config.dataDir, { version, log }));
  await deleteCopies(config.dataDir);
  closers.add('memory metrics', reportMemory(metrics));
  const reload = closers.own('reload', new Reload(live, askPin, log));
  const prestarted = closers.own('HSM processes', new PrestartedProcesses(systemClock));
  const platform = {
    clock: new ClusterClock(systemClock, await readNotedTime(config.dataDir)),
    random,
    log,
    logLevels: options.log.levels,
    metrics,
    tracing,
    version,
    sourceDateMs: sourceDateMs(),
    retainedRoot,
    askPin,
    firstRootToken,
    setUp,
    gates: new Set() as PortGates,
    prestarted,
  };
  shareHostNames();
  // Core dumps are disabled before any key is read or created, even by an HSM process, because HSM processes inherit the limit.
  const limited = disableCoreDumps(log).then(() => prestarted.start(tokenAddresses(config)));
  await Promise.all([limited, loadSodium(), limitNodeOptions(log)]);
  const state: NodeState = { ready: false, failed: false, service: undefined };
  const addresses = {
    api: config.api.advertise ?? config.api.listen,
    peer: config.peer.advertise ?? config.peer.listen,
    metrics: config.metrics?.advertise ?? config.metrics?.listen ?? '',
  };
  if (config.metrics !== undefined) {
    // Started early, so that a node that waits to join or to unseal can be monitored, too.
    const server = await startMetricsServer({
      listen: config.metrics.listen,
      gate: portGate('metrics', config.limits, platform),
      text: () => metrics.text(),
      contentType: metrics.contentType,
      ready: () => state.ready,
      refusal: () =>
        (state.ready ? state.service?.health.refusal() : undefined) ??
        (clockFault(platform.clock) || 'it is starting or stopping'),
    });
    closers.own('metrics', server);
  }
  await clearForRejoin(config, log);
  refuseRetired(config.dataDir);
  await withdrawOutdatedRecovery(config.dataDir);
  const { identity, tls } = await openIdentity(config, addresses, { ...platform, signal });
  if (tracing !== undefined) tracing.node = identity.node;
  const named = { ...platform, log: log.child({ node: identity.node }) };
  const foundation = await openFoundation(
    { config, live, reload, identity, tls, ...named },
    closers,
    signal,
  );
  const service = await openService(foundation, closers);
  closers.own('room watch', watchVoterSpace(foundation, service.exchange.calls));
  const jobs = await startBackgroundJobs(foundation, service, addresses);
  closers.own('duties', jobs);
  if (setUp !== undefined) {
    await setUpAlone(service, foundation, setUp);
    await listenForClients(service.api, foundation);
  }
  state.service = service;
  state.ready = true;
  void foundation.stopped.then(() => {
    state.ready = false;
    state.failed = true;
  });

  const readyFile = join(config.dataDir, 'ready.json');
  await writeAtomically(
    readyFile,
    `${JSON.stringify({
      node: identity.node,
      name: identity.name,
      clusterId: identity.clusterId,
      apiAddress: addresses.api,
      peerAddress: addresses.peer,
      metricsAddress: addresses.metrics,
      pid: process.pid,
    })}\n`,
    0o644,
  );
  foundation.peers.started();
  named.log.info({ api: addresses.api, peer: addresses.peer }, 'Serving');
  return {
    node: identity.node,
    stopped: foundation.stopped.then(({ because }) => endOf(because, foundation, service)),
    async stop(next) {
      state.ready = false;
      if (next === 'begin-again') service.seal.retainRoot();
      await rm(readyFile, { force: true });
      if (!state.failed) await handOver(foundation.participation.raft, service, named.log);
      await closers.closeAll();
    },
  };
}

/** Returns why the node has stopped. One report of its removal ends Raft, but retiring for good needs more of them. */
async function endOf(
  because: unknown,
  foundation: Foundation,
  { exchange }: Pick<Service, 'exchange'>,
): Promise<{ readonly because: unknown }> {
  if (!hasCode(because, 'raft.stopped')) return { because };
  const limit = AbortSignal.timeout(FAREWELL_MS);
  // The others apply the removal one after the other, so this tries again.
  while (!limit.aborted) {
    const retired = await retireIfRemoved(foundation, exchange, limit);
    if (retired !== undefined) return { because: retired };
    await new Promise<void>((resolve) => systemClock.after(QUERY_MS, resolve));
  }
  return { because };
}

async function startTracing(
  config: NodeConfig,
  deps: Omit<Parameters<typeof Tracing.start>[1], 'clock'>,
  closers: Closers,
): Promise<Tracing | undefined> {
  if (config.tracing === undefined) return undefined;
  return closers.own(
    'tracing',
    await Tracing.start(config.tracing, { ...deps, clock: systemClock }),
  );
}

interface NodeState {
  ready: boolean;
  failed: boolean;
  service: Pick<Service, 'health'> | undefined;
}

/** Hands over leadership before anything is closed, so that clients find the new leader at once. */
async function handOver(
  raft: RaftNode | undefined,
  service: Pick<Service, 'reports'>,
  log: Logger,
): Promise<void> {
  if (raft?.status().role !== 'leader') return;
  const limit = new Promise<void>((resolve) => systemClock.after(HAND_OVER_MS, resolve));
  try {
    const reports = await service.reports(AbortSignal.timeout(QUERY_MS));
    const { node, membership } = raft.status();
    const next = bestOf(reports.values(), membership.voters, node)?.node as NodeId | undefined;
    await Promise.race([raft.transferLeadership(next), limit]);
  } catch (error) {
    // A cluster of one node has no other leader.
    log.info({ error: String(error) }, 'Leadership was not transferred');
  }
}
