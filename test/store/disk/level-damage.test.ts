import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { failureOf } from '../../../src/store/disk/disk-failure.ts';
import { LevelDb } from '../../../src/store/disk/level.ts';
import { skippedWriteBytes } from '../../../src/store/disk/skipped-writes.ts';
import { levelDbPatch, lockDirectory } from '../../../src/store/index.ts';
import { STOCK_LEVELDB } from '../../harness/stock-leveldb.ts';
import { tempDirectory } from '../harness.ts';

const KEYS = Array.from({ length: 12 }, (_, at) => `key ${10 + at}`);
const LOG_BLOCK_BYTES = 32_768;

async function database() {
  const folder = await tempDirectory();
  const db = new LevelDb(join(folder.path, 'db'), { compression: false });
  onTestFinished(async () => {
    await db.close();
    await folder[Symbol.asyncDispose]();
  });
  await db.open();
  const newest = (kind: string): string => {
    const names = readdirSync(db.location).filter((name) => name.includes(kind));
    return join(db.location, names.sort().at(-1) ?? '');
  };
  return {
    db,
    newest,
    change: (kind: string, how: (bytes: Buffer) => Buffer) =>
      writeFileSync(newest(kind), how(readFileSync(newest(kind)))),
    writeTable: async (value: string) => {
      for (const key of KEYS) await db.put(key, value.padEnd(1000));
      await db.compactRange('~', '~');
    },
  };
}

function flipped(bytes: Buffer, at: number): Buffer {
  return Buffer.from(bytes).fill(bytes.readUInt8(at) ^ (1 << (at % 8)), at, at + 1);
}

// Other systems use LevelDB without our patch.
describe.runIf(process.platform === 'linux')('LevelDB', () => {
  test('reports the patch level that this program expects', () => {
    expect(levelDbPatch()).toEqual({ level: 2, fault: undefined });
  });

  test('returns the right value or an error, whichever part of a table has a flipped bit', async () => {
    const { db, newest, writeTable } = await database();
    await writeTable('old');
    await writeTable('new');
    const intact = readFileSync(newest('.ldb'));
    const results = new Set<string | undefined>();
    // The last bytes hold the filter, the meta-index, the index and the footer.
    for (let at = 0; at < intact.length; at += at < intact.length - 400 ? 149 : 3) {
      await db.close();
      writeFileSync(newest('.ldb'), flipped(intact, at));
      await db.open();
      for (const key of KEYS) {
        results.add((await db.get(key).catch(failureOf))?.trim());
        await using values = db.values({ gte: key });
        results.add((await values.next().catch(failureOf))?.trim());
      }
    }
    expect(results).toEqual(new Set(['new', 'damaged']));
  });

  test('reports a table that is truncated while it is open', async () => {
    const { db, newest, writeTable } = await database();
    await writeTable('new');
    expect(await db.get('key 21')).toBeDefined();
    truncateSync(newest('.ldb'), 100);
    expect(await db.get('key 21').catch(failureOf)).toBe('damaged');
  });

  test('compacts no damaged table, and reports that with the next write', async () => {
    const { db, change, writeTable } = await database();
    await writeTable('old');
    await writeTable('new');
    change('.ldb', (bytes) => flipped(bytes, 12));
    await db.compactRange('a', 'z');
    expect(await db.put('a', '').catch(failureOf)).toBe('damaged');
  });

  describe.each([
    ['a flipped bit', (bytes: Buffer, at: number) => flipped(bytes, at + 20)],
    ['zeros', (bytes: Buffer, at: number) => bytes.fill(0, at, at + 512)],
    ['a stale block', (bytes: Buffer, at: number) => bytes.copyWithin(at, 0, LOG_BLOCK_BYTES)],
  ])('with %s in its write-ahead file', (_, damage) => {
    async function damagedAt(block: number) {
      const made = await database();
      // Each write fills exactly one block.
      for (const key of 'abc') await made.db.put(key, ' '.repeat(LOG_BLOCK_BYTES - 25));
      await made.db.close();
      made.change('.log', (bytes) => damage(bytes, block * LOG_BLOCK_BYTES));
      return made;
    }

    test('applies no later write, and preserves the file', async () => {
      const { db, newest } = await damagedAt(1);
      expect(await db.open().catch(failureOf)).toBe('damaged');
      expect(readFileSync(newest('.log')).length).toBe(3 * LOG_BLOCK_BYTES);
    });

    test('opens if only the last write is torn', async () => {
      const { db } = await damagedAt(2);
      await db.open();
      expect(await db.keys().all()).toEqual(['a', 'b']);
    });
  });

  describe.each([
    ['a flipped bit', (bytes: Buffer, at: number) => flipped(bytes, at + 20)],
    ['an excessive length', (bytes: Buffer, at: number) => bytes.fill(0x40, at + 5, at + 6)],
    ['a zeroed header', (bytes: Buffer, at: number) => bytes.fill(0, at, at + 7)],
  ])('with %s in one of many small writes', (_, damage) => {
    async function damagedAt(write: number) {
      const { db, change } = await database();
      for (const key of KEYS) await db.put(key, 'value');
      await db.close();
      change('.log', (bytes) => damage(bytes, (write * bytes.length) / KEYS.length));
      return db;
    }

    test.each([0, 1, KEYS.length - 2])('does not open if others follow write %i', async (write) => {
      const db = await damagedAt(write);
      expect(await db.open().catch(failureOf)).toBe('damaged');
    });

    test('opens if it is the last one', async () => {
      const db = await damagedAt(KEYS.length - 1);
      await db.open();
      expect(await db.keys().all()).toEqual(KEYS.slice(0, -1));
    });
  });

  test('reports the loss of its only write-ahead file', async () => {
    const { db, newest } = await database();
    await db.close();
    await db.open();
    expect(await skippedWriteBytes(db.location)).toBe(0);
    await db.put('a', 'written');
    await db.close();
    rmSync(newest('.log'));
    await db.open();
    expect(await skippedWriteBytes(db.location)).toBeGreaterThan(0);
  });

  test('opens again after it could not sync the name of CURRENT', async () => {
    const { db } = await database();
    await db.put('a', 'written');
    await db.close();
    const library = `${db.location}.so`;
    const input = `
      #include <errno.h>
      #include <fcntl.h>
      #include <stdio.h>
      #include <string.h>
      static int failing;
      int rename(const char *from, const char *to) {
        failing = strstr(to, "CURRENT") != NULL;
        return renameat(AT_FDCWD, from, AT_FDCWD, to);
      }
      int fsync(int fd) { errno = EIO; return -failing; }`;
    execFileSync('c++', ['-shared', '-fPIC', '-o', library, '-xc', '-'], { input });
    const args = ['-e', `new (require('level').Level)(process.argv[1]).open()`, db.location];
    const options = { env: { LD_PRELOAD: library }, stdio: 'pipe' } as const;
    expect(() => execFileSync(process.execPath, args, options)).toThrow('CURRENT: Input/output');
    await db.open();
    expect(await db.get('a')).toBe('written');
  });

  test('opens with a damaged end of its MANIFEST only if no write is lost', async () => {
    const { db, newest, change } = await database();
    await db.put('a', 'written');
    const log = newest('.log');
    cpSync(log, `${db.location}.saved`);
    await db.compactRange('~', '~');
    await db.close();
    change('MANIFEST', (bytes) => bytes.fill(7, bytes.length - 5));
    expect(await db.open().catch(failureOf)).toBe('damaged');
    // After a power cut during that record, the write-ahead file would still exist.
    cpSync(`${db.location}.saved`, log);
    await db.open();
    expect(await db.get('a')).toBe('written');
  });

  test('computes the same checksums as the library of the npm package', async () => {
    const { db } = await database();
    for (let size = 0; size < 1600; size++) await db.put(`${size}`, ''.padEnd(size, 'äbcdefg'));
    await db.close();
    const count = `${STOCK_LEVELDB} console.log(String((await db.keys().all()).length));`;
    const args = ['--input-type=module', '-e', count, db.location];
    expect(execFileSync(process.execPath, args).toString()).toBe('1600\n');
    await db.open();
    expect(await db.keys().all()).toHaveLength(1600);
  });

  test('passes no file on to a child process', async () => {
    const { db, writeTable } = await database();
    await writeTable('new');
    expect(execFileSync('ls', ['-l', '/proc/self/fd/']).toString()).not.toContain(db.location);
  });
});

test.each(['CURRENT', 'MANIFEST', '.log', 'LOCK'])(
  'a directory can be locked although its %s is damaged or missing',
  async (kind) => {
    const { db, newest, change } = await database();
    await db.close();
    for (const damage of [
      () => rmSync(newest(kind)),
      () => change(kind, () => Buffer.from('\0 and other bytes\n')),
    ]) {
      damage();
      await using lock = await lockDirectory(db.location);
      expect(lock).toBeDefined();
      expect(await lockDirectory(db.location)).toBeUndefined();
    }
  },
);
