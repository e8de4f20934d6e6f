import { describe, expect, it } from 'vitest';
import { SeededRandom } from '../../src/lib/index.ts';
import { RequestIds } from '../../src/store/request-ids.ts';

describe('the ids of recent requests', () => {
  it('are found as in a map, while they are added and forgotten in order', () => {
    const random = new SeededRandom(11);
    const ids = new RequestIds();
    const given: { readonly id: Uint8Array; readonly revision: number }[] = [];
    let revision = 0;
    let forgotten = 0;
    const expectFound = (one: (typeof given)[number]) =>
      expect(ids.find(one.id)).toEqual(
        one.revision > forgotten ? { revision: one.revision, block: one.revision % 7 } : undefined,
      );
    for (const [more, kept] of [
      [5_000, 4_000],
      [20_000, 100],
      [3_000, 3_000],
    ] as const) {
      for (let left = more; left > 0; left--) {
        const id = random.bytes(16 + (revision % 49));
        expect(ids.find(id)).toBe(undefined);
        given.push({ id, revision: ++revision });
        ids.set(id, revision, revision % 7);
        forgotten = Math.max(forgotten, revision - kept);
        ids.forget(forgotten);
      }
      for (const one of given) expectFound(one);
    }
    // A forgotten id may be used again.
    const [first] = given;
    ids.set(first?.id ?? new Uint8Array(), ++revision, revision % 7);
    expectFound({ id: first?.id ?? new Uint8Array(), revision });
  });

  it('are recognised as spent after they are forgotten, at least 1.8 million of them', () => {
    const random = new SeededRandom(12);
    const ids = new RequestIds();
    const count = 2_200_000;
    const every = 20_000;
    const looked: Uint8Array[] = [];
    for (let revision = 1; revision <= count; revision++) {
      const id = random.bytes(16);
      if (revision % every === 0) looked.push(id);
      ids.set(id, revision, 0);
      ids.forget(revision - 100);
    }
    const spent = looked.map((id) => ids.isSpent(id));
    // The last one is still remembered.
    expect(spent.slice(-1_800_000 / every, -1)).not.toContain(false);
    expect(spent.at(-1)).toBe(false);
    for (let fresh = 0; fresh < 10_000; fresh++) expect(ids.isSpent(random.bytes(16))).toBe(false);
  });
});
