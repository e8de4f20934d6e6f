import { rm } from 'node:fs/promises';
import { isAbsolute, join, relative } from 'node:path';
import { hasCode, systemClock, writeAtomically } from '../../lib/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { diskRefused } from '../../store/index.ts';
import { clockFault } from '../cluster/clock/clock-fault.ts';
import { bestOf } from '../cluster/leadership/fitness.ts';
import { withdrawOutdatedRecovery } from '../cluster/lost-majority/sole-voter.ts';
import type { LiveConfig } from '../config/index.ts';
import { isStateFailure, wantRebuild } from '../machine/data-directory/rebuild-note.ts';
import { finishSalvage } from '../machine/data-directory/salvage-folders.ts';
import { Closers } from '../machine/process/closers.ts';
import { portGate } from '../machine/process/port-gate.ts';
import { openIdentity } from '../members/joining/open-identity.ts';
import { clearForRejoin } from '../members/removal/rejoin.ts';
import { refuseRetired } from '../members/removal/removal.ts';
import { retireIfRemoved } from '../members/removal/removal-watch.ts';
import { explainUnreadiness } from '../monitoring/explain-unreadiness.ts';
import { startMetricsServer } from '../monitoring/metrics-server.ts';
import { listenForClients, setUpAlone } from '../serving/ports/api.ts';
import { type Foundation, openFoundation } from './foundation.ts';
import { type NodeProcess, prepareProcess, type StartOptions } from './prepare-process.ts';
import { openService, type Service } from './service.ts';
import { startBackgroundJobs } from './start-background-jobs.ts';

const HAND_OVER_MS = 5_000;
const FAREWELL_MS = 10_000;
/** How long to wait for the reports of possible leaders. Raft chooses among those that do not answer. */
const QUERY_MS = 300;

export interface RunningNode {
  readonly node: number;
  /** Resolves when the node ends by itself: disk failure, removal, divergence, broken invariant. */
  readonly stopped: Promise<{ readonly because: unknown }>;
  /** Resolves when stopping this node is safe for the cluster: see `StopTurn`. */
  waitForTurn(): Promise<void>;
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
export async function startNode(live: LiveConfig, options: StartOptions): Promise<RunningNode> {
  const closers = new Closers(options.log);
  let storeFailure: Error | undefined;
  try {
    return await start(await prepareProcess(live, options, closers), options, (error) => {
      storeFailure = error;
    });
  } catch (error) {
    await closers.closeAll();
    const { dataDir } = live.current;
    // Damage in a record that the start needs would otherwise end every start.
    const rebuilds = await wantRebuild(dataDir, storeFailure, systemClock);
    if (rebuilds && !options.signal.aborted) return await startNode(live, options);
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
  prepared: NodeProcess,
  { signal }: StartOptions,
  onStoreFailed: (error: Error) => void,
): Promise<RunningNode> {
  const { config, addresses, closers, setUp } = prepared;
  const state = { ready: false, failed: false, step: 'it is waiting to found or join a cluster' };
  closers.own(
    'readiness log',
    explainUnreadiness(prepared, () => whyUnready(prepared, state)),
  );
  // Opened early, so that a node that waits to join or to unseal can be monitored, too.
  await listenForMetrics(prepared, state);
  await finishSalvage(config.dataDir);
  await clearForRejoin(config, prepared.log);
  refuseRetired(config.dataDir);
  await withdrawOutdatedRecovery(config.dataDir);
  const { identity, tls } = await openIdentity(config, addresses, { ...prepared, signal });
  state.step = 'it is opening its data';
  if (prepared.tracing !== undefined) prepared.tracing.node = identity.node;
  const log = prepared.log.child({ node: identity.node });
  const foundation = await openFoundation(
    { ...prepared, identity, tls, log },
    signal,
    onStoreFailed,
  );
  // A state that differs from the others' also ends the start, although the store itself has found nothing.
  void foundation.stopped.then(({ because }) => isStateFailure(because) && onStoreFailed(because));
  const service = await openService(foundation);
  await startBackgroundJobs(service);
  if (setUp !== undefined) {
    await setUpAlone(service, foundation, setUp);
    await listenForClients(service.api, foundation);
  }
  state.ready = true;
  state.step = 'it is stopping';
  void foundation.stopped.then(() => {
    state.ready = false;
    state.failed = true;
  });
  const readyFile = await writeReadyFile(foundation);
  foundation.peers.started();
  log.info({ api: addresses.api, peer: addresses.peer }, 'Serving');
  return {
    node: identity.node,
    stopped: foundation.stopped.then(({ because }) => endOf(because, service)),
    waitForTurn: () => service.stopTurn.wait(),
    async stop(next) {
      state.ready = false;
      if (next === 'begin-again') service.seal.retainRoot();
      await rm(readyFile, { force: true });
      if (!state.failed) await handOver(service);
      await closers.closeAll();
    },
  };
}

/** Says more than the health checks, whose reasons anybody can read. */
function whyUnready(
  { clock, late }: NodeProcess,
  state: { readonly ready: boolean; readonly step: string },
): string {
  if (!state.ready) return clockFault(clock) || state.step;
  const refusal = late.health.get().refusal();
  if (refusal === '') return '';
  const { initialized, sealed, reason } = late.seal.get().status();
  const detail = initialized ? reason : 'it knows of no initialisation yet';
  return sealed && detail !== '' ? `${refusal}: ${detail}` : refusal;
}

async function listenForMetrics(prepared: NodeProcess, state: { readonly ready: boolean }) {
  const { config, metrics, clock, closers, late } = prepared;
  if (config.metrics === undefined) return;
  const server = await startMetricsServer({
    listen: config.metrics.listen,
    gate: portGate('metrics', config.limits, prepared),
    text: () => metrics.text(),
    contentType: metrics.contentType,
    ready: () => state.ready,
    refusal: () =>
      state.ready ? late.health.get().refusal() : clockFault(clock) || 'it is starting or stopping',
  });
  closers.own('metrics', server);
}

async function writeReadyFile({ config, identity, addresses }: Foundation): Promise<string> {
  const file = join(config.dataDir, 'ready.json');
  const { node, name, clusterId } = identity;
  const { api: apiAddress, peer: peerAddress, metrics: metricsAddress } = addresses;
  const facts = { node, name, clusterId, apiAddress, peerAddress, metricsAddress };
  await writeAtomically(file, `${JSON.stringify({ ...facts, pid: process.pid })}\n`, 0o644);
  return file;
}

/** Returns why the node has stopped. One report of its removal ends Raft, but retiring for good needs more of them. */
async function endOf(because: unknown, service: Service): Promise<{ readonly because: unknown }> {
  if (!hasCode(because, 'raft.stopped')) return { because };
  const limit = AbortSignal.timeout(FAREWELL_MS);
  // The others apply the removal one after the other, so this tries again.
  while (!limit.aborted) {
    const retired = await retireIfRemoved(service, limit);
    if (retired !== undefined) return { because: retired };
    await new Promise<void>((resolve) => systemClock.after(QUERY_MS, resolve));
  }
  return { because };
}

/** Hands over leadership before anything is closed, so that clients find the new leader at once. */
async function handOver(service: Service): Promise<void> {
  const { raft } = service.participation;
  if (raft?.status().role !== 'leader') return;
  const limit = new Promise<void>((resolve) => systemClock.after(HAND_OVER_MS, resolve));
  try {
    const reports = await service.reports(AbortSignal.timeout(QUERY_MS));
    const { node, membership } = raft.status();
    const next = bestOf(reports.values(), membership.voters, node)?.node as NodeId | undefined;
    await Promise.race([raft.transferLeadership(next), limit]);
  } catch (error) {
    // A cluster of one node has no other leader.
    service.log.info({ error: String(error) }, 'Leadership was not transferred');
  }
}
