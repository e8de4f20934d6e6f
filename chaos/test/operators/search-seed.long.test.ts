import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hasPostgres } from '../../../test/harness/servers/postgres.ts';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import { searchSeed } from '../../operators/search-seed.ts';
import { searchSlips } from '../../operators/slips/search-slips.ts';
import { canRun } from '../can-run.ts';

test.runIf(canRun('the search over operators', 'pkcs11', ['clock.passing', 'hsm.link']))(
  'a node keeps its data through restores that overlap with other actions and faults',
  async ({ signal }) => {
    const folder = join(temporaryFolder(), 'run');
    const { kind, about, completed } = await searchSeed({ seed: 3, rounds: 5, folder, signal });
    expect(`${kind}: ${about}`).toMatch(/^passed/);
    expect(completed).toContain('restore');
    expect(completed).toContain('set-consistency');
  },
);

test.runIf(hasPostgres)(
  'the advised commands undo slips and restores for all clients',
  async ({ signal }) => {
    const folder = join(temporaryFolder(), 'run');
    const { kind, about, completed } = await searchSlips({ seed: 1, moves: 20, folder, signal });
    expect(`${kind}: ${about}`).toMatch(/^passed/);
    expect(completed).toEqual(
      expect.arrayContaining(['delete-key', 'restore-item', 'restore-plain', 'take-back']),
    );
  },
);
