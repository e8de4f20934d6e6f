import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { ValueCache } from '../../../src/store/disk/value-cache.ts';

const MIB = 1024 * 1024;

type Step = {
  readonly kind: 'read' | 'write' | 'get';
  readonly key: number;
  readonly length: number;
};

const step: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom('read', 'write', 'get'),
  key: fc.nat(30),
  // -1 if the key doesn't exist.
  length: fc.integer({ min: -1, max: 120 }),
});

const name = (key: number) => `${'*'.repeat(40)}${key}`;

describe('the cache of values', () => {
  test('returns the last written or read value, or nothing, whatever its size', () => {
    // The small caches overwrite their few blocks again and again.
    const sizes = fc.constantFrom(0, 10, 500, 2048, 8192, 32_768, MIB);
    fc.assert(
      fc.property(sizes, fc.array(step, { maxLength: 300 }), (bytesMax, steps) => {
        const cache = new ValueCache(bytesMax);
        const model = new Map<number, Uint8Array | undefined>();
        for (const [at, { kind, key, length }] of steps.entries()) {
          const bytes = length < 0 ? undefined : new Uint8Array(length).fill(at);
          if (kind === 'write') {
            cache.write(name(key), at, bytes);
            model.set(key, bytes);
          } else if (kind === 'read') {
            // A read finds the latest write.
            cache.cacheRead(name(key), at, model.get(key));
          }
          const found = cache.get(name(key));
          if (found === undefined) continue;
          expect(found.revision).toBeLessThanOrEqual(at);
          expect(found.bytes && [...found.bytes]).toEqual(
            model.get(key) && [...(model.get(key) ?? [])],
          );
        }
      }),
      { numRuns: 500 },
    );
  });

  test('returns copies, which stay unchanged when the value is overwritten', () => {
    const cache = new ValueCache(MIB);
    cache.cacheRead(name(1), 1, Uint8Array.of(1, 1));
    const found = cache.get(name(1));
    cache.write(name(1), 2, Uint8Array.of(2, 2));
    expect([...(found?.bytes ?? [])]).toEqual([1, 1]);
    expect([...(cache.get(name(1))?.bytes ?? [])]).toEqual([2, 2]);
  });

  test('keeps values in use while others are read only once', () => {
    const cache = new ValueCache(4 * MIB);
    const value = new Uint8Array(400);
    let missed = 0;
    for (let key = 0; key < 200_000; key++) {
      cache.cacheRead(name(key), 1, value);
      if (key % 100 > 0 || cache.get(name(-1)) !== undefined) continue;
      missed++;
      cache.cacheRead(name(-1), 1, value);
    }
    // The memory was reused 23 times. Sometimes a full bucket of the table evicts a key.
    expect(missed).toBeLessThan(10);
    expect(cache.get(name(0))).toBeUndefined();
  });

  test('does not grow with values that are read once and deleted, but keeps them while most exist', () => {
    const cache = new ValueCache(256 * MIB);
    const value = new Uint8Array(700);
    for (let key = 0; key < 50_000; key++) {
      cache.cacheRead(name(key), 1, value);
      cache.write(name(key), 2, undefined);
    }
    expect(cache.bytes).toBeLessThan(4 * MIB);
    for (let key = 0; key < 20_000; key++) cache.cacheRead(name(key), 3, value);
    for (let key = 0; key < 5_000; key++) cache.write(name(key), 4, undefined);
    const kept = Array.from({ length: 15_000 }, (_, at) => cache.get(name(5_000 + at)));
    expect(kept.filter((found) => found !== undefined).length).toBeGreaterThan(14_000);
  });
});
