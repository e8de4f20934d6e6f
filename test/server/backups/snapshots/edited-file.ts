import { hash } from 'node:crypto';
import { Readable } from 'node:stream';
import { ByteWriter } from '../../../../src/lib/index.ts';
import {
  fileOf,
  framed,
  readFrames,
} from '../../../../src/server/backups/snapshots/snapshot-file.ts';
import {
  parseHeader,
  type SnapshotHeader,
} from '../../../../src/server/backups/snapshots/snapshot-header.ts';
import { dataKey } from '../../../../src/store/disk/key-spaces.ts';
import { type FoundRecord, RecordCursor } from '../../../../src/store/snapshot/record-cursor.ts';
import { ChunkPacker, chunkKinds } from '../../../../src/store/snapshot/snapshot-format.ts';

const PREFIX_BYTES = 9;

interface Edits {
  readonly records?: (records: readonly FoundRecord[]) => readonly FoundRecord[];
  /** @param sha256 of the edited content. */
  readonly header?: (header: SnapshotHeader, sha256: string) => SnapshotHeader;
}

export const withoutMac = (header: SnapshotHeader) => ({ ...header, authentication: undefined });
export const withNewHash = (header: SnapshotHeader, sha256: string) => ({
  ...header,
  authentication: { mac: header.authentication?.mac ?? '', sha256 },
});
export const hasKey = (record: FoundRecord, key: Uint8Array) => record.key.equals(dataKey(key));

export async function partsOf(file: readonly Uint8Array[]) {
  const [header, first, ...rest] = (await Readable.from(
    readFrames(Readable.from(file)),
  ).toArray()) as [Buffer, Buffer, ...Buffer[]];
  const cursor = new RecordCursor();
  for (const chunk of rest.slice(0, -1)) cursor.push(chunk.subarray(PREFIX_BYTES));
  const records: FoundRecord[] = [];
  for (let record = cursor.peek(); record !== undefined; record = cursor.peek()) {
    records.push(record);
    cursor.advance(record);
  }
  return { header: parseHeader(header), start: first.subarray(PREFIX_BYTES), records };
}

/** Changes a small snapshot file, and repairs its checksums, as anybody can without a key. */
export async function edited(file: readonly Uint8Array[], edits: Edits): Promise<Uint8Array[]> {
  const parts = await partsOf(file);
  const records = edits.records?.(parts.records) ?? parts.records;
  const packer = new ChunkPacker();
  const chunks = [
    packer.pack(chunkKinds.header, parts.start),
    packer.pack(chunkKinds.records, Buffer.concat(records.map(({ bytes }) => bytes))),
    packer.pack(
      chunkKinds.trailer,
      new ByteWriter().varint(records.length).bytes(packer.digest()).finish(),
    ),
  ];
  const sha256 = hash('sha256', Buffer.concat(chunks.map(framed)));
  const header = Buffer.from(JSON.stringify(edits.header?.(parts.header, sha256) ?? parts.header));
  return (await Readable.from(fileOf(header, Readable.from(chunks))).toArray()) as Uint8Array[];
}
