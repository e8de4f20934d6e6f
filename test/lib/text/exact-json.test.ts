import fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  atOnce,
  parseExactly,
  parseExactlyInSteps,
  plainNumber,
  stringifyExactly,
} from '../../../src/lib/index.ts';

const number = fc.oneof(
  fc.constantFrom('0', '-0', '1.10', '0.5', '-0.50', '1e5', '1E+2', '12345678901234567890', '1.0'),
  fc.bigInt().map(String),
  fc.integer().map(String),
  fc.double({ noNaN: true, noDefaultInfinity: true }).map((value) => JSON.stringify(value)),
);
const { value } = fc.letrec<{ value: string }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 4 },
    number,
    fc.string().map((text) => JSON.stringify(text)),
    fc.constantFrom('true', 'null', '"at 22:10:35.1234, -0"', '"a\\":1.10"'),
    fc.array(tie('value')).map((all) => `[${all.join(',')}]`),
    fc
      .array(fc.tuple(fc.string(), tie('value')))
      .map((all) => new Map(all.map(([name, one]) => [name.replace(/^\d+$/, 'n'), one])))
      .map(
        (all) => `{${[...all].map(([name, one]) => `${JSON.stringify(name)}:${one}`).join(',')}}`,
      ),
  ),
}));

it('exact JSON keeps every number as it was written, at any position', () => {
  fc.assert(
    fc.property(value, (json) => {
      expect(stringifyExactly(parseExactly(json))).toBe(json);
      expect(stringifyExactly(atOnce(parseExactlyInSteps(json)))).toBe(json);
      // Whitespace has no effect.
      const spaced = json.replace(/("(?:[^"\\]|\\.)*")|([,:[\]{}])/g, '$1 $2\n');
      expect(stringifyExactly(parseExactly(spaced))).toBe(json);
    }),
  );
});

it('exact JSON returns numbers that JavaScript can represent as plain numbers', () => {
  expect(parseExactly('{"a":[1,-2,9007199254740991]}')).toEqual({ a: [1, -2, 9007199254740991] });
  expect(plainNumber(parseExactly('12345678901234567890'))).toBe('12345678901234567890');
});
