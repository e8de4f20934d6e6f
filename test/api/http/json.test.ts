import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Fields } from '../../../src/api/http/fields/fields.ts';
import { encodeJson, type Json, JsonText, jsonMembers } from '../../../src/api/http/fields/json.ts';

describe('the JSON of a body', () => {
  it('gives each member as it was written, to the last digit', () => {
    const members = jsonMembers(' {"data" : {"id": 12345678901234567890, "a": 1.10} , "x":"}," }');
    expect(members?.get('data')?.trim()).toBe('{"id": 12345678901234567890, "a": 1.10}');
    expect(members?.get('x')?.trim()).toBe('"},"');
  });

  it('is split exactly as a full parser would split it', () => {
    fc.assert(
      fc.property(fc.dictionary(fc.string(), fc.jsonValue()), fc.nat(3), (value, gap) => {
        const members = jsonMembers(JSON.stringify(value, undefined, gap)) ?? new Map();
        const read = [...members].map(([name, text]) => [name, JSON.parse(text)]);
        expect(Object.fromEntries(read)).toEqual(JSON.parse(JSON.stringify(value)));
      }),
      { seed: 2, numRuns: 500 },
    );
  });

  it('comes out as it went in', () => {
    fc.assert(
      fc.property(fc.jsonValue(), (value) => {
        expect(JSON.parse(encodeJson(value as Json))).toEqual(JSON.parse(JSON.stringify(value)));
      }),
      { seed: 3 },
    );
    expect(encodeJson({ a: new JsonText('1.10'), b: undefined, c: [null] })).toBe(
      '{"a":1.10,"c":[null]}',
    );
    const texts = [{ a: new JsonText('1.10') }, undefined, [new JsonText('2.0')]];
    expect(encodeJson([texts, [undefined, 3]])).toBe('[[{"a":1.10},null,[2.0]],[null,3]]');
  });

  it('is refused with a reason that does not quote it', () => {
    expect(() => jsonMembers('{"password": hunter2}')).toThrow(/a string needs quotes at line 1/);
    expect(() => jsonMembers('{"password": hunter2}')).not.toThrow(/hunter2/);
    expect(() => jsonMembers('["a"]')).toThrow(/not an object/);
    expect(() => jsonMembers('['.repeat(1_000_000))).toThrow(/deeper than 100/);
    const whole = `{"a":${'['.repeat(100)}${']'.repeat(100)}}`;
    expect(() => jsonMembers(whole)).toThrow(/deeper than 100/);
    expect(jsonMembers('null')).toBeUndefined();
  });

  it('is refused at once if it has an unterminated string, however long it is', () => {
    const quotes = '\\"'.repeat(200_000);
    expect(() => jsonMembers(`{"a": "${quotes}`)).toThrow(/no closing quote/);
    expect(jsonMembers(`{"a": "${quotes}"}`)?.get('a')).toHaveLength(quotes.length + 3);
  });
});

describe('fields', () => {
  const of = (value: object) => new Fields(jsonMembers(JSON.stringify(value)) ?? new Map());

  it('are accepted in every form that clients use', () => {
    const fields = of({
      ttl: '1h30m',
      seconds: 90,
      text: '90',
      days: '5d',
      none: null,
      list: 'a, b',
      items: ['a', 1],
      yes: 'true',
      no: 0,
      map: { a: 1 },
      pairs: ['a=b=c'],
    });
    expect(['ttl', 'seconds', 'text', 'days', 'none'].map((name) => fields.duration(name))).toEqual(
      [5_400_000, 90_000, 90_000, 432_000_000, undefined],
    );
    expect(fields.list('list')).toEqual(['a', 'b']);
    expect(fields.list('items')).toEqual(['a', '1']);
    expect([fields.flag('yes'), fields.flag('no'), fields.flag('absent')]).toEqual([
      true,
      false,
      undefined,
    ]);
    expect(fields.map('map')).toEqual({ a: '1' });
    expect(fields.map('pairs')).toEqual({ a: 'b=c' });
  });

  it('that are invalid are named without their values', () => {
    const fields = of({ ttl: 'secret', count: -1, list: [{}], flag: 'maybe' });
    expect(() => fields.duration('ttl')).toThrow(/^field "ttl" is not a duration(?!.*secret)/);
    expect(() => fields.count('count')).toThrow('field "count" is not a whole number');
    expect(() => fields.list('list')).toThrow('field "list" is not a list of strings');
    expect(() => fields.flag('flag')).toThrow('field "flag" is not true or false');
  });
});
