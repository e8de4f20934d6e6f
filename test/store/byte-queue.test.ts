import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ByteQueue } from '../../src/store/byte-queue.ts';

const MIB = 1024 * 1024;

it('a queue of bytes keeps each copy unchanged until it is released, whatever came and went before', () => {
  const size = fc.oneof(
    { weight: 8, arbitrary: fc.nat(300_000) },
    { weight: 1, arbitrary: fc.integer({ min: MIB - 2, max: 2 * MIB }) },
  );
  const step = fc.oneof(
    { weight: 3, arbitrary: size },
    { weight: 2, arbitrary: fc.constant('shift') },
  );
  fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const queue = new ByteQueue();
      const held: { readonly copy: Uint8Array; readonly mark: number; readonly size: number }[] =
        [];
      for (const [mark, one] of steps.entries()) {
        if (typeof one === 'number') {
          const given = new Uint8Array(one).fill(mark);
          held.push({ copy: queue.push(given), mark, size: one });
          given.fill(0xff);
        } else if (held.length > 0) {
          queue.shift();
          held.shift();
        }
        for (const { copy, mark: expected, size: length } of held) {
          expect(copy.length).toBe(length);
          expect(copy[0] ?? expected).toBe(expected);
          expect(copy.at(-1) ?? expected).toBe(expected);
        }
      }
    }),
  );
});
