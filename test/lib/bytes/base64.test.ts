import fc from 'fast-check';
import { expect, it } from 'vitest';
import { bytesOfBase64 } from '../../../src/lib/index.ts';

it('base64 is decoded to the bytes that were encoded', () => {
  fc.assert(
    fc.property(fc.uint8Array(), (bytes) => {
      const text = Buffer.from(bytes).toString('base64');
      expect(bytesOfBase64(text)).toEqual(Buffer.from(bytes));
      expect(bytesOfBase64(`${text}\n`)).toEqual(Buffer.from(bytes));
    }),
  );
});

it.each(['a', 'aGk', 'a b=', 'aG!k', '====', 'aGk=aGk='])('%j is not base64', (text) => {
  expect(bytesOfBase64(text)).toBeUndefined();
});
