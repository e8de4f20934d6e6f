import type { Cancellation } from '../../lib/index.ts';
import type { RecordArea, StorageTransaction } from './storage.ts';
import type { SoundView } from './storage-view.ts';

/** Looks at the key material that a transaction changes, whichever code has built it, and may add writes. */
export interface KeyCheck {
  /** Called for each write. `check`: the transaction is checked. `note`: a check also gets this write. */
  interestIn(area: RecordArea): 'check' | 'note' | undefined;
  run(c: CheckedTransaction): Promise<{ readonly hasNewKey: boolean }>;
}

/** A record that is written or deleted, or a folder that is deleted. */
export interface Touched {
  readonly area: RecordArea;
  readonly path: readonly string[];
  readonly isFolder: boolean;
}

export interface CheckedTransaction {
  /** The state without the transaction's writes. Its reads cause no conflicts. */
  readonly before: SoundView;
  readonly after: StorageTransaction;
  readonly touched: readonly Touched[];
  /** Makes the transaction conflict with any change in a folder. */
  requireUnchanged(area: RecordArea, folder: readonly string[]): void;
  /** Commits another transaction now. */
  readonly commitFirst: (work: (storage: StorageTransaction) => void) => Promise<unknown>;
}

export interface NestedRunner {
  commitFirst(work: (storage: StorageTransaction) => void, signal: Cancellation): Promise<unknown>;
}
