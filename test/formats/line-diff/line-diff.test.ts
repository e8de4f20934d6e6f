import fc from 'fast-check';
import { expect, it } from 'vitest';
import { lineDiff } from '../../../src/formats/line-diff/index.ts';

const shown = (before: string, after: string) =>
  lineDiff(before, after).map(({ sign, text }) => sign + text);

it('shows three lines around each change, whatever the line endings', () => {
  const lines = (text: string, end: string) => text.replace(/./g, `$&${end}`);
  expect(shown(lines('abcdefghij', '\n'), lines('abcdeXghij', '\r\n')).join('|')).toBe(
    '@| c| d| e|-f|+X| g| h| i',
  );
  expect(shown('a\n', 'a')).toEqual([]);
});

it('has both texts in it, if no line is far from a change', () => {
  const lines = fc.array(fc.constantFrom('a', 'b', 'c'), { maxLength: 4 });
  const property = fc.property(lines, lines, (before, after) => {
    fc.pre(before.join() !== after.join() && Math.min(before.length, after.length) < 4);
    const diff = lineDiff(before.join('\n'), after.join('\n'));
    const without = (left: string) =>
      diff.filter(({ sign }) => sign !== left).map(({ text }) => text);
    expect([without('+'), without('-')]).toEqual([before, after]);
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});

it('shows every line of two long texts whose alignment would take minutes', () => {
  const before = Array.from({ length: 100_000 }, (_, at) => `line ${at}`);
  const diff = lineDiff(before.join('\n'), before.toReversed().join('\n'));
  expect(diff.filter(({ sign }) => sign !== '+').map(({ text }) => text)).toEqual(before);
  expect(diff.filter(({ sign }) => sign !== '-')).toHaveLength(before.length);
});
