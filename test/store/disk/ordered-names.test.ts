import fc from 'fast-check';
import { expect, test } from 'vitest';
import { OrderedNames } from '../../../src/store/disk/ordered-names.ts';

const name = fc.string({ unit: fc.constantFrom('a', 'b', '\x00', '\xff'), maxLength: 6 });

test('a range holds the names that lie in it, however many were added since the last sort', () => {
  const steps = fc.array(fc.record({ added: fc.array(name), start: name, end: name }));
  fc.assert(
    fc.property(fc.array(name), steps, (first, later) => {
      const all = new Set(first);
      const names = new OrderedNames([...all].sort());
      for (const { added, start, end } of later) {
        for (const one of added) {
          if (!all.has(one)) names.add(one);
          all.add(one);
        }
        const expected = [...all].filter((one) => one >= start && one < end);
        expect([...names.between(start, end)].sort()).toEqual(expected.sort());
      }
    }),
  );
});

test('thousands of names that come in any order are found, each once', () => {
  const names = new OrderedNames([]);
  const text = (number: number) => String(number).padStart(5, '0');
  for (let round = 0; round < 10; round++) {
    // 7 and 10,000 share no factor, so this visits each number once.
    for (let at = 0; at < 1000; at++) names.add(text(((round * 1000 + at) * 7) % 10_000));
    names.between(text(0), text(1));
  }
  expect([...names.between(text(2500), text(2600))].sort()).toEqual(
    Array.from({ length: 100 }, (_, at) => text(2500 + at)),
  );
});
