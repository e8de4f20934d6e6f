import { isDeepStrictEqual } from 'node:util';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { utf8Bytes } from '../../src/lib/index.ts';
import { ABSENT, type Head, HeadCache } from '../../src/store/head-cache.ts';
import { KeyHash } from '../../src/store/key-hash.ts';
import { ENTRY_BYTES } from '../../src/store/key-table.ts';

const MIB = 1024 * 1024;

/** Long keys with the same prefix, like the hidden names of one mount. */
const key = (number: number) => utf8Bytes(`${'*'.repeat(180)}secret ${number}`);

const headAt = (revision: number): Head => ({
  revision,
  expiresAtMs: undefined,
  checksum: revision,
  size: revision % 1_000,
});

describe('the cache of heads', () => {
  test('returns the last head of a key, or nothing, whatever its size', () => {
    const head: fc.Arbitrary<Head> = fc.oneof(
      fc.nat().map((revision) => headAt(revision + 1)),
      fc.constant(ABSENT),
      fc.record({
        revision: fc.integer({ min: 1 }),
        expiresAtMs: fc.nat(),
        checksum: fc.nat(2 ** 32 - 1),
        size: fc.nat(4 * MIB),
      }),
    );
    const step = fc.tuple(fc.nat(40), fc.option(head, { nil: undefined }));
    const bytesMax = fc.constantFrom(0, 8 * ENTRY_BYTES, 32 * ENTRY_BYTES, MIB);
    fc.assert(
      fc.property(bytesMax, fc.array(step, { maxLength: 200 }), (size, steps) => {
        const cache = new HeadCache(size, new KeyHash());
        const model = new Map<number, Head>();
        for (const [number, change] of steps) {
          if (change === undefined) {
            cache.delete(key(number));
            model.delete(number);
          } else {
            cache.set(key(number), change);
            model.set(number, change);
          }
          expect(cache.get(key(number))).toEqual(size === 0 ? undefined : change);
        }
        for (const [number, expected] of model) {
          expect([expected, undefined]).toContainEqual(cache.get(key(number)));
        }
      }),
    );
  });

  test('learns from a view only what did not change since the view was opened', () => {
    const change = fc.oneof(
      fc.record({ kind: fc.constant('set' as const), key: fc.nat(20) }),
      fc.record({ kind: fc.constant('delete' as const), key: fc.nat(20) }),
      fc.record({ kind: fc.constant('learn' as const), key: fc.nat(20) }),
    );
    // The small cache evicts entries all the time, so changed ones are often missing.
    const bytesMax = fc.constantFrom(256, 1024, MIB);
    fc.assert(
      fc.property(bytesMax, fc.array(change, { maxLength: 100 }), (size, changes) => {
        const cache = new HeadCache(size, new KeyHash());
        const seen = new Map(Array.from({ length: 21 }, (_, number) => [number, number + 1]));
        const model = new Map(seen);
        cache.beginLearning();
        for (const [at, { kind, key: number }] of changes.entries()) {
          if (kind === 'set') {
            cache.set(key(number), headAt(100 + at));
            model.set(number, 100 + at);
          } else if (kind === 'delete') {
            cache.delete(key(number));
            model.delete(number);
          } else {
            cache.learn(key(number), headAt(seen.get(number) ?? 0));
          }
          for (const one of seen.keys()) {
            expect([model.get(one), undefined]).toContain(cache.get(key(one))?.revision);
          }
        }
      }),
    );
  });

  test('learns a whole view if it has space, and nothing once that view is closed', () => {
    const cache = new HeadCache(MIB, new KeyHash());
    cache.beginLearning();
    for (let number = 0; number < 1000; number++) cache.learn(key(number), headAt(number + 1));
    cache.endLearning();
    cache.learn(key(1000), headAt(1001));
    const known = Array.from({ length: 1001 }, (_, number) => cache.get(key(number)));
    expect(known.filter((head) => head !== undefined)).toHaveLength(1000);
  });

  test('keeps nearly all keys if they fill half its capacity, however often they alternate', () => {
    const keys = 2 ** 14;
    const cache = new HeadCache(2 * keys * ENTRY_BYTES, new KeyHash());
    for (let number = 0; number < keys; number++) cache.set(key(number), headAt(number + 1));
    const found = () =>
      Array.from(
        { length: keys },
        (_, number) => cache.get(key(number))?.revision === number + 1,
      ).filter(Boolean).length;
    expect(found()).toBeGreaterThan(keys * 0.95);
    expect(found()).toBeGreaterThan(keys * 0.95);
  });
});

describe('the hash of a key', () => {
  test('is the same for the key as bytes and as text', () => {
    fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 70 }), { minLength: 1 }), (keys) => {
        const hash = new KeyHash();
        for (const bytes of keys) {
          const expected = hashOf(hash, bytes);
          hash.takeText(Buffer.from(bytes).toString('latin1'));
          expect([hash.a, hash.b, hash.c, hash.d]).toEqual(expected);
        }
      }),
    );
  });

  const hashOf = (hash: KeyHash, bytes: Uint8Array) => {
    hash.take(bytes);
    return [hash.a, hash.b, hash.c, hash.d] as const;
  };

  test('is the same for the same bytes, and differs for one more zero byte', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 70 }), fc.uint8Array({ maxLength: 70 }), (a, b) => {
        const hash = new KeyHash();
        expect(hashOf(hash, a.slice())).toEqual(hashOf(hash, a));
        const areSame = Buffer.compare(a, b) === 0;
        expect(isDeepStrictEqual(hashOf(hash, a), hashOf(hash, b))).toBe(areSame);
        expect(hashOf(hash, Uint8Array.of(...a, 0))).not.toEqual(hashOf(hash, a));
      }),
    );
  });

  test('separates keys that collide in MurmurHash3 with any seed', () => {
    const made = Buffer.from(
      'f5cef060000000000000000081a5bb5500001354000000000000000000000000',
      'hex',
    );
    const hash = new KeyHash();
    expect(hashOf(hash, made)).not.toEqual(hashOf(hash, new Uint8Array(made.length)));
  });

  test('spreads each of its words: any bit of a key changes half of the bits of every word', () => {
    const hash = new KeyHash();
    const rounds = 300;
    const changed = [0, 0, 0, 0];
    for (let round = 0; round < rounds; round++) {
      const bytes = key(round);
      const before = hashOf(hash, bytes);
      const other = bytes.slice();
      const at = (round * 7) % bytes.length;
      other[at] = (other[at] ?? 0) ^ (1 << (round % 8));
      const after = hashOf(hash, other);
      for (const word of [0, 1, 2, 3] as const) {
        changed[word] = (changed[word] ?? 0) + ones((before[word] ?? 0) ^ (after[word] ?? 0));
      }
    }
    for (const bits of changed) {
      expect(bits / rounds).toBeGreaterThan(14.5);
      expect(bits / rounds).toBeLessThan(17.5);
    }
  });

  test('has another seed in each state, so that nobody can choose colliding keys', () => {
    expect(hashOf(new KeyHash(), key(1))).not.toEqual(hashOf(new KeyHash(), key(1)));
  });
});

function ones(word: number): number {
  let count = 0;
  for (let left = word >>> 0; left !== 0; left = (left & (left - 1)) >>> 0) count += 1;
  return count;
}
