import { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { NAMESPACE_KEY_RECORDS, systemKey } from '../../../barrier/index.ts';
import { latin1Text, utf8Bytes } from '../../../lib/index.ts';
import { SnapshotReader } from '../../../store/index.ts';
import { FEATURES, KEYRING_RECORD } from '../../../vault/index.ts';
import { systemRange } from '../../cluster/records/system-records.ts';
import { failureOfFile, openSnapshotFile } from '../snapshots/snapshot-file.ts';
import { NOT_AUTHENTICATED } from '../snapshots/snapshot-mac.ts';

/** The file's header is sent among the seal's records, because an earlier release would reject a new field. */
export const HEADER_ENTRY = 'snapshot/header';

export interface FoundRecord {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface KeyRange {
  readonly start: Uint8Array;
  readonly end: Uint8Array;
}

interface NamedRecord {
  readonly name: string;
  readonly value: Uint8Array;
}

/** A snapshot that is read once, from start to end, to find a few records. */
export interface SearchedSnapshot extends AsyncDisposable {
  readonly clusterId: string;
  readonly takenAtMs: number;
  /** The records that open the snapshot: the keyring and the seal, by name. */
  readonly seal: readonly NamedRecord[];
  /** The record of a namespace's key, by its key in the store. */
  keyRecord(key: Uint8Array): NamedRecord | undefined;
  /** The records in a range, sorted by key. The ranges must be requested in that order, too. */
  find(range: KeyRange | undefined): AsyncGenerator<FoundRecord>;
  /** Reads the rest, and checks that the header's MAC is for this content. @throws StrongroomError `store.snapshot-invalid` */
  finish(): Promise<void>;
  readonly warnings: readonly string[];
}

const SEAL_RECORDS = 'seal/';
/** Seal records that contain no keys: those about rejected PINs and about a manual seal. */
const NO_KEYS = ['seal/pin/', 'seal/manual'];

/** @throws StrongroomError `store.snapshot-invalid`, `store.too-new` */
export async function searchSnapshot(bytes: AsyncIterable<Uint8Array>): Promise<SearchedSnapshot> {
  const { header, chunks } = await openSnapshotFile(bytes);
  const reader = new SnapshotReader(chunks);
  async function* find(range: KeyRange | undefined): AsyncGenerator<FoundRecord> {
    while (range !== undefined) {
      const found = await reader.next(range).catch((error: unknown) => {
        throw failureOfFile(error);
      });
      if (found === undefined) return;
      yield found;
    }
  }
  const seal: NamedRecord[] = [{ name: HEADER_ENTRY, value: utf8Bytes(JSON.stringify(header)) }];
  // All keys are held, as compact text, because they come before the record that says which one is needed.
  const keyRecords = new Map<string, string>();
  const ranges = [
    only(FEATURES.keyRecords.record),
    only(KEYRING_RECORD),
    systemRange(NAMESPACE_KEY_RECORDS),
    systemRange(SEAL_RECORDS),
  ];
  for (const range of ranges) {
    for await (const { key, value } of find(range)) {
      const name = nameOf(key);
      if (name.startsWith(NAMESPACE_KEY_RECORDS)) keyRecords.set(name, latin1Text(value));
      else if (!NO_KEYS.some((start) => name.startsWith(start))) seal.push({ name, value });
    }
  }
  return {
    clusterId: header.clusterId,
    takenAtMs: header.takenAtMs,
    seal,
    keyRecord(key) {
      const name = nameOf(key);
      const text = keyRecords.get(name);
      return text === undefined ? undefined : { name, value: Buffer.from(text, 'latin1') };
    },
    find,
    async finish() {
      if (header.authentication !== undefined) await finished(Readable.from(chunks).resume());
    },
    warnings: header.authentication === undefined ? [NOT_AUTHENTICATED] : [],
    [Symbol.asyncDispose]: () => reader[Symbol.asyncDispose](),
  };
}

function only(name: string): KeyRange {
  return { start: systemKey(name), end: systemKey(`${name}\0`) };
}

function nameOf(key: Uint8Array): string {
  return Buffer.from(key.subarray(1)).toString('utf8');
}
