import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import type { RestoreOptions } from '../../../api/index.ts';
import { areaOfKey, systemKey } from '../../../barrier/index.ts';
import {
  asAbortSignal,
  type Cancellation,
  type Clock,
  concatBytes,
  equalBytes,
  fromHex,
  hex,
  StrongroomError,
  utf8Bytes,
  utf8Text,
} from '../../../lib/index.ts';
import { type Logger, quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import { decodeLayout, LAYOUT_RECORD } from '../../../seal/index.ts';
import {
  openStore,
  type Read,
  type Revision,
  type Store,
  type Transaction,
  type TransactionResult,
  type Write,
} from '../../../store/index.ts';
import { bringsForeignRights, type SpendableRange, type Survival } from '../../../vault/index.ts';
import { type Feature, MARKED_FEATURES } from '../../cluster/formats-in-use.ts';
import { systemRange } from '../../cluster/system-records.ts';
import { READ_ONCE } from './read-once.ts';
import { batchesOf, type Put } from './restore-batches.ts';
import { isWithin, RESTORED_RECORD, RESTORING_RECORD, retainedRanges } from './retained-records.ts';
import { unarchived } from './snapshot-archive.ts';
import { invalid } from './snapshot-failure.ts';
import { openSnapshotFile, snapshotHeader, toFile } from './snapshot-file.ts';
import { isTokenKey, keysWithin, type StoreRange, tokenRanges } from './token-fence.ts';

/** A record that exists during a restore, once it has ended all tokens that it must not bring back. */
const SPARED_RECORD = 'cluster/restoring/tokens-spared';
/** Records that exist during a restore, with the key ranges of everything that can be used up or revoked. */
const SPENDABLE_RECORDS = 'cluster/restoring/spendable/';
/** Number of key ranges in one record, about 600 KB. A log entry has space for 1.5 MB. */
const RANGES_A_RECORD = 4_000;
const PAGE = 500;
const RANGES_A_WRITE = 64;
const SNAPSHOT_BYTES_MAX = 1024 ** 4;
const WRITE_MS = 60_000;
/** Number of batches in flight, so that the next are read while some are synced and applied. */
const UNDER_WAY_MAX = 4;
const EVERYTHING = { start: new Uint8Array([0]), end: new Uint8Array([0xff]) };

export interface SnapshotKeeperOptions {
  readonly store: Store;
  readonly commit: (transaction: Transaction, signal: Cancellation) => Promise<TransactionResult>;
  readonly clusterId: string;
  /** The folder in which a snapshot is staged and verified before anything changes. */
  readonly folder: string;
  /**
   * Makes a snapshot readable here, even if it was taken under the root of another cluster, or of this one before a
   * rotation.
   * @returns records by name, sealed for this cluster.
   * @throws StrongroomError `seal.foreign-closed`
   */
  readonly takeOver: (
    foreign: ForeignState,
    shares: readonly string[],
  ) => Promise<ReadonlyMap<string, Uint8Array>>;
  readonly survival: Pick<
    Survival,
    'keyOf' | 'survives' | 'spendable' | 'endedSince' | 'counters' | 'continueCounters'
  >;
  /** @throws StrongroomError `store.disk-full` if the voters have no space for a snapshot of this size. */
  readonly requireSpace?: (snapshotBytes: number) => void;
  /** Runs before a snapshot with a newer format is restored. @throws StrongroomError `cluster.change-refused` */
  readonly prepareFormat?: (feature: Feature, signal: Cancellation) => Promise<void>;
  readonly clock: Clock;
  readonly log: Logger;
}

/** The state that was installed from a file, with the cluster id that its seal is bound to. */
export interface ForeignState {
  readonly store: Store;
  readonly clusterId: string;
  /** Whether the snapshot's keyring is sealed under the root that this cluster has now. */
  readonly isOfPresentRoot: boolean;
}

interface RestorePlan {
  readonly marker: Uint8Array;
  /** Whether tokens that ended since the snapshot become valid again, with everything else that was valid then. */
  readonly revivesTokens: boolean;
  /** The key ranges of everything but tokens that can be used up or revoked, each with its type of plug-in. */
  readonly spendable: readonly SpendableRange[];
  /** Whether an interrupted restore has already deleted the tokens and similar records that must not stay. */
  readonly spared: boolean;
  /** Records that are written at the end, by name. */
  readonly last: ReadonlyMap<string, Uint8Array>;
  /** The root that the keyring in `last` is sealed under. */
  readonly rootId: string | undefined;
}

/**
 * Saves and restores snapshots for operators. A restore goes through the log like any write, in batches. Its marker
 * keeps every node from serving half of it. If it is interrupted, it is run again.
 *
 * Its first and last entries apply only while the cluster has the root key under which the snapshot's keyring was
 * sealed again. The log decides that, so it holds whichever leader rotates the root, and whatever its disk and clock do.
 */
export class SnapshotKeeper {
  readonly #options: SnapshotKeeperOptions;
  #busy = false;

  constructor(options: SnapshotKeeperOptions) {
    this.#options = options;
  }

  /** Whether this token began a restore that was interrupted. It may finish that one, with no more rights. */
  mayContinue(token: string | undefined, options: RestoreOptions): boolean {
    using view = this.#options.store.view();
    const marker = view.get(systemKey(RESTORING_RECORD));
    if (marker === undefined || token === undefined) return false;
    const begun = [markerOf(token, 'any')];
    if (!bringsForeignRights(options)) begun.push(markerOf(token, 'plain'));
    return begun.some((one) => equalBytes(marker.value, one));
  }

  async *save(): AsyncGenerator<Uint8Array> {
    const { store, clusterId, clock } = this.#options;
    await using source = await store.openSnapshot();
    yield* toFile(snapshotHeader(clusterId, clock.wallMs(), source.meta), source.chunks());
  }

  /**
   * Replaces everything except the cluster's own records. The whole file is verified first.
   *
   * @returns the new revision.
   * @throws StrongroomError `store.snapshot-invalid`, `seal.foreign-closed` with nothing changed.
   */
  async restore(
    bytes: AsyncIterable<Uint8Array>,
    options: RestoreOptions & { readonly token: string | undefined; readonly signal: Cancellation },
  ): Promise<number> {
    const { signal } = options;
    if (this.#busy) {
      throw new StrongroomError('cluster.restoring', 'Cannot restore: another restore is running');
    }
    this.#busy = true;
    const folder = join(this.#options.folder, 'restore');
    try {
      await rm(folder, { recursive: true, force: true });
      const chunks = Readable.from(bounded(unarchived(bytes), this.#options.requireSpace), {
        signal: asAbortSignal(signal),
      });
      const { staged: store, clusterId, takenAtMs } = await this.#stage(chunks, folder, options);
      await using staged = store;
      const isForeign = clusterId !== this.#options.clusterId;
      const spared = this.#has(SPARED_RECORD);
      const revivesTokens = isForeign || options.reviveTokens;
      if (!revivesTokens && !spared) this.#requireLasting(staged, options.token ?? '');
      const rootId = rootIdOf(this.#options.store);
      const isOfPresentRoot = !isForeign && rootIdOf(staged) === rootId;
      const last = await this.#options.takeOver(
        { store: staged, clusterId, isOfPresentRoot },
        options.shares,
      );
      for (const feature of MARKED_FEATURES) {
        if (this.#has(feature.record, staged)) await this.#options.prepareFormat?.(feature, signal);
      }
      const undone = isForeign ? [] : await this.#endedSince(takenAtMs);
      // The state may be damaged, or half replaced by an interrupted restore.
      const counters = await this.#options.survival
        .counters()
        .catch(() => new Map<string, Uint8Array>());
      const revision = await this.#replaceBy(staged, {
        marker: markerOf(options.token ?? '', bringsForeignRights(options) ? 'any' : 'plain'),
        revivesTokens,
        spared,
        spendable: revivesTokens ? [] : await this.#spendable(),
        last,
        rootId,
      });
      for (const warning of [...undone, ...(await this.#continue(counters))])
        options.onWarning?.(warning);
      return revision;
    } finally {
      this.#busy = false;
      await rm(folder, { recursive: true, force: true });
    }
  }

  /** @returns warnings, because the restore has succeeded even if this fails. */
  async #continue(counters: ReadonlyMap<string, Uint8Array>): Promise<readonly string[]> {
    const { survival, clock, log } = this.#options;
    try {
      await survival.continueCounters(counters, clock.wallMs(), AbortSignal.timeout(WRITE_MS));
      return [];
    } catch (error) {
      log.warn({ error: String(error) }, 'Cannot continue the numbers of revocation lists');
      return [
        'The numbers of revocation lists may have gone back, so clients may ignore new lists until their own copy expires',
      ];
    }
  }

  /** Warns of changes that people can repeat. If the state is too damaged for that, a restore is needed all the more. */
  async #endedSince(ms: number): Promise<readonly string[]> {
    const { survival, log } = this.#options;
    try {
      const ended = await survival.endedSince(ms);
      if (ended.length > 0)
        log.warn({ ended }, 'The restore undoes revocations made since the snapshot');
      return ended.map((what) => `The restore undid this change, so repeat it: ${what}`);
    } catch (error) {
      log.warn(
        { error: String(error) },
        'Cannot determine what was revoked or disabled since the snapshot',
      );
      return [
        'Cannot list the people who were disabled and the certificates that were revoked since the snapshot: they are valid again, so look for them in the audit log',
      ];
    }
  }

  /** Returns the ranges as of the restore's start. An interrupted one has deleted the data that locates them. */
  async #spendable(): Promise<readonly SpendableRange[]> {
    if (!this.#has(RESTORING_RECORD)) return await this.#options.survival.spendable();
    using view = this.#options.store.view();
    const stored = await view.range({ ...systemRange(SPENDABLE_RECORDS), limit: PAGE });
    return stored.flatMap(({ value }) => rangesIn(value));
  }

  /** Records that a restore is in progress, after everything that is needed to continue it. */
  async #begin({ marker, spendable, rootId }: RestorePlan): Promise<void> {
    const begun: Write = { kind: 'put', key: systemKey(RESTORING_RECORD), value: marker };
    const writes: Write[] = [];
    if (!this.#has(RESTORING_RECORD)) {
      writes.push({ kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) });
      for (let at = 0; at < spendable.length; at += RANGES_A_RECORD) {
        if (at > 0) await this.#write(writes.splice(0));
        const value = textOfRanges(spendable.slice(at, at + RANGES_A_RECORD));
        writes.push({ kind: 'put', key: systemKey(`${SPENDABLE_RECORDS}${at}`), value });
      }
    }
    await this.#write([...writes, begun], this.#requireRoot(rootId));
  }

  /** Returns the condition that the cluster still has this root. No node could decrypt a keyring under another one. */
  #requireRoot(rootId: string | undefined): readonly Read[] {
    const { store } = this.#options;
    if (rootIdOf(store) !== rootId) {
      throw new StrongroomError(
        'store.conflict',
        'Cannot restore: the root key was rotated meanwhile; run the restore again',
      );
    }
    using view = store.view();
    const key = systemKey(LAYOUT_RECORD);
    return [{ key, revision: view.get(key)?.revision ?? (0 as Revision) }];
  }

  #has(record: string, store = this.#options.store): boolean {
    using view = store.view();
    return view.get(systemKey(record)) !== undefined;
  }

  /** Requires a token that outlasts the restore, so that the caller can check the result. */
  #requireLasting(staged: Store, token: string): void {
    const { survival, clock } = this.#options;
    const key = survival.keyOf(token, clock.wallMs());
    using view = staged.view();
    if (
      key !== undefined &&
      survival.survives(key, undefined, clock.wallMs()) &&
      view.get(key) !== undefined
    ) {
      return;
    }
    throw new StrongroomError(
      'cluster.change-refused',
      'Cannot restore: your own token would be gone afterwards, because it is newer than the snapshot or has limited uses; use another, or restore with --revive-tokens, which brings back every token of the snapshot, including those revoked since',
    );
  }

  /** Installs the file into a separate store while it arrives, which detects any damage. */
  async #stage(
    file: AsyncIterable<Uint8Array>,
    directory: string,
    { foreign }: RestoreOptions,
  ): Promise<{ readonly staged: Store; readonly clusterId: string; readonly takenAtMs: number }> {
    const opened = await openSnapshotFile(file);
    const { clusterId, takenAtMs } = opened.header;
    if (clusterId !== this.#options.clusterId && !foreign) {
      throw invalid(
        'it is from another cluster; if its seal can be opened here, restore it with --foreign',
      );
    }
    const staged = await openStore({
      directory,
      clock: this.#options.clock,
      log: quietLogger,
      metrics: quietMetrics,
      cache: READ_ONCE,
    });
    try {
      await staged.installSnapshot(opened.meta, opened.chunks);
      using view = staged.view();
      if (view.get(systemKey(LAYOUT_RECORD)) === undefined) {
        throw invalid('it was taken before the cluster was initialised');
      }
      return { staged, clusterId, takenAtMs };
    } catch (error) {
      await staged[Symbol.asyncDispose]();
      throw error;
    }
  }

  async #replaceBy(staged: Store, plan: RestorePlan): Promise<number> {
    const { log } = this.#options;
    log.warn({ revision: staged.revision }, 'Restoring a snapshot');
    await this.#begin(plan);
    const spared = plan.revivesTokens ? [] : await this.#spareTokens(staged, plan);
    await this.#clear(spared);
    await this.#fill(staged, plan);
    // In one transaction, so that no crash leaves keys that do not fit the records.
    const writes: Write[] = [
      ...[...plan.last].map(([name, value]) => ({
        kind: 'put' as const,
        key: systemKey(name),
        value,
      })),
      { kind: 'delete', key: systemKey(SPARED_RECORD) },
      { kind: 'delete-range', ...systemRange(SPENDABLE_RECORDS) },
      { kind: 'delete', key: systemKey(RESTORING_RECORD) },
      { kind: 'put', key: systemKey(RESTORED_RECORD), value: Uint8Array.of(1) },
    ];
    const done = await this.#write(writes, this.#requireRoot(plan.rootId));
    log.warn({ revision: done }, 'Restored the snapshot');
    return done;
  }

  /**
   * Deletes the present tokens, and everything else that can be spent or ended, unless the snapshot has it, too, and it
   * is still valid. Only what stays is then restored from the snapshot. The log does not say what was revoked or used,
   * but the present state does. So it is not cleared with the rest, and a restore that is run again finds the same.
   *
   * @returns the ranges of what stays.
   */
  async #spareTokens(staged: Store, plan: RestorePlan): Promise<readonly StoreRange[]> {
    const { store, survival, clock } = this.#options;
    using stored = staged.view();
    const ranges = [...(await tokenRanges(store)), ...plan.spendable];
    const typeOf = typeFinder(plan.spendable);
    for await (const keys of keysWithin(store, ranges)) {
      const nowMs = clock.wallMs();
      const gone = keys.filter(
        (key) =>
          stored.get(key) === undefined ||
          (!plan.spared && !survival.survives(key, typeOf(key), nowMs)),
      );
      if (gone.length > 0) await this.#write(gone.map((key) => ({ kind: 'delete', key })));
    }
    await this.#write([{ kind: 'put', key: systemKey(SPARED_RECORD), value: plan.marker }]);
    return ranges;
  }

  async #clear(spared: readonly StoreRange[]): Promise<void> {
    const stays = [...retainedRanges(), ...spared].sort((a, b) => Buffer.compare(a.start, b.start));
    // Deletes everything between the ranges that stay, in order.
    let start: Uint8Array = EVERYTHING.start;
    let writes: Write[] = [];
    for (const { start: from, end: to } of stays) {
      writes.push({ kind: 'delete-range', start, end: from });
      start = to;
      if (writes.length < RANGES_A_WRITE) continue;
      await this.#write(writes);
      writes = [];
    }
    writes.push({ kind: 'delete-range', start, end: EVERYTHING.end });
    await this.#write(writes);
  }

  /** Writes the snapshot's records. Each exists once, so the order of the batches does not matter. */
  async #fill(staged: Store, plan: RestorePlan): Promise<void> {
    const underWay = new Set<Promise<unknown>>();
    try {
      for await (const writes of batchesOf(this.#restored(staged, plan))) {
        if (underWay.size >= UNDER_WAY_MAX) await Promise.race(underWay);
        const write = this.#write(writes);
        underWay.add(write);
        const done = () => underWay.delete(write);
        write.then(done, () => undefined);
      }
      await Promise.all(underWay);
    } finally {
      // No write of a failed restore may come after the next restore has begun.
      await Promise.allSettled(underWay);
    }
  }

  /** The records that are restored from the snapshot, with their deadlines. */
  async *#restored(staged: Store, { revivesTokens, spendable }: RestorePlan): AsyncGenerator<Put> {
    const { store } = this.#options;
    const typeOf = typeFinder(spendable);
    const ended = (key: Uint8Array) => {
      if (revivesTokens || !(isTokenKey(key) || typeOf(key) !== undefined)) return false;
      using view = store.view();
      return view.get(key) === undefined;
    };
    const stays = retainedRanges();
    for await (const { key, value, expiresAtMs } of recordsOf(staged)) {
      if (isWithin(stays, key) || ended(key)) continue;
      yield { kind: 'put', key, value, ...(expiresAtMs === undefined ? {} : { expiresAtMs }) };
    }
  }

  async #write(writes: readonly Write[], reads: readonly Read[] = []): Promise<number> {
    const limit = AbortSignal.timeout(WRITE_MS);
    const result = await this.#options.commit({ reads, writes }, limit);
    if (result.kind === 'committed') return result.revision;
    throw new StrongroomError('store.conflict', 'Cannot restore: the state was changed meanwhile');
  }
}

/** Finds the type of plug-in that a key with something to spend or end belongs to; undefined for all other keys. */
function typeFinder(ranges: readonly SpendableRange[]): (key: Uint8Array) => string | undefined {
  const types = new Map(ranges.map(({ start, type }) => [idOf(start), type]));
  return (key) => {
    const area = areaOfKey(key);
    return area === undefined ? undefined : types.get(idOf(area));
  };
}

function idOf(area: Uint8Array): string {
  return Buffer.from(area).toString('latin1');
}

function textOfRanges(ranges: readonly SpendableRange[]): Uint8Array {
  const rows = ranges.map(({ type, start, end }) => [type, hex(start), hex(end)]);
  return utf8Bytes(JSON.stringify(rows));
}

function rangesIn(text: Uint8Array): readonly SpendableRange[] {
  const rows = JSON.parse(utf8Text(text)) as readonly (readonly [string, string, string])[];
  return rows.map(([type, start, end]) => ({ type, start: fromHex(start), end: fromHex(end) }));
}

/** The id of the root that this state's keyring is sealed under. */
function rootIdOf(store: Store): string | undefined {
  using view = store.view();
  const layout = view.get(systemKey(LAYOUT_RECORD));
  return layout === undefined ? undefined : decodeLayout(layout.value).rootId;
}

async function* recordsOf(store: Store) {
  let start: Uint8Array = EVERYTHING.start;
  using view = store.view();
  for (;;) {
    const page = await view.range({ start, end: EVERYTHING.end, limit: PAGE, deadlines: true });
    yield* page;
    const last = page.at(-1);
    if (last === undefined || page.length < PAGE) return;
    start = concatBytes(last.key, Uint8Array.of(0));
  }
}

/** Identifies the token that began a restore, and its kind. Tokens are random, so the hash reveals nothing. */
function markerOf(token: string, kind: 'any' | 'plain'): Uint8Array {
  return hash('sha256', `strongroom/restore${kind === 'any' ? '' : '/plain'} ${token}`, 'buffer');
}

async function* bounded(
  chunks: AsyncIterable<Uint8Array>,
  requireSpace: SnapshotKeeperOptions['requireSpace'],
): AsyncGenerator<Uint8Array> {
  let bytes = 0;
  for await (const chunk of chunks) {
    bytes += chunk.length;
    // Space is checked while the file arrives, because its size is not known before, and it must not fill the disk.
    requireSpace?.(bytes);
    if (bytes > SNAPSHOT_BYTES_MAX) {
      throw new StrongroomError('request.too-large', 'Cannot restore a snapshot of over 1 TiB');
    }
    yield chunk;
  }
}
