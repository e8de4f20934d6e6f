import { expect, it } from 'vitest';
import { StrongroomError } from '../../../src/lib/index.ts';
import type { LogIndex, RaftCore } from '../../../src/raft/core/index.ts';
import { ReadRounds } from '../../../src/raft/driver/read-rounds.ts';
import { ManualClock } from '../../harness/manual-clock.ts';

const index = 7 as LogIndex;
const TIMEOUT_TICKS = 24;

/** Read rounds of a node that has begun one for a first reader, and has received three more readers since. */
function begun({ isBusy }: { readonly isBusy: boolean }) {
  const clock = new ManualClock();
  const rounds = new ReadRounds(clock, TIMEOUT_TICKS, 100);
  const contexts: number[] = [];
  const core = { readIndex: (context: number) => contexts.push(context) } as unknown as RaftCore;
  const read = () => {
    const found = rounds.add(undefined);
    rounds.flush(core, isBusy);
    return found;
  };
  const readers = [read(), read(), read(), read()];
  const confirm = (context: number) => rounds.confirmed([{ context, index }]);
  return { clock, rounds, core, contexts, readers, confirm };
}

it('a read waits only for its own round if the processor has time', () => {
  expect(begun({ isBusy: false }).contexts).toEqual([1, 2, 3, 4]);
});

it('reads share the next round if the processor is the limit', async () => {
  const { rounds, core, contexts, readers, confirm } = begun({ isBusy: true });
  expect(contexts).toEqual([1]);
  expect(rounds.isDue).toBe(false);
  confirm(1);
  expect(await readers[0]).toBe(index);
  // The next round must begin without another event.
  expect(rounds.isDue).toBe(true);
  rounds.flush(core, true);
  expect(contexts).toEqual([1, 2]);
  confirm(2);
  expect(await Promise.all(readers)).toEqual([index, index, index, index]);
});

it('a lost or slow round delays the next only for a moment', async () => {
  const { clock, rounds, core, contexts, readers, confirm } = begun({ isBusy: true });
  clock.nowMs += 20;
  rounds.flush(core, true);
  expect(contexts).toEqual([1, 2]);
  confirm(2);
  expect(await Promise.all(readers.slice(1))).toEqual([index, index, index]);
});

it('a stall of the process counts as one tick, so the turn after it still answers a read', async () => {
  const { clock, rounds, readers, confirm } = begun({ isBusy: false });
  clock.nowMs += 60_000;
  rounds.tick(false);
  confirm(1);
  expect(await readers[0]).toBe(index);
});

it('reads fail after the timeout, whether or not their round has begun', async () => {
  const { rounds, readers } = begun({ isBusy: true });
  for (let tick = 0; tick < TIMEOUT_TICKS; tick++) expect(rounds.tick(false)).toBe(true);
  rounds.tick(false);
  expect(rounds.hasReaders).toBe(false);
  for (const reader of readers)
    await expect(reader).rejects.toMatchObject({ code: 'raft.no-leader' });
});

it("a read that runs into the node's own time limit does not count as cancelled by the client", async () => {
  const limit = new AbortController();
  const read = begun({ isBusy: false }).rounds.add(limit.signal);
  limit.abort(new StrongroomError('replication.stale', 'No response'));
  await expect(read).rejects.toMatchObject({ code: 'replication.stale' });
});

it('a read at a distant voter waits for earlier rounds only if the processor is the limit', () => {
  const { clock, rounds, core, contexts, confirm } = begun({ isBusy: false });
  clock.nowMs += 160;
  confirm(1);
  for (let read = 0; read < 40; read++) {
    void rounds.add(undefined);
    rounds.flush(core, false);
  }
  expect(contexts).toHaveLength(44);
  // An overloaded local cluster has slow rounds, too.
  void rounds.add(undefined);
  rounds.flush(core, true);
  expect(contexts).toHaveLength(44);
});
