import { totalmem } from 'node:os';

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
  /** The cache of revisions of data keys: 32 bytes each, and spare capacity. */
  readonly headBytes: number;
  /** The cache of the data records that were written or read most recently. */
  readonly valueBytes: number;
  /** The minimum number of keys that the filter of existing keys is sized for; 0 disables the filter. */
  readonly filterKeysMin: number;
  readonly filterBytesMax: number;
}

const MIB = 1024 * 1024;

/**
 * The size of one cache: a thirty-second part of the memory, which is only allocated as it fills. With 16 GiB, the
 * heads of eight million secrets with one version, or of one and a half million with ten, are looked up without the
 * disk, and a million secrets are put and read without it.
 *
 * @param memoryBytes the memory that this process may use
 * @returns a power of two, because the tables grow by doubling
 */
export function cacheBytesFor(memoryBytes: number): number {
  const share = 2 ** Math.floor(Math.log2(Math.max(1, memoryBytes / 32)));
  return Math.min(512 * MIB, Math.max(64 * MIB, share));
}

/** The memory limit of the container or machine. Without a limit, `constrainedMemory` returns 0 or far too much. */
const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);

export const cacheLimits: CacheLimits = {
  headBytes: cacheBytesFor(memoryBytes),
  valueBytes: cacheBytesFor(memoryBytes),
  filterKeysMin: 1_000_000,
  filterBytesMax: 64 * 1024 * 1024,
};
