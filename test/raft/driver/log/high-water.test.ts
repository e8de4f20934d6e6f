import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { LogIndex, NodeId, Term } from '../../../../src/raft/core/index.ts';
import { type Disk, nodeDisk } from '../../../../src/raft/driver/disk.ts';
import {
  HighWaterFile,
  NO_HIGH_WATER,
  nextIncarnation,
  PLEDGES_CHARACTERS_MAX,
} from '../../../../src/raft/driver/log/high-water.ts';

const identity = { clusterId: 'ab'.repeat(16), groupId: 1, node: 1 as NodeId };

const markAt = (lastIndex: number) => ({
  ...NO_HIGH_WATER,
  term: 7 as Term,
  lastIndex: lastIndex as LogIndex,
  lastTerm: 7 as Term,
});

describe('the high-water mark', () => {
  let folder: string;
  let disk: Disk;

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'strongroom-mark-'));
    disk = await nodeDisk(folder);
  });
  afterEach(() => rmSync(folder, { recursive: true, force: true }));

  const found = async () => (await HighWaterFile.open(disk, identity)).current();

  test('is the last one written, even if it is shorter than earlier ones', async () => {
    const file = await HighWaterFile.open(disk, identity);
    for (const index of [123_456_789, 123_456_790, 0, 1, 2]) {
      await file.write(markAt(index));
      expect(await found()).toEqual(markAt(index));
    }
    await file.close();
  });

  test('has space for its contents when every number has its maximum length', async () => {
    const long = {
      term: 9_999_999 as Term,
      vote: 999_999 as NodeId,
      lastIndex: 999_999_999_999 as LogIndex,
      lastTerm: 9_999_999 as Term,
      incarnation: 9_999_999_999_999,
      recovering: false,
      promisedMs: 99_999,
      pledges: 'z'.repeat(PLEDGES_CHARACTERS_MAX),
    };
    const file = await HighWaterFile.open(disk, identity);
    for (const mark of [long, markAt(1), markAt(2)]) {
      await file.write(mark);
      expect(await found()).toEqual(mark);
    }
    await file.close();
  });

  test('is read in the format of an older build, and then overwritten', async () => {
    const text = JSON.stringify({ ...markAt(5), ...identity, vote: 0, writes: 9 });
    const checksum = crc32(text).toString(16).padStart(8, '0');
    writeFileSync(join(folder, 'high-water-b'), `${checksum} ${text}\n`);
    const file = await HighWaterFile.open(disk, identity);
    expect(file.current()).toEqual(markAt(5));
    for (const index of [6, 7]) await file.write(markAt(index));
    await file.close();
    expect(await found()).toEqual(markAt(7));
  });

  test('gives two starts from one copy different, higher incarnations, although the clock is behind', async () => {
    const file = await HighWaterFile.open(disk, identity);
    await file.write({ ...markAt(1), incarnation: 2e12 });
    await file.close();
    const startAt = (wallMs: number) => nextIncarnation(disk, identity, { wallMs: () => wallMs });
    const [first, second] = [await startAt(1e12), await startAt(1e12 + 60_001)];
    expect(Math.min(first, second)).toBeGreaterThan(2e12);
    expect(first).not.toBe(second);
    expect(await startAt(3e12)).toBe(3e12);
  });
});
