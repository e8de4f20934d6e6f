import fc from 'fast-check';
import { expect, it } from 'vitest';
import { accessChanges } from '../../../src/vault/policy/access-changes.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import {
  type Capability,
  folderPath,
  type PolicyRule,
} from '../../../src/vault/policy/policy-rule.ts';

const NAMES = ['a', 'ab', 'b'];
const anyRule: fc.Arbitrary<PolicyRule> = fc.record({
  path: fc
    .tuple(
      fc.array(fc.constantFrom(...NAMES, '+'), { maxLength: 2 }),
      fc.constantFrom(...NAMES, '+', '*', '*', 'a*', ''),
    )
    .map(([above, last]) => [...above, last].join('/'))
    .filter((path) => path !== ''),
  capabilities: fc.constantFrom<readonly Capability[]>(
    ['read'],
    ['list'],
    ['read', 'list'],
    ['deny'],
  ),
});

/** All paths with up to five segments, also with names that no rule has. */
const PATHS = [1, 2, 3, 4]
  .reduce(
    (paths) => [
      ...new Set([
        ...paths,
        ...paths.flatMap((path) =>
          (path.split('/').length < 3 ? [...NAMES, 'ax', 'x'] : ['x']).map(
            (name) => `${path}/${name}`,
          ),
        ),
      ]),
    ],
    [...NAMES, 'ax', 'x'],
  )
  .flatMap((path) => [path, `${path}/`]);

it('reports a gain or a loss exactly if some request is decided differently', () => {
  const rules = fc.array(anyRule, { maxLength: 4 });
  const property = fc.property(rules, rules, rules, (others, old, next) => {
    const [before, after] = [Acl.of([others, old]), Acl.of([others, next])];
    const patterns = [...old, ...next].map(({ path }) => path);
    const found = [...accessChanges(before, after, patterns)].filter((one) => one !== undefined);
    for (const capability of ['read', 'list'] as const) {
      const allows = (acl: Acl, path: string) =>
        acl.allows({
          path: capability === 'list' ? folderPath(path) : path,
          capability,
          sudo: false,
          parameters: () => ({}),
        });
      expect([
        found.some(({ gains }) => gains.includes(capability)),
        found.some(({ loses }) => loses.includes(capability)),
      ]).toEqual([
        PATHS.some((path) => !allows(before, path) && allows(after, path)),
        PATHS.some((path) => allows(before, path) && !allows(after, path)),
      ]);
    }
  });
  fc.assert(property, { seed: 1, numRuns: 300 });
});
