import fc from 'fast-check';
import { expect, it } from 'vitest';
import { unsnappy } from '../../../../src/cli/migration/snapshot/converters/snappy.ts';

const STREAM = 'ff060000734e61507059';
/** A chunk of this type, with a checksum of zeros. */
function chunk(type: number, data: string): string {
  const head = Buffer.alloc(8, 0);
  head.writeUInt32LE(type + (4 + data.length / 2) * 256);
  return head.toString('hex') + data;
}
const decoded = (...chunks: string[]) =>
  unsnappy(Buffer.from(STREAM + chunks.join(''), 'hex')).toString();

// "xababab" is the example in format_description.txt of google/snappy: the literal "xab", and a copy that overlaps itself.
it.each([
  ['one byte', '0102'],
  ['two bytes', '0e0200'],
  ['four bytes', '0f02000000'],
])('decodes a copy whose offset has %s', (_, copy) => {
  expect(decoded(chunk(0, `0708786162${copy}`))).toBe('xababab');
});

it('joins plain chunks and long literals, and skips padding', () => {
  const long = chunk(0, `ac02f42b01${'61'.repeat(300)}`);
  expect(decoded(chunk(1, '6869'), chunk(0xfe, '00'), long)).toBe(`hi${'a'.repeat(300)}`);
});

it.each([
  ['a copy from before the start', chunk(0, '07087861620104')],
  ['a block that is shorter than it says', chunk(0, '0808786162')],
  ['a block of more than 64 KiB', chunk(0, 'ffffff7f')],
  ['a chunk that is cut off', chunk(1, '6869').slice(0, -2)],
  ['an unknown chunk', chunk(2, '00')],
])('refuses %s', (_, damaged) => {
  expect(() => decoded(damaged)).toThrow(RangeError);
});

it('decodes any bytes, or throws a RangeError', () => {
  const isHandled = (bytes: Uint8Array) => {
    try {
      decoded(chunk(0, Buffer.from(bytes).toString('hex')));
    } catch (error) {
      return error instanceof RangeError;
    }
    return true;
  };
  fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      expect(isHandled(bytes)).toBe(true);
    }),
  );
});
