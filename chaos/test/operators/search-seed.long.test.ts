import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { searchSeed } from '../../operators/search-seed.ts';

test('a node keeps its data through restores that overlap with other actions and faults', async ({
  signal,
}) => {
  const folder = join(temporaryFolder(), 'run');
  const { kind, about, completed } = await searchSeed({ seed: 3, rounds: 5, folder, signal });
  expect(`${kind}: ${about}`).toMatch(/^passed/);
  expect(completed).toContain('restore');
  expect(completed).toContain('set-consistency');
});
