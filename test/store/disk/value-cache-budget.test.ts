import fc from 'fast-check';
import { expect, it } from 'vitest';
import { ValueCache } from '../../../src/store/disk/value-cache.ts';

const BYTES_MAX = 16 * 1024;
const steps = fc.array(
  fc.record({
    kind: fc.nat(40),
    key: fc.nat(30).map(String),
    bytes: fc.uint8Array({ minLength: 100, maxLength: 400, size: 'max' }),
  }),
  { minLength: 300, maxLength: 400 },
);

it('a cache that is shrunk and emptied at any time returns the newest value or nothing', () => {
  let hits = 0;
  const property = fc.property(steps, (all) => {
    const cache = new ValueCache(BYTES_MAX);
    const stored = new Map<string, Uint8Array>();
    for (const [revision, { kind, key, bytes }] of all.entries()) {
      if (kind === 7) cache.clear();
      else if (kind < 5) cache.shrink();
      else if (kind < 20) cache.write(key, revision, stored.set(key, bytes).get(key));
      else cache.cacheRead(key, revision, stored.get(key));
      for (const [name, newest] of stored) {
        const found = cache.get(name);
        if (found === undefined) continue;
        hits++;
        if (found.bytes === undefined || Buffer.compare(found.bytes, newest) !== 0)
          throw new Error(`Key ${name} has an outdated value`);
      }
      expect(cache.bytes).toBeLessThanOrEqual(BYTES_MAX);
    }
  });
  fc.assert(property, { numRuns: 20, seed: 1 });
  expect(hits).toBeGreaterThan(1000);
});
