import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ENTRY_BYTES } from '../../src/store/key-table.ts';
import { cacheLimits } from '../../src/store/limits.ts';

it("the store's caches fit into the budget, and the table of heads can grow to its limit by doubling", () => {
  fc.assert(
    fc.property(fc.integer({ min: 2 ** 23, max: 2 ** 31 }), (budget) => {
      const { headBytes, valueBytes } = cacheLimits(budget);
      expect(Math.log2(headBytes / ENTRY_BYTES) % 1).toBe(0);
      expect(headBytes + valueBytes).toBeLessThanOrEqual(budget);
    }),
  );
});
