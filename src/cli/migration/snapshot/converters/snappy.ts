/**
 * Decodes Snappy's framed format (framing_format.txt of google/snappy). Checksums are not
 * compared, because the cipher around each value has already shown that it is intact.
 */
import { decodeSnappyBlock } from '../../../../lib/index.ts';

const CHUNK = { compressed: 0, plain: 1, firstSkippable: 0x80 } as const;
const CHECKSUM_BYTES = 4;
const BLOCK_BYTES_MAX = 65_536;

/** Decompresses an entry that begins with Vault's mark "S" and Snappy's first chunk. Others stay as they are. */
export function unpacked(entry: Buffer): Buffer {
  return entry[0] === 0x53 && entry[1] === 0xff ? unsnappy(entry.subarray(1)) : entry;
}

/** @throws RangeError if the bytes are not in this format. */
export function unsnappy(framed: Buffer): Buffer {
  const blocks: Buffer[] = [];
  for (let at = 0; at < framed.length; ) {
    const type = framed.readUInt8(at);
    const end = at + 4 + framed.readUIntLE(at + 1, 3);
    if (end > framed.length) throw damaged();
    const data = framed.subarray(at + 4 + CHECKSUM_BYTES, end);
    if (type === CHUNK.compressed) blocks.push(decodeSnappyBlock(data, BLOCK_BYTES_MAX));
    else if (type === CHUNK.plain) blocks.push(data);
    else if (type < CHUNK.firstSkippable) throw damaged();
    at = end;
  }
  return Buffer.concat(blocks);
}

const damaged = () => new RangeError('The data is not in the format of Snappy');
