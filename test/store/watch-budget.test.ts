import { expect, it } from 'vitest';
import { systemClock } from '../../src/lib/index.ts';
import { WatchHub, watchWindow } from '../../src/store/watch-hub.ts';
import { rev } from './harness.ts';

const MIB = 1024 * 1024;
const ALL = new Uint8Array();

/** A hub with twenty revisions of a mebibyte each. */
function filledHub(): WatchHub {
  const hub = new WatchHub(watchWindow, systemClock, 0);
  const put = { kind: 'put', key: Uint8Array.of(1), value: new Uint8Array(MIB) } as const;
  for (let revision = 1; revision <= 20; revision++) {
    hub.expect(revision);
    hub.fill(revision, [{ ...put, revision: rev(revision) }]);
  }
  return hub;
}

async function revisionsOf(watch: ReturnType<WatchHub['watch']>): Promise<number[]> {
  const { value = [] } = await watch.next();
  return (value as readonly { revision: number }[]).map(({ revision }) => revision);
}

it('an idle node retains its newest changes, and refuses a watch from before them', async () => {
  const hub = filledHub();
  const { signal } = new AbortController();
  hub.advance(20);
  hub.clear();
  expect(hub.bytes).toBeLessThan(3 * MIB);
  expect(await revisionsOf(hub.watch(ALL, rev(19), signal))).toEqual([19, 20]);
  await expect(hub.watch(ALL, rev(18), signal).next()).rejects.toMatchObject({
    code: 'store.compacted',
  });
});

it('a slow watch loses no change to the budget, and holds none once it is cancelled', async () => {
  const hub = filledHub();
  const stop = new AbortController();
  const watch = hub.watch(ALL, rev(1), stop.signal);
  hub.advance(2);
  expect(await revisionsOf(watch)).toEqual([1, 2]);
  hub.advance(10);
  hub.shrink();
  hub.clear();
  expect(await revisionsOf(watch)).toEqual([3, 4, 5, 6, 7, 8, 9, 10]);
  hub.advance(20);
  stop.abort();
  hub.clear();
  expect(hub.bytes).toBeLessThan(3 * MIB);
});

it('changes are held for a watch that will be resumed, unless it has fallen behind the window', async () => {
  const hub = filledHub();
  const { signal } = new AbortController();
  hub.advance(20);
  hub.forget(3);
  hub.hold(() => 2, signal);
  hub.hold(() => 15, signal);
  hub.clear();
  expect(hub.bytes).toBeLessThan(6 * MIB);
  expect(await revisionsOf(hub.watch(ALL, rev(16), signal))).toEqual([16, 17, 18, 19, 20]);
});
