import { createHash, type Hash } from 'node:crypto';
import type { Cancellation } from '../lib/index.ts';
import {
  corrupt,
  decodeData,
  decodeMeta,
  decodeSums,
  openRecord,
  stateDamaged,
} from './codec/records.ts';
import {
  expiryKey,
  keySpaces,
  metaKey,
  sumsKey,
  userKey,
  wholeKeySpace,
} from './disk/key-spaces.ts';
import { keyText } from './disk/layer.ts';
import type { PhysicalEntry, PhysicalView } from './disk/physical-view.ts';
import { checksumOf, HistorySum, RecordSums } from './record-sums.ts';
import type { Tombstones } from './tombstones.ts';
import type { KeyTest } from './view.ts';

const PAGE = { pageSize: 256, pageBytes: 256 * 1024 };

/** The result of reading the whole state. */
export interface StateContent {
  /** Data records that are not hidden by a range delete. */
  readonly records: number;
  /**
   * SHA-256 over all of them, keys and bytes: equal on all nodes at the same revision, however the records got there.
   * Unlike the running digest, it detects a record that was altered on the disk together with its checksum.
   */
  readonly digest: Uint8Array;
}

/** Awaited after each page, with its number of records, to limit the speed of reading. */
export type Pause = (records: number) => Promise<void>;

export interface VerifyOptions {
  readonly signal: Cancellation;
  /** Called for each data record. */
  readonly visit?: (entry: PhysicalEntry, revision: number) => void;
  /** The expected number of records, including hidden ones; not checked if undefined. */
  readonly expectedRecords: number | undefined;
  /** Whether to check the expiry index. Off during range deletes, which remove records before deadlines. */
  readonly checkDeadlines: boolean;
  readonly pause: Pause | undefined;
}

/**
 * Reads every record, and checks its checksum and its entry in the expiry index. Works in slices, so that other work can
 * continue.
 *
 * @returns the sums of all data records, including hidden ones.
 * @throws StrongroomError `store.corrupt`
 */
export async function verifyState(view: PhysicalView, options: VerifyOptions): Promise<RecordSums> {
  const { expectedRecords, checkDeadlines } = options;
  const sums = new RecordSums();
  let all = 0;
  let deadlines = 0;
  await eachPage(view, keySpaces.data, options, (page) => {
    for (const entry of page) {
      const { key, bytes } = entry;
      const record = decodeData(key, bytes);
      all++;
      sums.add(key.subarray(1), checksumOf(bytes));
      options.visit?.(entry, record.revision);
      if (record.expiresAtMs === undefined) continue;
      deadlines++;
      if (!checkDeadlines) continue;
      if (view.get(expiryKey(record.expiresAtMs, userKey(key))) === undefined) {
        throw corrupt(key, 'its deadline is not in the expiry index');
      }
    }
  });
  if (expectedRecords !== undefined && all !== expectedRecords) {
    throw corrupt(metaKey, `it has ${all} data records instead of ${expectedRecords}`);
  }
  let indexed = 0;
  await eachPage(view, keySpaces.expiry, options, (page) => {
    indexed += page.length;
  });
  if (checkDeadlines && indexed !== deadlines) {
    throw corrupt(metaKey, `its expiry index has ${indexed} keys instead of ${deadlines}`);
  }
  await verifyHistory(view, options.signal);
  return sums;
}

/**
 * Compares the history blocks and tombstones with their sum. Both are read from the disk alone, where one batch wrote
 * them, because blocks in memory change without a new revision.
 *
 * @throws StrongroomError `store.corrupt`
 */
export async function verifyHistory(view: PhysicalView, signal?: Cancellation): Promise<void> {
  const found = new HistorySum();
  for (const space of [keySpaces.history, keySpaces.tombstone]) {
    for await (const page of view.pages({ ...wholeKeySpace(space), ...PAGE, onDisk: true })) {
      signal?.throwIfAborted();
      for (const { key, bytes } of page)
        openRecord(key, bytes, () => found.set(keyText(key), bytes));
    }
  }
  const meta = view.get(metaKey);
  const stored = view.get(sumsKey);
  if (meta === undefined || stored === undefined) return;
  const { batch, history } = decodeSums(sumsKey, stored);
  // An earlier release leaves outdated sums behind.
  if (batch === decodeMeta(metaKey, meta).batch) requireHistory(found, history);
}

export function requireHistory(found: HistorySum, expected: number): void {
  if (found.value !== expected)
    throw stateDamaged('its list of recent transactions is old or incomplete');
}

/** Computes the content from the records that `verifyState` visits. @param omits the records that it does not cover. */
export function contentHasher(tombstones: Tombstones, omits: KeyTest | undefined) {
  const hash = createHash('sha256');
  let records = 0;
  return {
    visit: ({ key, bytes }: PhysicalEntry, revision: number): void => {
      const name = key.subarray(1);
      if (tombstones.hides(name, revision) || omits?.(name) === true) return;
      records++;
      addTo(hash, key, bytes);
    },
    content: (): StateContent => ({ records, digest: hash.digest() }),
  };
}

async function eachPage(
  view: PhysicalView,
  space: (typeof keySpaces)[keyof typeof keySpaces],
  { signal, pause }: VerifyOptions,
  visit: (page: readonly PhysicalEntry[]) => void,
): Promise<void> {
  for await (const page of view.pages({ ...wholeKeySpace(space), ...PAGE })) {
    signal.throwIfAborted();
    visit(page);
    await pause?.(page.length);
  }
}

function addTo(content: Hash, key: Uint8Array, bytes: Uint8Array): void {
  const lengths = Buffer.allocUnsafe(8);
  lengths.writeUInt32BE(key.length, 0);
  lengths.writeUInt32BE(bytes.length, 4);
  content.update(lengths).update(key).update(bytes);
}
