export type { KeyRange, Revision } from '../../store/index.ts';
export { DAMAGED, unlessDamaged } from './damaged.ts';
export { checkName, namespaceSegments, SEGMENT_BYTES_MAX } from './paths.ts';
export { RecordCache } from './record-cache.ts';
export { type Census, isUnused, rewrapSweeper } from './rewrap-sweeper.ts';
export type {
  Listing,
  RecordArea,
  StorageTransaction,
  StorageView,
} from './storage.ts';
export type { StorageAccess } from './storage-access.ts';
export { storageOf } from './storage-of.ts';
export { openStorageTransaction } from './storage-transaction.ts';
export { openStorageView } from './storage-view.ts';
export { KEYRING_RECORD, NEW_KEY_RECORD, systemKey } from './system-record.ts';
export { TransactionRunner } from './transaction-runner.ts';
