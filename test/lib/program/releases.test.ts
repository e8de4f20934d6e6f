import { expect, test } from 'vitest';
import { isTooOld, RELEASES } from '../../../src/lib/index.ts';

test('only this release and the previous one are not too old, whatever their build', () => {
  const numbers = Object.keys(RELEASES);
  expect(numbers.filter((number) => !isTooOld(number))).toEqual(numbers.slice(-2));
  expect(numbers.filter((number) => !isTooOld(`${number}+5d41402a`))).toEqual(numbers.slice(-2));
});

test.for(['0.100.0', '12.0.0-rc1', ''])('the version "%s" is not too old', (version) => {
  expect(isTooOld(version)).toBe(false);
});
