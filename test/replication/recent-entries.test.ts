import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import type { Entry, LogIndex, Term } from '../../src/raft/index.ts';
import { RecentEntries } from '../../src/replication/index.ts';

const MEGABYTE = 1024 * 1024;

test('entries that are too old for the cache free their memory, however few and large they are', async () => {
  const recent = new RecentEntries(0);
  const push = (index: number) => {
    const data = new Uint8Array(MEGABYTE);
    const entry: Entry = { index: index as LogIndex, term: 1 as Term, kind: 'command', data };
    recent.push([entry]);
    return new WeakRef(data);
  };
  const pushed = Array.from({ length: 100 }, (_, at) => push(at + 1));
  expect(recent.commitIndex).toBe(100);
  // The targets of new weak references stay in memory until the turn has ended.
  await new Promise((resolve) => setImmediate(resolve));
  setFlagsFromString('--expose-gc');
  runInNewContext('gc')();
  expect(pushed.filter((data) => data.deref() !== undefined).length).toBeLessThanOrEqual(32);
});
