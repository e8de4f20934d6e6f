/** One DER value (X.690): its tag, its content, and the whole encoding. */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

/** Marks a tag that continues in further bytes. No structure that we read has one. */
const LONG_TAG = 0x1f;

/** Parses consecutive DER values, such as the content of a sequence. @throws RangeError for invalid DER. */
export function derValues(bytes: Uint8Array): readonly DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length; ) {
    const value = derValueAt(bytes, at);
    values.push(value);
    at += value.whole.length;
  }
  return values;
}

/**
 * Parses the value that begins at an offset. Like OpenSSL, it accepts a length with more bytes than it needs.
 * @throws RangeError
 */
export function derValueAt(bytes: Uint8Array, at: number): DerValue {
  const tag = bytes[at] ?? 0;
  const first = bytes[at + 1] ?? 0;
  // Above 127, the byte says how many bytes hold the length. Exactly 128 exists only in BER, not in DER.
  const sizeBytes = first < 128 ? 0 : first - 128;
  const from = at + 2 + sizeBytes;
  if ((tag & LONG_TAG) === LONG_TAG || first === 128 || sizeBytes > 4)
    throw new RangeError('Invalid DER');
  let length = sizeBytes === 0 ? first : 0;
  for (let next = at + 2; next < from; next++) length = length * 256 + (bytes[next] ?? 0);
  const end = from + length;
  if (end > bytes.length) throw new RangeError('Invalid DER');
  return { tag, content: bytes.subarray(from, end), whole: bytes.subarray(at, end) };
}

/** The values inside the single value in `bytes`. @throws RangeError */
export const derInside = (bytes: Uint8Array): readonly DerValue[] =>
  derValues(derValues(bytes)[0]?.content ?? new Uint8Array(0));
