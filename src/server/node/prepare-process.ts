import type { ApiServerOptions } from '../../api/index.ts';
import { loadSodium } from '../../barrier/index.ts';
import { shareHostNames } from '../../client/index.ts';
import { PrestartedProcesses } from '../../hsm/index.ts';
import {
  type Cancellation,
  Late,
  programVersion,
  SystemRandom,
  sourceDateMs,
  systemClock,
} from '../../lib/index.ts';
import type { ClosableLogger, PromMetrics } from '../../lib/telemetry/index.ts';
import type { Deliveries } from '../../plugins/features/index.ts';
import type { RetainedRoot, Seal } from '../../seal/index.ts';
import type { RunningVault } from '../../vault/index.ts';
import { ClusterClock } from '../cluster/clock/cluster-clock.ts';
import { readNotedTime } from '../cluster/clock/noted-time.ts';
import type { Participation } from '../cluster/consensus/participation.ts';
import type { Exchange } from '../cluster/peers/peer-exchange.ts';
import type { OldPeers } from '../cluster/upgrades/old-peers.ts';
import type { LiveConfig } from '../config/index.ts';
import type { Root } from '../keys/keyring-keeper.ts';
import { type AskPin, tokenAddresses } from '../keys/slots.ts';
import { holdDataDirectory } from '../machine/data-directory/hold.ts';
import { deleteCopies } from '../machine/data-directory/state-copies.ts';
import { reportMemory } from '../machine/memory/memory-metrics.ts';
import type { Closers } from '../machine/process/closers.ts';
import { disableCoreDumps } from '../machine/process/core-dumps.ts';
import { limitNodeOptions } from '../machine/process/node-options.ts';
import type { PortGates } from '../machine/process/port-gate.ts';
import { requireNativeCode } from '../machine/process/require-native-code.ts';
import type { MembershipKeeper } from '../members/membership-keeper.ts';
import type { Migration } from '../migration/migration.ts';
import type { NodeHealth } from '../monitoring/node-health.ts';
import { Tracing } from '../monitoring/tracing.ts';
import type { KmipStates } from '../serving/ports/kmip.ts';
import type { Workers } from '../workers/workers.ts';
import { Reload } from './reload.ts';

export interface StartOptions {
  readonly log: ClosableLogger;
  readonly metrics: PromMetrics;
  readonly signal: Cancellation;
  readonly retainedRoot: RetainedRoot;
  /** Asks for the PIN of seal slots with `pinPrompt`. */
  readonly askPin: AskPin;
  /** Whether the node's data is deleted when it stops. */
  readonly isTemporary: boolean;
  /** The root token of a vault that is set up on this node. For development only. */
  readonly firstRootToken?: string | undefined;
  /** Prepares the vault at a separate address. Clients can connect afterwards. For development only. */
  readonly setUp?: ((address: string) => Promise<void>) | undefined;
}

export type NodeProcess = Awaited<ReturnType<typeof prepareProcess>>;

/** Locks the data directory, and makes this process safe for keys. */
export async function prepareProcess(live: LiveConfig, options: StartOptions, closers: Closers) {
  const { retainedRoot, askPin, firstRootToken, setUp } = options;
  const config = live.current;
  const version = programVersion();
  const random = new SystemRandom();
  const traced = { ...options, random, version, clock: systemClock };
  const tracing =
    config.tracing && closers.own('tracing', await Tracing.start(config.tracing, traced));
  const log = tracing?.log(options.log) ?? options.log;
  const metrics = tracing?.metrics(options.metrics) ?? options.metrics;
  await requireNativeCode(config, log, options.isTemporary);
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
  const addresses = {
    api: config.api.advertise ?? config.api.listen,
    peer: config.peer.advertise ?? config.peer.listen,
    metrics: config.metrics?.advertise ?? config.metrics?.listen ?? '',
  };
  return { ...platform, config, live, reload, addresses, closers, late: lateParts() };
}

/** The parts that are needed by others that start before them. */
function lateParts() {
  return {
    participation: new Late<Participation>('place in the cluster'),
    seal: new Late<Seal>('seal'),
    onShares: new Late<(root: Root) => Promise<void>>('renewal of an expired certificate'),
    health: new Late<NodeHealth>('health check'),
    exchange: new Late<Exchange>('connection to other nodes'),
    oldPeers: new Late<OldPeers>('check of other nodes'),
    migration: new Late<Migration>('migration'),
    apiFacts: new Late<ApiServerOptions['facts']>('API'),
    workers: new Late<Workers>('workers'),
    vault: new Late<RunningVault>('vault'),
    deliveries: new Late<Deliveries>('record of deliveries'),
    kmipStates: new Late<KmipStates>('KMIP ports'),
    /** Only voters get one. */
    keeper: new Late<MembershipKeeper>('membership keeper'),
  };
}
