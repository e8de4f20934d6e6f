import { expect, it, vi } from 'vitest';
import { SeededRandom, utf8Bytes } from '../../src/lib/index.ts';
import { inRange } from '../../src/store/history.ts';
import { type Tombstone, Tombstones } from '../../src/store/tombstones.ts';

const keyOf = (number: number) => utf8Bytes(String(number).padStart(6, '0'));
const tombstoneOf = (start: number, end: number, revision: number): Tombstone => ({
  start: keyOf(start),
  end: keyOf(end),
  revision,
  ordinal: 0,
});

it('every version of the tombstones hides what a plain list of them would, whatever is added or removed later', () => {
  const random = new SeededRandom(1);
  let queue = Tombstones.none;
  let list: readonly Tombstone[] = [];
  const versions = Array.from({ length: 300 }, (_, step) => {
    const start = random.below(100);
    const tombstone = tombstoneOf(start, start + 1 + random.below(6), step >> 2);
    const grows = random.below(4) < (step % 200 < 100 ? 3 : 1);
    queue = grows ? queue.with(tombstone) : queue.withoutOldest();
    list = grows ? [...list, tombstone] : list.slice(1);
    return { queue, list, latest: tombstone.revision };
  });
  const keys = Array.from({ length: 100 }, (_, at) => keyOf(at));
  for (const version of versions) {
    const revision = version.latest - random.below(30);
    const upTo = version.latest - random.below(4);
    const later = version.list.filter((it) => revision < it.revision && it.revision <= upTo);
    const tombstones = version.queue.upTo(upTo);
    expect(keys.map((key) => tombstones.hides(key, revision))).toEqual(
      keys.map((key) => later.some((it) => inRange(key, it))),
    );
    expect(version.queue.isEmpty).toBe(version.list.length === 0);
  }
});

it('a lookup among the 30,000 tombstones of a restore compares fewer than 100 keys', () => {
  let queue = Tombstones.none;
  for (let at = 0; at < 40_000; at++) {
    queue = queue.with(tombstoneOf(2 * at, 2 * at + 1, 1 + (at >> 6)));
    if (at % 4 === 0) queue = queue.withoutOldest();
  }
  using compare = vi.spyOn(Buffer, 'compare');
  expect(queue.hides(keyOf(50_001), 0)).toBe(false);
  expect(compare.mock.calls.length).toBeLessThan(100);
  expect(queue.hides(keyOf(50_000), 0)).toBe(true);
});
