import { isInMount, kindOfKey, type Uuid } from '../../../barrier/index.ts';
import { type Clock, DAY_MS, earliestMs, hasCode, hex, type Random } from '../../../lib/index.ts';
import { BackgroundJob, type JobDeps } from '../../../lib/jobs/index.ts';
import type { Metrics } from '../../../lib/telemetry/index.ts';
import {
  type Plugin,
  ROOT_NAMESPACE,
  SYSTEM_MOUNT,
  systemKind,
  type VaultBackend,
} from '../../../vault/index.ts';
import { namespaceOfId } from '../../../vault/namespaces/index.ts';
import type {
  StorageAccess,
  StorageTransaction,
  StorageView,
  TransactionRunner,
} from '../../../vault/storage/index.ts';
import type { DueNamespaces } from '../indexing/due-namespaces.ts';
import type { DueJob } from '../indexing/due-records.ts';
import { type Leak, leakAt, leakRecords, leakSources, putLeak, recordPathOf } from './leak.ts';
import { deleteLeakedValue } from './leaked-value.ts';
import { LeakedValues } from './leaked-values.ts';
import { recognisedSetting } from './recognised-namespaces.ts';

const LOOK_MS = 10_000;
/** Check interval while no leak is open. It is long, because only old keys and records need attention then. */
const CALM_MS = 10 * 60_000;
/** Lifetime of the scanners' key. A new key makes the digests that a scanner has stored useless. */
const KEY_MS = 30 * DAY_MS;
const KEY_BYTES = 32;
/** How long closed leaks are stored. */
const RETENTION_MS = 400 * DAY_MS;

export const leakJob: DueJob = {
  name: 'leaks',
  dependsOn: (key) => kindOfKey(key) === systemKind.leak && isInMount(key, SYSTEM_MOUNT),
};

interface RegistryDeps extends JobDeps {
  readonly due: DueNamespaces;
  readonly backend: VaultBackend;
  readonly engines: readonly Plugin[];
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
  readonly clock: Clock;
  readonly random: Random;
}

/** Records what leaked, when it was found, and how long it took to replace it. */
export class LeakRegistry implements Disposable {
  readonly #deps: RegistryDeps;
  readonly #values: LeakedValues;
  /** When each open leak was last found to be usable, by its key. */
  readonly #seen = new Map<string, number>();
  readonly #metrics: ReturnType<typeof metricsOf>;
  readonly #stopping = new AbortController();
  #job: BackgroundJob | undefined;
  /** When open leaks are checked next; undefined while another node leads. */
  #nextLookMs: number | undefined;

  constructor(deps: RegistryDeps) {
    this.#deps = deps;
    this.#values = new LeakedValues(deps.engines, deps.random);
    this.#metrics = metricsOf(deps.metrics);
  }

  start(): void {
    this.#job ??= new BackgroundJob(this.#deps, {
      name: 'leaks',
      everyMs: LOOK_MS,
      first: 'again',
      run: () => this.#check(),
    });
  }

  [Symbol.dispose](): void {
    this.#stopping.abort();
    this.#job?.stop();
  }

  /** Updates the metrics. Call it once the leak is committed. */
  noted({ source, foundAtMs, endedAtMs }: Leak, isNew = true): void {
    if (isNew) this.#metrics.found.add(1, { source });
    if (endedAtMs > 0) this.#metrics.exposure.observe((endedAtMs - foundAtMs) / 1000);
    else this.#nextLookMs = 0;
  }

  /** Closes the leaks of values that can't be used any more. */
  async #check(): Promise<void> {
    const { backend, clock } = this.#deps;
    if (!backend.isLeader() || backend.barrier() === undefined) {
      this.#nextLookMs = undefined;
      this.#seen.clear();
      return this.#updateMetrics(0, 0);
    }
    if (clock.monotonicMs() < (this.#nextLookMs ?? 0)) return;
    // The time stays undefined if this round fails, and `noted` sets it if a leak is reported meanwhile.
    this.#nextLookMs = undefined;
    await this.#renewKeys();
    const { open, oldestMs } = await this.#settle();
    this.#nextLookMs ??= open > 0 ? 0 : clock.monotonicMs() + CALM_MS;
    this.#updateMetrics(open, oldestMs);
  }

  #updateMetrics(open: number, oldestMs: number): void {
    this.#metrics.open.set(open);
    this.#metrics.oldest.set(oldestMs / 1000);
  }

  /** @returns the number of open leaks, and when the oldest was found. */
  async #settle() {
    let [open, oldestMs] = [0, 0];
    // Read before the view opens, because the view doesn't show later changes.
    const nowMs = earliestMs(this.#deps.clock);
    await this.#deps.due.visit(leakJob, this.#stopping.signal, async (view, namespace) => {
      const openBefore = open;
      let dueAtMs: number | undefined;
      for await (const [leak] of leakRecords.walk(view, namespace.uuid)) {
        if (leak.endedAtMs > 0)
          dueAtMs = Math.min(dueAtMs ?? Infinity, leak.endedAtMs + RETENTION_MS + 1);
        if (await this.#isSettled(view, nowMs, namespace.uuid, leak)) continue;
        open++;
        oldestMs = Math.min(oldestMs || leak.foundAtMs, leak.foundAtMs);
      }
      return { isDue: open > openBefore, dueAtMs };
    });
    return { open, oldestMs };
  }

  /** Whether a leak is over. One that can't be checked now doesn't keep the others open. */
  async #isSettled(
    view: StorageView,
    nowMs: number,
    namespace: Uuid,
    leak: Leak,
  ): Promise<boolean> {
    try {
      return await this.#settled(view, nowMs, namespace, leak);
    } catch (error) {
      if (!hasCode(error, 'seal.wrap-unavailable', 'barrier.tampered')) throw error;
      return false;
    }
  }

  async #renewKeys(): Promise<void> {
    const { clock, random, runner, storage } = this.#deps;
    const oldestMs = earliestMs(clock) - KEY_MS;
    using view = storage.view();
    const isOld = ({ madeAtMs }: { readonly madeAtMs: number }) => madeAtMs < oldestMs;
    const before = recognisedSetting.read(view) ?? {};
    if (!Object.values(before).some(isOld)) return;
    // The namespaces that were deleted since.
    const isGone = (id: string) => id !== hex(ROOT_NAMESPACE) && !namespaceOfId(view, id);
    const gone = new Set(Object.keys(before).filter(isGone));
    await runner.run((tx) => {
      const stored = Object.entries(recognisedSetting.read(tx) ?? {}).filter(
        ([id]) => !gone.has(id),
      );
      const all = stored.map(([id, key]) => [
        id,
        isOld(key) ? { key: hex(random.bytes(KEY_BYTES)), madeAtMs: clock.wallMs() } : key,
      ]);
      recognisedSetting.put(tx, Object.fromEntries(all));
    }, this.#stopping);
  }

  async #settled(view: StorageView, nowMs: number, namespace: Uuid, leak: Leak): Promise<boolean> {
    const { runner } = this.#deps;
    if (leak.endedAtMs > 0) {
      if (nowMs - leak.endedAtMs > RETENTION_MS)
        await runner.run(
          (tx) => leakRecords.delete(tx, namespace, recordPathOf(leak)),
          this.#stopping,
        );
      return true;
    }
    const key = `${hex(namespace)}/${recordPathOf(leak).join('/')}`;
    const status = await this.#values.statusOf(view, namespace, leak);
    if (status.kind === 'unknown') return false;
    if (status.kind === 'in-force') {
      this.#seen.set(key, nowMs);
      const { path, version } = status;
      const isKnown = leak.place !== undefined && leak.path === path && leak.version === version;
      if (!isKnown)
        await runner.run(
          (tx) => this.#goOn(tx, namespace, leak, { path, version }),
          this.#stopping,
        );
      return false;
    }
    // The value may have worked for a while after it was replaced.
    const endedAtMs = Math.max(status.atMs || nowMs, this.#seen.get(key) ?? 0, leak.foundAtMs);
    this.#seen.delete(key);
    await runner.run((tx) => {
      deleteLeakedValue(tx, namespace, leak);
      putLeak(tx, namespace, { ...leak, endedAtMs });
    }, this.#stopping);
    this.#metrics.exposure.observe((endedAtMs - leak.foundAtMs) / 1000);
    return true;
  }

  /** Moves a leak whose value is also in a newer version or at another path. */
  #goOn(
    tx: StorageTransaction,
    namespace: Uuid,
    leak: Leak,
    now: Pick<Leak, 'path' | 'version'>,
  ): void {
    const known = leakAt(tx, namespace, { ...leak, ...now })?.foundAtMs ?? leak.foundAtMs;
    leakRecords.delete(tx, namespace, recordPathOf(leak));
    const moved = { ...leak, ...now, foundAtMs: Math.min(leak.foundAtMs, known) };
    putLeak(tx, namespace, this.#values.carry(tx, namespace, leak, moved));
  }

  /** Returns the secret's current version; 0 if it has no versions. */
  currentVersion(storage: StorageView, namespace: Uuid, path: string): number {
    return this.#values.versionNow(storage, namespace, path);
  }

  /** Stores a leak, and digests that later show whether it is over. @returns whether it is new. */
  put(tx: StorageTransaction, namespace: Uuid, leak: Leak): boolean {
    if (leak.endedAtMs === 0)
      return putLeak(tx, namespace, this.#values.remember(tx, namespace, leak));
    deleteLeakedValue(tx, namespace, leak);
    return putLeak(tx, namespace, leak);
  }
}

const HOUR = 3_600;
const EXPOSED_SECONDS = [
  10,
  60,
  300,
  900,
  HOUR,
  4 * HOUR,
  24 * HOUR,
  7 * 24 * HOUR,
  30 * 24 * HOUR,
];

function metricsOf(metrics: Metrics) {
  const found = metrics.counter({
    name: 'strongroom_leaks_total',
    help: 'Secrets that were found where they should not be, by source.',
    labels: ['source'],
  });
  // Starts each counter at 0, so that the first leak shows as an increase.
  for (const source of leakSources) found.add(0, { source });
  return {
    found,
    open: metrics.gauge({
      name: 'strongroom_leaks_open',
      help: 'Leaked secrets that were not replaced yet; only the leader reports them, the others have 0.',
    }),
    oldest: metrics.gauge({
      name: 'strongroom_exposure_oldest_timestamp_seconds',
      help: 'When the oldest open leak was found; 0: there is none.',
    }),
    exposure: metrics.histogram({
      name: 'strongroom_exposure_seconds',
      help: 'Time from a leak until the secret was changed or revoked, as measured by the leader.',
      buckets: EXPOSED_SECONDS,
    }),
  };
}
