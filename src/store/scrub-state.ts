import { setImmediate as nextTurn } from 'node:timers/promises';
import { type Cancellation, type Clock, hasCode, sleep } from '../lib/index.ts';
import { keyText } from './disk/layer.ts';
import type { LiveState } from './live-state.ts';

const BLOCKS_AT_ONCE = 8;
const REST_MS = 50;

/** See `Store.scrub`. */
export async function scrubState(
  { rangeDeletes, tables, disk }: LiveState,
  clock: Clock,
  signal: Cancellation,
): Promise<void> {
  await rangeDeletes.settled();
  await tables.flushAll();
  try {
    await disk.scrub(async () => {
      await sleep(clock, REST_MS, signal);
      signal.throwIfAborted();
      tables.checkHealthy();
    });
  } catch (error) {
    // A flush stops the node at once if LevelDB can no longer write.
    if (hasCode(error, 'store.disk-failed', 'store.corrupt')) await tables.flushAll();
    throw error;
  }
}

/** See `Store.expireReceipts`. @param current returns the state, which a snapshot may replace meanwhile. */
export async function expireReceipts(current: () => LiveState, upTo: number): Promise<void> {
  for (;;) {
    const { history, tables, progress } = current();
    tables.checkHealthy();
    tables.settle();
    for (let left = BLOCKS_AT_ONCE; left > 0; left--) {
      const blocks = history.expireReceipts(upTo, (diskKey) => tables.get(keyText(diskKey)));
      if (blocks === undefined) return;
      for (const { diskKey, bytes } of blocks) {
        // The next revision hides the change from open snapshots, whose bytes must stay the same.
        tables.put(keyText(diskKey), progress.index + 1, bytes);
        tables.applied();
      }
    }
    await (tables.whenWritable() ?? nextTurn());
  }
}
