/**
 * Migrates the states that a restore reads: snapshots and replaced states. A marked record keeps its revision, because
 * revisions tell whether the present state has deleted a record, or never had it.
 */
import { type Barrier, systemKey } from '../../barrier/index.ts';
import { CancelSource, latin1Text } from '../../lib/index.ts';
import type { Store, StoredValue, Transaction, View, Write } from '../../store/index.ts';
import { FROM_020_RECORD, storageAccess, TransactionRunner } from '../../vault/index.ts';
import { systemWrites } from '../cluster/records/system-records.ts';
import { isOf020 } from './data-of-0.2.0.ts';
import { markMeanings } from './mark-meanings.ts';

type State = Pick<Store, 'view'>;
type Put = Extract<Write, { kind: 'put' }>;

/** Returns a state as it would be after the migration, and writes nothing. The marked records are held in memory. */
export async function asMigrated(state: State, barrier: Barrier): Promise<State> {
  if (!needsMarks(state)) return state;
  const marked = await markedRecords(state, barrier);
  const replaced = <Stored extends StoredValue>(key: Uint8Array, stored: Stored): Stored => ({
    ...stored,
    value: marked.get(latin1Text(key))?.value ?? stored.value,
  });
  return {
    view(): View {
      const view = state.view();
      return {
        revision: view.revision,
        isDiskSlow: false,
        preload: (key) => view.preload(key),
        isKnownEmpty: (range) => view.isKnownEmpty(range),
        get(key) {
          const stored = view.get(key);
          return stored && replaced(key, stored);
        },
        range: async (options) => (await view.range(options)).map((one) => replaced(one.key, one)),
        [Symbol.dispose]: () => view[Symbol.dispose](),
      };
    },
  };
}

/**
 * Migrates the private copy that is to replace the cluster's state.
 *
 * @param open returns the copy's own keys, which are disposed of afterwards.
 * @param apply commits to the copy.
 * @returns a function that returns the revision that a record had before.
 */
export async function migrateStaged(
  store: Store,
  open: () => Promise<Disposable & { readonly barrier: Barrier }>,
  apply: (store: Store, transaction: Transaction) => Promise<unknown>,
): Promise<(revision: number) => number> {
  if (!needsMarks(store)) return (revision) => revision;
  using keys = await open();
  using before = store.view();
  const previous = new Map<number, number>();
  // Each record gets a revision of its own.
  for (const write of (await markedRecords(store, keys.barrier)).values()) {
    await apply(store, { reads: [], writes: [write] });
    previous.set(store.revision, before.get(write.key)?.revision ?? 0);
  }
  await apply(store, { reads: [], writes: systemWrites(new Map([[FROM_020_RECORD, undefined]])) });
  return (revision) => previous.get(revision) ?? revision;
}

function needsMarks(state: State): boolean {
  using view = state.view();
  return isOf020((name) => view.get(systemKey(name)) !== undefined);
}

/** The writes of the migration, by their keys. */
async function markedRecords(state: State, barrier: Barrier): Promise<ReadonlyMap<string, Put>> {
  const marked = new Map<string, Put>();
  using unchanged = state.view();
  const { revision } = unchanged;
  const store = { view: () => state.view(), countedFolders: () => undefined };
  const storage = storageAccess(store, { barrier: () => barrier });
  const runner = new TransactionRunner(storage, ({ writes }) => {
    for (const write of writes) if (write.kind === 'put') marked.set(latin1Text(write.key), write);
    return Promise.resolve({ kind: 'committed', revision, replayed: false, receipt: undefined });
  });
  await markMeanings({ storage, runner }, new CancelSource());
  return marked;
}
