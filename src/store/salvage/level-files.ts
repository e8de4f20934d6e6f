/** Reads the files of a database without opening it, which would change them. See LevelDB's `doc/log_format.md`. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { asBuffer, ByteReader, readAroundFaults } from '../../lib/index.ts';
import type { KeyRange } from '../codec/records.ts';
import { crcOf, masked, matchesChecksum, type OnDamage } from './level-checksum.ts';
import { readTable, TAG_BYTES, type TableContent, type Version } from './level-table.ts';

const BLOCK_BYTES = 32 * 1024;
const HEADER_BYTES = 7;
const BATCH_HEADER_BYTES = 12;
const fragments = { whole: 1, first: 2, last: 4 } as const;
const edits = { comparator: 1, writeAhead: 2, compacted: 5, deleted: 6, added: 7 } as const;
/** The writes in a write-ahead file are newer than those of every level. */
export const WRITE_AHEAD_LEVEL = -1;

interface Table extends KeyRange {
  /** Of two versions of a key, that of the lower level is newer. */
  readonly level: number;
}

const UNLISTED: Table = { level: 0, start: Buffer.of(0), end: Buffer.of(0xff) };

export interface FileContent extends TableContent {
  /** Whether a write-ahead file goes on after its last readable batch. */
  readonly isCut?: boolean;
  readonly level: number;
}

interface Manifest {
  readonly tables: Map<number, Table>;
  /** Tables that were merged into others. They may hold records whose deletion marks are gone. */
  readonly obsolete: Set<number>;
  firstWriteAhead: number;
}

/**
 * Yields what each file still has. Write-ahead files end at their first damage, because all before it is a complete
 * earlier state, which the Raft log continues.
 *
 * @param damage gets a sentence for each damaged file.
 */
export async function* readLevelFiles(
  folder: string,
  damage = new Map<string, string>(),
): AsyncGenerator<FileContent> {
  const names = (await readdir(folder)).sort((a, b) => numberOf(a) - numberOf(b));
  const damageIn =
    (name: string): OnDamage =>
    (offset) => {
      if (!damage.has(name)) damage.set(name, `${name} is damaged in the block at byte ${offset}`);
    };
  const read = (name: string): Promise<Buffer> =>
    readAroundFaults(join(folder, name), damageIn(name));
  const manifest: Manifest = { tables: new Map(), obsolete: new Set(), firstWriteAhead: 0 };
  const newest = names.findLast((name) => name.startsWith('MANIFEST-'));
  const current = names.includes('CURRENT') ? String(await read('CURRENT')) : '';
  if (current !== `${newest}\n`)
    damage.set('CURRENT', 'CURRENT or its MANIFEST is missing or damaged');
  const listed =
    newest === undefined ? undefined : readRecords(await read(newest), damageIn(newest));
  if (listed?.isWhole === true) for (const record of listed.records) applyEdit(manifest, record);
  for (const name of names.filter((one) => one.endsWith('.ldb'))) {
    if (manifest.obsolete.has(numberOf(name))) continue;
    const table = manifest.tables.get(numberOf(name)) ?? UNLISTED;
    manifest.tables.delete(numberOf(name));
    const { versions, holes } = readTable(await read(name), table, damageIn(name));
    // A compaction that was interrupted leaves half a table, which lacks nothing that the others have.
    const isUnfinished = table === UNLISTED && manifest.firstWriteAhead > 0;
    yield { versions, holes: isUnfinished ? [] : holes, level: table.level };
  }
  for (const [number, table] of manifest.tables) {
    const name = `${String(number).padStart(6, '0')}.ldb`;
    damage.set(name, `${name} is missing`);
    yield { versions: [], holes: [table], level: table.level };
  }
  for (const name of names.filter((one) => one.endsWith('.log'))) {
    if (numberOf(name) < manifest.firstWriteAhead) continue;
    const { records, isWhole } = readRecords(await read(name), damageIn(name));
    yield {
      versions: records.flatMap(versionsIn),
      holes: [],
      level: WRITE_AHEAD_LEVEL,
      isCut: !isWhole,
    };
    if (!isWhole) return;
  }
}

function numberOf(name: string): number {
  return Number(/\d+/.exec(name)?.[0] ?? 0);
}

/** The records of a write-ahead file or manifest, up to the first that is unreadable. */
function readRecords(file: Buffer, onDamage: OnDamage): { records: Buffer[]; isWhole: boolean } {
  const records: Buffer[] = [];
  let parts: Buffer[] = [];
  for (let at = 0; at + HEADER_BYTES <= file.length; ) {
    const typed = readFragment(file, at, onDamage);
    if (typed === undefined) return { records, isWhole: false };
    const begins = typed[0] === fragments.whole || typed[0] === fragments.first;
    if (begins !== (parts.length === 0)) {
      onDamage(at);
      return { records, isWhole: false };
    }
    const end = at + HEADER_BYTES - 1 + typed.length;
    parts.push(typed.subarray(1));
    if (typed[0] === fragments.whole || typed[0] === fragments.last) {
      records.push(Buffer.concat(parts));
      parts = [];
    }
    const left = BLOCK_BYTES - (end % BLOCK_BYTES);
    at = left < HEADER_BYTES ? end + left : end;
  }
  return { records, isWhole: parts.length === 0 };
}

/** The type and content of a fragment; undefined if it is damaged, or if a crash has interrupted its write. */
function readFragment(file: Buffer, at: number, onDamage: OnDamage): Buffer | undefined {
  const checksum = file.readUInt32LE(at);
  const length = file.readUInt16LE(at + 4);
  const withLength = (bytes: number): Buffer =>
    file.subarray(at + HEADER_BYTES - 1, at + HEADER_BYTES + bytes);
  const typed = withLength(length);
  if (typed.length > length && matchesChecksum(typed, checksum, () => onDamage(at))) return typed;
  // The checksum does not cover the length, so each of its bits is tried.
  const corrected = Array.from({ length: 16 }, (_, bit) => withLength(length ^ (1 << bit))).find(
    (bytes) => masked(crcOf(bytes)) === checksum,
  );
  if (corrected !== undefined || (at % BLOCK_BYTES) + HEADER_BYTES + length > BLOCK_BYTES)
    onDamage(at);
  return corrected;
}

function versionsIn(batch: Buffer): readonly Version[] {
  const source = new ByteReader(batch.subarray(BATCH_HEADER_BYTES));
  const versions: Version[] = [];
  for (let sequence = batch.readUIntLE(0, 6); source.left > 0; sequence++) {
    const isDeletion = source.u8() === 0;
    versions.push({ sequence, key: field(source), bytes: isDeletion ? undefined : field(source) });
  }
  return versions;
}

function applyEdit(manifest: Manifest, record: Buffer): void {
  const source = new ByteReader(record);
  const key = (): Buffer => field(source).subarray(0, -TAG_BYTES);
  while (source.left > 0) {
    const tag = source.varint();
    const value = source.varint();
    if (tag === edits.comparator) source.skip(value);
    else if (tag === edits.writeAhead) manifest.firstWriteAhead = value;
    else if (tag === edits.compacted) key();
    else if (tag === edits.deleted) {
      const number = source.varint();
      manifest.tables.delete(number);
      manifest.obsolete.add(number);
    } else if (tag === edits.added) {
      const number = source.varint();
      // The table's size.
      source.varint();
      manifest.tables.set(number, { level: value, start: key(), end: key() });
      manifest.obsolete.delete(number);
    }
  }
}

function field(source: ByteReader): Buffer {
  return asBuffer(source.raw(source.varint()));
}
