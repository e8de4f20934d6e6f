import { globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import fc from 'fast-check';
import { describe, expect, onTestFailed, test } from 'vitest';
import { cachedFolder, discardCached } from '../../harness/cached-folder.ts';
import { softHsmInstalled } from '../../harness/softhsm.ts';
import { buildInputs, buildRelease } from '../build-release.ts';
import { withoutExceptions } from '../exceptions.ts';
import { commandLineOf, inProcess } from '../in-process.ts';
import { lastRelease } from '../releases.ts';
import { type Baseline, baselineOf, compare } from './baseline.ts';

/** The last release whose policies and roles the migration has to mark. */
const RELEASE_020 = '0b370333e';
const SIZE = 4;
const { seed = Date.now() % 1e9 } = fc.readConfigureGlobal();
/** The code that draws the requests of a baseline, and sends them. */
const BASELINE_SOURCES = [
  'test/promises/comparison/{baseline,*trial*}.ts',
  'test/promises/recording/{recorded-node,steps}.ts',
  'test/promises/in-process.ts',
];

/** A release never changes, so its own responses are cached. */
async function differencesFrom(commit: string): Promise<readonly string[]> {
  const root = await buildRelease(commit);
  const release = { root, runOne: await commandLineOf(root) };
  const later = { root: '.', runOne: inProcess({}) };
  const sources = globSync(BASELINE_SOURCES)
    .sort()
    .map((file) => readFileSync(file));
  const inputs = [...buildInputs(), ...sources, `${seed} ${SIZE}`];
  const cached = await cachedFolder({ name: `baseline-${commit}`, inputs }, async (folder) => {
    writeFileSync(join(folder, 'baseline'), serialize(await baselineOf(release, seed, SIZE)));
  });
  // A baseline that has recorded a timeout must not fail later runs, too.
  onTestFailed(() => discardCached(cached));
  const baseline = deserialize(readFileSync(join(cached, 'baseline'))) as Baseline;
  return await compare(baseline, commit === lastRelease ? [later, release] : [later]);
}

describe.runIf(softHsmInstalled)('random policies, roles, settings and commands', () => {
  test.each([RELEASE_020, lastRelease])(
    `mean what they did in release %s, after the upgrade, and after a rollback to the last one (seed ${seed})`,
    async (release) => {
      const found = await differencesFrom(release);
      // Only the scripts of the last release must keep working.
      const promised = found.filter(
        (line) => release === lastRelease || !line.startsWith('upgraded commands |'),
      );
      expect(withoutExceptions(release, promised)).toEqual([]);
    },
  );
});
