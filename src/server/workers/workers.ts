/**
 * Workers.
 *
 * One process of Node uses one core for requests. More processes serve more, but each could also accept a revoked
 * token, continue to serve after an order to seal, or allow its own share of password guesses.
 *
 * So a worker decides as little as possible. It follows the committed log into a copy of the state, as a read replica
 * does, but it isn't a member of the cluster. It reads secrets and uses keys itself. It also repeats a login for which
 * the main process has issued a batch token, because that login can't be a guess and needs no write. Everything else
 * goes to the main process: writes, other logins, refusals, audit records, and whatever counts requests. So limits and
 * lock-outs hold for the node, and it has one audit log.
 *
 * All processes get their vault from one function (`serving/open-vault.ts`), behind the same gate (`serving/gate.ts`).
 * The gate holds the keyring and the key of the audit log. It is closed while the process's own state has an order to
 * seal or the marker of a restore, and it takes the new keys after a restore. A process only chooses how it writes and
 * how it proves that its state is fresh, so a worker can't lack a guard that the main process has.
 *
 * Workers are safe after
 *
 * - a lost disk, because a copy is never reused. It is made from the node's state for one process, and deleted when
 *   that ends and at each start of the node. A worker neither votes nor acknowledges, so no write depends on it.
 * - a replaced leader, because a worker gets only committed entries. A linearizable read waits for a read index that a
 *   majority has confirmed, so it sees every earlier seal, restore and revocation. Staler reads have the node's own
 *   limit, `replica.stalenessMaxMs`.
 * - a wrong clock, because the gate depends on records and their revisions, never on a time. Staleness and timeouts use
 *   the monotonic clock. If that runs fast, a worker is killed early, which only closes connections. Tokens expire by
 *   the main process's time (docs/design/cluster-time.md), which a worker learns within a second.
 *
 * A worker that has had little to do gets no further clients, and is stopped after its last connection has closed.
 * Until then it follows the log and orders to seal like any other. So stopping it cuts no request.
 *
 * The price is that each worker has the root key: see "Workers get the root key" in docs/concepts/security-model.md.
 */

import { randomUUID } from 'node:crypto';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import type { ApiServer, ConnectionGate, PortIdentity } from '../../api/index.ts';
import { MixedRandom } from '../../hsm/index.ts';
import { type Cancellation, CancelSource } from '../../lib/index.ts';
import { BackgroundJob, runGuarded } from '../../lib/jobs/index.ts';
import { grownTogether, type LogLevel } from '../../lib/telemetry/index.ts';
import { OutageGuard } from '../../replication/index.ts';
import type { Seal } from '../../seal/index.ts';
import type { Needs } from '../cluster/needs.ts';
import {
  bytesForCopy,
  copiesFolder,
  deleteCopies,
} from '../machine/data-directory/state-copies.ts';
import { Load, sampleLoad } from './load.ts';
import { MainPort, type MainPortDeps } from './main-port.ts';
import type { RootKey, ScrubOrder, ToWorker, WorkerFacts } from './messages.ts';
import { WorkerProcess } from './worker-process.ts';
import { readsOfWorkers } from './worker-vault.ts';

const LOOK_MS = 1_000;
/** A worker that ends is started again after this time. */
const REST_MS = 5_000;
/** A worker is stopped after it was silent for this many rounds. */
const SILENT_ROUNDS_MAX = 10;
/** The share of the main process's time that a busy worker takes, mostly for its audit records. */
const WORKER_COST = 0.3;
/** Time for the requests of a worker that is stopped while the node runs. */
const GRACE_MS = 3_000;
const MIB = 1024 * 1024;

export interface WorkersDeps
  extends Pick<MainPortDeps, 'vault' | 'deliveries' | 'snapshots' | 'forwardTo'> {
  readonly seal: Pick<Seal, 'onUnsealed' | 'onSealed'>;
  /** The source of new keys, which each worker mixes into its own. */
  readonly keyRandom: Pick<MixedRandom, 'isMixed' | 'bytes'>;
  readonly identity: PortIdentity | undefined;
  readonly clientCa: string | undefined;
  readonly facts: () => Omit<
    WorkerFacts,
    'kind' | 'clockErrorMs' | 'isClockIsolated' | 'clockUnjudgedMs'
  >;
  /** Calls the listener when important facts have changed. Others are reported within a second. */
  readonly onFacts: (listener: () => void) => () => void;
  readonly api: () => Pick<ApiServer, 'shed'>;
}

type NodeParts = Needs<'space' | 'store' | 'participation'>;

/**
 * The other processes that serve this node's clients. Each has a copy of the state and answers reads. The main process
 * accepts all connections and passes some of them on, so a node has one port, whatever the number of its processes.
 */
export class Workers implements AsyncDisposable {
  readonly #parts: NodeParts;
  readonly #deps: WorkersDeps;
  readonly #processes = new Map<number, WorkerProcess>();
  readonly #restingUntilMs = new Map<number, number>();
  readonly #stops: (() => void)[];
  readonly #job: BackgroundJob;
  readonly #load = new Load();
  #port: MainPort | undefined;
  /** The connection limits, which all ports for clients share. */
  #gate: ConnectionGate | undefined;
  #root: RootKey | undefined;
  /** The orders to seal that not every worker has carried out yet. */
  readonly #sealings = new Set<Promise<unknown>>();
  readonly #withRandom = new WeakSet<WorkerProcess>();
  /** For tests of the API: the node has a worker, and passes every client to it. */
  readonly #passesAll = process.env['STRONGROOM_TEST_THROUGH_WORKER'] === '1';
  #lacksSpace = false;
  /** The numbers of the workers that should run. */
  readonly #wanted = new Set<number>();
  #sentClockMoves = 0;
  #facts = '';
  /** The final metrics of workers that have exited. */
  #countedBefore: readonly object[] = [];
  #isStopping = false;
  /** A signal that is never aborted early, because requests for a read index have their own time limit. */
  readonly #signal = new CancelSource();

  constructor(parts: NodeParts, deps: WorkersDeps) {
    this.#parts = parts;
    this.#deps = deps;
    const { processes } = parts.config;
    const count = Math.max(Number(this.#passesAll), processes === 'auto' ? 0 : processes - 1);
    for (let number = 1; number <= count; number++) this.#wanted.add(number);
    readsOfWorkers(parts.metrics).add(0);
    this.#stops = [
      deps.seal.onUnsealed((key, id) => {
        const wasSealed = this.#root === undefined;
        this.#root = { id, key: key.reveal() };
        for (const process of this.#processes.values()) process.unseal(this.#root);
        if (wasSealed && this.#passesAll && this.#processes.size > 0) deps.api().shed(1);
      }),
      deps.seal.onSealed(() => {
        this.#root = undefined;
        if (this.#processes.size === 0) return;
        const sealing = Promise.all(this.#all.map((process) => process.seal()));
        this.#sealings.add(sealing);
        void sealing.then(() => this.#sealings.delete(sealing));
      }),
      deps.identity?.onReplace(() => this.#broadcast(...this.#identityNow())) ?? (() => {}),
      deps.onFacts(() => this.#broadcastFacts()),
      parts.metrics.addFrom(async () => {
        const counted = this.#all.map((process) => process.metrics());
        const before = this.#countedBefore.length === 0 ? [] : [this.#countedBefore];
        return [...(await Promise.all(counted)), ...before];
      }),
    ];
    this.#job = new BackgroundJob(parts, {
      name: 'workers',
      everyMs: LOOK_MS,
      run: () => this.#check(),
    });
  }

  /** Whether the node was sealed, and a worker may still have the root key. */
  get isSealing(): boolean {
    return this.#sealings.size > 0;
  }

  /** Resolves when every worker of a sealed node has overwritten its keys, or has exited. */
  async sealed(): Promise<void> {
    await Promise.all(this.#sealings);
  }

  /** Passes a client to the worker with the fewest. @returns false if this process should serve it. */
  passOn(client: Socket, gate: ConnectionGate, isPlain: boolean): boolean {
    // People unseal at the main process.
    if (this.#root === undefined || this.#isStopping) return false;
    // Only the main process knows what is left of a rate quota.
    if (this.#deps.vault.reportsAllowances()) return false;
    let least: WorkerProcess | undefined;
    let [passedOn, serving] = [0, 0];
    for (const [number, process] of this.#processes) {
      passedOn += process.clients;
      // A worker that is being stopped is no longer spare if the node has become busy meanwhile.
      if (this.#isSpare(process) || !this.#wanted.has(number)) continue;
      serving++;
      if (process.isReady && process.clients < (least?.clients ?? Number.POSITIVE_INFINITY))
        least = process;
    }
    // Every worker waits for the main process, so the main process takes only the clients that it has time for.
    const mainShare = 1 - WORKER_COST * serving;
    if (least === undefined) return false;
    if (!this.#passesAll && gate.size - passedOn <= mainShare * least.clients) return false;
    this.#gate = gate;
    least.serve(client, isPlain);
    return true;
  }

  /** Resolves when each worker's copy of the state is scrubbed or deleted. */
  async scrub(order: ScrubOrder, signal: Cancellation): Promise<void> {
    for (const [number, process] of this.#processes) {
      if (!(await process.scrub(order, signal)))
        await deleteCopies(this.#parts.config.dataDir, number);
    }
  }

  /** Stops all workers after their requests have finished. */
  async stop(graceMs: number): Promise<void> {
    this.#isStopping = true;
    this.#job.stop();
    await Promise.all(this.#all.map((process) => process.stop(graceMs)));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const stop of this.#stops) stop();
    await this.stop(0);
    await this.#job[Symbol.asyncDispose]();
    await this.#port?.[Symbol.asyncDispose]();
    await deleteCopies(this.#parts.config.dataDir);
  }

  get #all(): readonly WorkerProcess[] {
    return [...this.#processes.values()];
  }

  async #check(): Promise<void> {
    this.#broadcastFacts();
    const { clock, log, space } = this.#parts;
    // The node needs the space of the copies more than it needs their workers.
    if (space.roomBytes === 0)
      await Promise.all(this.#all.map((process) => process.stop(GRACE_MS)));
    for (const [worker, process] of this.#processes) {
      this.#shareRandom(process);
      if (process.check() < SILENT_ROUNDS_MAX) continue;
      log.error({ worker }, 'Stopping a worker that hangs');
      process.kill();
    }
    if (this.#root === undefined) return;
    if (this.#mayGrow) await this.#grow();
    this.#retire();
    for (const number of this.#wanted) {
      const isResting = (this.#restingUntilMs.get(number) ?? 0) > clock.monotonicMs();
      if (this.#processes.has(number) || isResting) continue;
      if (await this.#hasSpace()) await this.#start(number);
      else this.#restingUntilMs.set(number, clock.monotonicMs() + REST_MS);
    }
  }

  /** Adds a worker if the node is busy. Spare ones that still run are used first. */
  async #grow(): Promise<void> {
    const wanted = this.#wanted;
    const needsWorker = this.#needsWorker();
    const spares = this.#spares.length;
    // A busy node keeps even workers that get no clients, because it would only start them again.
    if (this.#load.isBusy) for (const process of this.#all) process.quiet.reset();
    if (this.#load.isBusy && spares > 0) return this.#deps.api().shed(spares / (wanted.size + 1));
    // While a worker is being stopped or waits for its restart, the two sizes differ.
    const hasRoom = wanted.size === this.#processes.size && wanted.size + 1 < Load.processesMax;
    if (!needsWorker || !hasRoom || !(await this.#hasSpace())) return;
    let number = 1;
    while (wanted.has(number) || this.#processes.has(number)) number++;
    wanted.add(number);
    this.#parts.log.info(
      { processes: wanted.size + 1 },
      'Starting another process, because this one is busy',
    );
  }

  /** Moves clients away from spare workers, and stops those that have none left. */
  #retire(): void {
    for (const [worker, process] of this.#spares) {
      if (process.clients > 0) {
        process.send({ kind: 'shed' });
        continue;
      }
      this.#wanted.delete(worker);
      this.#parts.log.info({ worker }, 'Stopping a worker, because it has little to do');
      // Not awaited, because the other workers need their checks and facts meanwhile.
      void process.metrics().then(() => process.stop(GRACE_MS));
    }
  }

  /** The spare workers that aren't being stopped yet, with their numbers. */
  get #spares(): readonly (readonly [number, WorkerProcess])[] {
    return [...this.#processes].filter(
      ([number, process]) => this.#wanted.has(number) && this.#isSpare(process),
    );
  }

  /** Whether a worker that started by itself has had so little to do that it should go. */
  #isSpare(process: WorkerProcess): boolean {
    return process.quiet.wasQuiet && this.#mayGrow && !this.#passesAll;
  }

  /** Whether the disk has space for another copy of the state, besides those that are being made. */
  async #hasSpace(): Promise<boolean> {
    const { config, space, log } = this.#parts;
    const copies = 1 + this.#all.filter((process) => process.isStarting).length;
    const neededBytes = copies * (await bytesForCopy(config.dataDir));
    const lacksSpace = space.roomBytes < neededBytes;
    if (lacksSpace && !this.#lacksSpace) {
      log.warn(
        { neededMiB: Math.ceil(neededBytes / MIB), spareMiB: Math.floor(space.roomBytes / MIB) },
        'Not starting a worker, because the disk has no space for its copy of the state',
      );
    }
    this.#lacksSpace = lacksSpace;
    return !lacksSpace;
  }

  #shareRandom(worker: WorkerProcess): void {
    const { keyRandom } = this.#deps;
    if (!keyRandom.isMixed || this.#withRandom.has(worker)) return;
    this.#withRandom.add(worker);
    worker.send({ kind: 'random', bytes: keyRandom.bytes(MixedRandom.keyBytes) });
  }

  #needsWorker(): boolean {
    const requests = this.#deps.vault.traffic.total;
    return this.#load.needsWorker(sampleLoad({ requests, writes: this.#parts.store.revision }));
  }

  async #start(number: number): Promise<void> {
    const { config, identity, participation, clock, log } = this.#parts;
    const { dataDir } = config;
    const guard = new OutageGuard(this.#parts, () => this.#deps.vault);
    this.#port ??= await MainPort.open({
      ...this.#deps,
      dataDir,
      node: identity.node,
      readIndex: () => {
        guard.requireLeader();
        return participation.readIndex(this.#signal);
      },
      state: () => {
        const { clock, store } = this.#parts;
        const age = participation.stateAge();
        // A worker must not check tokens against an earlier time than the one that goes with this age.
        if (clock.moves !== this.#sentClockMoves) this.#broadcastFacts();
        return { ...age, revision: store.revision };
      },
      feed: (port) => participation.feedWorkers(port),
      clock,
      log: log.child({ part: 'workers' }),
    });
    if (this.#isStopping) return;
    // The name is new, because a worker of the node's previous run may not have noticed its end yet.
    const folder = join(copiesFolder(dataDir, number), randomUUID());
    const started: WorkerProcess = new WorkerProcess({
      first: [
        {
          kind: 'start',
          worker: number,
          node: identity.node,
          clusterId: identity.clusterId,
          region: identity.region,
          config,
          folder,
          socket: this.#port.path,
          readSocket: this.#port.readPath,
          processes: this.#wanted.size + 1,
          clientCa: this.#deps.clientCa,
        },
        ...this.#identityNow(),
        this.#factsNow(),
      ],
      onReady: () => {
        if (this.#root !== undefined) started.unseal(this.#root);
        // Long-lived connections are all at the main process, so some are closed to reach the new worker.
        if (this.#passesAll) this.#deps.api().shed(1);
        else if (config.processes === 'auto') this.#deps.api().shed(1 / (this.#wanted.size + 1));
        log.info({ worker: number }, 'A worker serves clients, too');
      },
      onGreeted: (from) => this.#gate?.greeted(from),
      onLog: (line) => this.#log(line),
    });
    this.#processes.set(number, started);
    // This worker's first facts may differ from those that were last sent to all.
    this.#facts = '';
    void started.ended.then(async (status) => {
      await runGuarded(this.#parts, 'worker-copy', () => deleteCopies(dataDir, number));
      const counted = await started.metrics();
      this.#countedBefore = grownTogether(this.#countedBefore, counted);
      this.#processes.delete(number);
      this.#restingUntilMs.set(number, clock.monotonicMs() + REST_MS);
      if (!this.#isStopping && (this.#wanted.has(number) || status !== 0))
        log.warn({ worker: number, status }, 'A worker has ended');
    });
  }

  /** Whether workers may be added automatically. Not with rate limits or tracing, which need a single process. */
  get #mayGrow(): boolean {
    const { processes, limits, tracing } = this.#parts.config;
    return (
      processes === 'auto' && limits.requestsPerSecondMax === undefined && tracing === undefined
    );
  }

  /** Writes a line of a worker at the level that its part has now. */
  #log(line: string): void {
    const { level, message, part, time: _, pid: __, ...fields } = JSON.parse(line) as LogLine;
    if (level === 'silent') return;
    const { log } = this.#parts;
    (part === undefined ? log : log.child({ part }))[level](fields, message);
  }

  #identityNow(): ToWorker[] {
    const { identity } = this.#deps;
    return identity === undefined ? [] : [{ kind: 'identity', ...identity.identities }];
  }

  #factsNow(): WorkerFacts {
    return {
      kind: 'facts',
      ...this.#deps.facts(),
      clockErrorMs: this.#parts.clock.offsetMs(),
      isClockIsolated: this.#parts.clock.isIsolated,
      clockUnjudgedMs: this.#parts.clock.unjudgedMs,
    };
  }

  /** Sends the node's facts to all workers, which report them to clients. */
  #broadcastFacts(): void {
    if (this.#processes.size === 0) return;
    const now = this.#factsNow();
    this.#sentClockMoves = this.#parts.clock.moves;
    const { committed: _, applied: __, ...facts } = now.facts;
    const text = JSON.stringify([
      facts,
      now.healthy,
      now.clockErrorMs,
      now.isClockIsolated,
      now.clockUnjudgedMs,
      this.#sentClockMoves,
    ]);
    if (text === this.#facts) return;
    this.#facts = text;
    this.#broadcast(now);
  }

  #broadcast(...messages: readonly ToWorker[]): void {
    for (const process of this.#processes.values())
      for (const message of messages) process.send(message);
  }
}

interface LogLine {
  readonly level: LogLevel;
  readonly message: string;
  readonly part?: string;
  readonly time: string;
  readonly pid: number;
}
