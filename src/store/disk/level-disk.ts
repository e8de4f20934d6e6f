import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { ByteWriter, invariant, memoryBudget, StrongroomError } from '../../lib/index.ts';
import {
  corrupt,
  decodeMeta,
  decodeSums,
  encodeMeta,
  encodeSums,
  type MetaRecord,
  openRecord,
  sealRecord,
} from '../codec/records.ts';
import { diskRefused, failureOf, isGone } from './disk-failure.ts';
import { journalKey, keySpaces, metaKey, sumsKey, wholeKeySpace } from './key-spaces.ts';
import type { Layer } from './layer.ts';
import { LevelDb } from './level.ts';
import { randomPart } from './random-part.ts';
import { tablesOf } from './rewrite-tables.ts';
import { scrubDisk } from './scrub-disk.ts';
import { skippedWriteBytes } from './skipped-writes.ts';

type Db = LevelDb<Buffer, Buffer>;
type Snapshot = ReturnType<Db['snapshot']>;
export type DiskEntry = readonly [key: Buffer, value: Buffer];

/** Operations built per turn of the event loop: about 2 ms. */
const OPERATIONS_A_SLICE = 256;
/**
 * LevelDB's write buffer, twice the default. The next start sorts its content, at some 25 ms per megabyte. A larger
 * buffer saves some disk writes, but no processor time.
 */
const WRITE_BUFFER_BYTES = 8 * 1024 * 1024;
/**
 * If the buffer contains more than this, it is sorted before closing, which costs a fifth of the time that the next
 * start would need for it.
 */
const UNSORTED_MAX = 2 * 1024 * 1024;
/** A key after all others. Compacting at this key makes LevelDB sort its write buffer without touching any table. */
const AFTER_ALL = Buffer.of(0xff);
const NO_BYTES = Buffer.alloc(0);
/** Only a LevelDB without our patch caches blocks, and only those of tables beyond the first thousand. */
const CACHE_BYTES = 32 * 1024 * 1024;
/** The block size of a LevelDB without our patch, which writes each block separately. Ours writes blocks of 4 KiB. */
const BLOCK_BYTES = 32 * 1024;
/**
 * The size of LevelDB's tables, eight times the default. It keeps a thousand of them open, so a larger state
 * has to open a file and read its index for many reads.
 */
const TABLE_BYTES = 16 * 1024 * 1024;
/** The layout of the tables, for tools that open a state themselves. */
export const tableOptions = {
  compression: false,
  blockSize: BLOCK_BYTES,
  maxFileSize: TABLE_BYTES,
} as const;
/** How many batch numbers the journal stores, to detect a lost batch. Stored states depend on this value. */
const JOURNAL_SLOTS = 65_536;
/** Follows the number of a batch that has sums, so that their loss shows. Earlier releases read only the number. */
const HAS_SUMS = 1;
/**
 * The most batches in one write-ahead file. It is well below the journal's size, because two files may be in use.
 * LevelDB itself starts a new file only when its buffer is full, which small batches may not achieve for days.
 */
const FILE_BATCHES_MAX = JOURNAL_SLOTS / 4;
/** The journal is read in large pages, because a starting node reads nothing else meanwhile. */
const JOURNAL_PAGE = { count: 8192, bytes: 1024 * 1024 };
/** The default size of a page of a range read, as in LevelDB's binding: some thirty secrets. */
const PAGE_BYTES = 16 * 1024;
/**
 * An iterator holds on to all files that existed when it was opened, even those that were merged into others since.
 * LevelDB deletes all of these at once, and blocks reads meanwhile. So a long read uses several iterators in turn.
 */
const PAGES_AN_ITERATOR = 128;

export interface DiskRange {
  readonly start: Buffer;
  readonly end: Buffer;
  readonly reverse: boolean;
  readonly pageSize: number;
  /** For ranges that are mostly empty. An iterator holds memory for its largest page until it is garbage collected. */
  readonly firstPageSize?: number;
  /** The byte limit of a page. */
  readonly pageBytes?: number | undefined;
  /** Reads the next page while the caller processes the current one. */
  readonly readsAhead?: boolean;
  /** Returns empty values, so that they need not be copied. */
  readonly keysOnly?: boolean;
}

/** A state of the database that stays readable until its last user releases it. */
export interface DiskSnapshot {
  get(key: Buffer): Buffer | undefined;
  /** Reads the keys in another thread, so that `get` finds them in the page cache. Never rejects. */
  preload(keys: Buffer[]): Promise<void>;
  iterate(range: DiskRange): AsyncGenerator<readonly DiskEntry[]>;
  release(): void;
}

export type Disk = Pick<LevelDisk, keyof LevelDisk>;

/** Opens or creates the database at a location, as `LevelDisk.open` does. */
export type OpenDisk = (location: string) => Promise<{
  readonly disk: Disk;
  readonly meta: MetaRecord | undefined;
  readonly skippedBytes: number;
}>;

/**
 * LevelDB with one batch at a time, each synced before the next begins. The thread pool could reorder two concurrent
 * batches, and a power cut could lose an unsynced batch but not the synced one after it.
 */
export class LevelDisk {
  readonly #db: Db;
  readonly #fileBatchesMax: number;
  #batch: number;
  #writing = false;
  /** An upper estimate of the bytes in the write buffer. */
  #unsorted = 0;
  #current: SharedSnapshot | undefined;
  readonly #held = new Set<SharedSnapshot>();
  /** The end of the last write. After a failure it stays rejected, because LevelDB may lose what follows a partial write. */
  #written: Promise<void> = Promise.resolve();
  #idle: (() => void) | undefined;

  private constructor(db: Db, batch: number, fileBatchesMax: number) {
    this.#db = db;
    this.#batch = batch;
    this.#fileBatchesMax = fileBatchesMax;
  }

  /**
   * Opens or creates the database.
   *
   * @returns also the meta record of the last batch, undefined in a new database, and how many bytes of the last writes
   *   were damaged and are missing.
   * @throws StrongroomError `store.corrupt` if it is damaged, or has lost a batch; `store.in-use` if another process
   *   has it open; `store.disk-failed` if the disk or the files' permissions prevent it.
   */
  static async open(
    location: string,
    {
      fileBatchesMax = FILE_BATCHES_MAX,
      writeBufferBytes = memoryBudget.scaled(WRITE_BUFFER_BYTES),
    } = {},
  ): Promise<{
    readonly disk: LevelDisk;
    readonly meta: MetaRecord | undefined;
    readonly skippedBytes: number;
  }> {
    const exists = await hasDatabase(location);
    const db = new LevelDb<Buffer, Buffer>(location, {
      createIfMissing: !exists,
      keyEncoding: 'buffer',
      valueEncoding: 'buffer',
      writeBufferSize: Math.round(writeBufferBytes * randomPart(0.75)),
      cacheSize: memoryBudget.scaled(CACHE_BYTES),
      ...tableOptions,
    }) as Db;
    try {
      await db.open();
    } catch (error) {
      throw await openFailed(location, error);
    }
    try {
      const meta = await readMeta(db, location);
      const skippedBytes = exists ? await skippedWriteBytes(location) : 0;
      return { disk: new LevelDisk(db, meta?.batch ?? 0, fileBatchesMax), meta, skippedBytes };
    } catch (error) {
      await db.close();
      throw readFailed(metaKey, error);
    }
  }

  /** The value of `key` after the last batch, or after one that is being written now. */
  get(key: Buffer): Buffer | undefined {
    try {
      return this.#db.getSync(key);
    } catch (error) {
      throw readFailed(key, error);
    }
  }

  snapshot(): DiskSnapshot {
    if (this.#current === undefined) {
      const opened: SharedSnapshot = new SharedSnapshot(this.#db, () => {
        this.#held.delete(opened);
        if (this.#held.size === 0) this.#idle?.();
      });
      this.#held.add(opened);
      // While `close` waits, the caller gets the only reference, because nothing would drop the disk's own.
      if (this.#idle !== undefined) return opened;
      this.#current = opened;
    }
    this.#current.hold();
    return this.#current;
  }

  /** Writes a sealed layer and `meta` as one synced batch. Later snapshots include it. */
  async write(layer: Layer | undefined, meta: Omit<MetaRecord, 'batch'>): Promise<void> {
    invariant(!this.#writing, 'Only one storage write may be in flight');
    this.#writing = true;
    const number = this.#batch + 1;
    const batch = this.#db.batch();
    try {
      let left = OPERATIONS_A_SLICE;
      for (const { key, bytes } of layer?.newest() ?? []) {
        if (bytes === undefined) batch.del(key);
        else batch.put(key, bytes);
        if (--left > 0) continue;
        left = OPERATIONS_A_SLICE;
        await new Promise((resolve) => setImmediate(resolve));
      }
      batch.put(metaKey, encodeMeta(metaKey, { ...meta, batch: number }));
      const slot = journalKey(number % JOURNAL_SLOTS);
      const journaled = new ByteWriter(16).varint(number);
      if (meta.sums !== undefined) {
        batch.put(sumsKey, encodeSums(sumsKey, number, meta.sums));
        journaled.u8(HAS_SUMS);
      }
      batch.put(slot, sealRecord(slot, journaled));
      await this.#inOrder(() => batch.write({ sync: true }));
      // Starts a new write-ahead file.
      if (number % this.#fileBatchesMax === 0) await this.sortWrites();
    } catch (error) {
      await batch.close();
      throw error;
    }
    this.#batch = number;
    this.#writing = false;
    // LevelDB replaces a full buffer before the next write.
    if (this.#unsorted > WRITE_BUFFER_BYTES) this.#unsorted = 0;
    this.#unsorted += layer?.bytes ?? 0;
    this.#current?.drop();
    this.#current = undefined;
  }

  /** Sorts the last writes into tables now. Otherwise the next start does it, and needs free space for it. */
  async sortWrites(): Promise<void> {
    await this.#db.compactRange(AFTER_ALL, AFTER_ALL);
    this.#unsorted = 0;
  }

  /** See `Store.removedFile`. */
  removedFile(): string | undefined {
    const needed = () =>
      [
        'CURRENT',
        ...tablesOf(this.#db).map(({ number }) => `${String(number).padStart(6, '0')}.ldb`),
      ].map((name) => join(this.#db.location, name));
    // A compaction may have replaced a table since it was listed.
    return needed().find((file) => !existsSync(file) && needed().includes(file));
  }

  /** See `Store.watchViews`. */
  watchReaders(): () => boolean {
    this.#current?.drop();
    this.#current = undefined;
    const open = [...this.#held];
    return () => open.some((snapshot) => this.#held.has(snapshot));
  }

  /** See `scrubDisk`. */
  scrub(rest: () => Promise<void>): Promise<void> {
    const db = this.#db;
    const watchReaders = () => this.watchReaders();
    // The journal need not count this write, because nothing changes if it is lost.
    const touch = (key: Buffer) =>
      this.#inOrder(() => {
        const value = this.get(key);
        const written =
          value === undefined ? db.del(key, { sync: true }) : db.put(key, value, { sync: true });
        return written.catch((error: unknown) => {
          throw isLevelFailure(error)
            ? diskRefused('scrub the state', error)
            : readFailed(key, error);
        });
      });
    return scrubDisk({ db, watchReaders, touch, sortWrites: () => this.sortWrites() }, rest);
  }

  #inOrder(write: () => Promise<void>): Promise<void> {
    this.#written = this.#written.then(write);
    return this.#written;
  }

  /** Closes when the last snapshot is released. */
  async close(): Promise<void> {
    this.#current?.drop();
    this.#current = undefined;
    if (this.#held.size > 0) {
      await new Promise<void>((resolve) => {
        this.#idle = resolve;
      });
    }
    if (this.#unsorted > UNSORTED_MAX) await this.sortWrites();
    await this.#db.close();
  }
}

class SharedSnapshot implements DiskSnapshot {
  readonly #db: Db;
  readonly #snapshot: Snapshot;
  readonly #onClosed: () => void;
  /** The snapshot's reference count. The disk itself holds one reference until the snapshot is outdated. */
  #holders = 1;

  constructor(db: Db, onClosed: () => void) {
    this.#db = db;
    this.#snapshot = db.snapshot();
    this.#onClosed = onClosed;
  }

  hold(): void {
    this.#holders++;
  }

  get(key: Buffer): Buffer | undefined {
    try {
      return this.#db.getSync(key, { snapshot: this.#snapshot });
    } catch (error) {
      throw readFailed(key, error);
    }
  }

  async preload(keys: Buffer[]): Promise<void> {
    try {
      await this.#db.getMany(keys, { snapshot: this.#snapshot });
    } catch {
      // The read that follows reports the error.
    }
  }

  async *iterate(range: DiskRange): AsyncGenerator<readonly DiskEntry[]> {
    for (let left: DiskRange | undefined = range; left !== undefined; )
      left = yield* this.#iteratePart(left);
  }

  /** Reads a limited number of pages with one iterator. @returns the rest of the range */
  async *#iteratePart(
    range: DiskRange,
  ): AsyncGenerator<readonly DiskEntry[], DiskRange | undefined> {
    const iterator = this.#db.iterator({
      gte: range.start,
      lt: range.end,
      reverse: range.reverse,
      values: range.keysOnly !== true,
      highWaterMarkBytes: range.pageBytes ?? PAGE_BYTES,
      snapshot: this.#snapshot,
    });
    let pageSize = range.firstPageSize ?? range.pageSize;
    const read: ReadPage = () =>
      iterator.nextv(pageSize).then(
        (page) => (range.keysOnly === true ? page.map(([key]) => [key, NO_BYTES]) : page),
        (error: unknown) => {
          throw readFailed(range.start, error);
        },
      );
    let left = PAGES_AN_ITERATOR;
    try {
      for await (const page of range.readsAhead === true ? pagesAhead(read) : pagesOf(read)) {
        yield page;
        pageSize = range.pageSize;
        const last = page.at(-1)?.[0];
        if (--left > 0 || last === undefined) continue;
        if (range.reverse) return { ...range, end: last };
        return { ...range, start: Buffer.concat([last, Buffer.of(0)]) };
      }
      return undefined;
    } finally {
      await iterator.close();
    }
  }

  release(): void {
    this.drop();
  }

  drop(): void {
    if (--this.#holders > 0) return;
    // The promise of `close` only reports that the snapshot is no longer in use, which is already true.
    void this.#snapshot.close().then(this.#onClosed);
  }
}

type ReadPage = () => Promise<readonly DiskEntry[]>;

async function* pagesOf(read: ReadPage): AsyncGenerator<readonly DiskEntry[]> {
  for (let page = await read(); page.length > 0; page = await read()) yield page;
}

/** Reads the next page from the disk while the caller processes the current one. */
async function* pagesAhead(read: ReadPage): AsyncGenerator<readonly DiskEntry[]> {
  let next = read();
  for (let page = await next; page.length > 0; page = await next) {
    next = read();
    // Avoids an unhandled rejection: the read may fail before the caller awaits it, or after the caller has stopped.
    next.catch(() => undefined);
    yield page;
  }
}

async function readMeta(db: Db, location: string): Promise<MetaRecord | undefined> {
  const bytes = db.getSync(metaKey);
  if (bytes === undefined) {
    for await (const _ of db.keys({ limit: 1 })) {
      throw cannotOpen(location, 'it has records, but no record of its position');
    }
    return undefined;
  }
  const meta = decodeMeta(metaKey, bytes);
  await checkJournal(db, meta.batch, location);
  return hasSums(db, meta.batch) ? { ...meta, sums: readSums(db, meta.batch, location) } : meta;
}

function hasSums(db: Db, batch: number): boolean {
  const slot = journalKey(batch % JOURNAL_SLOTS);
  return openRecord(slot, db.getSync(slot) ?? NO_BYTES, (source) => {
    source.varint();
    return source.left > 0;
  });
}

function readSums(db: Db, last: number, location: string): MetaRecord['sums'] {
  const { batch, ...sums } = decodeSums(sumsKey, db.getSync(sumsKey) ?? NO_BYTES);
  if (batch !== last) throw cannotOpen(location, 'its record sums are not those of its last batch');
  return sums;
}

/**
 * Without our patch, LevelDB skips a damaged part of its write-ahead file and continues after it. Each batch stores its
 * number, so a skipped one leaves a gap.
 */
async function checkJournal(db: Db, last: number, location: string): Promise<void> {
  const { start, end } = wholeKeySpace(keySpaces.journal);
  let found = 0;
  const iterator = db.iterator({ gte: start, lt: end, highWaterMarkBytes: JOURNAL_PAGE.bytes });
  try {
    for await (const page of pagesAhead(() => iterator.nextv(JOURNAL_PAGE.count))) {
      for (const [key, value] of page) checkJournalRecord(key, value, last);
      found += page.length;
    }
  } finally {
    await iterator.close();
  }
  const expected = Math.min(last, JOURNAL_SLOTS);
  if (found !== expected) {
    throw cannotOpen(location, `${expected - found} of its last batches are missing`);
  }
}

function checkJournalRecord(key: Buffer, value: Buffer, last: number): void {
  const number = openRecord(key, value, (source) => source.varint());
  if (number > last || number <= last - JOURNAL_SLOTS) {
    throw corrupt(key, `batch ${number} does not belong to a state of ${last} batches`);
  }
}

/**
 * Whether the folder contains a database. If the file that lists the parts of a database is missing, LevelDB would
 * create a new database and delete those parts.
 *
 * @throws StrongroomError `store.corrupt` for such a folder.
 */
async function hasDatabase(location: string): Promise<boolean> {
  let names: readonly string[];
  try {
    names = await readdir(location);
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return false;
    throw diskRefused(`open the state in ${location}`, error);
  }
  if (names.includes('CURRENT')) return true;
  if (names.some((name) => /^\d+\.(?:ldb|log)$/.test(name)))
    throw cannotOpen(location, 'its file CURRENT is gone');
  return false;
}

async function openFailed(location: string, error: unknown): Promise<StrongroomError> {
  const failure = failureOf(error);
  // The folder is readable, but a file is missing that another one names, so the volume is not simply offline.
  const isIncomplete = isGone(error) && (await hasDatabase(location));
  if (failure === 'damaged' || isIncomplete)
    return cannotOpen(location, 'LevelDB finds it damaged', error);
  if (failure === 'refused') return diskRefused(`open the state in ${location}`, error);
  return new StrongroomError(
    'store.in-use',
    `Cannot open the state in ${location}: another process uses it. Stop that one first`,
    { cause: error },
  );
}

/** Callers get the same error for damage that LevelDB detects as for damage that our checksums detect. */
function readFailed(key: Uint8Array, error: unknown): unknown {
  if (error instanceof StrongroomError) return error;
  if (failureOf(error) === 'damaged') return corrupt(key, 'LevelDB cannot read it', error);
  return isLevelFailure(error) ? diskRefused('read the state', error) : error;
}

/** Whether an error comes from LevelDB or the disk, and not from a misuse such as a closed database. */
function isLevelFailure(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith('IO error');
}

function cannotOpen(location: string, because: string, cause?: unknown): StrongroomError {
  return new StrongroomError(
    'store.corrupt',
    `Cannot open the state in ${location}: ${because}`,
    cause === undefined ? {} : { cause },
  );
}
