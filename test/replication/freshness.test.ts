import { setMaxListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { type Clock, deferred, StrongroomError, systemClock } from '../../src/lib/index.ts';
import { ConsistencyGate, Freshness } from '../../src/replication/index.ts';
import { commit, open, put, tempDirectory } from '../store/harness.ts';

const never = new AbortController().signal;
setMaxListeners(0, never);

/** A clock that the test advances, with timers of the machine's clock. */
function movable(): { readonly clock: Clock; nowMs: number } {
  const moved = {
    nowMs: 1000,
    clock: { ...systemClock, monotonicMs: () => moved.nowMs },
  };
  return moved;
}

describe('freshness', () => {
  it('counts from when the index was requested, once that index is applied here', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path);
    const time = movable();
    const [asked, answer] = [deferred<void>(), deferred<number>()];
    await using freshness = new Freshness({
      store,
      clock: time.clock,
      requestReadIndex() {
        asked.resolve();
        return answer.promise;
      },
    });
    expect(freshness.stalenessMs()).toBe(Number.POSITIVE_INFINITY);
    const renewed = freshness.renew(never);
    await asked.promise;
    time.nowMs += 40;
    answer.resolve(1);
    await Promise.resolve();
    time.nowMs += 5;
    // Confirmed but not applied yet, so it doesn't prove that the state is fresh.
    expect(freshness.stalenessMs()).toBe(Number.POSITIVE_INFINITY);
    commit(store, { writes: [put('a', '1')] });
    await renewed;
    expect(freshness.stalenessMs()).toBe(45);
  });

  it('lets a bounded read use what is proven, and queries the leader only if that is too old', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path);
    const time = movable();
    let rounds = 0;
    await using freshness = new Freshness({
      store,
      clock: time.clock,
      requestReadIndex: async () => {
        rounds++;
        return 0;
      },
    });
    const gate = new ConsistencyGate({ store, freshness, clock: time.clock });
    const bounded = { kind: 'bounded', stalenessMs: 100 } as const;
    await gate.ready(bounded, never);
    expect(rounds).toBe(1);
    time.nowMs += 100;
    await gate.ready(bounded, never);
    expect(rounds).toBe(1);
    time.nowMs += 1;
    await gate.ready(bounded, never);
    expect(rounds).toBe(2);
  });

  it('needs one query for many linearizable reads, and another for those that arrive after it', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path);
    const asked: ReturnType<typeof deferred<number>>[] = [];
    await using freshness = new Freshness({
      store,
      clock: systemClock,
      requestReadIndex: () => {
        const answer = deferred<number>();
        asked.push(answer);
        return answer.promise;
      },
    });
    const early = Array.from({ length: 10 }, () => freshness.renew(never));
    await expect.poll(() => asked.length).toBe(1);
    const late = Array.from({ length: 10 }, () => freshness.renew(never));
    asked[0]?.resolve(0);
    await Promise.all(early);
    await expect.poll(() => asked.length).toBe(2);
    asked[1]?.resolve(0);
    await Promise.all(late);
    expect(asked).toHaveLength(2);
  });

  it('of any age is served by a voter that is cut off only up to its bound', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path);
    const time = movable();
    let isCutOff = false;
    await using freshness = new Freshness({
      store,
      clock: time.clock,
      requestReadIndex: () =>
        isCutOff
          ? Promise.reject(new StrongroomError('raft.no-leader', 'Nobody leads'))
          : Promise.resolve(0),
    });
    const gate = new ConsistencyGate({
      store,
      freshness,
      clock: time.clock,
      stalenessMaxMs: 10_000,
      queriesLeaderWhenStale: true,
    });
    const anyAge = [{ kind: 'eventual' }, { kind: 'at-least', revision: 0 }] as const;
    for (const one of anyAge) await gate.ready(one, never);
    isCutOff = true;
    time.nowMs += 10_000;
    for (const one of anyAge) await gate.ready(one, never);
    time.nowMs += 1;
    for (const one of anyAge)
      await expect(gate.ready(one, never)).rejects.toMatchObject({ code: 'replication.stale' });
    isCutOff = false;
    for (const one of anyAge) await gate.ready(one, never);
  });

  it('is not waited for if nobody can confirm that it will come', async () => {
    await using directory = await tempDirectory();
    await using store = await open(directory.path);
    await using freshness = new Freshness({
      store,
      clock: systemClock,
      requestReadIndex: () =>
        Promise.reject(new StrongroomError('replication.unreachable', 'It follows no source')),
    });
    const gate = new ConsistencyGate({ store, freshness, clock: systemClock });
    const ahead = { kind: 'at-least', revision: store.revision + 1 } as const;
    // Another node may already have it.
    await expect(gate.ready(ahead, never)).rejects.toMatchObject({
      code: 'replication.unreachable',
      traits: { retry: 'other-node' },
    });
  });
});
