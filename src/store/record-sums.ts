/** The reference for a node's own state. `docs/design/state-checks.md` has the design. */
import { crc32 } from 'node:zlib';
import { readU32 } from '../lib/index.ts';

const ROWS = 4;
const COLUMNS = 256;
export const RECORD_SUMS = ROWS * COLUMNS;

/** The checksum with which a stored record ends. It covers the key and all other bytes. */
export function checksumOf(bytes: Uint8Array): number {
  return readU32(bytes, bytes.length - 4);
}

/** Sums of the checksums of data records, modulo 2^32. Each byte of a key's CRC selects its sum in one row. */
export class RecordSums {
  readonly values: Uint32Array;

  /** @param values are copied. */
  constructor(values?: Uint32Array) {
    this.values = values?.slice() ?? new Uint32Array(RECORD_SUMS);
  }

  /** @param checksum negative for a record that is removed. */
  add(userKey: Uint8Array, checksum: number): void {
    const hash = crc32(userKey);
    for (let row = 0; row < ROWS; row++) {
      const at = positionOf(hash, row);
      this.values[at] = (this.values[at] ?? 0) + checksum;
    }
  }

  minus(other: RecordSums): RecordSums {
    return new RecordSums(this.values.map((sum, at) => sum - (other.values[at] ?? 0)));
  }

  get isZero(): boolean {
    return this.values.every((sum) => sum === 0);
  }

  /** For a difference of sums: whether the record under this key, or its absence, may be a cause. False is certain. */
  suspects(userKey: Uint8Array): boolean {
    const hash = crc32(userKey);
    for (let row = 0; row < ROWS; row++) if (this.values[positionOf(hash, row)] === 0) return false;
    return true;
  }
}

/** The sum of the checksums of history blocks and tombstones. They are few, and a starting node reads them all. */
export class HistorySum {
  readonly #checksums = new Map<string, number>();
  value = 0;

  /** @param text the physical key (see `keyText`). */
  set(text: string, bytes: Uint8Array | undefined): void {
    const checksum = bytes === undefined ? 0 : checksumOf(bytes);
    this.value = (this.value + checksum - (this.#checksums.get(text) ?? 0)) >>> 0;
    if (bytes === undefined) this.#checksums.delete(text);
    else this.#checksums.set(text, checksum);
  }
}

function positionOf(hash: number, row: number): number {
  return row * COLUMNS + ((hash >>> (8 * row)) & 0xff);
}
