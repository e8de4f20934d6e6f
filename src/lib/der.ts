/** One DER value (X.690): its tag, its content, and the whole encoding. */
export interface DerValue {
  readonly tag: number;
  readonly content: Uint8Array;
  readonly whole: Uint8Array;
}

/** Parses consecutive DER values, such as the content of a sequence. @throws RangeError for invalid DER. */
export function derValues(bytes: Uint8Array): readonly DerValue[] {
  const values: DerValue[] = [];
  for (let at = 0; at < bytes.length; ) {
    const tag = bytes[at] ?? 0;
    const first = bytes[at + 1] ?? 0;
    // Above 127, the byte says how many bytes hold the length. Exactly 128 exists only in BER, not in DER.
    const sizeBytes = first < 128 ? 0 : first - 128;
    const from = at + 2 + sizeBytes;
    const size = Buffer.from(bytes.subarray(at + 2, from));
    const isValid = first !== 128 && sizeBytes <= 4 && size.length === sizeBytes;
    const length = sizeBytes === 0 ? first : isValid ? size.readUIntBE(0, sizeBytes) : Infinity;
    if (!isValid || from + length > bytes.length) throw new RangeError('Invalid DER');
    const content = bytes.subarray(from, from + length);
    values.push({ tag, content, whole: bytes.subarray(at, from + length) });
    at = from + length;
  }
  return values;
}

/** The values inside the single value in `bytes`. @throws RangeError */
export const derInside = (bytes: Uint8Array): readonly DerValue[] =>
  derValues(derValues(bytes)[0]?.content ?? new Uint8Array(0));
