import { memoryBudget } from '../lib/index.ts';
import { ENTRY_BYTES } from './key-table.ts';

/**
 * The limits of one transaction. They are checked when it is encoded and again when it is decoded, so they are a part
 * of the protocol: every node must have the same.
 */
export const transactionLimits = {
  keyBytesMax: 8 * 1024,
  receiptBytesMax: 16 * 1024,
  requestIdBytesMin: 16,
  requestIdBytesMax: 64,
  readsMax: 16_384,
  rangeReadsMax: 1_024,
  writesMax: 16_384,
  encodedBytesMax: 4 * 1024 * 1024,
} as const;

/** Limits of the transaction history. Every node needs the same, so that all forget at the same entry. */
export interface HistoryLimits {
  /** The number of entries for which a request id is remembered. */
  readonly requestRevisions: number;
  /** Range reads that are more entries old than this conflict. */
  readonly changeRevisions: number;
  /** Range reads also conflict if more key bytes than this have changed meanwhile. */
  readonly changeBytes: number;
}

export const historyLimits: HistoryLimits = {
  requestRevisions: 100_000,
  changeRevisions: 10_000,
  changeBytes: 16 * 1024 * 1024,
};

/** The sizes of caches that avoid disk reads; they change no result. */
export interface CacheLimits {
  /** The cache of revisions of data keys: 36 bytes each, and spare capacity. */
  readonly headBytes: number;
  /** The cache of the data records that were written or read most recently. */
  readonly valueBytes: number;
  /** The minimum number of keys that the filter of existing keys is sized for; 0 disables the filter. */
  readonly filterKeysMin: number;
  readonly filterBytesMax: number;
}

/**
 * The caches' limits in this process. Memory is only allocated as they fill. With 8 GiB, the heads of eight million
 * secrets with one version, or of one and a half million with ten, are looked up without the disk.
 */
export function cacheLimits(budgetBytes = memoryBudget.cacheBytesMax): CacheLimits {
  // The number of entries is a power of two, because the table grows by doubling.
  const headBytes = ENTRY_BYTES * 2 ** Math.floor(Math.log2(budgetBytes / 64));
  return {
    headBytes,
    valueBytes: Math.floor(Math.min(budgetBytes / 2, budgetBytes - headBytes)),
    filterKeysMin: 200_000,
    filterBytesMax: memoryBudget.scaled(64 * 1024 * 1024),
  };
}
