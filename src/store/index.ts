export { levelDbPatch } from '../lib/index.ts';
export type { KeyRange } from './codec/records.ts';
export { decodeTransaction, encodeTransaction } from './codec/transaction-codec.ts';
export { lockDirectory } from './disk/directory-lock.ts';
export { diskRefused } from './disk/disk-failure.ts';
export type { CountedFolders } from './folder-counts.ts';
export type { FolderRules } from './folder-rules.ts';
export { historyLimits, transactionLimits } from './limits.ts';
export { type OpenStoreOptions, openStore } from './open-store.ts';
export { readAppliedIndex } from './salvage/remains.ts';
export { transactionIn } from './salvage/replay.ts';
export {
  type SalvagedState,
  type SalvageStateOptions,
  type StateLoss,
  salvageState,
} from './salvage/salvage-state.ts';
export { ScanPace } from './scan-pace.ts';
export { verifySnapshot } from './snapshot/read-snapshot.ts';
export { type SnapshotPart, snapshotOf, snapshotParts } from './snapshot/snapshot-pieces.ts';
export { SnapshotReader } from './snapshot/snapshot-reader.ts';
export type { AppliedListener, Store } from './store.ts';
export type {
  RangeRead,
  Read,
  Revision,
  Transaction,
  TransactionResult,
  Write,
} from './transaction.ts';
export type { StateContent } from './verify-state.ts';
export type {
  ExpiredKey,
  ExpiredSearch,
  RangeOptions,
  StoredEntry,
  StoredValue,
  View,
  WatchEvent,
} from './view.ts';
