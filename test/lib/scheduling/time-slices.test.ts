import { assert, expect, it } from 'vitest';
import {
  atOnce,
  burstDelayOf,
  inSlices,
  mapInSteps,
  noteRequestOf,
  type Steps,
} from '../../../src/lib/index.ts';

/** Steps that each take longer than a slice. */
function* slowSteps(count: number, onStep: () => void): Steps<void> {
  for (let at = 0; at < count; at++) {
    onStep();
    for (const endMs = performance.now() + 3; performance.now() < endMs; );
    yield;
  }
}

it('steps give the same result at once and in slices', async () => {
  const items = Array.from({ length: 100 }, (_, at) => at);
  const doubled = () => mapInSteps(items, (item) => item * 2);
  expect(atOnce(doubled())).toEqual(items.map((item) => item * 2));
  expect(await inSlices(doubled())).toEqual(atOnce(doubled()));
});

it('work without a pause costs no promise', () => {
  expect(inSlices(mapInSteps([1], String))).toEqual(['1']);
});

it('all long work together gets one slice in each turn of the event loop, in rotation', async () => {
  let order = '';
  const markTurn = () => {
    order += ' ';
    marking = setImmediate(markTurn);
  };
  let marking = setImmediate(markTurn);
  const work = async (name: string) =>
    await inSlices(
      slowSteps(3, () => {
        order += name;
      }),
    );
  await Promise.all(['a', 'b', 'c'].map(work));
  clearImmediate(marking);
  expect(order.trim().split(/ +/)).toEqual(['abc', 'a', 'b', 'c', 'a', 'b', 'c']);
});

it('an error after a pause reaches the caller, and other work goes on', async () => {
  let count = 0;
  const failing = inSlices(
    slowSteps(3, () => {
      if (++count === 2) throw new Error('broken');
    }),
  );
  const other = inSlices(slowSteps(3, () => {}));
  await expect(failing).rejects.toThrow('broken');
  await expect(other).resolves.toBeUndefined();
});

it('tenants take turns, however much work one of them has', async () => {
  let order = '';
  const work = async (tenant: string) =>
    await inSlices(
      slowSteps(3, () => {
        order += tenant;
      }),
      { tenant },
    );
  await Promise.all(['a', 'a', 'a', 'b'].map(work));
  expect(order).toBe('aaabababaaaa');
});

/** Runs five slices of a tenant beside another's requests. @returns the time and the turns from the second to the last. */
async function besideRequests(other: string, hasProfile: boolean) {
  const marks: { atMs: number; turn: number }[] = [];
  let turn = 0;
  const countTurn = () => {
    turn++;
    counting = setImmediate(countTurn);
  };
  let counting = setImmediate(countTurn);
  const steps = slowSteps(5, () => {
    noteRequestOf(other, false);
    noteRequestOf('resting', hasProfile);
    marks.push({ atMs: performance.now(), turn });
  });
  await inSlices(steps, { tenant: 'resting' });
  clearImmediate(counting);
  const [, second = assert.fail(), , , last = assert.fail()] = marks;
  return { ms: last.atMs - second.atMs, turns: last.turn - second.turn };
}

it.each(['neighbour', ''])(
  'a tenant with a profile rests between slices while "%s" sends requests',
  async (other) => {
    // Each slice takes 3 ms, and each rest 6 ms, less the timer's imprecision.
    expect((await besideRequests(other, true)).ms).toBeGreaterThan(3 * 7);
  },
);

it('a tenant without a profile gets a slice in each turn, whoever sends requests', async () => {
  expect((await besideRequests('neighbour', false)).turns).toBe(3);
});

it('no request of a burst waits for more than half a second, however long the burst is', async () => {
  noteRequestOf('neighbour', false);
  noteRequestOf('bursting', true);
  // At their pace alone, these would take four minutes.
  const delays = Array.from({ length: 100_000 }, () => burstDelayOf('bursting', 1));
  expect(delays[0]).toBeUndefined();
  expect(delays[1_000]).toBeInstanceOf(Promise);
  await Promise.all(delays.filter((delay) => delay !== undefined));
}, 60_000);

it('cancelled work stops at its next pause', async () => {
  const cancel = new AbortController();
  let count = 0;
  const running = inSlices(
    slowSteps(3, () => count++),
    { signal: cancel.signal },
  );
  cancel.abort();
  await expect(running).rejects.toMatchObject({ code: 'request.cancelled' });
  expect(count).toBe(1);
});
