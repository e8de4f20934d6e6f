import { expect, test } from 'vitest';
import { InvariantError, Late } from '../../src/lib/index.ts';

test('a late dependency fails with its name and a retryable code until it is set, once', () => {
  const late = new Late<object>('vault');
  expect(() => late.get()).toThrow('The node is starting, and has no vault yet');
  expect(() => late.get()).toThrow(expect.objectContaining({ code: 'node.stopping' }));
  const vault = late.set({});
  expect(late.get()).toBe(vault);
  expect(() => late.set({})).toThrow(InvariantError);
});
