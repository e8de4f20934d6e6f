import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { keyText, Layer, SpareBlocks } from '../../../src/store/disk/layer.ts';

const changes = fc.array(
  fc.record({
    key: fc.tuple(fc.constantFrom('\x02', '\x03', '\xff'), fc.constantFrom('a', 'b', 'ab', '\xe9')),
    bytes: fc.option(fc.uint8Array({ maxLength: 40, size: 'max' }), { nil: undefined }),
    isSameRevision: fc.boolean(),
  }),
  { maxLength: 120, size: 'max' },
);

/**
 * Writes all changes.
 * @returns all readable versions of each key, oldest first.
 */
function filled(layer: Layer, all: readonly Change[]) {
  const model = new Map<string, { revision: number; bytes: Uint8Array | undefined }[]>();
  let revision = 1;
  for (const { key, bytes, isSameRevision } of all) {
    if (!isSameRevision) revision += 2;
    const text = key.join('');
    layer.put(text, revision, bytes);
    const before = (model.get(text) ?? []).filter((version) => version.revision !== revision);
    model.set(text, [...before, { revision, bytes }]);
  }
  return { model, last: revision };
}
type Change = { key: [string, string]; bytes: Uint8Array | undefined; isSameRevision: boolean };

/** Reads without pauses. */
function namesIn(layer: Layer, start: string, end: string): readonly string[] {
  const work = layer.namesIn(start, end);
  for (;;) {
    const { done, value } = work.next();
    if (done === true) return value;
  }
}

const plain = (bytes: Uint8Array | undefined) => bytes && [...bytes];

describe('a layer of the state', () => {
  it("returns each key's value at any revision, and its newest for the disk", () => {
    fc.assert(
      fc.property(changes, fc.nat(), (all, chance) => {
        const layer = new Layer();
        const { model, last } = filled(layer, all);
        const at = chance % (last + 2);
        const expected = new Map(
          [...model].flatMap(([text, versions]) => {
            const version = versions.findLast(({ revision }) => revision <= at);
            return version === undefined ? [] : [[text, plain(version.bytes)] as const];
          }),
        );
        for (const text of [...model.keys(), '\x02none']) {
          expect(plain(layer.read(text, at)?.bytes)).toEqual(expected.get(text));
          expect(layer.read(text, at) !== undefined).toBe(expected.has(text));
        }
        for (const [start, end] of [
          ['\x02', '\x03'],
          ['\x02ab', '\x03b'],
          ['\x03a', '\xff\xff'],
        ] as const) {
          const inRange = [...model.keys()].filter((text) => text >= start && text < end);
          expect([...namesIn(layer, start, end)].sort()).toEqual(inRange.sort());
        }
        const newest = [...layer.newest()].map(({ key, bytes }) => [keyText(key), plain(bytes)]);
        expect(newest).toEqual(
          [...model].map(([text, versions]) => [text, plain(versions.at(-1)?.bytes)]),
        );
        expect(layer.count).toBe(model.size);
      }),
    );
  });

  it('returns the contents of a range, however often it is read during writes', () => {
    const layer = new Layer();
    for (let i = 0; i < 60; i++) {
      layer.put(`\x03${i % 40}`, i + 1, new Uint8Array([i]));
      layer.put(`\x02${i}`, i + 1, undefined);
      for (const [start, end, count] of [
        ['\x03', '\x04', Math.min(i + 1, 40)],
        ['\x02', '\x02~', i + 1],
        ['\x02', '\x04', i + 1 + Math.min(i + 1, 40)],
      ] as const) {
        expect(new Set(namesIn(layer, start, end)).size).toBe(count);
      }
    }
  });

  it('yields repeatedly while it searches many keys for a range, and includes later writes', () => {
    const layer = new Layer();
    for (let i = 0; i < 50_000; i++) layer.put(`\x03${(i * 7_919) % 50_000}`, 1, undefined);
    let [rests, more] = [0, 50_000];
    for (let asked = 0; asked < 12; asked++) {
      const work = layer.namesIn('\x03', '\x04');
      const before = more;
      let step = work.next();
      for (; step.done !== true; step = work.next(), rests++)
        layer.put(`\x03${more++}`, 2, undefined);
      expect(new Set(step.value).size).toBeGreaterThanOrEqual(before);
    }
    // One for each key, and some for the sorting.
    expect(rests).toBeGreaterThan(11 * 6 + 12);
    expect(new Set(namesIn(layer, '\x03', '\x04')).size).toBe(more);
  });

  it('finds each of many keys, and values longer than its blocks', () => {
    const layer = new Layer();
    const value = (i: number) => new Uint8Array(i % 1000 === 0 ? 300_000 : 5).fill(i);
    for (let i = 0; i < 20_000; i++) layer.put(`key ${i}`, i, value(i));
    for (let i = 0; i < 20_000; i += 7) {
      expect(layer.read(`key ${i}`, i)?.bytes?.equals(value(i))).toBe(true);
      expect(layer.read(`key ${i}`, i - 1)).toBeUndefined();
    }
  });

  it('releases its memory only when its last user has released it', () => {
    const spares = new SpareBlocks();
    const fill = (byte: number) => {
      const layer = new Layer(undefined, spares);
      for (let i = 0; i < 1000; i++) layer.put(`key ${i}`, 1, new Uint8Array(1000).fill(byte));
      return layer;
    };
    const first = fill(1);
    first.hold();
    first.release();
    const second = fill(2);
    expect(first.read('key 999', 1)?.bytes?.[0]).toBe(1);
    const stored = first.read('key 999', 1)?.bytes;
    first.release();
    expect(spares.bytes).toBeGreaterThan(0);
    const third = fill(3);
    expect(spares.bytes).toBe(0);
    expect(stored?.[0]).toBe(1);
    expect(second.read('key 500', 1)?.bytes?.[0]).toBe(2);
    expect(third.read('key 500', 1)?.bytes?.[0]).toBe(3);
    expect(() => first.read('key 999', 1)).toThrow(TypeError);
  });
});
