/**
 * Caches, unflushed layers and the watch window take their size from the node's memory, so they differ between nodes.
 * The limits that decide the result of an entry (`transactionLimits`, `historyLimits`) never do, so any leader's entries
 * are applied identically everywhere. Caches hold only copies, which a node with a lost disk doesn't have, and smaller
 * layers are flushed sooner. No clock decides what is stored. A node that had to forget a change or a request id early
 * knows it, and refuses the watch or the retry.
 */
import { type Clock, memoryBudget } from '../lib/index.ts';
import type { Logger, Metrics } from '../lib/telemetry/index.ts';
import { LevelDisk, type OpenDisk } from './disk/level-disk.ts';
import { StateDirectory } from './disk/state-directory.ts';
import { type FlushLimits, flushLimits } from './disk/tables.ts';
import type { FolderRules } from './folder-rules.ts';
import { LevelStore } from './level-store.ts';
import { type CacheLimits, cacheLimits, type HistoryLimits, historyLimits } from './limits.ts';
import { type LiveStateOptions, loadState } from './live-state.ts';
import { ScanPace } from './scan-pace.ts';
import { SpentIds } from './spent-ids.ts';
import type { Store } from './store.ts';
import { storeMetrics } from './store-metrics.ts';
import { WatchHub, type WatchWindow, watchWindow } from './watch-hub.ts';

export interface OpenStoreOptions {
  /** The state's directory, which is created if it is missing. It must be used for nothing else. */
  readonly directory: string;
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  /** Opens the database. The default is LevelDB. */
  readonly openDisk?: OpenDisk;
  readonly watchWindow?: Partial<WatchWindow>;
  readonly flush?: Partial<FlushLimits>;
  /** Cache sizes, which may differ from node to node. */
  readonly cache?: Partial<CacheLimits>;
  /** History limits, which must be the same on every node of a cluster, for its whole life. */
  readonly history?: Partial<HistoryLimits>;
  readonly folders?: Partial<FolderRules>;
  /** Called once if the disk fails or a record is damaged: the node must stop. */
  readonly onFailed?: (error: Error) => void;
}

/**
 * Opens the state of one group. Entries that the last process had not flushed yet must be replayed from the log;
 * `applied()` returns the position.
 *
 * @throws StrongroomError `store.corrupt`; `store.in-use` and `store.disk-failed` if the state itself may be intact
 */
export async function openStore(options: OpenStoreOptions): Promise<Store> {
  const { clock, log, openDisk = (location) => LevelDisk.open(location) } = options;
  const metrics = storeMetrics(options.metrics);
  let failed = false;
  const stateOptions: LiveStateOptions = {
    openDisk,
    clock,
    flush: { ...flushLimits(), ...options.flush },
    history: { ...historyLimits, ...options.history },
    spent: new SpentIds(),
    cache: { ...cacheLimits(), ...options.cache },
    folders: options.folders ?? {},
    scans: new ScanPace(clock),
    onFlushed: (durationMs) => metrics.flushed(durationMs),
    onFailed(error) {
      if (failed) return;
      failed = true;
      log.error({ error }, 'The state cannot be used any more');
      options.onFailed?.(error);
    },
  };
  const directory = await StateDirectory.open(options.directory);
  const { disk, meta, skippedBytes } = await openDisk(directory.live);
  // Lost writes are only logged, because the caller replays the entries from the log, or finds them missing there.
  if (skippedBytes > 0)
    log.error(
      { bytes: skippedBytes, revision: meta?.index ?? 0 },
      'The last writes of the state were damaged on the disk: the state is from before them, and catches up',
    );
  try {
    await directory.tidy();
    const name = directory.liveName;
    const state = await loadState(name, disk, meta, stateOptions);
    const window = {
      ...watchWindow,
      bytes: memoryBudget.scaled(watchWindow.bytes),
      ...options.watchWindow,
    };
    const hub = new WatchHub(window, clock, state.progress.index);
    memoryBudget.add('changes', hub);
    const { onFailed: onCorrupt } = stateOptions;
    return new LevelStore(state, { directory, stateOptions, hub, log, metrics, onCorrupt });
  } catch (error) {
    await disk.close();
    throw error;
  }
}
