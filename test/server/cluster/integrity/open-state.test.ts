import { mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { openState } from '../../../../src/server/cluster/integrity/open-state.ts';
import { commit, put, read, tempDirectory } from '../../../store/harness.ts';

const open = (dataDir: string) =>
  openState({
    dataDir,
    settings: { verifyRecordsPerSecondMax: 50_000 },
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
    onFailed: () => undefined,
  });

const tablesIn = async (dataDir: string) =>
  (await readdir(join(dataDir, 'state'), { recursive: true }))
    .filter((name) => !/LOG/.test(name))
    .sort();

it('a state that is in use, or that the disk refuses to open, is left unchanged', async () => {
  await using directory = await tempDirectory();
  const dataDir = directory.path;
  const lock = join(dataDir, 'state', 'state-1', 'LOCK');
  {
    await using store = (await open(dataDir)).store;
    commit(store, { writes: [put('a', 'kept')] });
    await expect(open(dataDir)).rejects.toMatchObject({ code: 'store.in-use' });
    expect(read(store, 'a')).toBe('kept');
  }
  const before = await tablesIn(dataDir);
  // A folder can't be locked, not even by root. The error is the same as without rights or space.
  await rm(lock);
  await mkdir(lock);
  await expect(open(dataDir)).rejects.toMatchObject({ code: 'store.disk-failed' });
  expect(await tablesIn(dataDir)).toEqual(before);
  await expect(stat(join(dataDir, 'state.damaged'))).rejects.toThrow('ENOENT');
  await rm(lock, { recursive: true });
  await using store = (await open(dataDir)).store;
  expect(read(store, 'a')).toBe('kept');
});
