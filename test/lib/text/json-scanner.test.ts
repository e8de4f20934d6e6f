import fc from 'fast-check';
import { expect, it } from 'vitest';
import { scanJson } from '../../../src/lib/index.ts';

function membersIn(json: string, levels = 1) {
  const members: (readonly [name: string, value: string, depth: number])[] = [];
  scanJson(json, { levels, onMember: (...member) => members.push(member) });
  return members;
}

it('the members of a JSON object keep their exact text', () => {
  expect(membersIn(' {"a\\"": 1.10 ,"b":{"c":[1, "}"]}, "d\\\\":"x:,"} ')).toEqual([
    ['"a\\""', ' 1.10 ', 1],
    ['"b"', '{"c":[1, "}"]}', 1],
    ['"d\\\\"', '"x:,"', 1],
  ]);
});

it('nested objects are split before their parents, but not those in lists', () => {
  expect(membersIn('{"a":{"b":{}},"c":[{"d":1}]}', 9)).toEqual([
    ['"b"', '{}', 2],
    ['"a"', '{"b":{}}', 1],
    ['"c"', '[{"d":1}]', 1],
  ]);
});

it('the members of any object are those that a parser finds, in any layout', () => {
  const objects = fc.dictionary(fc.string(), fc.jsonValue());
  fc.assert(
    fc.property(objects, fc.constantFrom('', ' ', '\t'), (object, gap) => {
      const json = JSON.stringify(object, undefined, gap);
      const found = membersIn(json).map(([name, value]) => [JSON.parse(name), JSON.parse(value)]);
      expect(found).toEqual(Object.entries(JSON.parse(json)));
    }),
  );
});

it('the scan of invalid JSON ends with its first value, so limits on items also limit members', () => {
  expect(membersIn(`{}${':]'.repeat(1_000)}`)).toEqual([]);
});
