import { expect, it } from 'vitest';
import { deferred } from '../../../src/lib/index.ts';
import { CommittedLog } from '../../../src/raft/driver/committed-stream.ts';
import type { RaftLog } from '../../../src/raft/driver/log/raft-log.ts';
import type { LogIndex } from '../../../src/raft/index.ts';

const at = (index: number) => index as LogIndex;

it('a snapshot that advances the state exposes no uncommitted entries of the log', async () => {
  const read = async (from: number, to: number) =>
    Array.from({ length: to - from }, (_, more) => ({ index: from + more }));
  const committed = new CommittedLog({ read } as unknown as RaftLog, at(3));
  const stop = new AbortController();
  const seen: number[] = [];
  const following = (async () => {
    for await (const entries of committed.follow(at(1), stop.signal)) {
      seen.push(...entries.map(({ index }) => index));
    }
  })();
  const settled = () => new Promise((resolve) => setImmediate(resolve));
  await settled();
  expect(seen).toEqual([1, 2, 3]);
  committed.advance(at(9), at(4));
  await settled();
  expect(seen).toEqual([1, 2, 3, 4]);
  committed.advance(at(9), at(9));
  await settled();
  expect(seen).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9]);
  stop.abort();
  await following;
});

it('a reader of a closed log learns that the node has stopped, not that entries are compacted', async () => {
  const reading = deferred<never>();
  const committed = new CommittedLog({ read: () => reading.promise } as unknown as RaftLog, at(3));
  const next = committed.follow(at(1), new AbortController().signal).next();
  committed.end(() => new Error('stopped'));
  reading.reject(new Error('compacted'));
  await expect(next).rejects.toThrow('stopped');
});
