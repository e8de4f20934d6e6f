import { mkdir } from 'node:fs/promises';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { ChannelCredentials } from '@grpc/grpc-js';
import { createApiServer, type PortIdentity } from '../../api/index.ts';
import { loadSodium } from '../../barrier/index.ts';
import { MixedRandom } from '../../hsm/index.ts';
import {
  CancelSource,
  SecretBytes,
  StrongroomError,
  SystemRandom,
  sleep,
  systemClock,
  utf8Bytes,
} from '../../lib/index.ts';
import { BackgroundJob } from '../../lib/jobs/index.ts';
import { type Logger, type PromMetrics, quietMetrics } from '../../lib/telemetry/index.ts';
import type { Deliveries } from '../../plugins/features/index.ts';
import type { NodeId } from '../../raft/index.ts';
import { ConsistencyGate, Freshness, ReplicaFollower } from '../../replication/index.ts';
import { noHsms, type RunningVault } from '../../vault/index.ts';
import { ClusterClock } from '../cluster/clock/cluster-clock.ts';
import { openState } from '../cluster/integrity/open-state.ts';
import { OwnChecks } from '../cluster/integrity/own-checks.ts';
import { watchForks } from '../cluster/lost-majority/recoveries.ts';
import { SystemRecords } from '../cluster/records/system-records.ts';
import { Gate } from '../serving/gate.ts';
import { openVault } from '../serving/open-vault.ts';
import { apiConfig } from '../serving/ports/api-config.ts';
import { reportRuleUses } from '../serving/usage-reports/rule-uses.ts';
import { MainLink } from './main-link.ts';
import { MainState } from './main-state.ts';
import type { FromWorker, RootKey, ToWorker, WorkerFacts, WorkerStart } from './messages.ts';
import { ReadLink } from './read-link.ts';
import { snapshotsOfMain } from './snapshot-calls.ts';
import { onlyInMain, workerAccess, workerVault } from './worker-vault.ts';

/** The first follower id for workers. The main process has the node's id, and no node ever gets one this high. */
const FIRST_NUMBER = 2 ** 32;
/** Interval of delivery reports, soon enough for people who watch who has a new password. */
const DELIVERIES_MS = 500;
const DELIVERIES_MAX = 1_000;
const RULE_USES_MS = 60_000;
const TRAFFIC_MS = 1_000;
const ALIVE_MS = 1_000;
/** How often an idle worker proves that its state is fresh, for reads that accept an older one. */
const PROBE_MS = 250;

export interface WorkerDeps {
  readonly log: Logger;
  readonly metrics: PromMetrics;
  readonly sendToMain: (message: FromWorker) => void;
  /** Ends this process, because it cannot go on. */
  readonly end: (because: unknown) => void;
}

type FirstMessages = { readonly facts: WorkerFacts; readonly identity: PortIdentity | undefined };
type Copy = Awaited<ReturnType<typeof openCopy>>;
type Parts = Awaited<ReturnType<typeof openWorkerVault>> &
  ReturnType<typeof openWorkerApi> &
  Pick<Copy, 'store'>;

/** One more process of a node, with a copy of the state. It answers reads, and passes everything else on. */
export class Worker {
  readonly #deps: WorkerDeps;
  readonly #parts: Parts;
  readonly #reportNow: () => Promise<unknown>;
  readonly #sockets = new Map<number, Socket>();

  private constructor(deps: WorkerDeps, parts: Parts, reportNow: () => Promise<unknown>) {
    this.#deps = deps;
    this.#parts = parts;
    this.#reportNow = reportNow;
  }

  static async start(start: WorkerStart, first: FirstMessages, deps: WorkerDeps): Promise<Worker> {
    const copy = await openCopy(start, deps);
    const opened = await openWorkerVault(start, copy);
    const port = openWorkerApi(start, copy, opened.vault, first);
    const { follower, freshness, link, followMain, stateAge, clock } = copy;
    const { own, deliveries } = opened;
    follower.start();
    const reportNow = report(copy, link, deliveries, own);
    new BackgroundJob(copy, {
      name: 'worker-alive',
      everyMs: ALIVE_MS,
      run() {
        deps.sendToMain({ kind: 'alive', loop: performance.eventLoopUtilization() });
        // The clients reconnect, and the main process keeps them.
        if (own.reportsAllowances()) port.api.shed(1);
      },
    });
    // Until the copy is complete, it has states that are long gone.
    const isComplete = () =>
      freshness.renew(new CancelSource()).then(
        () => true,
        // A node that is cut off gets no proof, but may serve what its main process has.
        () =>
          followMain(new CancelSource()).then(
            () => Number.isFinite(stateAge().ageMs),
            () => false,
          ),
      );
    while (!(await isComplete())) await sleep(clock, PROBE_MS);
    return new Worker(deps, { ...opened, ...port, store: copy.store }, reportNow);
  }

  receive(message: Exclude<ToWorker, WorkerStart>, socket?: Socket): void {
    switch (message.kind) {
      case 'facts':
        this.#parts.shown.facts = message;
        for (const listener of this.#parts.healthListeners) listener();
        break;
      case 'identity':
        this.#parts.identity?.replace(message.own);
        if (message.aside !== undefined) this.#parts.identity?.replaceAside(message.aside);
        break;
      case 'root':
        this.#useRoot(message.root);
        break;
      case 'random':
        this.#parts.keyRandom.mixIn(message.bytes);
        break;
      case 'connection':
        this.#connect(message, socket);
        break;
      case 'cut':
        this.#sockets.get(message.id)?.destroy();
        break;
      case 'metrics':
        void this.#deps.metrics.json().then((metrics) => {
          this.#deps.sendToMain({ kind: 'metrics', metrics });
        });
        break;
      case 'scrub':
        this.#scrub(message).catch(this.#deps.end);
        break;
      case 'shed':
        this.#parts.api.shed(1);
        break;
      case 'stop':
        void this.#parts.api
          .stop(message.graceMs)
          .then(this.#reportNow)
          .then(() => this.#deps.end('stopped'));
        break;
    }
  }

  async #scrub({ revision, receiptsUpTo }: ToWorker & { readonly kind: 'scrub' }): Promise<void> {
    const { store } = this.#parts;
    // The main process has the time limit.
    const signal = new CancelSource();
    await store.whenApplied(revision as typeof store.revision, signal);
    await store.expireReceipts(receiptsUpTo);
    await store.scrub(signal);
    await store.verify(signal);
    this.#deps.sendToMain({ kind: 'scrubbed' });
  }

  /** Sets the root key. People unseal at the main process, so clients of a sealed worker are made to reconnect. */
  #useRoot(root: RootKey | undefined): void {
    const previous = this.#parts.keyring.root;
    if (root === undefined) this.#parts.keyring.close();
    else this.#parts.keyring.open({ id: root.id, key: SecretBytes.take(root.key) });
    previous?.key[Symbol.dispose]();
    if (root !== undefined) return;
    this.#parts.api.shed(1);
    this.#deps.sendToMain({ kind: 'sealed' });
  }

  #connect(
    { id, isPlain }: ToWorker & { readonly kind: 'connection' },
    socket: Socket | undefined,
  ): void {
    const { sendToMain } = this.#deps;
    // The connection was closed while it was passed to this worker.
    if (socket === undefined) return sendToMain({ kind: 'closed', id });
    this.#sockets.set(id, socket);
    socket.on('error', () => {});
    socket.once('close', () => {
      this.#sockets.delete(id);
      sendToMain({ kind: 'closed', id });
    });
    this.#parts.api.take(socket, isPlain);
  }
}

/** Opens the copy of the state, and the links to the main process that feed it and prove it fresh. */
async function openCopy(start: WorkerStart, deps: WorkerDeps) {
  const { clusterId, config, folder } = start;
  const clock = new ClusterClock(systemClock);
  const random = new SystemRandom();
  const log = deps.log.child({ worker: start.worker });
  await loadSodium();
  await mkdir(folder, { recursive: true, mode: 0o700 });
  // The copy has no metrics, because the main process already counts what is applied to the node's state.
  const ofCopy = { clock, log, metrics: quietMetrics, onFailed: deps.end };
  const { store } = await openState({ ...ofCopy, dataDir: folder, settings: config.integrity });
  new OwnChecks({ ...ofCopy, store, settings: config.integrity, outOfService: deps.end });
  const link = new MainLink({ socket: start.socket, clock, onLost: () => deps.end('lost') });
  const follower = new ReplicaFollower({
    self: { clusterId, node: (FIRST_NUMBER + start.worker) as NodeId, incarnation: 1 },
    region: start.region,
    store,
    sources: () => [{ node: start.node as NodeId, address: `unix:${start.socket}` }],
    credentials: () => ChannelCredentials.createInsecure(),
    random,
    ...ofCopy,
    stalenessMaxMs: config.replica.stalenessMaxMs,
  });
  const reads = new ReadLink(start.readSocket, () => deps.end('lost'));
  const freshness = new Freshness({
    store,
    clock,
    requestReadIndex: () => reads.readIndex(),
    probeIntervalMs: PROBE_MS,
  });
  const { stalenessMaxMs } = config.replica;
  const failure = () => follower.failure();
  const records = new SystemRecords(store, onlyInMain);
  const consistency = new ConsistencyGate({
    store,
    freshness,
    clock,
    stalenessMaxMs,
    failure,
    forkBefore: watchForks(records),
  });
  const { followMain, stateAge } = new MainState(reads, store, clock);
  const state = { store, records, follower, freshness, consistency, followMain, stateAge };
  return { ...deps, ...state, clock, random, log, link, reads };
}

async function openWorkerVault(start: WorkerStart, copy: Copy) {
  const { clusterId, config } = start;
  const { records, consistency, followMain, stateAge, link, reads, random, log, metrics } = copy;
  const gate = new Gate({
    records,
    clusterId,
    random,
    sealWrapKey: () => {
      throw new StrongroomError('seal.wrap-unavailable', 'Only the main process has this key');
    },
    log,
  });
  const { keyring, auditKey } = gate;
  const keyRandom = new MixedRandom();
  const mainOnly = {} as never;
  const node = { ...copy, config, tracing: undefined };
  const { vault: own, deliveries } = await openVault(node, gate, {
    access: workerAccess(start.node, {
      freshen: (wanted, signal) => consistency.ready(wanted, signal),
      followMain,
      stateAge,
      region: start.region,
    }),
    // The operations that need these run in the main process.
    hsms: noHsms,
    seal: mainOnly,
    cluster: mainOnly,
    recovery: mainOnly,
    audit: {
      hashOf: (value: string | Uint8Array, isName?: boolean) => auditKey.hashOf(value, isName),
    } as never,
    sinks: [reads],
    random: keyRandom,
  });
  const vault = workerVault(own, link, { isTraced: config.tracing !== undefined, metrics });
  keyring.onBarrier((barrier) => {
    if (barrier === undefined) vault.forget();
  });
  return { vault, own, deliveries, keyring, keyRandom };
}

function openWorkerApi(start: WorkerStart, copy: Copy, vault: RunningVault, first: FirstMessages) {
  const { store, follower, consistency, link, clock, random, log, metrics } = copy;
  const shown = { facts: first.facts };
  const healthListeners = new Set<() => void>();
  const followClock = () =>
    clock.follow(
      shown.facts.clockErrorMs,
      shown.facts.isClockIsolated,
      shown.facts.clockUnjudgedMs,
    );
  healthListeners.add(followClock);
  followClock();
  const api = createApiServer({
    vault,
    snapshots: snapshotsOfMain(link),
    forwardTo: (node, request) => link.forwardTo(node, request),
    facts: () => ({
      ...shown.facts.facts,
      committed: follower.status().sourceCommit,
      applied: store.revision,
    }),
    revision: () => store.revision,
    catchUp: (signal) => consistency.ready({ kind: 'linearizable' }, signal),
    health: {
      healthy: () => shown.facts.healthy,
      onChange(listener) {
        healthListeners.add(listener);
        return () => healthListeners.delete(listener);
      },
    },
    identity: first.identity,
    ...apiConfig(start.config, start.clientCa, start.processes),
    onGreeting: ({ remoteAddress, remotePort }) =>
      copy.sendToMain({ kind: 'greeted', from: { remoteAddress, remotePort } }),
    clock,
    random,
    log: log.child({ part: 'api' }),
    metrics,
  });
  return { api, identity: first.identity, shown, healthListeners };
}

/**
 * Sends this worker's observations to the main process, which reports them with its own.
 * @returns a function that sends the latest ones at once. It never fails.
 */
function report(
  jobs: ConstructorParameters<typeof BackgroundJob>[0],
  link: Pick<MainLink, 'request'>,
  deliveries: Deliveries,
  own: Pick<RunningVault, 'ruleUses' | 'traffic'>,
): () => Promise<unknown> {
  const send = (operation: string, content: unknown) =>
    link.request(operation, utf8Bytes(JSON.stringify(content)));
  const reports = [
    {
      name: 'worker-deliveries',
      everyMs: DELIVERIES_MS,
      async run() {
        const taken = deliveries.take(DELIVERIES_MAX);
        if (taken.length > 0) await send('deliveries', taken);
      },
    },
    {
      name: 'worker-traffic',
      everyMs: TRAFFIC_MS,
      async run() {
        const rows = own.traffic.take();
        if (rows.length > 0) await send('traffic', rows);
      },
    },
    {
      name: 'worker-rule-uses',
      everyMs: RULE_USES_MS,
      run: () => reportRuleUses(own.ruleUses, (uses) => send('rule-uses', uses)),
    },
  ];
  for (const options of reports) new BackgroundJob(jobs, options);
  return () => Promise.allSettled(reports.map((one) => one.run()));
}
