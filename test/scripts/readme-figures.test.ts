import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { wrongFigures } from '../../scripts/readme-figures.ts';

const readme = readFileSync('README.md', 'utf8');
const performance = readFileSync('docs/guides/operations/performance.md', 'utf8');

test('the README has the measured figures of the page about performance', () => {
  expect(wrongFigures(readme, performance)).toEqual([]);
});

test('a figure that was measured again is reported until the README has it too', () => {
  const measuredAgain = performance.replace(
    /(?<=KV 2 reads a second.*\| )[\d.]+(?= +\|$)/m,
    '99.9',
  );
  expect(wrongFigures(readme, measuredAgain)).toEqual([
    expect.stringMatching(
      /^README.md: [\d.]+ times for reads, but docs\/guides\/operations\/performance.md has 99.9$/,
    ),
  ]);
});

test('a figure without a source is reported', () => {
  expect(wrongFigures(`${readme}\n**9 times**`, performance)).toEqual([
    'README.md: 4 measured figures, but 3 are checked',
  ]);
});
