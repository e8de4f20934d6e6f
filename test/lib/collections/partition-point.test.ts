import fc from 'fast-check';
import { expect, it } from 'vitest';
import { partitionPoint } from '../../../src/lib/index.ts';

it('the partition point equals that of a linear search, in any part of a list', () => {
  const sorted = fc.array(fc.nat(20)).map((values) => values.toSorted((a, b) => a - b));
  fc.assert(
    fc.property(sorted, fc.nat(22), fc.nat(10), (values, bound, skipped) => {
      const from = Math.min(skipped, values.length);
      const found = values.findIndex((value, at) => at >= from && value >= bound);
      const at = partitionPoint(from, values.length, (place) => (values[place] ?? 0) < bound);
      expect(at).toBe(found < 0 ? values.length : found);
    }),
  );
});
