import { expect, it } from 'vitest';
import { plainText } from '../../../src/formats/leak-scanner/passed-over.ts';

const LINE = 'PASSWORD=Zürich\r\n';

it.each(['\ufeff', ''])('UTF-16 of both byte orders is scanned, with the mark %j', (mark) => {
  const little = Buffer.from(mark + LINE, 'utf16le');
  for (const bytes of [little, Buffer.from(little).swap16()])
    expect(Buffer.from(plainText(bytes) ?? []).toString()).toBe(LINE);
});

it('UTF-8 with a zero byte at its start is not taken for UTF-16', () => {
  expect(Buffer.from(plainText(Buffer.from(`a\0${LINE}`)) ?? []).toString()).toBe(`a ${LINE}`);
});

it('numbers of 16 bits are binary data', () => {
  const numbers = Uint16Array.from({ length: 64 }, (_, at) => at + 1);
  expect(plainText(new Uint8Array(numbers.buffer))).toBeUndefined();
});
