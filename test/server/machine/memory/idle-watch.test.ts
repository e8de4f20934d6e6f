import { expect, it } from 'vitest';
import { IdleWatch } from '../../../../src/server/machine/memory/idle-watch.ts';

/** The seconds at which a process counts as idle. @param shares its use of a core in each second */
function idleAt(shares: readonly number[]): number[] {
  const watch = new IdleWatch();
  let busyMs = 0;
  return shares.flatMap((share, second) => {
    busyMs += share * 1000;
    return watch.isIdle({ atMs: second * 1000, busyMs }) ? [second] : [];
  });
}

const lasting = (seconds: number, share: number) => Array.from({ length: seconds }, () => share);

it('a process is idle fifteen seconds after its work, and no longer when work returns', () => {
  expect(idleAt([...lasting(20, 1), ...lasting(16, 0.02), ...lasting(5, 1)])).toEqual([34, 35]);
});

it('a process with a light, steady load is never idle', () => {
  expect(idleAt(lasting(60, 0.1))).toEqual([]);
});
