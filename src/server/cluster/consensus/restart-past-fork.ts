import type { Store } from '../../../store/index.ts';
import type { KnownRecoveries } from '../lost-majority/known-recoveries.ts';
import { forkBefore } from '../lost-majority/recoveries.ts';
import { PlannedRestart } from './kind-change.ts';

/**
 * Restarts a node when the recovered state replaces one with lost writes. Its memory may still hold keys from those
 * writes, and an open barrier refuses to go back to an older keyring.
 */
export function restartPastFork(
  store: Pick<Store, 'revision' | 'onApplied'>,
  recoveries: Pick<KnownRecoveries, 'all' | 'firstRevision'>,
  end: (because: PlannedRestart) => void,
): () => void {
  let previous = store.revision;
  return store.onApplied((_keys, revision) => {
    const isReplaced = revision >= recoveries.firstRevision;
    if (isReplaced && forkBefore(recoveries.all, previous) !== undefined) {
      end(new PlannedRestart('it had writes that were lost in a recovery'));
    }
    previous = revision;
  });
}
