import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import type { LogIndex, Term } from '../../src/raft/index.ts';
import { OutgoingSnapshot } from '../../src/replication/feed/outgoing-snapshot.ts';
import { RecentEntries } from '../../src/replication/index.ts';
import { SteppedClock } from '../harness/stepped-clock.ts';

test('a snapshot is retained while its replica makes progress, and not while it only reconnects', async () => {
  const clock = new SteppedClock();
  const close = vi.fn<() => Promise<void>>(async () => {});
  const membership = { voters: [], learners: [], removed: [] };
  const snapshot = new OutgoingSnapshot(
    {
      meta: { index: 7 as LogIndex, term: 1 as Term, membership },
      chunks: () => Readable.from([Buffer.from('abc'), Buffer.from('def')]),
      [Symbol.asyncDispose]: close,
    },
    { source: new RecentEntries(7), clock },
    () => {},
  );
  const resume = async (offset: number) => {
    snapshot.reported(0, Number.POSITIVE_INFINITY);
    let text = '';
    for await (const piece of snapshot.pieces(offset)) text += String(piece.snapshotChunk);
    clock.advance(6 * 60_000);
    return text;
  };
  for (let offset = 0; offset <= 6; offset++)
    expect(await resume(offset)).toBe('abcdef'.slice(offset));
  expect(close).not.toHaveBeenCalled();
  await resume(6);
  expect(close).toHaveBeenCalledOnce();
});
