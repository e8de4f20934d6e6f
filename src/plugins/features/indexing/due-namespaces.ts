/**
 * The index of due work for background jobs that concern namespaces, so that none of them has to visit all.
 *
 * A namespace is due for a job while it has a mark. It gets one when a record that the job depends on changes, or at a
 * time that the last visit has named, which the store's expiry index finds. A visit removes the mark in the transaction
 * that stores its result, and only if nobody has set it again since the visit's view was opened.
 *
 * Requests don't write marks. The leader derives them from the store's history of changed keys, and stores up to which
 * revision it has done so. If the history doesn't reach back that far, as with data of an earlier release or after a
 * restore, every namespace gets its marks, once. So nothing is missed, whoever has made a change:
 *
 * - A replaced leader or a lost disk: marks, revision and history are replicated, so the next leader continues.
 * - A wrong clock: no mark is removed while a jump of the clock is in doubt. If the clock goes back behind the time of
 *   a visit, that visit may have taken for past what is still to come, so every namespace gets its marks.
 * - A move to another cluster: a leaving namespace isn't visited, and keeps its marks and counts in case it stays.
 */
import { SEALED_SPACE, sealedRange, type Uuid } from '../../../barrier/index.ts';
import { type Cancellation, hasCode, hex, latin1Text } from '../../../lib/index.ts';
import { BackgroundJob } from '../../../lib/jobs/index.ts';
import type { Counter } from '../../../lib/telemetry/index.ts';
import { type NamespaceRef, ROOT_NAMESPACE, type VaultCore } from '../../../vault/index.ts';
import { namespaceIds, namespaceOfId, rootNamespace } from '../../../vault/namespaces/index.ts';
import type {
  KeyRange,
  Revision,
  StorageTransaction,
  StorageView,
} from '../../../vault/storage/index.ts';
import {
  addCounts,
  type Counts,
  type DueJob,
  forgetVisitTime,
  type MarkedUpTo,
  markedUpTo,
  marksOf,
  putMark,
  putMarkedUpTo,
  type SettledVisit,
  settleVisits,
  totalsOf,
  type Visit,
  visitTimeMs,
} from './due-records.ts';

/** Marks are written after so many revisions or bytes of keys at the latest: a fifth of the store's history. */
const BEHIND_MAX = { revisions: 2_000, bytes: 3 * 1024 * 1024 } as const;
/** The number of namespaces that share a transaction. */
const AT_ONCE = 200;
const RETRY_MS = 1_000;
/** A smaller step back of the clock hides no warning, because the last one comes two days ahead. */
const CLOCK_BACK_MS = 3_600_000;
/** The length of the beginning of a store key that names its namespace. */
const HEAD_BYTES = sealedRange(ROOT_NAMESPACE).start.length;
const ROOT_ID = hex(ROOT_NAMESPACE);

type Deps = Pick<VaultCore, 'backend' | 'storage' | 'runner' | 'clock' | 'log' | 'metrics'>;
type Visitor = (view: StorageView, namespace: NamespaceRef) => Promise<Visit>;
/** Returns undefined for a namespace that it has skipped. */
type TenantVisitor = (...visited: Parameters<Visitor>) => Promise<Visit | undefined>;

export class DueNamespaces implements Disposable {
  readonly #deps: Deps;
  readonly #jobs: readonly DueJob[];
  readonly #visits: Counter;
  #marking: Promise<unknown> = Promise.resolve();
  #job: BackgroundJob | undefined;
  #unsubscribe: (() => void) | undefined;
  /** Whether a restore has replaced the state. The revision that came with it may be from another cluster. */
  #isReplaced = false;

  constructor(deps: Deps, jobs: readonly DueJob[]) {
    const storage = deps.storage.aside();
    this.#deps = { ...deps, storage, runner: deps.runner.on(storage) };
    this.#jobs = jobs;
    this.#visits = deps.metrics.counter({
      name: 'strongroom_namespace_visits_total',
      help: 'Visits of background jobs to namespaces other than the root, by job. Idle ones have none.',
      labels: ['job'],
    });
  }

  /** Keeps the marks within reach of the store's history, however seldom the jobs run. */
  start(): void {
    const { backend } = this.#deps;
    this.#job ??= new BackgroundJob(this.#deps, {
      name: 'due-namespaces',
      everyMs: RETRY_MS,
      first: 'done',
      run: async (signal) => {
        if (backend.isLeader() && backend.barrier() !== undefined) await this.#mark(signal);
        return 'done' as const;
      },
    });
    let [wokenAt, bytes] = [0, 0];
    this.#unsubscribe ??= backend.store.onApplied((keys, revision, ranges) => {
      if (!backend.isLeader()) return;
      this.#isReplaced ||= ranges.some(spansNamespaces);
      for (const key of keys) bytes += key.length;
      if (revision - wokenAt < BEHIND_MAX.revisions && bytes < BEHIND_MAX.bytes) return;
      [wokenAt, bytes] = [revision, 0];
      this.#job?.wake();
    });
  }

  [Symbol.dispose](): void {
    this.#unsubscribe?.();
    this.#job?.stop();
  }

  /** Call this in the transaction that begins to delete a namespace, so that its counts leave the totals. */
  ends(tx: StorageTransaction, namespace: Uuid): void {
    this.#markForAll(tx, hex(namespace), 'deleted');
  }

  /** Call this in the transaction that makes staged records visible, because visits have dropped their marks. */
  arrives(tx: StorageTransaction, namespace: Uuid): void {
    this.#markForAll(tx, hex(namespace), 'arrived');
  }

  #markForAll(tx: StorageTransaction, id: string, cause: string): void {
    if (id === ROOT_ID) return;
    for (const { name } of this.#jobs) putMark(tx, name, id, `${cause} ${tx.revision}`);
  }

  /**
   * On the leader: visits the namespaces that are due for a job, and last the root, which always is.
   * @returns the sums of the latest counts of all namespaces, visited or not.
   */
  async visit({ name }: DueJob, signal: Cancellation, visitor: Visitor): Promise<Counts> {
    const startMs = this.#deps.clock.wallMs();
    const ofTenant: TenantVisitor = async (view, namespace) => {
      signal.throwIfAborted();
      if (namespace.isLeaving === true) return undefined;
      this.#visits.add(1, { job: name });
      return await unlessGone(visitor(view, namespace));
    };
    await this.#mark(signal);
    const totals = await this.#visitMarked(name, startMs, signal, ofTenant);
    using view = this.#deps.storage.view();
    return addCounts(totals, (await visitor(view, rootNamespace)).counts);
  }

  async #visitMarked(
    job: string,
    startMs: number,
    signal: Cancellation,
    visitor: TenantVisitor,
  ): Promise<Counts> {
    const { storage, runner, clock } = this.#deps;
    for (let after: string | undefined; ; ) {
      using view = storage.view();
      const marks = await marksOf(view, job, after, AT_ONCE);
      if (marks.length === 0) return totalsOf(view, job);
      const visits: SettledVisit[] = [];
      for (const { id, mark } of marks) {
        after = id;
        const namespace = namespaceOfId(view, id);
        const visit = namespace === undefined ? {} : await visitor(view, namespace);
        if (visit === undefined) continue;
        const isDue = visit.isDue === true || clock.jump?.() !== undefined;
        visits.push({ ...visit, isDue, id, mark });
      }
      const atMs = Math.max(startMs, clock.wallMs());
      await runner.run((tx) => settleVisits(tx, job, visits, atMs), { signal });
    }
  }

  /** Writes the marks for all changes so far. */
  #mark(signal: Cancellation): Promise<void> {
    const done = this.#marking.then(async () => {
      while (await this.#markSome(signal));
    });
    this.#marking = done.catch(() => {});
    return done;
  }

  /** @returns whether more marks have to be written. */
  async #markSome(signal: Cancellation): Promise<boolean> {
    const { storage, runner, clock } = this.#deps;
    using view = storage.view();
    const before = markedUpTo(view);
    const wasReplaced = this.#isReplaced;
    const isAllStale = wasReplaced || clock.wallMs() + CLOCK_BACK_MS < visitTimeMs(view);
    const changed = before && !isAllStale ? this.#changedSince(before.revision) : undefined;
    const marks = changed ?? new Map<string, Set<DueJob>>();
    let after = changed === undefined ? '' : before?.sweptTo;
    if (after !== undefined) {
      const ids = await namespaceIds(view, after, AT_ONCE);
      // A vault that has never had a namespace stores nothing.
      if (before === undefined && ids.length === 0) return false;
      for (const id of ids) marks.set(id, new Set(this.#jobs));
      after = ids.length < AT_ONCE ? undefined : ids.at(-1);
    } else if (marks.size === 0 && !this.#isFarBehind(view, before)) return false;
    const next: MarkedUpTo = { revision: view.revision, sweptTo: after };
    const waiting = [...marks];
    do {
      const some = waiting.splice(0, AT_ONCE);
      await runner.run(
        (tx) => {
          for (const [id, jobs] of some)
            for (const { name } of jobs) putMark(tx, name, id, `changed ${next.revision}`);
          if (waiting.length > 0) return;
          putMarkedUpTo(tx, next);
          if (isAllStale) forgetVisitTime(tx);
        },
        { signal },
      );
    } while (waiting.length > 0);
    if (wasReplaced) this.#isReplaced = false;
    return after !== undefined;
  }

  #isFarBehind({ revision }: StorageView, marked: MarkedUpTo | undefined): boolean {
    const since = (marked?.revision ?? 0) as Revision;
    let bytes = 0;
    for (const { keys } of this.#deps.backend.store.changesSince(since) ?? [])
      for (const key of keys) bytes += key.length;
    return revision - since >= BEHIND_MAX.revisions / 2 || bytes >= BEHIND_MAX.bytes / 2;
  }

  /** The jobs that changes have made due, by the id of the namespace; undefined if any namespace may have changed. */
  #changedSince(revision: number): Map<string, Set<DueJob>> | undefined {
    const changes = this.#deps.backend.store.changesSince(revision as Revision);
    if (changes === undefined) return undefined;
    const found = new Map<string, Set<DueJob>>();
    const note = (key: Uint8Array, isMeant: (job: DueJob) => boolean) => {
      const id = key[0] === SEALED_SPACE ? hex(key.subarray(1, HEAD_BYTES)) : ROOT_ID;
      if (id === ROOT_ID) return;
      for (const job of this.#jobs)
        if (isMeant(job)) found.set(id, (found.get(id) ?? new Set<DueJob>()).add(job));
    };
    for (const { keys, ranges } of changes) {
      if (ranges.some(spansNamespaces)) return undefined;
      for (const { start } of ranges) note(start, () => true);
      for (const key of keys) note(key, (job) => job.dependsOn(key));
    }
    return found;
  }
}

/** Whether a range may contain records of more than one namespace. */
function spansNamespaces({ start, end }: KeyRange): boolean {
  const [from, to] = [latin1Text(start), latin1Text(end)];
  if (to <= String.fromCharCode(SEALED_SPACE) || (start[0] ?? 0) > SEALED_SPACE) return false;
  if (start[0] !== SEALED_SPACE || from.length < HEAD_BYTES) return true;
  return to > latin1Text(sealedRange(start.subarray(1, HEAD_BYTES)).end);
}

/** A namespace may lose its key, or begin to leave, during a visit. */
async function unlessGone(visit: Promise<Visit>): Promise<Visit | undefined> {
  try {
    return await visit;
  } catch (error) {
    if (hasCode(error, 'barrier.no-namespace-key')) return { isDue: true };
    if (hasCode(error, 'namespace.moving')) return undefined;
    throw error;
  }
}
