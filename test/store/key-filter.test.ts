import { describe, expect, test } from 'vitest';
import { KeyFilter } from '../../src/store/key-filter.ts';
import { KeyHash } from '../../src/store/key-hash.ts';

const KEYS = 20_000;
const BYTES_MAX = 1024 * 1024;

describe('a filter of keys', () => {
  test('never denies a key that was added', () => {
    expect(held(filled(0, KEYS, BYTES_MAX), 0, KEYS)).toBe(KEYS);
  });

  test('denies nearly all others, even at its full capacity', () => {
    expect(held(filled(0, KEYS, BYTES_MAX), KEYS, 2 * KEYS)).toBeLessThan(KEYS / 50);
  });

  test('with too little memory has more false positives, and denies no added key', () => {
    const filter = filled(0, KEYS, KEYS / 4);
    expect(held(filter, 0, KEYS)).toBe(KEYS);
    expect(held(filter, KEYS, 2 * KEYS)).toBeGreaterThan(KEYS / 20);
  });

  test('knows a key by its bytes, whoever holds them', () => {
    const filter = new KeyFilter(KEYS, BYTES_MAX, new KeyHash());
    filter.add(key(1));
    expect(filter.mayHold(key(1).slice())).toBe(true);
    expect(filter.mayHold(key(2))).toBe(false);
  });
});

function filled(from: number, to: number, bytesMax: number): KeyFilter {
  const filter = new KeyFilter(to - from, bytesMax, new KeyHash());
  for (let number = from; number < to; number++) filter.add(key(number));
  return filter;
}

/** How many of the keys `[from, to)` the filter reports as possibly present. */
function held(filter: KeyFilter, from: number, to: number): number {
  let count = 0;
  for (let number = from; number < to; number++) if (filter.mayHold(key(number))) count++;
  return count;
}

/** All keys have the same prefix, like the hidden names of one mount. */
function key(number: number): Uint8Array {
  return Buffer.from(`${'*'.repeat(40)}secret ${number}`);
}
