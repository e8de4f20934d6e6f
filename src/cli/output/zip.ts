import { promisify } from 'node:util';
import { crc32, deflateRaw } from 'node:zlib';

export interface ZippedFile {
  readonly name: string;
  readonly content: Uint8Array;
  readonly isExecutable?: boolean;
}

const LOCAL = 0x04034b50;
const CENTRAL = 0x02014b50;
const END = 0x06054b50;
/** ZIP format version 2.0. The archive's directory adds "made on Unix", so that the files have a mode. */
const VERSION = 20;
const ON_UNIX = (3 << 8) | VERSION;
const UTF8_NAMES = 1 << 11;
const DEFLATED = 8;
/** The date of all files in the archive is 1 January 1980, so that the same files always make the same archive. */
const DAY = 33;
const REGULAR = 0o100000;

const deflate = promisify(deflateRaw);

/** Creates a ZIP archive (APPNOTE 6.3). @param files less than 4 GiB together. */
export async function zipOf(files: readonly ZippedFile[]): Promise<Buffer> {
  const parts: Buffer[] = [];
  const directory: Buffer[] = [];
  let at = 0;
  for (const { name, content, isExecutable } of files) {
    const packed = await deflate(content);
    const path = Buffer.from(name);
    const common = Buffer.alloc(26);
    common.writeUInt16LE(VERSION, 0);
    common.writeUInt16LE(UTF8_NAMES, 2);
    common.writeUInt16LE(DEFLATED, 4);
    common.writeUInt16LE(DAY, 8);
    common.writeUInt32LE(crc32(content), 10);
    common.writeUInt32LE(packed.length, 14);
    common.writeUInt32LE(content.length, 18);
    common.writeUInt16LE(path.length, 22);
    const entry = Buffer.alloc(14);
    entry.writeUInt32LE(((REGULAR | (isExecutable === true ? 0o755 : 0o644)) << 16) >>> 0, 6);
    entry.writeUInt32LE(at, 10);
    directory.push(numbers(4, CENTRAL), numbers(2, ON_UNIX), common, entry, path);
    const local = [numbers(4, LOCAL), common, path, packed];
    parts.push(...local);
    at += local.reduce((sum, part) => sum + part.length, 0);
  }
  const size = directory.reduce((sum, part) => sum + part.length, 0);
  const counts = [
    numbers(2, 0, 0, files.length, files.length),
    numbers(4, size, at),
    numbers(2, 0),
  ];
  return Buffer.concat([...parts, ...directory, numbers(4, END), ...counts]);
}

/** Encodes numbers as little-endian integers of 2 or 4 bytes. */
function numbers(bytes: 2 | 4, ...values: readonly number[]): Buffer {
  const buffer = Buffer.alloc(bytes * values.length);
  for (const [at, value] of values.entries()) buffer.writeUIntLE(value, at * bytes, bytes);
  return buffer;
}
