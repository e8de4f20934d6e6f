/**
 * Decompresses one block of Snappy (format_description.txt of google/snappy).
 * @throws RangeError if the bytes are not in this format, or stand for more than `bytesMax`.
 */
export function decodeSnappyBlock(data: Buffer, bytesMax: number): Buffer {
  let at = 0;
  const read = (bytes: number) => {
    at += bytes;
    return data.readUIntLE(at - bytes, bytes);
  };
  let size = 0;
  for (let factor = 1, byte = 0x80; byte >= 0x80; factor *= 0x80) {
    byte = read(1);
    size += (byte & 0x7f) * factor;
    if (!(size <= bytesMax)) throw damaged();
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
