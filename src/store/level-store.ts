import { existsSync } from 'node:fs';
import {
  type Cancellation,
  deferred,
  hasCode,
  invariant,
  NumberMap,
  StrongroomError,
} from '../lib/index.ts';
import type { Logger } from '../lib/telemetry/index.ts';
import type {
  Entry,
  LogIndex,
  Membership,
  SnapshotMeta,
  SnapshotSource,
  Term,
} from '../raft/index.ts';
import { type Applied, applyTransaction, NOTHING } from './apply-transaction.ts';
import type { KeyRange } from './codec/records.ts';
import { decodeTransaction } from './codec/transaction-codec.ts';
import { historyKey } from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { Disk } from './disk/level-disk.ts';
import type { StateDirectory } from './disk/state-directory.ts';
import { EntryEvents } from './entry-events.ts';
import { expiredKeys } from './expired-keys.ts';
import type { CountedFolders } from './folder-counts.ts';
import type { Sizes } from './group-sizes.ts';
import { openBlock } from './history-blocks.ts';
import { transactionLimits as limits } from './limits.ts';
import { type LiveState, type LiveStateOptions, loadState } from './live-state.ts';
import { OlderRequestIds } from './older-request-ids.ts';
import { preloadEntries } from './preload-entries.ts';
import { RANGE_EVENTS_MAX } from './range-deletes.ts';
import type { ScanPace } from './scan-pace.ts';
import { expireReceipts, scrubState } from './scrub-state.ts';
import { readSnapshot } from './snapshot/read-snapshot.ts';
import { snapshotChunks } from './snapshot/write-snapshot.ts';
import type { AppliedListener, Store } from './store.ts';
import type { StoreMetrics } from './store-metrics.ts';
import { StoreView } from './store-view.ts';
import type { Revision, Transaction, TransactionResult } from './transaction.ts';
import {
  contentHasher,
  type Pause,
  type StateContent,
  type VerifyOptions,
  verifyState,
} from './verify-state.ts';
import type { ExpiredKey, ExpiredSearch, KeyTest, View, WatchEvent, WatchNeeds } from './view.ts';
import type { WatchHub } from './watch-hub.ts';

interface LevelStoreOptions {
  readonly directory: StateDirectory;
  readonly stateOptions: LiveStateOptions;
  readonly hub: WatchHub;
  readonly log: Logger;
  readonly metrics: StoreMetrics;
  /** Called for each record that a reader found damaged. */
  readonly onCorrupt: (error: StrongroomError) => void;
}

/** With more unfinished range deletes than this, `whenWritable` makes its caller wait. */
const RANGE_DELETES_MAX = 64;
/** A range that covers all keys. Its end is longer than any key, so it sorts after them. */
const EVERYTHING: readonly KeyRange[] = [
  { start: new Uint8Array(), end: new Uint8Array(limits.keyBytesMax + 1).fill(0xff) },
];

export class LevelStore implements Store {
  readonly scans: ScanPace;
  checkedAtMs: number | undefined;
  onRead: Store['onRead'];
  readonly #options: LevelStoreOptions;
  #state: LiveState;
  readonly #listeners = new Set<AppliedListener>();
  /** Callers that wait for a revision: under load, every read on a node that is slightly behind. */
  readonly #waiters = new NumberMap<{ readonly revision: number; readonly wake: () => void }>();
  #latestWaiter = 0;
  readonly #closing: Promise<void>[] = [];
  readonly #olderIds: OlderRequestIds;
  #recalling: Promise<void> | undefined;
  #installing = false;
  /** The first revision of the batch that was applied last. */
  #batchFirst: number;

  constructor(state: LiveState, options: LevelStoreOptions) {
    this.#options = options;
    this.#state = state;
    const { clock, spent } = options.stateOptions;
    this.#olderIds = new OlderRequestIds(clock, spent);
    this.#batchFirst = this.revision;
    this.scans = options.stateOptions.scans;
    state.counts.fill();
    state.knownKeys.fill();
  }

  get revision(): Revision {
    return this.#state.progress.index as Revision;
  }

  get recordCount(): number {
    return this.#state.progress.records;
  }

  get adoptsSums(): boolean {
    return this.#state.reference.origin !== 'log';
  }

  trustSums(): void {
    const { reference, tables } = this.#state;
    if (reference.origin !== 'adopted') return;
    reference.origin = 'log';
    tables.applied();
  }

  applied(): { index: LogIndex; term: Term; membership: Membership } {
    const { index, term, membership } = this.#state.progress;
    return { index: index as LogIndex, term: term as Term, membership };
  }

  apply(
    entries: readonly Entry[],
    membershipAfter: Membership,
  ): readonly (TransactionResult | undefined)[] {
    const { tables, progress } = this.#state;
    tables.checkHealthy();
    this.#batchFirst = progress.index + Math.min(1, entries.length);
    const keys: Uint8Array[] = [];
    const ranges: KeyRange[] = [];
    const results: (TransactionResult | undefined)[] = [];
    for (const entry of entries) {
      invariant(entry.index === progress.index + 1, 'Entries must be applied in order', {
        applied: progress.index,
        entry: entry.index,
      });
      const applied = this.#applyEntry(entry);
      results.push(applied?.result);
      if (applied === undefined) continue;
      for (const key of applied.keys) keys.push(key);
      for (const range of applied.ranges) ranges.push(range);
    }
    progress.membership = membershipAfter;
    tables.applied();
    this.scans.arrived(entries.length);
    this.#olderIds.applied(progress.index);
    this.#options.metrics.applied(results, progress.index);
    this.#announce(keys, ranges);
    return results;
  }

  async jumpTo(entry: Entry, membershipAfter: Membership): Promise<void> {
    invariant(entry.index > this.revision, 'Revisions only jump forward');
    await this.#state.rangeDeletes.settled();
    this.#state.progress.index = entry.index - 1;
    // Resting watches must learn of the gap first, or they would skip it like writes elsewhere.
    this.#options.hub.reset(entry.index - 1);
    this.apply([entry], membershipAfter);
    this.#options.hub.reset(entry.index);
    await this.persist(entry.index);
  }

  preload(entries: readonly Entry[]): Promise<void> | undefined {
    return this.#state.tables.isDiskSlow ? preloadEntries(this.#state, entries) : undefined;
  }

  whenWritable(): Promise<void> | undefined {
    const { tables, rangeDeletes } = this.#state;
    if (rangeDeletes.backlog > RANGE_DELETES_MAX) return rangeDeletes.settled();
    return tables.whenWritable();
  }

  async persist(index: LogIndex): Promise<void> {
    invariant(index <= this.revision, 'Only what is applied can be made durable', {
      index,
      applied: this.revision,
    });
    await this.#state.tables.flush(index);
  }

  view(options?: Parameters<Store['view']>[0]): View {
    const onRead = options?.isWatched === false ? undefined : this.onRead;
    const { tables, rangeDeletes, progress, knownKeys } = this.#state;
    return new StoreView(
      tables.view(progress.index),
      rangeDeletes.tombstones,
      this.#fail,
      (range, revision) => knownKeys.isEmptyAt(range, revision),
      onRead && ((key) => onRead(key, options?.authorises === true)),
    );
  }

  async whenApplied(revision: Revision, signal: Cancellation): Promise<void> {
    if (this.revision >= revision) return;
    signal.throwIfAborted();
    const { promise, resolve, reject } = deferred<void>();
    const waiter = ++this.#latestWaiter;
    const abort = (): void => reject(signal.reason);
    this.#waiters.set(waiter, { revision, wake: () => resolve() });
    signal.addEventListener('abort', abort, { once: true });
    try {
      await promise;
    } finally {
      this.#waiters.delete(waiter);
      signal.removeEventListener('abort', abort);
    }
  }

  watch(
    prefix: Uint8Array,
    from: Revision,
    signal: Cancellation,
    needs?: WatchNeeds,
  ): AsyncIterable<readonly WatchEvent[]> {
    return this.#options.hub.watch(prefix, from, signal, needs);
  }

  holdChanges(after: () => number, signal: Cancellation): void {
    this.#options.hub.hold(after, signal);
  }

  onApplied(listener: AppliedListener): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  changesSince(revision: Revision): ReturnType<Store['changesSince']> {
    return revision > this.revision ? undefined : this.#state.history.changesSince(revision);
  }

  receiptOf(
    requestId: Uint8Array,
  ): { readonly revision: Revision; readonly receipt: Uint8Array | undefined } | undefined {
    const { history, tables } = this.#state;
    const revision = history.revisionOf(requestId);
    if (revision === undefined) {
      const previous = this.#olderIds.find(requestId);
      return previous && { revision: previous.revision as Revision, receipt: previous.receipt };
    }
    const receipt = history.receiptOf(requestId, (diskKey) => tables.get(keyText(diskKey)));
    return { revision: revision as Revision, receipt };
  }

  mayHaveForgotten(requestId: Uint8Array, ageMs: number): boolean {
    return this.#state.history.hasForgotten(requestId) || this.#olderIds.mayHaveForgotten(ageMs);
  }

  get recalling(): Promise<void> | undefined {
    return this.#recalling;
  }

  async recall(from: LogIndex, entries: AsyncIterable<readonly Entry[]>): Promise<void> {
    const upTo = this.revision - this.#options.stateOptions.history.requestRevisions;
    if (upTo < from) return;
    this.#recalling = this.#olderIds.recall(entries, upTo).finally(() => {
      this.#recalling = undefined;
    });
    await this.#recalling;
  }

  async expired(
    nowMs: number,
    limit: number,
    search: ExpiredSearch = {},
  ): Promise<readonly ExpiredKey[]> {
    const { tables, rangeDeletes, progress } = this.#state;
    using view = tables.view(progress.index);
    return await expiredKeys(view, rangeDeletes.tombstones, { nowMs, limit, ...search }).catch(
      this.#fail,
    );
  }

  countedFolders(): CountedFolders | undefined {
    return this.#state.counts.counted();
  }

  get sizes(): Sizes {
    return this.#state.sizes;
  }

  async prepareRestart(): Promise<void> {
    const { tables, disk } = this.#state;
    await tables.flush(this.revision);
    await disk.sortWrites();
  }

  expireReceipts(upTo: number): Promise<void> {
    return expireReceipts(() => this.#state, upTo).catch(this.#fail);
  }

  async scrub(signal: Cancellation): Promise<void> {
    const state = this.#state;
    await scrubState(state, this.#options.stateOptions.clock, signal);
    await Promise.all(this.#closing);
    if (this.#installing || state !== this.#state)
      throw new StrongroomError(
        'store.conflict',
        'Cannot scrub the state while a snapshot replaces it',
      );
  }

  watchViews(): () => boolean {
    return this.#state.disk.watchReaders();
  }

  digest(): { revision: Revision; digest: Uint8Array } {
    return { revision: this.revision, digest: this.#state.digests.latest() };
  }

  digestAt(revision: Revision): Uint8Array | undefined {
    return this.#state.digests.at(revision);
  }

  async verify(signal: Cancellation, pause?: Pause): Promise<{ readonly records: number }> {
    while (!this.#state.rangeDeletes.isSettled) {
      signal.throwIfAborted();
      await this.#state.rangeDeletes.settled(signal);
    }
    const records = this.recordCount;
    await this.#scan(this.revision, { signal, pause }).catch(this.#fail);
    return { records };
  }

  removedFile(): string | undefined {
    const { pointer } = this.#options.directory;
    return existsSync(pointer) ? this.#state.disk.removedFile() : pointer;
  }

  async contentAt(
    revision: Revision,
    signal: Cancellation,
    pause?: Pause,
    omits?: KeyTest,
  ): Promise<StateContent> {
    if (revision > this.revision || revision < this.#batchFirst) {
      throw new StrongroomError(
        'store.compacted',
        `Cannot read the state as of revision ${revision}: it is at ${this.revision}, and older ones are gone`,
      );
    }
    const { visit, content } = contentHasher(
      this.#state.rangeDeletes.tombstones.upTo(revision),
      omits,
    );
    const isChecked = await this.#scan(revision, { signal, pause, visit }).catch(this.#fail);
    // A later check covers this revision, because a difference from the sums never goes away.
    if (!isChecked) await this.verify(signal, pause);
    return content();
  }

  async openSnapshot(omits?: KeyTest): Promise<SnapshotSource> {
    while (!this.#state.rangeDeletes.isSettled) await this.#state.rangeDeletes.settled();
    const { tables, rangeDeletes, progress, history, digests, reference } = this.#state;
    tables.checkHealthy();
    const { index, term, membership } = this.applied();
    tables.settle();
    const view = tables.view(index);
    const { tombstones } = rangeDeletes;
    const changeFloor = omits === undefined ? history.changeFloor : index;
    const meta = { ...progress, digest: digests.latest(), changeFloor };
    const compare = reference.capture();
    const fail = this.#fail;
    return {
      meta: { index, term, membership },
      async *chunks() {
        try {
          yield* snapshotChunks({ view, tombstones, meta, compare, omits });
        } catch (error) {
          fail(error);
        }
      },
      async [Symbol.asyncDispose]() {
        view[Symbol.dispose]();
      },
    };
  }

  async installSnapshot(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    invariant(!this.#installing, 'Only one snapshot may be installed at a time');
    this.#installing = true;
    const { directory, stateOptions } = this.#options;
    const staged = directory.stage();
    let disk: Disk | undefined;
    try {
      ({ disk } = await stateOptions.openDisk(staged.path));
      const content = await readSnapshot(meta, chunks, disk);
      if (content.index <= this.revision) {
        throw new StrongroomError(
          'store.snapshot-invalid',
          `Cannot install a snapshot of index ${content.index}: ${this.revision} is applied here already`,
        );
      }
      const fresh = await loadState(staged.name, disk, content, stateOptions);
      await directory.switchTo(staged.name);
      this.#switchTo(fresh);
    } catch (error) {
      await disk?.close();
      await directory.remove(staged.name);
      throw error;
    } finally {
      this.#installing = false;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { tables, rangeDeletes, counts, knownKeys } = this.#state;
    await Promise.all([counts.stop(), knownKeys.stop()]);
    await rangeDeletes.stop();
    await tables[Symbol.asyncDispose]();
    await Promise.all(this.#closing);
  }

  /** Rethrows the error of a read. Damage first takes the node out of service, whatever the reader does with it. */
  readonly #fail = (error: unknown): never => {
    if (hasCode(error, 'store.corrupt', 'store.disk-failed')) {
      this.checkedAtMs = undefined;
      this.#options.onCorrupt(error);
    }
    throw error;
  };

  /** Reads all records. @returns whether they were compared with the sums, which fit only the newest, settled state */
  async #scan(
    revision: number,
    options: Pick<VerifyOptions, 'signal' | 'pause' | 'visit'>,
  ): Promise<boolean> {
    const { tables, rangeDeletes, progress, reference } = this.#state;
    const checkDeadlines = rangeDeletes.isSettled;
    const compare = checkDeadlines && revision === progress.index ? reference.capture() : undefined;
    const expectedRecords = compare && progress.records;
    using view = tables.view(revision);
    const found = await verifyState(view, { ...options, checkDeadlines, expectedRecords });
    if (compare === undefined) return false;
    const adopts = reference.origin === 'unknown';
    compare(found);
    if (adopts) tables.applied();
    this.checkedAtMs = this.#options.stateOptions.clock.wallMs();
    return true;
  }

  #applyEntry(entry: Entry): Applied | undefined {
    const { history, tables, progress, digests } = this.#state;
    const applied = entry.kind === 'command' ? this.#applyCommand(entry) : undefined;
    for (const { diskKey, bytes } of history.forget(entry.index, this.#retainRequestIds)) {
      tables.put(keyText(diskKey), entry.index, bytes);
    }
    progress.index = entry.index;
    progress.term = entry.term;
    digests.add(entry, applied);
    return applied;
  }

  /** Retains the request ids of a block that the history forgets. This has no influence on applying. */
  readonly #retainRequestIds = (block: number): void => {
    const untilMs = this.#olderIds.neededUntilMs(block);
    if (untilMs === undefined) return;
    const diskKey = historyKey(block);
    const bytes = this.#state.tables.get(keyText(diskKey));
    if (bytes !== undefined) this.#olderIds.retain(openBlock(diskKey, bytes), untilMs);
  };

  #applyCommand(entry: Entry): Applied {
    let tx: Transaction;
    try {
      tx = decodeTransaction(entry.data);
    } catch (error) {
      // The malformed entry is in every node's log, so all nodes must skip it in the same way.
      this.#options.log.error({ index: entry.index, error }, 'Refused a malformed transaction');
      const result = { kind: 'conflict', key: new Uint8Array() } as const;
      return { ...NOTHING, result };
    }
    const applied = applyTransaction(this.#state, tx, entry.index);
    this.#state.progress.records += applied.recordsAdded;
    const shown = new EntryEvents(entry.index, entry.data, applied);
    if (applied.ranges.length > 0) this.#deleteRanges(entry.index, applied, shown);
    else this.#options.hub.add(shown);
    return applied;
  }

  /** Hides the ranges immediately; watchers of this revision wait until the deleted keys are listed. */
  #deleteRanges(revision: number, applied: Applied, shown: EntryEvents): void {
    const { hub } = this.#options;
    const { tables, rangeDeletes } = this.#state;
    const events: WatchEvent[] = [];
    let left = applied.ranges.length;
    let tooMany = false;
    hub.expect(revision);
    for (const [ordinal, range] of applied.ranges.entries()) {
      const view = tables.view(revision);
      rangeDeletes.add({ ...range, revision, ordinal }, view, (keys) => {
        tooMany ||= keys === 'too-many' || events.length + keys.length > RANGE_EVENTS_MAX;
        if (!tooMany && keys !== 'too-many') {
          for (const key of keys) {
            events.push({ kind: 'delete', key, revision: revision as Revision });
          }
        }
        if (--left > 0) return;
        if (tooMany) hub.forget(revision);
        else hub.fill(revision, [...events, ...shown.events]);
      });
    }
  }

  #announce(keys: readonly Uint8Array[], ranges: readonly KeyRange[]): void {
    const { revision } = this;
    for (const listener of this.#listeners) listener(keys, revision, ranges);
    this.#options.hub.advance(revision);
    if (this.#waiters.size === 0) return;
    for (const waiter of this.#waiters.values()) if (waiter.revision <= revision) waiter.wake();
  }

  #switchTo(fresh: LiveState): void {
    const old = this.#state;
    this.#state = fresh;
    old.history.leave();
    const { requestRevisions } = this.#options.stateOptions.history;
    // The snapshot skipped entries whose request ids this node never saw.
    if (old.progress.index < fresh.progress.index - requestRevisions) this.#olderIds.missed();
    this.#batchFirst = fresh.progress.index;
    fresh.counts.fill();
    fresh.knownKeys.fill();
    this.#options.hub.reset(fresh.progress.index);
    this.#announce([], EVERYTHING);
    // Views of the old state stay readable; it is closed when the last one is disposed.
    const close = async (): Promise<void> => {
      await Promise.all([old.counts.stop(), old.knownKeys.stop()]);
      await old.rangeDeletes.stop();
      await old.tables.retire();
      await old.disk.close();
      await this.#options.directory.remove(old.name);
    };
    this.#closing.push(close());
  }
}
