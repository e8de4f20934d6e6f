import { expect, test } from 'vitest';
import { FieldNumbers } from '../../scripts/protocol/field-numbers.ts';
import type { MessageSpec } from '../../src/vault/index.ts';

// These fields have their numbers, so their order can't change.
const known = ['id', 'name', 'canonicalId', 'mountAccessor', 'customMetadata', 'cas'];

const message = (...names: string[]) => ({
  name: 'AliasPutRequest',
  about: '',
  group: 'identity',
  fields: Object.fromEntries(
    names.map((name) => [name, { type: 'string', about: '' }]),
  ) as MessageSpec,
});

test('a field may join a message anywhere, and gets the next number', () => {
  const numbers = new FieldNumbers();
  const fields = numbers.fieldsOf(message('joined', ...known));
  expect(fields.map(({ name, number }) => [name, number])).toEqual([
    ['joined', 7],
    ['id', 1],
    ['name', 2],
    ['canonical_id', 3],
    ['mount_accessor', 4],
    ['custom_metadata', 5],
    ['cas', 6],
  ]);
  expect(Object.keys(JSON.parse(numbers.toString()).AliasPutRequest)[0]).toBe('joined');
});

// The id of a repeated request depends on the order, and another version may get the second attempt.
test('known fields keep their order', () => {
  const [first = '', second = '', ...others] = known;
  expect(() => new FieldNumbers().fieldsOf(message(second, first, ...others))).toThrow(
    'AliasPutRequest: name has another place',
  );
});

test('fields of an answer may change places, and keep their numbers', () => {
  const answer = { ...message('revision', 'canonicalId', 'id'), name: 'AliasMadeResponse' };
  expect(new FieldNumbers().fieldsOf(answer)).toMatchObject([
    { name: 'revision', number: 1 },
    { name: 'canonical_id', number: 3 },
    { name: 'id', number: 2 },
  ]);
});

test('a removed field keeps its number', () => {
  const numbers = new FieldNumbers();
  const without = message(...known.slice(1));
  numbers.fieldsOf(without);
  expect(numbers.formerOf(without)).toEqual([['id', 1]]);
});
