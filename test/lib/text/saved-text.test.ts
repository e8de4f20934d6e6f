import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encodingFault, jsonFault, plainLines, savedText } from '../../../src/lib/index.ts';

const text = '{"a": "Zürich"}\n';

describe('a text as people save it', () => {
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16 of the other order', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
    ['lines of an old Mac', Buffer.from(text.replace('\n', '\r'))],
  ])('is read as it is meant: %s', (_how, bytes) => {
    expect(plainLines(savedText(bytes) ?? '')).toBe(text);
  });

  it.each([
    ['a configuration', text],
    ['a password', 'hunter2'],
    ['mostly of another alphabet', '# Это правила команды\npath "секрет/*" {}\n'],
    ['Chinese with its line ends', '- 一: 二\r\n- 三: 四\r\n'],
  ])('in UTF-16 without a byte order mark is refused with a cause: %s', (_what, plain) => {
    const little = Buffer.from(plain, 'utf16le');
    for (const bytes of [little, Buffer.from(little).swap16()]) {
      expect(savedText(bytes)).toBeUndefined();
      expect(encodingFault(bytes)).toMatch(
        /^line 1, column [12] has a zero byte, .* byte order mark/,
      );
    }
  });

  it('in UTF-8 keeps every character', () => {
    fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (plain) => {
        fc.pre(!plain.includes('\0'));
        expect(savedText(Buffer.from(`\ufeff${plain}\ufffd`))).toBe(`\ufeff${plain}\ufffd`);
        expect(savedText(Buffer.from(plain))).toBe(plain);
      }),
    );
  });

  it('in UTF-16 that ends within a character is refused with the position', () => {
    const bytes = Buffer.from('\ufeffa\r\nb😀', 'utf16le').subarray(0, -2);
    expect(savedText(bytes)).toBeUndefined();
    expect(encodingFault(bytes)).toContain('line 2, column 2 is not UTF-16LE');
  });

  it('is not detected in binary data', () => {
    const marked = Buffer.of(0xfe, 0xff, 0, 0, 0x30, 0x39);
    expect([savedText(marked), savedText(marked.subarray(0, 5))]).toEqual([undefined, undefined]);
    fc.assert(
      fc.property(fc.uint8Array({ minLength: 8, maxLength: 4096 }), (bytes) => {
        // Excludes bytes whose first two declare them as UTF-16 text.
        fc.pre(
          !(bytes[0] === 0xfe && bytes[1] === 0xff) && !(bytes[0] === 0xff && bytes[1] === 0xfe),
        );
        expect([undefined, Buffer.from(bytes).toString('utf8')]).toContain(savedText(bytes));
      }),
      { numRuns: 2_000 },
    );
    // 16-bit numbers, a name in a structure, a text that ends in the middle of a character.
    const numbers = Buffer.from(Uint16Array.from({ length: 64 }, (_, i) => i + 1).buffer);
    const named = Buffer.concat([Buffer.of(0x30, 0x82, 0x01, 0x02), Buffer.from(text, 'utf16le')]);
    const cut = Buffer.concat([Buffer.from(text, 'utf16le'), Buffer.of(0x3d, 0xd8)]);
    expect(savedText(numbers)).not.toBe(numbers.toString('utf16le'));
    expect([savedText(named), savedText(cut)]).toEqual([undefined, undefined]);
  });

  it('in a legacy code page is refused with the position, because it could be any', () => {
    const bytes = Buffer.from('a: 1\r\nb: Zürich', 'latin1');
    expect(savedText(bytes)).toBeUndefined();
    expect(encodingFault(bytes)).toContain('line 2, column 5');
    expect(encodingFault(bytes)).not.toContain('rich');
  });
});

describe('an error in a JSON text', () => {
  it.each([
    ['{"a":1,\n "a":2}', 'a name is given twice at line 2, column 2'],
    ['{"a":{"b":1,"\\u0062":2}}', 'a name is given twice at line 1, column 13'],
    ['{"a":hunter2}', 'a string needs quotes at line 1, column 6'],
    ['{"a":1 "b":2}', 'a comma is missing at line 1, column 7'],
    ['{a:1}', 'a name in quotes is missing at line 1, column 2'],
    ['[1,]', 'unexpected comma before ] at line 1, column 4'],
    ['{} x', 'unexpected text after the end at line 1, column 4'],
  ])('is reported with its position and without the text: %j', (json, fault) => {
    expect(jsonFault(json)).toBe(fault);
  });

  it('is found behind a very long string', () => {
    expect(jsonFault(`["${'x'.repeat(16_000_000)}"\n`)).toContain('] is missing');
  });

  it('is reported exactly if a parser rejects the text', () => {
    const parses = (json: string) => {
      try {
        JSON.parse(json);
        return true;
      } catch {
        return false;
      }
    };
    fc.assert(
      fc.property(
        fc.json(),
        fc.nat(),
        fc.constantFrom('', ',', '"', '}', '0', '\\'),
        (json, at, put) => {
          const place = at % (json.length + 1);
          const changed = json.slice(0, place) + put + json.slice(place + (at % 2));
          const fault = jsonFault(changed);
          // Parsers accept a repeated key.
          const isTaken = fault === undefined || fault.includes('twice');
          expect(isTaken || !parses(changed)).toBe(true);
          expect(fault !== undefined || parses(changed)).toBe(true);
        },
      ),
    );
  });
});
