/** The reflected polynomials of zlib's CRC-32, and of CRC-32C (RFC 3720 B.4). */
export const crcPolynomials = { zlib: 0xedb88320, castagnoli: 0x82f63b78 } as const;

/** Other damage looks like a flipped bit once in 2^29 / length cases, so longer data is not corrected. */
const BYTES_MAX = 128 * 1024;

/**
 * Corrects one flipped bit in place. A CRC is linear, so the difference of two depends only on the bit's position.
 *
 * @param difference the stored CRC XOR that of `bytes`.
 * @returns false if no single bit of `bytes` explains it.
 */
export function correctFlippedBit(
  bytes: Uint8Array,
  difference: number,
  polynomial: number,
): boolean {
  if (bytes.length > BYTES_MAX) return false;
  let effect = 1;
  for (let bit = 8 * bytes.length - 1; bit >= 0; bit--) {
    effect = (effect >>> 1) ^ (effect & 1 ? polynomial : 0);
    if (effect !== (difference | 0)) continue;
    bytes[bit >>> 3] = (bytes[bit >>> 3] ?? 0) ^ (1 << (bit & 7));
    return true;
  }
  return false;
}

/** Whether two checksums differ in at most one bit, which means that their data is intact. */
export function isWithinOneBit(stored: number, computed: number): boolean {
  const difference = stored ^ computed;
  return (difference & (difference - 1)) === 0;
}
