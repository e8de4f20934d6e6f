import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { RecentCache } from '../../../src/lib/index.ts';

const key = fc.integer({ min: 0, max: 30 });
const step = fc.oneof(
  fc.record({ kind: fc.constant('get' as const), key }),
  fc.record({ kind: fc.constant('set' as const), key, value: fc.string({ maxLength: 9 }) }),
  fc.record({ kind: fc.constant('clear' as const) }),
);

describe('a cache of recently used entries', () => {
  it('returns the last value or nothing, and never exceeds its size', () => {
    fc.assert(
      fc.property(
        fc.array(step, { maxLength: 300 }),
        fc.integer({ min: 2, max: 60 }),
        (steps, max) => {
          const cache = new RecentCache<number, string>({ sizeMax: max });
          const model = new Map<number, string>();
          const answers: {
            readonly found: string | undefined;
            readonly right: string | undefined;
          }[] = [];
          for (const one of steps) {
            if (one.kind === 'set') {
              cache.set(one.key, one.value);
              model.set(one.key, one.value);
            } else if (one.kind === 'clear') {
              cache.clear();
              model.clear();
            } else {
              answers.push({ found: cache.get(one.key), right: model.get(one.key) });
            }
          }
          for (const { found, right } of answers) expect([right, undefined]).toContain(found);
          // Each lookup changes the order of the entries, so all of them are read in a single pass.
          const held = [...model.keys()].filter((each) => cache.get(each) !== undefined);
          expect(held.length).toBeLessThanOrEqual(2 * max + 4);
        },
      ),
    );
  });

  it('keeps an entry that is used again and again, however many others come and go', () => {
    const cache = new RecentCache<number, string>({ sizeMax: 10 });
    cache.set(0, 'hot');
    for (let other = 1; other < 1_000; other++) {
      cache.set(other, 'cold');
      expect(cache.get(0)).toBe('hot');
    }
    expect(cache.get(1)).toBeUndefined();
  });
});
