import { areaOfKey, type Barrier, kindOfKey } from '../../barrier/index.ts';
import { CancelSource, earliestMs, hasCode, StrongroomError } from '../../lib/index.ts';
import { BackgroundJob, type NextRound, runGuarded } from '../../lib/jobs/index.ts';
import type { Gauge } from '../../lib/telemetry/index.ts';
import type { ExpiredKey } from '../../store/index.ts';
import { type FoundKind, findKind } from '../mounts/record-kinds.ts';
import { mountedKind } from '../records/lease-record.ts';
import { DAMAGED, unlessDamaged } from '../storage/damaged.ts';
import { AT_ONCE_MS, dueRecords } from './due-records.ts';
import { Pace, promptly } from './duty-pacing.ts';
import { Lane } from './lane.ts';
import { LeftoverKinds, Leftovers } from './leftovers.ts';
import { isRehearsal } from './rehearsal.ts';
import { type DutyDeps, isPaused, runDuty } from './run-duty.ts';
import { SharedTransactions } from './shared-transactions.ts';
import { transactAlone } from './transact.ts';

const PASS_MS = 1_000;
const JOB = 'expiry';
/** The interval between searches while more records are due than one search returns. */
const LONG_PASS_MS = 250;
const KEYS_PER_SCAN = 1_000;
/** A deadline may already have passed when it is written. If it is older than this, the next full search finds it. */
const LATE_WRITE_MS = 5_000;
/** Interval between full searches, which start at the earliest deadline. */
const FULL_SCAN_MS = 30_000;
/** Smaller backward steps of the clock are ordinary corrections. */
const SET_BACK_MS = 5_000;
/** Interval between attempts to reach a server that doesn't respond. */
const TRIED_EVERY_MS = 60_000;
/** How many records that can wait each pass removes one by one. */
const FEW = 16;

/**
 * Runs the leader's background work. A record whose deadline has passed goes to the plug-in that stores it. The worker
 * finds such records by deadline, without scanning all records. They stay due until they are done, so a failover loses
 * nothing.
 */
export class DutyWorker {
  readonly #deps: DutyDeps;
  readonly #failing: Gauge;
  /** The lanes, by the key prefix that all records of one kind and mount share. */
  readonly #lanes = new Map<string, Lane>();
  /** Background jobs that are running. */
  readonly #runningDuties = new Map<string, Promise<void>>();
  #isStopped = true;
  /** The barrier under which the lanes were filled. */
  #barrier: Barrier | undefined;
  /** Aborted when this node stops leading, and when the worker stops. */
  #lead = new CancelSource();
  /** The queue of searches, which run one after another. */
  #scans: Promise<unknown> = Promise.resolve();
  /** Where the next search continues, while more is due than the first search returns. */
  #further: ExpiredKey | undefined;
  /**
   * Searches start at this time, because only revoked records are due before it, and skipping the traces of removed
   * records there is slow.
   */
  #floorMs = 0;
  #fullScanAtMs = 0;
  /** Difference between the wall clock and the monotonic clock. */
  #wallLeadMs: number | undefined;
  /** Searches to make after the clock was set back, for deadlines that were written before that. */
  #scansAfterSetBack: readonly { readonly atSteadyMs: number; readonly upToMs: number }[] = [];
  /** The pace that all lanes share. */
  readonly #pace: Pace;
  readonly #leftoverKinds: LeftoverKinds;
  #leftovers: Leftovers | undefined;
  /** How many more records that can wait this pass may take. */
  #fewLeft = FEW;
  #job: BackgroundJob | undefined;

  constructor(deps: DutyDeps) {
    const storage = deps.storage.aside();
    this.#deps = { ...deps, storage, runner: deps.runner.on(storage) };
    this.#pace = new Pace(deps.clock, promptly);
    this.#leftoverKinds = new LeftoverKinds(deps.plugins);
    this.#failing = deps.metrics.gauge({
      name: 'strongroom_duty_failing_records',
      help: 'Records that are past their deadline and could not be processed yet. Each is retried.',
    });
  }

  start(): void {
    this.#isStopped = false;
    this.#job ??= new BackgroundJob(this.#deps, {
      name: JOB,
      everyMs: PASS_MS,
      run: () => this.#round(),
    });
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#job?.stop();
    this.#job = undefined;
    await this.#dropLanes();
    await this.#scans;
    await this.#dropLanes();
    await Promise.all(this.#runningDuties.values());
  }

  /** Starts a search now. Call it when a record has just become due, or when this node has just become the leader. */
  wake(): void {
    this.#job?.wake();
  }

  async #round(): Promise<NextRound> {
    await this.#enqueue(() => this.#pass());
    return this.#further === undefined ? 'again' : LONG_PASS_MS;
  }

  /** Queues a search. It never rejects, because the next search waits for it. Records that it didn't reach stay due. */
  #enqueue(scan: () => Promise<void>): Promise<void> {
    const done = this.#scans.then(async () => {
      if (this.#isStopped) return;
      const isDone = await runGuarded(this.#deps, JOB, async () => {
        // After a restore, the records in the lanes have other deadlines.
        const barrier = this.#deps.backend.barrier();
        if (barrier !== this.#barrier) await this.#dropLanes();
        this.#barrier = barrier;
        await scan();
        return true;
      });
      if (isDone !== true) this.#further = undefined;
    });
    this.#scans = done;
    return done;
  }

  async #pass(): Promise<void> {
    const { backend } = this.#deps;
    if (!backend.isLeader() || backend.barrier() === undefined || isRehearsal(backend.store)) {
      await this.#dropLanes();
      return;
    }
    this.#startDuties();
    this.#fewLeft = FEW;
    await this.#scanAfterSetBack();
    const last = await this.#scanFromFloor();
    this.#further = last === undefined ? undefined : await this.#scan(this.#further ?? last);
    let failing = 0;
    for (const [id, lane] of this.#lanes) {
      failing += lane.tidy();
      if (lane.isIdle) this.#lanes.delete(id);
    }
    this.#failing.set(failing);
    this.#leftovers ??= new Leftovers(this.#deps, {
      kinds: this.#leftoverKinds,
      lead: this.#lead,
      prompt: this.#pace,
      laneOf: (key) => this.#laneOf(key),
    });
    this.#leftovers.goOn();
  }

  /** Starts the recurring jobs of the plug-ins. Each runs by itself, so a slow one doesn't delay the others. */
  #startDuties(): void {
    for (const { duties = [] } of this.#deps.plugins) {
      for (const { name, run } of duties) {
        if (this.#runningDuties.has(name)) continue;
        const done = runGuarded(this.#deps, name, run).then(
          () => void this.#runningDuties.delete(name),
        );
        this.#runningDuties.set(name, done);
      }
    }
  }

  async #scanFromFloor(): Promise<ExpiredKey | undefined> {
    const { clock } = this.#deps;
    const nowMs = clock.wallMs();
    if (clock.monotonicMs() >= this.#fullScanAtMs) {
      this.#fullScanAtMs = clock.monotonicMs() + FULL_SCAN_MS;
      this.#floorMs = 0;
    }
    if (this.#floorMs > AT_ONCE_MS) await this.#scan(undefined, AT_ONCE_MS);
    const from = { expiresAtMs: this.#floorMs, key: new Uint8Array() };
    return await this.#scan(from, nowMs, (firstMs = nowMs) => {
      this.#floorMs = Math.min(firstMs, earliestMs(clock) - LATE_WRITE_MS);
      this.#pace.isLate(firstMs > AT_ONCE_MS ? nowMs - firstMs : 0);
    });
  }

  /**
   * Finds retries that were scheduled while the clock was ahead. After the clock is set back, they would be far in the
   * future, and so would everything that waits for these servers.
   */
  async #scanAfterSetBack(): Promise<void> {
    const { clock } = this.#deps;
    const [nowMs, steadyMs] = [clock.wallMs(), clock.monotonicMs()];
    const leadMs = nowMs - steadyMs;
    const backMs = (this.#wallLeadMs ?? leadMs) - leadMs;
    this.#wallLeadMs = leadMs;
    if (backMs >= SET_BACK_MS) {
      const furthest = this.#scansAfterSetBack.map((scan) => scan.upToMs);
      const upToMs = Math.max(nowMs + backMs + TRIED_EVERY_MS, ...furthest);
      // Work that had already begun may still write such a deadline a little later.
      this.#scansAfterSetBack = [0, LATE_WRITE_MS, TRIED_EVERY_MS].map((afterMs) => ({
        atSteadyMs: steadyMs + afterMs,
        upToMs,
      }));
    }
    const [scan, ...later] = this.#scansAfterSetBack;
    if (scan === undefined || steadyMs < scan.atSteadyMs) return;
    this.#scansAfterSetBack = later;
    const due = await this.#deps.backend.store.expired(scan.upToMs, KEYS_PER_SCAN, {
      after: { expiresAtMs: nowMs, key: new Uint8Array() },
      isMeant: ({ key }) => kindOfKey(key) === mountedKind.awayServer,
      goOn: () => this.#pace.goOnSlowly(),
    });
    for (const key of due) (await this.#laneOf(key.key))?.offer(key, undefined);
  }

  /** Hands expired records to their lanes. @returns the last record found, if there may be more after it. */
  async #scan(
    from: ExpiredKey | undefined,
    untilMs = this.#deps.clock.wallMs(),
    onFirst?: (expiresAtMs: number | undefined) => void,
  ): Promise<ExpiredKey | undefined> {
    for (const lane of this.#lanes.values()) lane.beginScan();
    const isLeftover = (key: ExpiredKey) => this.#leftoverKinds.of(key) !== undefined;
    const { backend, clock, namespaces } = this.#deps;
    const due = await dueRecords({ store: backend.store, clock }, untilMs, KEYS_PER_SCAN, {
      after: from,
      isMeant: (key) => (!isLeftover(key) || this.#fewLeft-- > 0) && !isPaused(namespaces, key.key),
      goOn: () => this.#pace.goOnSlowly(),
    });
    onFirst?.(due.find((key) => !isLeftover(key))?.expiresAtMs);
    let before = from;
    for (const key of due) {
      await this.#pace.goOn();
      const lane = await this.#laneOf(key.key);
      lane?.offer(key, before);
      before = key;
    }
    return due.length === KEYS_PER_SCAN ? before : undefined;
  }

  async #laneOf(key: Uint8Array): Promise<Lane | undefined> {
    const area = areaOfKey(key);
    if (area === undefined) return undefined;
    const id = Buffer.from(area).toString('latin1');
    const known = this.#lanes.get(id);
    if (known !== undefined) return known;
    const found = await this.#kindOf(key);
    if (found === undefined) return undefined;
    const stopping = this.#lead;
    const { runner, clock, storage } = this.#deps;
    const { atOnce } = found.kind;
    const alone = transactAlone(runner, stopping);
    const shared = new SharedTransactions(alone, clock, this.#pace);
    const lane = new Lane({
      clock,
      // After a failure, a record gets its own transaction, because it may have made a shared one fail.
      work: async (recordKey, failures, dueAtMs) => {
        await this.#pace.begin();
        const transact = failures === 0 ? shared.transact : alone;
        return await runDuty(this.#deps, recordKey, found, { stopping, transact, dueAtMs });
      },
      retriesItself: found.kind.leftover !== undefined,
      fairness: atOnce && {
        ...atOnce,
        folderOf(recordKey) {
          const location = unlessDamaged(() => storage.locationOf(recordKey));
          return location === DAMAGED ? '' : location.path.slice(0, -1).join('/');
        },
      },
      onCapacity: (from) => void this.#enqueue(async () => void (await this.#scan(from))),
    });
    this.#lanes.set(id, lane);
    return lane;
  }

  async #kindOf(key: Uint8Array): Promise<FoundKind | undefined> {
    const { backend, storage, plugins } = this.#deps;
    try {
      const location = backend.barrier()?.openLocation(key);
      if (location === undefined) return undefined;
      using view = storage.view();
      return await findKind(view, plugins, location);
    } catch (error) {
      // If a namespace has just been deleted, its records go with it and their names can't be decrypted. Neither these
      // nor damaged names may block other records.
      if (hasCode(error, 'barrier.tampered', 'barrier.sealed', 'barrier.no-namespace-key'))
        return undefined;
      throw error;
    }
  }

  async #dropLanes(): Promise<void> {
    this.#lead.abort(new StrongroomError('raft.not-leader', 'Another node continues this work'));
    this.#lead = new CancelSource();
    const leftovers = this.#leftovers;
    this.#leftovers = undefined;
    const lanes = [...this.#lanes.values()];
    this.#lanes.clear();
    this.#further = undefined;
    this.#floorMs = 0;
    this.#failing.set(0);
    await Promise.all([leftovers?.stopped(), ...lanes.map((lane) => lane.stop())]);
  }
}
