import { expect, it } from 'vitest';
import { commentsIn, isUnclear } from '../../scripts/plain-comments.ts';

it('the comments of a file are found, each as one line', () => {
  const source = `/** Returns the token,\n * or nothing. */\nconst url = 'https://a';\n  // Sorted by name.\n// biome-ignore x`;
  expect(commentsIn(source)).toEqual(['Returns the token, or nothing.', 'Sorted by name.']);
});

it.each([
  ['Who asks for it gets it.', true],
  ['A code: whoever has it may use it.', true],
  ['The node tells him.', true],
  ['Of a client.', true],
  ['Returns what the server sent.', false],
  ['The cache: a map of leases.', false],
])('"%s" is hard to understand: %s', (comment, expected) => {
  expect(isUnclear(comment)).toBe(expected);
});
