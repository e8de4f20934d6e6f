import fc from 'fast-check';
import { expect, it } from 'vitest';
import { NameIndex, searchWords } from '../../../../src/plugins/features/search/name-index.ts';
import type { Passing } from '../../../../src/vault/plugin/index.ts';
import { VisibleNames } from '../../../../src/vault/plugin/index.ts';
import { Acl } from '../../../../src/vault/policy/acl.ts';
import {
  type Capability,
  folderPath,
  type PolicyRule,
} from '../../../../src/vault/policy/policy-rule.ts';

const part = fc.constantFrom('a', 'ab', 'b', 'c');
const name = fc.array(part, { minLength: 1, maxLength: 4 }).map((parts) => `${parts.join('/')}-db`);
const rule: fc.Arbitrary<PolicyRule> = fc.record({
  path: fc
    .tuple(
      fc.array(fc.oneof(part, fc.constant('+')), { maxLength: 3 }),
      fc.constantFrom('*', '/*', '/', '', 'a-db', '/a-db', '/a*'),
    )
    .map(([parts, end]) => `m/${parts.join('/')}${end}`)
    .filter((path) => !path.includes('+*') && !/\/\//.test(path)),
  capabilities: fc.uniqueArray(fc.constantFrom<Capability>('read', 'list', 'deny'), {
    minLength: 1,
  }),
});
const searching = { kind: 2, policyPath: (_: unknown, path: string) => `m/${path}` };

interface Case {
  readonly names: readonly string[];
  readonly rules: readonly PolicyRule[];
  readonly text: string;
}

/** The result of a search, and that of checking each name individually. */
function bothWays({ names, rules, text }: Case) {
  const index = new NameIndex();
  for (const path of names) index.put(path, { owner: 'ann' });
  const acl = Acl.of([rules]);
  const may = (path: string, capability: Capability) =>
    acl.allows({ path, capability, sudo: false, parameters: () => ({}) });
  const words = searchWords(text);
  const wanted = names.filter((path) => {
    const folder = folderPath(`m/${path.slice(0, path.lastIndexOf('/') + 1)}`);
    const isInName = words.every((word) => path.includes(word));
    const isFound = words.every((word) => `${path} owner=ann`.includes(word));
    return isFound && may(folder, 'list') && (isInName || may(`m/${path}`, 'read'));
  });
  const sight = new VisibleNames(acl, {} as never, searching as never, '');
  const passing: Passing = {};
  const told: string[] = [];
  let looks = 0;
  const most = (beginning: string) => sight.most(beginning);
  for (const one of index.find(words, { after: '', folder: '' }, most, passing)) {
    if (one === undefined) continue;
    looks++;
    const found = sight.of(one);
    if (found === 'seen') told.push(one.path);
    else Object.assign(passing, found);
  }
  return { told, wanted: wanted.toSorted(), looks };
}

it('a search returns the same as checking each name by itself, whatever it skips', () => {
  const one = fc.record({
    names: fc.uniqueArray(name, { maxLength: 60 }),
    rules: fc.array(rule, { maxLength: 8 }),
    text: fc.constantFrom('db', 'ann', 'a', 'b db'),
  });
  fc.assert(
    fc.property(one, (given) => {
      const { told, wanted } = bothWays(given);
      expect(told).toEqual(wanted);
    }),
    { numRuns: 5_000 },
  );
});

it('a search checks only one name of a hidden folder, however many it has', () => {
  const names = Array.from({ length: 20_000 }, (_, at) => `team-${at % 20}/prod/db-${at}`);
  const folder = (at: number | string, ...capabilities: Capability[]) => ({
    path: `m/team-${at}/*`,
    capabilities,
  });
  const all = { path: 'm/*', capabilities: ['list', 'read'] } as const;
  const most = Array.from({ length: 19 }, (_, at) => folder(at, 'deny'));
  const open = { path: 'm/+/prod-1/*', capabilities: ['read'] } as const;
  for (const [rules, text, count] of [
    [[all, ...most], 'db', 1_000],
    [[all, ...most], 'ann', 1_000],
    [[folder(3, 'list', 'read')], 'ann', 1_000],
    [[{ ...all, capabilities: ['list'] }, open], 'ann', 0],
  ] as const) {
    const { told, wanted, looks } = bothWays({ names, rules, text });
    expect(told).toEqual(wanted);
    expect(told).toHaveLength(count);
    expect(looks - count).toBeLessThan(100);
  }
});
