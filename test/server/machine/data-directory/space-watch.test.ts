import { setTimeout as passMs } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { systemClock } from '../../../../src/lib/index.ts';
import { quietLogger, quietMetrics } from '../../../../src/lib/telemetry/index.ts';
import { SpaceWatch } from '../../../../src/server/machine/data-directory/space-watch.ts';
import { temporaryFolder } from '../../../harness/temporary-folder.ts';

async function watchHere(): Promise<SpaceWatch> {
  const dataDir = temporaryFolder();
  const space = new SpaceWatch({
    dataDir,
    folders: new Map([['data', dataDir]]),
    onFull: async () => {},
    clock: systemClock,
    log: quietLogger,
    metrics: quietMetrics,
  });
  while (!Number.isFinite(space.roomBytes)) await passMs(5);
  return space;
}
const codeOf = (act: () => void) => {
  try {
    act();
  } catch (error) {
    return error;
  }
  return undefined;
};

it('writes that add data are refused while too few voters have space, even if the leader has', async () => {
  await using space = await watchHere();
  expect(codeOf(() => space.require())).toBeUndefined();
  space.others = { lack: 'too few voters have space on their disks', without: () => undefined };
  expect(space.isCritical).toBe(false);
  expect(codeOf(() => space.require())).toMatchObject({
    code: 'store.disk-full',
    message: expect.stringMatching(
      /^Cannot add data: too few voters have space .* Reads and deletes still work/,
    ),
  });
});

it('a snapshot is refused before it is restored if a voter has no space for it', async () => {
  await using space = await watchHere();
  expect(codeOf(() => space.requireForRestore(1_000))).toBeUndefined();
  expect(codeOf(() => space.requireForRestore(2 ** 50))).toMatchObject({
    code: 'store.disk-full',
    message: expect.stringContaining('and the leader has'),
  });
  const asked: number[] = [];
  space.others = {
    lack: undefined,
    without(bytes) {
      asked.push(bytes);
      return { node: 3, bytes: 2 ** 21 };
    },
  };
  expect(codeOf(() => space.requireForRestore(2 ** 22))).toMatchObject({
    message: expect.stringContaining('needs 8 MiB on each voter, and node 3 has 2 MiB left'),
  });
  // The space in the state, and the same in the log.
  expect(asked).toEqual([2 ** 23]);
});
