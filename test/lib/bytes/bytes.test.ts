import { inspect } from 'node:util';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  compareBytes,
  fromHex,
  hex,
  lengthPrefixed,
  SecretBytes,
  utf8Bytes,
  utf8Text,
} from '../../../src/lib/index.ts';

describe('bytes', () => {
  test('survive a round trip through hex', () => {
    fc.assert(
      fc.property(fc.uint8Array(), (bytes) => compareBytes(fromHex(hex(bytes)), bytes) === 0),
    );
  });

  test('survive a round trip through text, with a byte order mark too', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), fc.boolean(), (text, hasMark) => {
        const whole = hasMark ? `\ufeff${text}` : text;
        return utf8Text(utf8Bytes(whole)) === whole;
      }),
    );
  });

  test('of different lists of parts never join to the same result', () => {
    const parts = fc.array(fc.uint8Array({ maxLength: 4 }), { maxLength: 4 });
    fc.assert(
      fc.property(parts, parts, (a, b) => {
        const same =
          a.length === b.length &&
          a.every((part, i) => hex(part) === hex(b[i] ?? new Uint8Array([0])));
        const joinedSame = hex(lengthPrefixed(...a)) === hex(lengthPrefixed(...b));
        return same === joinedSame;
      }),
    );
  });
});

describe('SecretBytes', () => {
  test('prints as [secret] wherever it is shown', () => {
    using secret = SecretBytes.copy(new Uint8Array([65, 66, 67]));
    expect(`${String(secret)} ${JSON.stringify({ secret })} ${inspect({ secret })}`).not.toMatch(
      /65|ABC/,
    );
  });

  test('is overwritten when its scope ends', () => {
    const bytes = new Uint8Array([1, 2, 3]);
    {
      using secret = SecretBytes.take(bytes);
      expect(secret.reveal()[0]).toBe(1);
    }
    expect([...bytes]).toEqual([0, 0, 0]);
  });
});
