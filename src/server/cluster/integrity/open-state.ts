import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import { openStore, type Store } from '../../../store/index.ts';
import { storedFolders } from '../../../vault/index.ts';
import {
  quarantineState,
  readRebuildNote,
  wantRebuild,
} from '../../machine/data-directory/rebuild-note.ts';
import { integrityMetrics } from './integrity-metrics.ts';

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
    return openStore({ directory, clock, log: part, metrics, onFailed, folders: storedFolders });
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
