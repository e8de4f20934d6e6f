import { expect, it } from 'vitest';
import { SharedLimit } from '../../src/lib/index.ts';

it('one key leaves capacity for the others, and all of them together have a limit', () => {
  const limit = new SharedLimit({ max: 3, maxOfOne: 2 });
  const [first, second] = [limit.enter('a'), limit.enter('a')];
  expect(limit.enter('a')).toBeUndefined();
  expect(limit.enter('b')).toBeDefined();
  expect(limit.enter('c')).toBeUndefined();
  first?.();
  expect(limit.enter('c')).toBeDefined();
  second?.();
  expect(limit.enter('a')).toBeDefined();
});
