import fc from 'fast-check';
import protobuf from 'protobufjs/minimal.js';
import { expect, it } from 'vitest';
import { encodeFields, hex, ProtoFields } from '../../../src/lib/index.ts';

it('fields are written as protobufjs writes them, and are read again', () => {
  const numbers = fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER });
  const texts = fc.string({ unit: 'grapheme', minLength: 1 });
  fc.assert(
    fc.property(numbers, texts, (number, text) => {
      const expected = protobuf.Writer.create()
        .uint32(8)
        .uint64(number)
        .uint32(802)
        .string(text)
        .finish();
      expect(
        hex(
          encodeFields([
            [1, number],
            [2, ''],
            [100, text],
          ]),
        ),
      ).toBe(hex(expected));
      const fields = new ProtoFields(expected);
      expect([fields.number(1), fields.text(2), fields.text(100)]).toEqual([number, '', text]);
    }),
  );
});

it('a truncated message is refused with the error of the caller, also inside another one', () => {
  const outer = encodeFields([[1, encodeFields([[1, 'text']]).subarray(0, -1)]]);
  const malformed = () => new Error('malformed');
  expect(() => new ProtoFields(outer.subarray(0, -1), malformed)).toThrow('malformed');
  expect(() => new ProtoFields(outer, malformed).message(1)).toThrow(/^malformed$/);
});
