import { expect, it, vi } from 'vitest';
import type { Clock } from '../../src/lib/index.ts';
import type { PhysicalRange, PhysicalView } from '../../src/store/disk/physical-view.ts';
import { GroupSizes } from '../../src/store/group-sizes.ts';
import { HeadCache } from '../../src/store/head-cache.ts';
import { KeyHash } from '../../src/store/key-hash.ts';
import { KeyScan } from '../../src/store/key-scan.ts';
import { ENTRY_BYTES } from '../../src/store/key-table.ts';
import { KnownKeys } from '../../src/store/known-keys.ts';

/** A state that was opened with this many records, with its timers in order of creation. */
function opened(records: number) {
  const timers: (() => void)[] = [];
  const clock: Clock = {
    monotonicMs: () => 0,
    wallMs: () => 0,
    after(_, callback) {
      timers.push(callback);
      return { cancel() {} };
    },
  };
  const ranges: PhysicalRange[] = [];
  const hash = new KeyHash();
  const view = vi.fn<() => PhysicalView>(
    () =>
      ({
        revision: 1,
        async *pages(range: PhysicalRange) {
          ranges.push(range);
          yield* [];
        },
        [Symbol.dispose]() {},
      }) as unknown as PhysicalView,
  );
  const onFailed = (error: unknown) => expect.fail(String(error));
  const keys = new KnownKeys({
    scan: new KeyScan({ clock, view, records: () => records, restMs: () => 0, onFailed }),
    records: () => records,
    keysMin: 1,
    bytesMax: 1024,
    hash,
    heads: new HeadCache(32 * ENTRY_BYTES, hash),
    sizes: new GroupSizes({}),
    folderOf: undefined,
  });
  keys.fill();
  return { keys, timers, view, ranges };
}

it('a million records are read once the node has had time to serve, and a few at once', async () => {
  const many = opened(1_000_000);
  const few = opened(10);
  await vi.waitFor(() => expect(few.view).toHaveBeenCalled());
  expect(few.timers).toHaveLength(0);
  await vi.waitFor(() => expect(many.timers).toHaveLength(1));
  expect(many.view).not.toHaveBeenCalled();
  many.timers[0]?.();
  await vi.waitFor(() => expect(many.view).toHaveBeenCalledOnce());
  await Promise.all([many.keys.stop(), few.keys.stop()]);
});

it('a node that stops before it has loaded its keys reads nothing', async () => {
  const { keys, timers, view } = opened(1_000_000);
  await vi.waitFor(() => expect(timers).toHaveLength(1));
  await keys.stop();
  expect(view).not.toHaveBeenCalled();
});

it('values are read only if the cache can hold the heads of all records', async () => {
  const [fitting, tooMany] = [opened(32), opened(33)];
  await vi.waitFor(() => expect([fitting.ranges.length, tooMany.ranges.length]).toEqual([1, 1]));
  expect([fitting.ranges[0]?.keysOnly, tooMany.ranges[0]?.keysOnly]).toEqual([false, true]);
  await Promise.all([fitting.keys.stop(), tooMany.keys.stop()]);
});
