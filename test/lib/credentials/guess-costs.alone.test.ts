import { expect, it } from 'vitest';
import { guessCosts } from '../../../src/lib/credentials/guess-costs.ts';

it('the cost of password hashes is unchanged, because stored hashes would no longer match', () => {
  expect(guessCosts).toEqual({ password: 15, pin: 14 });
});
