import fc from 'fast-check';
import { expect, it } from 'vitest';
import { cacheBytesFor } from '../../src/store/limits.ts';

const MIB = 1024 * 1024;

it('a small machine leaves memory for its programs, and a large one caches all keys', () => {
  expect(cacheBytesFor(512 * MIB)).toBe(64 * MIB);
  expect(cacheBytesFor(8 * 1024 * MIB)).toBe(256 * MIB);
  expect(cacheBytesFor(1024 * 1024 * MIB)).toBe(512 * MIB);
});

it('the cache size is a power of two, and above the minimum at most a thirty-second of the memory', () => {
  fc.assert(
    fc.property(fc.double({ min: 0, max: 2 ** 64, noNaN: true }), (memory) => {
      const bytes = cacheBytesFor(memory);
      expect(Math.log2(bytes) % 1).toBe(0);
      expect(bytes).toBeLessThanOrEqual(Math.max(64 * MIB, memory / 32));
    }),
  );
});
