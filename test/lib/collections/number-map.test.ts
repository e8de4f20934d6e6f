import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { NumberMap } from '../../../src/lib/index.ts';

const key = fc.oneof(
  fc.integer({ min: 0, max: 40 }),
  // Numbers that only differ in these bits must not collide.
  fc.integer({ min: 0, max: 40 }).map((high) => high * 2 ** 40),
  fc.maxSafeInteger(),
);
const step = fc.oneof(
  { weight: 5, arbitrary: fc.record({ kind: fc.constant('set' as const), key }) },
  { weight: 4, arbitrary: fc.record({ kind: fc.constant('delete' as const), key }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant('clear' as const), key }) },
);

describe('a map with short-lived entries', () => {
  it('holds what a Map would hold', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 400 }), (steps) => {
        const map = new NumberMap<object>();
        const model = new Map<number, object>();
        for (const one of steps) {
          let [wasThere, wasInModel] = [false, false];
          if (one.kind === 'clear') {
            map.clear();
            model.clear();
          } else if (one.kind === 'delete') {
            wasThere = map.delete(one.key);
            wasInModel = model.delete(one.key);
          } else {
            const value = { key: one.key };
            map.set(one.key, value);
            model.set(one.key, value);
          }
          expect(wasThere).toBe(wasInModel);
          expect(map.get(one.key)).toBe(model.get(one.key));
          expect(map.has(one.key)).toBe(model.has(one.key));
          expect(map.size).toBe(model.size);
        }
        const sorted = [...model].sort(([a], [b]) => a - b);
        expect(map.entries()).toEqual(sorted);
        expect(map.values()).toEqual(sorted.map(([, value]) => value));
      }),
    );
  });

  it('leaves no garbage that only a full collection could free', () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as (how?: { readonly type: 'minor' }) => void;
    const map = new NumberMap<object>();
    const passing = 64;
    const arrive = (number: number) =>
      map.set(number, { held: Array.from({ length: 200 }, () => number) });
    for (let number = 0; number < passing; number++) arrive(number);
    // The garbage collector now treats the existing entries as old.
    collect();
    const before = process.memoryUsage().heapUsed;
    for (let number = passing; number < 60_000; number++) {
      arrive(number);
      map.delete(number - passing);
    }
    collect({ type: 'minor' });
    // Without removal, these entries would take 96 MB.
    expect(process.memoryUsage().heapUsed - before).toBeLessThan(16 * 1024 * 1024);
  });
});
