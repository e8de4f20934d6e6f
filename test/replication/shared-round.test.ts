import { expect, test } from 'vitest';
import { deferred } from '../../src/lib/index.ts';
import { SharedRound } from '../../src/replication/shared-round.ts';

const never = new AbortController().signal;

test("callers that arrive during a round share the next, and never get the current one's answer", async () => {
  let rounds = 0;
  const gate = deferred<void>();
  const shared = new SharedRound(async () => {
    rounds++;
    await gate.promise;
    return rounds;
  });
  const first = shared.join(never);
  await expect.poll(() => rounds).toBe(1);
  const later = Array.from({ length: 50 }, () => shared.join(never));
  gate.resolve();
  expect(await first).toBe(1);
  expect(new Set(await Promise.all(later))).toEqual(new Set([2]));
  expect(rounds).toBe(2);
});

test('separate callers in one turn of the event loop share a round', async () => {
  let rounds = 0;
  const shared = new SharedRound(async () => ++rounds);
  const comes = () =>
    new Promise<number>((resolve) => setImmediate(() => resolve(shared.join(never))));
  expect(await Promise.all([comes(), comes(), comes()])).toEqual([1, 1, 1]);
});
