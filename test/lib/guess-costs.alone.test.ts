import { expect, it } from 'vitest';
import { guessCosts } from '../../src/lib/guess-costs.ts';

it('a guess costs what it did when clusters stored their hashes: others would fit none', () => {
  expect(guessCosts).toEqual({ password: 15, pin: 14 });
});
