import { type Clock, memoryBudget, type StrongroomError } from '../lib/index.ts';
import type { Membership } from '../raft/index.ts';
import { decodeRange, type MetaRecord } from './codec/records.ts';
import { firstDigest } from './digest.ts';
import { DigestRing } from './digest-ring.ts';
import { keySpaces, numberIn, wholeKeySpace } from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { Disk, OpenDisk } from './disk/level-disk.ts';
import type { PhysicalView } from './disk/physical-view.ts';
import { type FlushLimits, Tables } from './disk/tables.ts';
import { FolderCounts } from './folder-counts.ts';
import type { FolderRules } from './folder-rules.ts';
import { GroupSizes } from './group-sizes.ts';
import { HeadCache } from './head-cache.ts';
import { History } from './history.ts';
import { KeyHash } from './key-hash.ts';
import { KeyScan } from './key-scan.ts';
import { KnownKeys } from './known-keys.ts';
import type { CacheLimits, HistoryLimits } from './limits.ts';
import { RangeDeletes } from './range-deletes.ts';
import { checksumOf } from './record-sums.ts';
import { type ScanPace, urgentRestMs } from './scan-pace.ts';
import type { SpentIds } from './spent-ids.ts';
import { StateReference } from './state-reference.ts';
import type { Tombstone } from './tombstones.ts';
import { requireHistory } from './verify-state.ts';

/** Everything that is replaced together: one database and the in-memory data for it. */
export interface LiveState {
  readonly name: string;
  readonly disk: Disk;
  readonly tables: Tables;
  readonly history: History;
  readonly rangeDeletes: RangeDeletes;
  readonly heads: HeadCache;
  readonly counts: FolderCounts;
  readonly sizes: GroupSizes;
  readonly knownKeys: KnownKeys;
  readonly digests: DigestRing;
  readonly reference: StateReference;
  readonly progress: Progress;
}

/** The last applied entry and the totals at that point. */
export interface Progress {
  index: number;
  term: number;
  membership: Membership;
  records: number;
}

export interface LiveStateOptions {
  readonly openDisk: OpenDisk;
  readonly clock: Clock;
  readonly flush: FlushLimits;
  readonly history: HistoryLimits;
  /** The ids of requests whose results are forgotten. They survive when a snapshot replaces this state. */
  readonly spent: SpentIds;
  readonly cache: CacheLimits;
  readonly folders: Partial<FolderRules>;
  readonly scans: ScanPace;
  readonly onFlushed: (durationMs: number) => void;
  readonly onFailed: (error: StrongroomError | Error) => void;
}

const noMembers: Membership = { voters: [], learners: [], removed: [] };

/** Loads the state from an open database, and resumes unfinished range deletes. */
export async function loadState(
  name: string,
  disk: Disk,
  meta: Omit<MetaRecord, 'batch'> | undefined,
  options: LiveStateOptions,
): Promise<LiveState> {
  const progress: Progress = {
    index: meta?.index ?? 0,
    term: meta?.term ?? 0,
    membership: meta?.membership ?? noMembers,
    records: meta?.records ?? 0,
  };
  const digests = new DigestRing(progress.index, meta?.digest ?? firstDigest);
  const reference = new StateReference(meta);
  let history: History | undefined;
  let knownKeys: KnownKeys | undefined;
  const changeFloor = meta?.changeFloor ?? 0;
  const tables = new Tables({
    disk,
    clock: options.clock,
    limits: options.flush,
    cacheBytes: options.cache.valueBytes,
    onFlushed: options.onFlushed,
    onFailed: options.onFailed,
    historySum: reference.history,
    late: {
      bytes: () => history?.unsettledBytes ?? 0,
      put() {
        for (const { diskKey, bytes } of history?.settle() ?? []) {
          tables.put(keyText(diskKey), progress.index, bytes);
        }
      },
    },
    mayHold: (physicalKey, revision) =>
      knownKeys === undefined || knownKeys.mayHoldAt(physicalKey.subarray(1), revision),
    meta: () => ({
      ...progress,
      digest: digests.latest(),
      changeFloor: history?.changeFloor ?? changeFloor,
      sums: reference.stored(),
    }),
  });
  using view = tables.view(progress.index);
  const since = { index: progress.index, changeFloor };
  history = await History.load(options.history, view, since, options.spent, reference.history);
  const tombstones = await loadTombstones(view, reference);
  if (meta?.sums !== undefined) requireHistory(reference.history, meta.sums.history);
  const hash = new KeyHash();
  const heads = new HeadCache(options.cache.headBytes, hash);
  memoryBudget.add('heads', heads);
  const onFailed = (error: unknown): void =>
    options.onFailed(error instanceof Error ? error : new Error(String(error)));
  const records = () => progress.records;
  const scanning = {
    clock: options.clock,
    view: () => tables.view(progress.index),
    rangeDeletes: (): RangeDeletes => rangeDeletes,
    records,
    onFailed,
  };
  const counts = new FolderCounts(
    options.folders,
    new KeyScan({ ...scanning, restMs: urgentRestMs }),
  );
  const sizes = new GroupSizes(options.folders);
  knownKeys = new KnownKeys({
    scan: new KeyScan({ ...scanning, restMs: (ms) => options.scans.sharedRestMs(ms) }),
    records,
    keysMin: options.cache.filterKeysMin,
    bytesMax: options.cache.filterBytesMax,
    hash,
    heads,
    sizes,
    folderOf: options.folders.mostlyEmpty,
  });
  const rangeDeletes: RangeDeletes = new RangeDeletes({
    tables,
    heads,
    counts,
    revision: () => progress.index,
    onRemoved: (key, bytes) => {
      progress.records--;
      sizes.replace(key, bytes.length, 0);
      reference.records.add(key, -checksumOf(bytes));
    },
    onFailed,
  });
  for (const tombstone of tombstones)
    rangeDeletes.add(tombstone, tables.view(progress.index), undefined);
  const caches = { heads, counts, sizes, knownKeys };
  return { name, disk, tables, history, rangeDeletes, ...caches, digests, reference, progress };
}

async function loadTombstones(
  view: PhysicalView,
  reference: StateReference,
): Promise<readonly Tombstone[]> {
  const tombstones: Tombstone[] = [];
  for await (const page of view.pages({ ...wholeKeySpace(keySpaces.tombstone), pageSize: 100 })) {
    for (const { key, bytes } of page) {
      const { start, end } = decodeRange(key, bytes);
      reference.history.set(keyText(key), bytes);
      tombstones.push({
        start: start.slice(),
        end: end.slice(),
        revision: numberIn(key),
        ordinal: key.readUInt32BE(9),
      });
    }
  }
  return tombstones;
}
