import { systemKey } from '../../../barrier/index.ts';
import { hex } from '../../../lib/index.ts';
import { type DescribedSlot, describeSeal } from '../../../seal/index.ts';
import { decodeMember, MEMBER_RECORDS } from '../../cluster/records/members.ts';
import { systemRange } from '../../cluster/records/system-records.ts';
import { SNAPSHOT_FILE_FORMAT, verifySnapshotFile } from './snapshot-file.ts';
import type { SnapshotHeader } from './snapshot-header.ts';

/** The parts of a snapshot file that can be read without its seal. */
export interface DescribedSnapshot {
  readonly header: SnapshotHeader;
  readonly format: number;
  readonly bytes: number;
  readonly records: number;
  /** The releases that the cluster's nodes ran. There are several if an update was in progress. */
  readonly releases: readonly string[];
  /** The id of the snapshot's root key; undefined if the cluster had no seal yet. */
  readonly rootId: string | undefined;
  /** The seal slots, any one of which can open the snapshot. */
  readonly slots: readonly DescribedSlot[];
}

/**
 * Reads and checks a whole file, and finds out which slots can open it.
 * @throws StrongroomError `store.snapshot-invalid`, `store.too-new`
 */
export async function describeSnapshot(
  file: AsyncIterable<Uint8Array>,
): Promise<DescribedSnapshot> {
  const sealRecords = new Map<string, Uint8Array>();
  const releases = new Set<string>();
  const [seal, members] = [systemRange('seal/'), systemRange(MEMBER_RECORDS)];
  let records = 0;
  const { header, bytes } = await verifySnapshotFile(file, (key, value) => {
    records++;
    if (isWithin(key, seal)) sealRecords.set(hex(key), Uint8Array.from(value));
    if (isWithin(key, members)) releases.add(decodeMember(value).version);
  });
  const found = describeSeal((name) => sealRecords.get(hex(systemKey(name))));
  return {
    header,
    format: SNAPSHOT_FILE_FORMAT,
    bytes,
    records,
    releases: [...releases].sort(),
    rootId: found?.rootId,
    slots: found?.slots ?? [],
  };
}

type Range = ReturnType<typeof systemRange>;

function isWithin(key: Uint8Array, { start, end }: Range): boolean {
  return Buffer.compare(key, start) >= 0 && Buffer.compare(key, end) < 0;
}
