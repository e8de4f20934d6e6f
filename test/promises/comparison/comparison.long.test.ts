import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { softHsmInstalled } from '../../harness/softhsm.ts';
import { buildRelease } from '../build-release.ts';
import { withoutExceptions } from '../exceptions.ts';
import { commandLineOf, inProcess } from '../in-process.ts';
import { releases } from '../releases.ts';
import { type Baseline, baselineOf, compare } from './baseline.ts';

const SIZE = 4;
const { seed = Date.now() % 1e9 } = fc.readConfigureGlobal();
const baselines = new Map<string, Promise<Baseline>>();

async function built(release: string) {
  const root = await buildRelease(release);
  return { root, runOne: await commandLineOf(root) };
}

function baseline(release: string, from: number) {
  const key = `${release} ${from}`;
  const found = baselines.get(key) ?? built(release).then((one) => baselineOf(one, from, SIZE));
  baselines.set(key, found);
  return found;
}

describe.runIf(softHsmInstalled)('random policies, roles, settings and commands', () => {
  test.each(releases.slice(releases.indexOf('0b370333e')))(
    `mean what they did in release %s, after the upgrade and after going back (seed ${seed})`,
    async (release) => {
      const found = await compare(await baseline(release, seed), {
        root: '.',
        runOne: inProcess(release === '0b370333e' ? { STRONGROOM_COMPAT: '0.2.0' } : {}),
      });
      expect(withoutExceptions(release, found)).toEqual([]);
    },
  );

  test('show the breaks between 0b370333e and 322c15bc7', async () => {
    const found = await compare(await baseline('0b370333e', 42), await built('322c15bc7'));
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
