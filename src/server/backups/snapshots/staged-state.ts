import { rm } from 'node:fs/promises';
import { type Barrier, systemKey } from '../../../barrier/index.ts';
import type { Clock } from '../../../lib/index.ts';
import { quietLogger, quietMetrics } from '../../../lib/telemetry/index.ts';
import type { Entry, LogIndex } from '../../../raft/index.ts';
import { LAYOUT_RECORD } from '../../../seal/index.ts';
import {
  encodeTransaction,
  openStore,
  type Store,
  type Transaction,
  type TransactionResult,
} from '../../../store/index.ts';
import { type StorageAccess, storageAccess, TransactionRunner } from '../../../vault/index.ts';
import { hasRecord } from '../../cluster/records/system-records.ts';
import { READ_ONCE } from './read-once.ts';
import { invalid } from './snapshot-failure.ts';
import { openSnapshotFile } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-header.ts';

/** A state on this node's disk, apart from the cluster's own. Disposal deletes it. */
export interface StagedState extends AsyncDisposable {
  readonly store: Store;
}

export interface StagedSnapshot extends StagedState {
  readonly header: SnapshotHeader;
  readonly warnings: readonly string[];
}

/** The plaintext of a staged state. Its transactions change only that state. Disposal overwrites its keys. */
export interface OpenedState extends Disposable {
  readonly barrier: Barrier;
  readonly storage: StorageAccess;
  readonly runner: TransactionRunner;
}

export interface Stage {
  /** The folder of the staged state. Its previous content is deleted. */
  readonly directory: string;
  readonly clock: Clock;
}

/**
 * Installs a snapshot file while it arrives, which detects any damage.
 * @throws StrongroomError `store.snapshot-invalid`
 */
export async function stageSnapshot(
  file: AsyncIterable<Uint8Array>,
  stage: Stage & {
    readonly clusterId: string;
    readonly foreign: boolean;
    /** See `ForeignSeals.authenticate`. */
    readonly authenticate: (header: SnapshotHeader, store: Store) => Promise<readonly string[]>;
  },
): Promise<StagedSnapshot> {
  const { header, meta, chunks } = await openSnapshotFile(file);
  if (header.clusterId !== stage.clusterId && !stage.foreign) {
    throw invalid(
      'it is from another cluster; if its seal can be opened here, restore it with --foreign',
    );
  }
  let warnings: readonly string[] = [];
  const staged = await stageState(stage, async (store) => {
    await store.installSnapshot(meta, chunks);
    if (!hasRecord(store, LAYOUT_RECORD))
      throw invalid('it was taken before the cluster was initialised');
    warnings = await stage.authenticate(header, store);
  });
  return { ...staged, header, warnings };
}

/** Opens an empty store, and lets `fill` write its content. */
export async function stageState(
  { directory, clock }: Stage,
  fill: (store: Store) => Promise<void>,
): Promise<StagedState> {
  const remove = () => rm(directory, { recursive: true, force: true });
  await remove();
  const quiet = { log: quietLogger, metrics: quietMetrics };
  const store = await openStore({ directory, clock, ...quiet, cache: READ_ONCE });
  const dispose = async () => {
    await store[Symbol.asyncDispose]();
    await remove();
  };
  try {
    await fill(store);
    return { store, [Symbol.asyncDispose]: dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

/** @param keys are disposed of with the result, like the barrier. */
export function openedState(store: Store, barrier: Barrier, keys?: Disposable): OpenedState {
  const storage = storageAccess(store, { barrier: () => barrier });
  return {
    barrier,
    storage,
    runner: new TransactionRunner(storage, (transaction) => applyTo(store, transaction)),
    [Symbol.dispose]() {
      barrier[Symbol.dispose]();
      keys?.[Symbol.dispose]();
    },
  };
}

/** Commits a transaction to a store that has no log. */
export async function applyTo(store: Store, transaction: Transaction): Promise<TransactionResult> {
  await store.whenWritable();
  const { index, term, membership } = store.applied();
  const entry: Entry = {
    term,
    index: (index + 1) as LogIndex,
    kind: 'command',
    data: encodeTransaction(transaction),
  };
  return store.apply([entry], membership)[0] as TransactionResult;
}

/** Returns a function that reads a state's system records by name. */
export function readerOf(store: Pick<Store, 'view'>): (name: string) => Uint8Array | undefined {
  return (name) => {
    using view = store.view();
    return view.get(systemKey(name))?.value;
  };
}
