import fc from 'fast-check';
import { expect, test } from 'vitest';
import { hex } from '../../../src/lib/index.ts';
import { KeyMap } from '../../../src/vault/storage/key-map.ts';

interface Item {
  readonly key: Uint8Array;
  readonly value: number;
}

/** Few different bytes and lengths, so that keys often collide, even more of them than are compared one by one. */
const anyKey = fc.uint8Array({ maxLength: 2, max: 5 });
const anyStep = fc.oneof(
  { weight: 8, arbitrary: fc.record({ set: anyKey }) },
  { weight: 1, arbitrary: fc.record({ dropBelow: fc.nat(5) }) },
);

test('a map with byte keys behaves like one with text keys, in the same order', () => {
  fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 60 }), (steps) => {
      const map = new KeyMap<Item>();
      const model = new Map<string, number>();
      for (const [value, step] of steps.entries()) {
        if ('set' in step) {
          map.set({ key: step.set, value });
          model.set(hex(step.set), value);
        } else {
          map.filter((key) => (key[0] ?? 0) >= step.dropBelow);
          for (const name of model.keys()) {
            if (Number.parseInt(name.slice(0, 2) || '0', 16) < step.dropBelow) model.delete(name);
          }
        }
      }
      expect(map.values().map(({ key, value }) => [hex(key), value])).toEqual([...model]);
      expect(map.size).toBe(model.size);
      const keys = steps.flatMap((step) => ('set' in step ? [step.set] : []));
      for (const key of keys) expect(map.get(key)?.value).toBe(model.get(hex(key)));
    }),
  );
});
