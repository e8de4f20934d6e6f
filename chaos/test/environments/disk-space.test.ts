import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { requirement } from '../../../test/harness/requirements.ts';
import { DiskSpace, missingForFullDisk } from '../../environments/processes/disk-space.ts';

const missing = missingForFullDisk();
requirement('full disks', missing === undefined, 'run the tests as root');

describe.skipIf(missing !== undefined)("a node's own disk", () => {
  let folder: string;
  const space = new DiskSpace();
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'strongroom-space-'));
    await space.mount('a', join(folder, 'a'));
  });
  afterAll(() => {
    space.unmountAll();
    rmSync(folder, { recursive: true });
  });
  const write = (bytes: number) => writeFileSync(join(folder, 'a', 'file'), Buffer.alloc(bytes));

  test('accepts no more than its limit, until every limiting layer is lifted', async () => {
    write(100_000);
    await space.limit('one', ['a'], 0);
    await space.limit('two', ['a'], 64 * 1024);
    expect(() => write(400_000)).toThrow('ENOSPC');
    await space.unlimit('one');
    write(50_000);
    expect(() => write(400_000)).toThrow('ENOSPC');
    await space.unlimit('two');
    await space.unlimit('two');
    write(400_000);
  });

  test('is not affected by an empty limit, or by that of another node', async () => {
    for (const free of [-1, Number.NaN, Number.POSITIVE_INFINITY])
      await expect(space.limit('bad', ['a'], free)).rejects.toThrow(RangeError);
    await expect(space.limit('bad', ['b'], 0)).rejects.toThrow('is not one of ours');
    await space.unlimit('never');
    write(400_000);
  });

  test('is released once, and releasing it again does nothing', () => {
    expect(space.unmountAll()).toEqual(['a']);
    expect(space.unmountAll()).toEqual([]);
  });
});
