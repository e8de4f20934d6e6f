import { ByteWriter } from '../../lib/index.ts';
import { corrupt, decodeData, type MetaRecord, writeMembership } from '../codec/records.ts';
import { keySpaces, metaKey, wholeKeySpace } from '../disk/key-spaces.ts';
import type { PhysicalEntry, PhysicalView } from '../disk/physical-view.ts';
import { sealedAt } from '../history-blocks.ts';
import { checksumOf, RecordSums } from '../record-sums.ts';
import type { CompareSums } from '../state-reference.ts';
import type { Tombstones } from '../tombstones.ts';
import { verifyHistory } from '../verify-state.ts';
import type { KeyTest } from '../view.ts';
import { ChunkPacker, chunkKinds, PAYLOAD_BYTES_MAX, SNAPSHOT_FORMAT } from './snapshot-format.ts';

const PAGE = 500;

export interface SnapshotContent {
  readonly view: PhysicalView;
  readonly tombstones: Tombstones;
  readonly meta: Omit<MetaRecord, 'batch'>;
  readonly compare: CompareSums;
  /** See `Store.openSnapshot`. */
  readonly omits?: KeyTest | undefined;
}

/**
 * The chunks of a snapshot. A wrong state yields no trailer, without which no release installs the other chunks.
 *
 * @throws StrongroomError `store.corrupt`
 */
export async function* snapshotChunks(content: SnapshotContent): AsyncGenerator<Uint8Array> {
  const packer = new ChunkPacker();
  yield packer.pack(chunkKinds.header, encodeHeader(content.meta));
  let pending = new ByteWriter(PAYLOAD_BYTES_MAX);
  let records = 0;
  for await (const page of recordPages(content)) {
    for (const { key, bytes } of page) {
      pending.bytes(key).bytes(bytes);
      records++;
    }
    if (pending.length < PAYLOAD_BYTES_MAX) continue;
    const filled = pending.finish();
    let at = 0;
    for (; filled.length - at >= PAYLOAD_BYTES_MAX; at += PAYLOAD_BYTES_MAX) {
      yield packer.pack(chunkKinds.records, filled.subarray(at, at + PAYLOAD_BYTES_MAX));
    }
    pending = new ByteWriter(PAYLOAD_BYTES_MAX).raw(filled.subarray(at));
  }
  if (pending.length > 0) yield packer.pack(chunkKinds.records, pending.finish());
  const trailer = new ByteWriter(64).varint(records).bytes(packer.digest()).finish();
  yield packer.pack(chunkKinds.trailer, trailer);
}

async function* recordPages(content: SnapshotContent): AsyncGenerator<readonly PhysicalEntry[]> {
  const { view, tombstones, meta, omits } = content;
  const sums = new RecordSums();
  let found = 0;
  for await (const page of view.pages({ ...wholeKeySpace(keySpaces.data), pageSize: PAGE })) {
    found += page.length;
    yield page.filter(({ key, bytes }) => {
      const record = decodeData(key, bytes);
      const name = key.subarray(1);
      sums.add(name, checksumOf(bytes));
      if (omits?.(name) === true) return false;
      return tombstones.isEmpty || !tombstones.hides(name, record.revision);
    });
  }
  if (found !== meta.records) {
    throw corrupt(metaKey, `it has ${found} data records instead of ${meta.records}`);
  }
  content.compare(sums);
  if (omits !== undefined) return;
  await verifyHistory(view);
  for await (const page of view.pages({ ...wholeKeySpace(keySpaces.history), pageSize: PAGE })) {
    yield page.map(({ key, bytes }) => ({ key, bytes: sealedAt(meta.changeFloor, key, bytes) }));
  }
}

function encodeHeader(meta: Omit<MetaRecord, 'batch'>): Uint8Array {
  const out = new ByteWriter().u8(SNAPSHOT_FORMAT).varint(meta.index).varint(meta.term);
  writeMembership(out, meta.membership);
  return out.bytes(meta.digest).varint(meta.changeFloor).finish();
}
