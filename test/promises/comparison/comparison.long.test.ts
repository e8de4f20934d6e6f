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
import { lastRelease, releases } from '../releases.ts';
import { type Baseline, type Build, baselineOf, compare } from './baseline.ts';

const SIZE = 4;
const { seed = Date.now() % 1e9 } = fc.readConfigureGlobal();
/** The code that draws the requests of a baseline, and sends them. */
const BASELINE_SOURCES = [
  'test/promises/comparison/{baseline,*trial*}.ts',
  'test/promises/recording/{recorded-node,steps}.ts',
  'test/promises/in-process.ts',
];

async function built(release: string): Promise<Build> {
  const root = await buildRelease(release);
  return { root, runOne: await commandLineOf(root) };
}

/** A release never changes, so its own responses are cached. */
async function differencesFrom(
  commit: string,
  inputSeed: number,
  later: Build,
): Promise<readonly string[]> {
  const release = await built(commit);
  const sources = globSync(BASELINE_SOURCES)
    .sort()
    .map((file) => readFileSync(file));
  const inputs = [...buildInputs(), ...sources, `${inputSeed} ${SIZE}`];
  const cached = await cachedFolder({ name: `baseline-${commit}`, inputs }, async (folder) => {
    writeFileSync(join(folder, 'baseline'), serialize(await baselineOf(release, inputSeed, SIZE)));
  });
  // A baseline that has recorded a timeout must not fail later runs, too.
  onTestFailed(() => discardCached(cached));
  const baseline = deserialize(readFileSync(join(cached, 'baseline'))) as Baseline;
  return await compare(baseline, commit === lastRelease ? [later, release] : [later]);
}

describe.runIf(softHsmInstalled)('random policies, roles, settings and commands', () => {
  test.each(releases.slice(releases.indexOf('0b370333e')))(
    `mean what they did in release %s, after the upgrade and after going back (seed ${seed})`,
    async (release) => {
      const found = await differencesFrom(release, seed, {
        root: '.',
        runOne: inProcess({}),
      });
      // Only the scripts of the last release must keep working.
      const promised = found.filter(
        (line) => release === lastRelease || !line.startsWith('upgraded commands |'),
      );
      expect(withoutExceptions(release, promised)).toEqual([]);
    },
  );

  test('show the breaks between 0b370333e and 322c15bc7', async () => {
    const found = await differencesFrom('0b370333e', 42, await built('322c15bc7'));
    const breaks = [
      /^upgraded, old plain\S+ with \w+ = .*"data".* was 204, is 403$/,
      /^upgraded, old sys\/mounts\S+ with allowed.*"kv".* was 403, is 204$/,
      /^upgraded, old sys\/wrapping\/wrap with allowed.*"body".* was 403, is 200$/,
      /^upgraded, old AppRole .*token_bound_cidrs.*login.* was 400, is 200$/,
      /vault list .* -detailed identity\/entity\/id \| output: was/,
      /--field=token_duration .* was "1h", is 3600$/,
      /kv rollback .* was 0, is 2$/,
      /kv diff .*--names-only .* was 0, is 3$/,
    ];
    expect(breaks.filter((one) => !found.some((line) => one.test(line)))).toEqual([]);
  });
});
