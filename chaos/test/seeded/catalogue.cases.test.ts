import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { triesAll } from '../../../test/harness/all-cases.ts';
import { checkers } from '../../checkers/catalogue.ts';
import { readScenario } from '../../scenario/parse-scenario.ts';
import { seededFaults } from '../../seeded/catalogue.ts';
import { MutatedCopy } from '../../seeded/mutated-copy.ts';
import { patched } from '../../seeded/patched-source.ts';
import { type Patch, PROMISES, type SeededFault } from '../../seeded/seeded-fault.ts';
import { vocabulary } from '../../vocabulary.ts';

const project = fileURLToPath(new URL('../../../', import.meta.url));

/** Returns the sources that these patches change, with the patches applied. */
function afterAll(
  patches: readonly Patch[],
  sources: ReadonlyMap<string, string> = new Map(),
): ReadonlyMap<string, string> {
  const changed = new Map(sources);
  for (const patch of patches) {
    const before =
      changed.get(patch.file) ?? readFileSync(`${project}/src/${patch.file}.ts`, 'utf8');
    changed.set(patch.file, patched(before, patch));
  }
  return changed;
}

/** Groups faults that do not change the same code, because each compilation takes a while. */
function together(faults: readonly SeededFault[]): readonly (readonly Patch[])[] {
  const groups: { sources: ReadonlyMap<string, string>; readonly patches: Patch[] }[] = [];
  for (const { patches } of faults) {
    const fits = groups.some((group) => {
      try {
        group.sources = afterAll(patches, group.sources);
        group.patches.push(...patches);
        return true;
      } catch {
        return false;
      }
    });
    if (!fits) groups.push({ sources: afterAll(patches), patches: [...patches] });
  }
  return groups.map((group) => group.patches);
}

test('there are at least twenty seeded faults, each with a name of its own', () => {
  const names = new Set(seededFaults.map((fault) => fault.name));
  expect(names.size).toBe(seededFaults.length);
  expect(names.size).toBeGreaterThanOrEqual(20);
});

test.each(seededFaults)('$name matches each of its source locations exactly once', (fault) => {
  const sources = afterAll(fault.patches);
  expect(sources.size).toBeGreaterThan(0);
  for (const [file, source] of sources)
    expect(source).not.toBe(readFileSync(`${project}/src/${file}.ts`, 'utf8'));
});

// Checks the types of all sources, once for each group.
test.runIf(triesAll)('all seeded faults compile', () => {
  const groups = together(seededFaults);
  expect(groups.flat().length).toBe(seededFaults.flatMap((fault) => fault.patches).length);
  for (const patches of groups) {
    using copy = new MutatedCopy(project, patches);
    copy.checkTypes();
  }
});

test('a source location that is missing or ambiguous gives an error that names it', () => {
  const patch = {
    file: 'vault/request/authorisation/authorise',
    search: 'a < b',
    replacement: 'a > b',
  };
  expect(() => patched('a = b', patch)).toThrow(
    'src/vault/request/authorisation/authorise.ts holds 0 times',
  );
  expect(() => patched('a < b; a < b', patch)).toThrow('holds 2 times, not once: "a < b"');
});

test.each(seededFaults)(
  '$name has a scenario that runs in its environment, with the check that must catch it',
  async ({ trials }) => {
    expect(trials.length).toBeGreaterThan(0);
    for (const { scenario: file, ground, by } of trials) {
      const path = `${project}/chaos/seeded/scenarios/${file}.yaml`;
      const { grounds, checks } = await readScenario(path, vocabulary);
      expect(grounds).toContain(ground);
      const known: readonly string[] = ground === 'simulation' ? [...checks, PROMISES] : checks;
      expect(by.filter((one) => !known.includes(one))).toEqual([]);
    }
  },
);

test('every checker of the product has a seeded fault that it must catch', () => {
  const caught = new Set<string>();
  for (const { trials } of seededFaults)
    for (const name of trials.flatMap((trial) => trial.by)) caught.add(name);
  expect(checkers.map((checker) => checker.name).filter((name) => !caught.has(name))).toEqual([]);
});

test('the release contains no seeded fault', () => {
  expect(existsSync(`${project}/dist-chaos/chaos.js`)).toBe(true);
  const built = readdirSync(`${project}/dist-chaos`, { recursive: true }).map(String);
  expect(built.filter((file) => file.includes('seeded'))).toEqual([]);
  expect(existsSync(`${project}/dist/chaos`)).toBe(false);
});
