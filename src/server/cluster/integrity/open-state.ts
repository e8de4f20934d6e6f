import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { type OpenStoreOptions, openStore, type Store } from '../../../store/index.ts';
import { storedFolders } from '../../../vault/index.ts';
import {
  quarantineState,
  readRebuildNote,
  wantRebuild,
} from '../../machine/data-directory/rebuild-note.ts';
import { integrityMetrics } from './integrity-metrics.ts';

/** A state is checked before it is used if that should take no longer than this: by default, 10,000 records. */
const QUICK_CHECK_MS = 200;
/** Large records or a slow disk leave the check to the background. */
const QUICK_CHECK_MS_MAX = 1_000;

export interface OpenedState {
  readonly store: Store;
  /** Why the state is being rebuilt; undefined if it is the previous one. */
  readonly rebuilding: string | undefined;
}

/**
 * Opens the state of a node. If it is damaged, or was found to differ, it is moved aside and a new, empty one takes its
 * place.
 *
 * @throws StrongroomError `store.corrupt` if that did not help too often; `store.in-use` and `store.disk-failed`, with
 * nothing changed.
 */
export async function openState(options: {
  readonly dataDir: string;
  readonly settings: { readonly verifyRecordsPerSecondMax: number };
  readonly clock: Clock;
  readonly log: Logger;
  readonly metrics: Metrics;
  readonly onFailed: (error: Error) => void;
}): Promise<OpenedState> {
  const { dataDir, clock, log, metrics, onFailed } = options;
  const open = async () => {
    const directory = join(dataDir, 'state');
    await mkdir(directory, { recursive: true, mode: 0o700 });
    const part = log.child({ part: 'store' });
    const recordsMax = (options.settings.verifyRecordsPerSecondMax * QUICK_CHECK_MS) / 1000;
    return openChecked(
      { directory, clock, log: part, metrics, onFailed, folders: storedFolders },
      recordsMax,
    );
  };
  let note = await readRebuildNote(dataDir);
  if (note?.phase !== 'wanted') {
    try {
      const store = await open();
      return { store, rebuilding: note?.phase === 'under-way' ? note.because : undefined };
    } catch (error) {
      if (!(await wantRebuild(dataDir, error, clock))) throw error;
      note = await readRebuildNote(dataDir);
    }
  }
  if (note === undefined) throw new Error('The note of a rebuild is gone');
  log.error({ because: note.because }, 'Moved the state aside, and will rebuild it');
  const instruments = integrityMetrics(metrics);
  instruments.outOfService.set(1);
  instruments.rebuilds.add();
  await quarantineState(dataDir, note);
  return { store: await open(), rebuilding: note.because };
}

/** Opens a store, and checks it if it is small. A failure until then is thrown instead of being reported. */
async function openChecked(options: OpenStoreOptions, recordsMax: number): Promise<Store> {
  const failures: unknown[] = [];
  let onFailed: OpenStoreOptions['onFailed'] = (error) => void failures.push(error);
  const store = await openStore({ ...options, onFailed: (error) => onFailed?.(error) });
  if (store.recordCount <= recordsMax) {
    const limit = AbortSignal.timeout(QUICK_CHECK_MS_MAX);
    await store.verify(limit).catch((error: unknown) => {
      if (error !== limit.reason) failures.push(error);
    });
  }
  if (failures.length > 0) {
    await store[Symbol.asyncDispose]();
    throw failures[0];
  }
  onFailed = options.onFailed;
  return store;
}
