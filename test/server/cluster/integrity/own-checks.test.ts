import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { systemClock, utf8Bytes } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { OwnChecks } from '../../../../src/server/cluster/integrity/own-checks.ts';
import { dataText } from '../../../../src/store/disk/key-spaces.ts';
import { commit, diskWith, open, put, tempDirectory } from '../../../store/harness.ts';

test('a node without a leader finds a write that its disk has lost, by its own schedule', async () => {
  await using directory = await tempDirectory();
  const openDisk = diskWith((disk) => ({
    write(layer, meta) {
      layer?.put(dataText(utf8Bytes('lost')), meta.index, undefined);
      return disk.write(layer, meta);
    },
  }));
  await using store = await open(directory.path, { openDisk });
  const outOfService = vi.fn<(because: unknown) => void>();
  const settings = { verifyEveryMs: 20, verifyRecordsPerSecondMax: 50_000 };
  const quiet = { log: quietLogger, metrics: quietMetrics };
  await using checks = new OwnChecks({
    store,
    settings,
    clock: systemClock,
    ...quiet,
    outOfService,
  });
  expect(await checks.progress({ start: false })).toMatchObject({ state: 'failed' });
  expect(await checks.progress({ start: true })).toMatchObject({ state: 'done' });
  commit(store, { writes: [put('lost', '1')] });
  await store.persist(store.applied().index);
  await vi.waitFor(() =>
    expect(outOfService.mock.lastCall).toMatchObject([{ code: 'store.corrupt' }]),
  );
  expect(await checks.progress({ start: true })).toMatchObject({ state: 'failed' });
});

test.each([
  ['its folder', /^state-1$/],
  ['the file that names its folder', /^current$/],
  ['a table', /\.ldb$/],
])('a check fails if %s was removed, but the open state stays in service', async (_, removed) => {
  await using directory = await tempDirectory();
  await using store = await open(directory.path);
  commit(store, { writes: [put('a', '1')] });
  await store.prepareRestart();
  const outOfService = vi.fn<(because: unknown) => void>();
  await using checks = new OwnChecks({
    store,
    settings: { verifyEveryMs: 0, verifyRecordsPerSecondMax: 50_000 },
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
    outOfService,
  });
  expect(await checks.progress({ start: true })).toMatchObject({ state: 'done' });
  for (const name of await readdir(directory.path, { recursive: true }))
    if (removed.test(name)) await rm(join(directory.path, name), { recursive: true });
  expect(await checks.progress({ start: true })).toMatchObject({
    state: 'failed',
    reason: expect.stringContaining('was removed'),
  });
  expect(outOfService).not.toHaveBeenCalled();
});
