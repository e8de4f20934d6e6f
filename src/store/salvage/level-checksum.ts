import { correctFlippedBit, crcPolynomials, isWithinOneBit } from '../../lib/index.ts';

/** LevelDB rotates a CRC and adds this before it stores it. */
const MASK = 0xa282ead8;
const TABLE = Int32Array.from({ length: 256 }, (_, byte) => {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? crcPolynomials.castagnoli : 0);
  return crc;
});

/** Called with the offset of each damaged part of a file, also if it could be corrected. */
export type OnDamage = (offset: number) => void;

/** Whether bytes have the CRC-32C that LevelDB stored, if necessary after one bit was corrected in place. */
export function matchesChecksum(bytes: Buffer, stored: number, onDamage: () => void): boolean {
  const crc = crcOf(bytes);
  if (masked(crc) === stored) return true;
  onDamage();
  if (isWithinOneBit(stored, masked(crc))) return true;
  return correctFlippedBit(bytes, crc ^ rotateRight(stored - MASK, 17), crcPolynomials.castagnoli);
}

export function crcOf(bytes: Buffer): number {
  let crc = -1;
  for (let at = 0; at < bytes.length; at++)
    crc = (crc >>> 8) ^ (TABLE[(crc ^ (bytes[at] ?? 0)) & 0xff] ?? 0);
  return ~crc;
}

export function masked(crc: number): number {
  return (rotateRight(crc, 15) + MASK) >>> 0;
}

function rotateRight(value: number, bits: number): number {
  return (value >>> bits) | (value << (32 - bits));
}
