import { createHash, hash } from 'node:crypto';
import * as z from 'zod';
import { equalBytes } from '../../../lib/index.ts';
import { parsePackName } from '../backup-name.ts';
import { invalid } from '../snapshots/snapshot-failure.ts';
import { PIECE_LIST_FORMAT, requireFormat } from '../snapshots/snapshot-file.ts';

/**
 * A backup in pieces is a list: a line that names the format, the length of its head and the head (JSON), a row for
 * each piece in the order of the snapshot, and a hash over all that. A row has the piece's digest, the number of the
 * pack that holds it, and its offset there.
 */
export const LIST_MAGIC = Buffer.from(`strongroom snapshot ${PIECE_LIST_FORMAT}\n`);
/** Number of bytes at the start of a backup that are enough to recognize its format. */
const START_BYTES = LIST_MAGIC.length + 5;
const LENGTH_BYTES = 4;
const HEAD_BYTES_MAX = 1024 * 1024;
const HASH_BYTES = 32;
const LIST_BYTES_MAX = 2 * 1024 ** 3;

export const DIGEST_BYTES = 16;
const OFFSET_BYTES = 6;
export const ROW_BYTES = DIGEST_BYTES + 2 + OFFSET_BYTES;

const size = z.number().int().nonnegative();
/** A pack's name. It comes from a file and is used as a path, so only our own format is accepted. */
const name = z.string().refine((text) => parsePackName(text) !== undefined);
const headSchema = z.object({
  packs: z.array(z.object({ name, bytes: size, used: size })).max(2 ** 16),
  /** The header of the snapshot file, unchanged. */
  header: z.string(),
  start: z.base64(),
  end: z.base64(),
});

export interface Pack {
  readonly name: string;
  readonly bytes: number;
  /** How many bytes of the pack belong to this backup. */
  readonly used: number;
}

export interface PieceList {
  readonly packs: readonly Pack[];
  readonly header: string;
  /** The bytes of the snapshot before and after its pieces. */
  readonly start: Uint8Array;
  readonly end: Uint8Array;
  readonly rows: Buffer;
}

export interface Row {
  readonly digest: Uint8Array;
  readonly pack: number;
  readonly offset: number;
}

export function digestOf(piece: Uint8Array): Buffer {
  return hash('sha256', piece, 'buffer').subarray(0, DIGEST_BYTES);
}

export function rowAt(rows: Buffer, at: number): Row {
  const digest = rows.subarray(at, at + DIGEST_BYTES);
  const pack = rows.readUInt16BE(at + DIGEST_BYTES);
  return { digest, pack, offset: rows.readUIntBE(at + DIGEST_BYTES + 2, OFFSET_BYTES) };
}

export function writeRow(rows: Buffer, at: number, { digest, pack, offset }: Row): void {
  rows.set(digest, at);
  rows.writeUInt16BE(pack, at + DIGEST_BYTES);
  rows.writeUIntBE(offset, at + DIGEST_BYTES + 2, OFFSET_BYTES);
}

export function encodeList({ packs, header, start, end, rows }: PieceList): readonly Uint8Array[] {
  const base64 = (bytes: Uint8Array) => Buffer.from(bytes).toString('base64');
  const head = Buffer.from(
    JSON.stringify({ packs, header, start: base64(start), end: base64(end) }),
  );
  const length = Buffer.alloc(LENGTH_BYTES);
  length.writeUInt32BE(head.length);
  const parts = [LIST_MAGIC, length, head, rows];
  const sum = createHash('sha256');
  for (const part of parts) sum.update(part);
  return [...parts, sum.digest()];
}

/** @param bytes the whole list. @throws StrongroomError `store.snapshot-invalid` */
export function decodeList(bytes: Buffer): PieceList {
  const content = bytes.subarray(0, -HASH_BYTES);
  if (!equalBytes(hash('sha256', content, 'buffer'), bytes.subarray(-HASH_BYTES))) {
    throw invalid('the list of its pieces is damaged');
  }
  const head = headOf(content);
  const rows = head === undefined ? undefined : content.subarray(head.endsAt);
  if (head === undefined || rows === undefined || rows.length % ROW_BYTES !== 0) {
    throw invalid('the list of its pieces is truncated');
  }
  return { ...head.list, rows };
}

/** Parses the part of a list before its rows. @returns undefined if that part is not complete yet. */
function headOf(bytes: Buffer): { list: Omit<PieceList, 'rows'>; endsAt: number } | undefined {
  const headAt = LIST_MAGIC.length + LENGTH_BYTES;
  if (bytes.length < headAt) return undefined;
  const length = bytes.readUInt32BE(LIST_MAGIC.length);
  if (length > HEAD_BYTES_MAX) throw invalid('the list of its pieces is damaged');
  const endsAt = headAt + length;
  if (bytes.length < endsAt) return undefined;
  try {
    const head = headSchema.parse(JSON.parse(bytes.toString('utf8', headAt, endsAt)));
    const { start, end, ...rest } = head;
    const list = { ...rest, start: Buffer.from(start, 'base64'), end: Buffer.from(end, 'base64') };
    return { list, endsAt };
  } catch (error) {
    throw invalid('the list of its pieces is damaged', error);
  }
}

/**
 * The packs that a backup needs. There are none if it is a snapshot in one file. Reads no more than necessary.
 * @throws StrongroomError `store.snapshot-invalid`, `store.too-new`, and the errors of `stored`
 */
export async function packsOf(stored: AsyncIterable<Uint8Array>): Promise<readonly Pack[]> {
  let held = Buffer.alloc(0);
  for await (const chunk of stored) {
    held = Buffer.concat([held, chunk]);
    if (held.length < START_BYTES) continue;
    if (!isList(held)) break;
    const head = headOf(held);
    if (head !== undefined) return head.list.packs.filter(({ used }) => used > 0);
  }
  if (isList(held)) throw invalid('the list of its pieces is truncated');
  requireFormat(held.toString('latin1', 0, START_BYTES));
  return [];
}

export function isList(start: Buffer): boolean {
  return start.subarray(0, LIST_MAGIC.length).equals(LIST_MAGIC);
}

/**
 * Reads a backup's list of pieces.
 * @returns undefined if the backup is a snapshot in one file.
 * @throws StrongroomError `store.snapshot-invalid`, and the errors of `stored`
 */
export async function readList(stored: AsyncIterable<Uint8Array>): Promise<PieceList | undefined> {
  const held: Uint8Array[] = [];
  let start = Buffer.alloc(0);
  let bytes = 0;
  for await (const chunk of stored) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes > LIST_BYTES_MAX) throw invalid('the list of its pieces is too long');
    if (start.length < LIST_MAGIC.length) start = Buffer.concat([start, chunk]);
    if (start.length >= LIST_MAGIC.length && !isList(start)) return undefined;
  }
  return isList(start) ? decodeList(Buffer.concat(held, bytes)) : undefined;
}
