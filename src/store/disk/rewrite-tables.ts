/**
 * Makes LevelDB drop every deleted or overwritten value.
 *
 * Its own compaction of a range is not enough. It skips a table at the deepest level unless a newer table overlaps it,
 * although that table may hold a value together with its deletion. It also reports no errors. So one key of each table
 * is written again first, and the caller checks that the files are gone. The work is done a few tables at a time, so
 * that it needs little free space, and the compactions of new writes run in between.
 */
import { invariant } from '../../lib/index.ts';
import type { LevelDb } from './level.ts';

const TABLES_AT_ONCE = 2;
const FIRST_KEY = Buffer.of(0);
const LAST_KEY = Buffer.of(0xff);
/** A line of the property `leveldb.sstables`: number, size, and the first and last key with their sequence numbers. */
const TABLE_LINE = /^ (\d+):(\d+)\['(.*?)' @ \d+ : \d \.\. '(.*)' @ \d+ : \d\]$/;

type Db = Pick<LevelDb<Buffer, Buffer>, 'getProperty' | 'compactRange'>;

interface Table {
  readonly number: number;
  readonly level: number;
  readonly bytes: number;
  readonly first: Buffer;
  readonly last: Buffer;
}

interface RewriteSteps {
  /** Writes a key again as it is now, or deletes it again. */
  readonly touch: (key: Buffer) => Promise<void>;
  /** Awaited before each compaction, with the size of all tables. */
  readonly beforeStep: (tableBytes: number) => Promise<void>;
}

/** @returns the numbers of the tables that existed before. */
export async function rewriteTables(db: Db, steps: RewriteSteps): Promise<ReadonlySet<number>> {
  const tables = tablesOf(db);
  const old = new Set(tables.map(({ number }) => number));
  const tableBytes = tables.reduce((sum, { bytes }) => sum + bytes, 0);
  const ends = tables
    .map(({ last }) => last)
    .sort((a, b) => a.compare(b))
    .filter((_, at) => (at + 1) % TABLES_AT_ONCE === 0);
  let start: Buffer = FIRST_KEY;
  for (const end of [...ends, LAST_KEY]) {
    const overlapping = () =>
      tablesOf(db).filter(({ first, last }) => first.compare(end) <= 0 && last.compare(start) >= 0);
    for (let isDone = false; !isDone; ) {
      await steps.beforeStep(tableBytes);
      const before = overlapping();
      for (const { number, first } of before) if (old.has(number)) await steps.touch(first);
      await db.compactRange(start, end);
      // LevelDB may have moved a value to a new level meanwhile, where its deletion has not followed.
      isDone = deepestLevel(overlapping()) <= deepestLevel(before);
    }
    start = end;
  }
  return old;
}

function deepestLevel(tables: readonly Table[]): number {
  return Math.max(1, ...tables.map(({ level }) => level));
}

export function tablesOf(db: Db): readonly Table[] {
  const levels = db
    .getProperty('leveldb.sstables')
    .split(/^--- level \d+ ---\n/m)
    .slice(1);
  invariant(levels.length > 0, 'LevelDB does not list its tables');
  return levels.flatMap((lines, level) =>
    lines
      .split('\n')
      .filter((line) => line !== '')
      .map((line) => tableIn(line, level)),
  );
}

function tableIn(line: string, level: number): Table {
  const [, number, bytes, first, last] = TABLE_LINE.exec(line) ?? [];
  invariant(first !== undefined && last !== undefined, 'LevelDB lists a table in an unknown form');
  return {
    number: Number(number),
    level,
    bytes: Number(bytes),
    first: keyIn(first),
    last: keyIn(last),
  };
}

/** LevelDB escapes only the bytes that are not printable. */
function keyIn(escaped: string): Buffer {
  const text = escaped.replace(/\\x([0189a-f][0-9a-f]|7f)/g, (_, digits: string) =>
    String.fromCharCode(Number.parseInt(digits, 16)),
  );
  return Buffer.from(text, 'latin1');
}
