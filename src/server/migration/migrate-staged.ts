import type { Barrier } from '../../barrier/index.ts';
import type { Cancellation } from '../../lib/index.ts';
import type { Store, Transaction, TransactionResult } from '../../store/index.ts';
import { FROM_020_RECORD, storageAccess, TransactionRunner } from '../../vault/index.ts';
import { systemWrites } from '../cluster/records/system-records.ts';
import { markMeanings } from './mark-meanings.ts';

/** A restore's private copy of a state, which nothing else writes. */
interface StagedCopy {
  readonly store: Store;
  readonly barrier: Barrier;
  readonly apply: (transaction: Transaction) => Promise<TransactionResult>;
}

/**
 * Migrates a copy with data of 0.2.0.
 *
 * @returns the previous revision of each rewritten record, by its new one. A restore needs it to tell whether the present
 * state has deleted that record, or never had it.
 */
export async function migrateStaged(
  { store, barrier, apply }: StagedCopy,
  signal: Cancellation,
): Promise<ReadonlyMap<number, number>> {
  const previous = new Map<number, number>();
  using before = store.view();
  const storage = storageAccess(store, { barrier: () => barrier });
  const runner = new TransactionRunner(storage, async ({ writes }) => {
    // Each record gets a revision of its own.
    for (const write of writes) {
      await apply({ reads: [], writes: [write] });
      if (write.kind === 'put') previous.set(store.revision, before.get(write.key)?.revision ?? 0);
    }
    return await apply({ reads: [], writes: [] });
  });
  await markMeanings({ storage, runner }, signal);
  await apply({ reads: [], writes: systemWrites(new Map([[FROM_020_RECORD, undefined]])) });
  return previous;
}
