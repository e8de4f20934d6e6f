import fc from 'fast-check';
import { expect, it } from 'vitest';
import { inTurns } from '../../../src/lib/index.ts';

it('yields every item once and in order, in full batches but for the last', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(fc.nat()), fc.integer({ min: 1, max: 5 }), async (items, perTurn) => {
      const batches = [];
      for await (const batch of inTurns(items, perTurn)) batches.push(batch);
      expect(batches.flat()).toEqual(items);
      expect(batches).toHaveLength(Math.ceil(items.length / perTurn));
      for (const batch of batches.slice(0, -1)) expect(batch).toHaveLength(perTurn);
    }),
  );
});

it('lets other work run between batches, but not before the first or after the last', async () => {
  const events: unknown[] = [];
  setImmediate(() => events.push('other work'));
  for await (const batch of inTurns([1, 2, 3, 4], 2)) {
    events.push(batch);
    if (batch.includes(4)) setImmediate(() => events.push('later work'));
  }
  expect(events).toEqual([[1, 2], 'other work', [3, 4]]);
});
