import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../../../test/harness/temporary-folder.ts';
import type { Tally } from '../../damage/damage-run.ts';
import { searchDamage } from '../../damage/search-damage.ts';

// Other systems use LevelDB without our patch.
test.runIf(process.platform === 'linux').for([
  { harm: 'damaged files', seed: 1, damages: 40, target: /\.ldb/ },
  {
    harm: 'wrong records that it has not checked yet',
    seed: 2,
    damages: 15,
    target: /record|transit key/,
  },
])('a cluster repairs $harm, and loses no write', async ({ seed, damages, target }, { signal }) => {
  const tally: Tally = { damages: [], events: [], foundAfterMs: [] };
  const folder = join(temporaryFolder(), 'run');
  const { kind, about } = await searchDamage({ seed, damages, tally, folder, signal });
  expect(`${kind}: ${about}`).toMatch(/^passed/);
  expect(tally.damages.map((damage) => damage.target).join()).toMatch(target);
});
