import { expect, it } from 'vitest';
import type { ParameterField } from '../../../src/vault/policy/parameter-fields.ts';
import { ParameterValues } from '../../../src/vault/policy/parameter-values.ts';

const valuesOf = (pattern: unknown) => new ParameterValues([pattern], {} as ParameterField);

it.each<[pattern: unknown, matching: unknown, other: unknown]>([
  ['*db*', 'a-db-1', 'a-d-b'],
  ['*db', 'a-db', 'db-1'],
  ['db*', 'db-1', 'a-db'],
  ['a*', 'ab', 'b'],
  ['*', '*', 'a'],
  [7, '7', 8],
  [true, 'true', false],
  [{ a: 'b' }, Object.assign(Object.create(null), { a: 'b' }), { a: 'c' }],
  [null, null, 'null'],
  [
    [1, 'a'],
    ['1', 'a'],
    ['a', '1'],
  ],
  [[{ a: 'b' }], [{ a: 'b' }], ['[object Object]']],
  ['[object Object]', '[object Object]', {}],
])('the value %j in a rule matches %j, but not %j', (pattern, matching, other) => {
  const values = valuesOf(pattern);
  expect([values.allow(matching), values.deny(matching)]).toEqual([true, true]);
  expect([values.allow(other), values.deny(other)]).toEqual([false, false]);
});

it('an empty text is an empty list, which has no forbidden item', () => {
  expect([valuesOf('a').allow(''), valuesOf('a').deny('')]).toEqual([true, false]);
});
