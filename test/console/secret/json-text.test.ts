import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { hidden, jsonParts } from '../../../console/src/secret/json-text.ts';
import { faultInJson } from '../../../src/formats/secret-files/index.ts';

const object = fc.dictionary(fc.string(), fc.jsonValue());

describe('the text of a secret in the editor', () => {
  test('has no error exactly if it is a JSON object', () => {
    fc.assert(
      fc.property(
        object,
        fc.nat(),
        fc.constantFrom('', ',', '"', '}', '1', ' '),
        (data, at, mark) => {
          const json = JSON.stringify(data, null, 2);
          const place = at % (json.length + 1);
          const changed = json.slice(0, place) + mark + json.slice(place + 1);
          for (const text of [json, changed]) {
            let isObject = false;
            try {
              const value: unknown = JSON.parse(text);
              isObject = typeof value === 'object' && value !== null && !Array.isArray(value);
            } catch {}
            expect([text, faultInJson(text) === undefined]).toEqual([text, isObject]);
          }
        },
      ),
    );
  });

  test('names the line in which people look for the error', () => {
    const lineOf = (json: string) => faultInJson(json)?.line;
    expect(faultInJson('{\n  "a": 1\n  "b": 2\n}')).toEqual({
      line: 2,
      column: 9,
      why: 'a comma is missing',
    });
    expect(faultInJson('{\n  "a": 1,\n  "b": two\n}')).toEqual({
      line: 3,
      column: 8,
      why: 'a string needs quotes',
    });
    expect(lineOf('{\n  "a": 1,\n}')).toBe(3);
    expect(lineOf('{\n  "a": "1\n}')).toBe(2);
    expect(lineOf('')).toBe(1);
  });

  test('hides all values and shows all names, even while it is wrong', () => {
    const shown = (json: string) =>
      jsonParts(json)
        .map(({ text, isValue }) => (isValue ? hidden(text) : text))
        .join('');
    expect(shown('{"user": "a\\"b", "port": 5432, "deep": {"key": [true, "x"]}}')).toBe(
      '{"user": "****", "port": ****, "deep": {"key": [****, "*"]}}',
    );
    expect(shown('{"password": "geheim')).toBe('{"password": "******');
  });
});
