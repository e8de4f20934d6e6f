/**
 * Decodes Snappy's framed format (framing_format.txt and format_description.txt of google/snappy). Checksums are not
 * compared, because the cipher around each value has already shown that it is intact.
 */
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
    if (type === CHUNK.compressed) blocks.push(block(data));
    else if (type === CHUNK.plain) blocks.push(data);
    else if (type < CHUNK.firstSkippable) throw damaged();
    at = end;
  }
  return Buffer.concat(blocks);
}

function block(data: Buffer): Buffer {
  let at = 0;
  const read = (bytes: number) => {
    at += bytes;
    return data.readUIntLE(at - bytes, bytes);
  };
  let size = 0;
  for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
    byte = read(1);
    size += (byte & 0x7f) * factor;
    if (!(size <= BLOCK_BYTES_MAX)) throw damaged();
  }
  const plain = Buffer.alloc(size);
  let filled = 0;
  while (at < data.length) {
    const tag = read(1);
    const [kind, high] = [tag & 3, tag >> 2];
    if (kind === 0) {
      const length = (high < 60 ? high : read(high - 59)) + 1;
      if (at + length > data.length || filled + length > size) throw damaged();
      filled += data.copy(plain, filled, at, at + length);
      at += length;
      continue;
    }
    const length = kind === 1 ? (high & 7) + 4 : high + 1;
    const back = kind === 1 ? (high >> 3) * 256 + read(1) : read(kind === 2 ? 2 : 4);
    if (back === 0 || back > filled || filled + length > size) throw damaged();
    // A copy may overlap its own result, so it goes byte by byte.
    for (const end = filled + length; filled < end; filled++)
      plain[filled] = plain[filled - back] ?? 0;
  }
  if (filled !== size) throw damaged();
  return plain;
}

const damaged = () => new RangeError('The data is not in the format of Snappy');
