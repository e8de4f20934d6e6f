// Up to version 1.5, the Secrets Store CSI driver sends the path of the socket as `:authority`. That is no host name
// (RFC 9113 8.3.1), so Node resets the stream before any handler sees it, and no option turns this check off. The value
// is therefore replaced on its way to Node.

const PREFACE_BYTES = 24;
const FRAME_HEAD_BYTES = 9;
const HEADERS = 1;
const PADDED = 0x08;
const PRIORITY = 0x20;
/** The index of `:authority` in HPACK's static table (RFC 7541 A). */
const AUTHORITY = 1;
/**
 * A string of one letter. Both sides may store the field in their dynamic tables. Indexes count from the newest entry,
 * so they still agree as long as ours is not longer than the client's, and therefore not evicted earlier.
 */
const REPLACEMENT = Buffer.from([1, 0x61]);

/** Passes on what an HTTP/2 client sends, with a valid `:authority` in all requests. */
export async function* withValidAuthority(socket: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let rest = Buffer.alloc(0);
  let isFirst = true;
  for await (const piece of socket) {
    rest = Buffer.concat([rest, piece]);
    while (rest.length >= FRAME_HEAD_BYTES) {
      const length = isFirst ? PREFACE_BYTES : FRAME_HEAD_BYTES + rest.readUIntBE(0, 3);
      if (rest.length < length) break;
      const frame = rest.subarray(0, length);
      rest = rest.subarray(length);
      yield !isFirst && frame[3] === HEADERS ? withReplacement(frame) : frame;
      isFirst = false;
    }
  }
}

/** Walks the fields of a HEADERS frame (RFC 7541 6). Anything malformed is left for Node to reject. */
function withReplacement(frame: Buffer): Buffer {
  const flags = frame[4] ?? 0;
  const padding = flags & PADDED ? (frame[FRAME_HEAD_BYTES] ?? 0) : 0;
  const end = frame.length - padding;
  let at = FRAME_HEAD_BYTES + (flags & PADDED ? 1 : 0) + (flags & PRIORITY ? 5 : 0);
  const integer = (bits: number): number => {
    const full = 2 ** bits - 1;
    let value = (frame[at++] ?? 0) & full;
    for (let hasMore = value === full, factor = 1; hasMore; factor *= 128) {
      const byte = frame[at++] ?? 0;
      value += (byte & 0x7f) * factor;
      hasMore = byte >= 0x80;
    }
    return value;
  };
  const skipString = () => {
    const length = integer(7);
    at += length;
  };
  while (at < end) {
    const first = frame[at] ?? 0;
    const isIndexed = first >= 0x80;
    const isTableSize = first >> 5 === 1;
    const index = integer(isIndexed ? 7 : isTableSize ? 5 : first >= 0x40 ? 6 : 4);
    if (isIndexed || isTableSize) continue;
    if (index === 0) skipString();
    const valueAt = at;
    skipString();
    if (index !== AUTHORITY || !(at <= end) || at - valueAt < REPLACEMENT.length) continue;
    const changed = Buffer.concat([frame.subarray(0, valueAt), REPLACEMENT, frame.subarray(at)]);
    changed.writeUIntBE(changed.length - FRAME_HEAD_BYTES, 0, 3);
    return changed;
  }
  return frame;
}
