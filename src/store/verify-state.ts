import { createHash, type Hash } from 'node:crypto';
import type { Cancellation } from '../lib/index.ts';
import { corrupt, decodeData, decodeRange } from './codec/records.ts';
import { expiryKey, keySpaces, metaKey, userKey, wholeKeySpace } from './disk/key-spaces.ts';
import type { PhysicalEntry, PhysicalView } from './disk/physical-view.ts';
import { openBlock } from './history-blocks.ts';
import type { Tombstones } from './tombstones.ts';
import type { KeyTest } from './view.ts';

const PAGE = 256;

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

export interface VerifyOptions {
  readonly signal: Cancellation;
  readonly tombstones: Tombstones;
  /** The records that are checked, but left out of the result. */
  readonly omits?: KeyTest | undefined;
  /** The expected number of records, including hidden ones; not checked if undefined. */
  readonly expectedRecords?: number;
  /** Whether to check the expiry index. Off during range deletes, which remove records before deadlines. */
  readonly checkDeadlines: boolean;
  /** Awaited after each page, to limit the speed of reading. */
  readonly pause?: (records: number) => Promise<void>;
}

/**
 * Reads everything, because LevelDB does not check what it reads, and a record with a damaged key is simply not found.
 * Works in slices, so that other work can continue.
 *
 * @throws StrongroomError `store.corrupt`
 */
export async function verifyState(
  view: PhysicalView,
  options: VerifyOptions,
): Promise<StateContent> {
  const { expectedRecords, checkDeadlines } = options;
  const content = createHash('sha256');
  let [records, all, deadlines] = [0, 0, 0];
  await eachPage(view, keySpaces.data, options, (page) => {
    for (const { key, bytes } of page) {
      const record = decodeData(key, bytes);
      all++;
      const name = userKey(key);
      if (!options.tombstones.hides(name, record.revision) && options.omits?.(name) !== true) {
        records++;
        addTo(content, key, bytes);
      }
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
  await eachPage(view, keySpaces.history, options, (page) => {
    for (const { key, bytes } of page) openBlock(key, bytes);
  });
  await eachPage(view, keySpaces.tombstone, options, (page) => {
    for (const { key, bytes } of page) decodeRange(key, bytes);
  });
  return { records, digest: content.digest() };
}

async function eachPage(
  view: PhysicalView,
  space: (typeof keySpaces)[keyof typeof keySpaces],
  { signal, pause }: VerifyOptions,
  visit: (page: readonly PhysicalEntry[]) => void,
): Promise<void> {
  for await (const page of view.pages({ ...wholeKeySpace(space), pageSize: PAGE })) {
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
