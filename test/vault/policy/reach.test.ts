import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Acl } from '../../../src/vault/policy/acl.ts';
import type { Capability, PolicyRule } from '../../../src/vault/policy/policy-rule.ts';
import { Reach } from '../../../src/vault/policy/reach.ts';

const segment = fc.constantFrom('a', 'ab', 'b', 'c');
const path = fc.array(segment, { minLength: 1, maxLength: 4 }).map((all) => all.join('/'));
const pattern = fc
  .tuple(
    fc.array(fc.oneof(segment, fc.constant('+')), { minLength: 1, maxLength: 4 }),
    fc.constantFrom('', '*', '/*', '/'),
  )
  .map(([all, end]) => all.join('/') + end)
  .filter((one) => !one.includes('+*'));
const capability = fc.constantFrom<Capability>('read', 'list', 'deny');
const rule: fc.Arbitrary<PolicyRule> = fc.record({
  path: pattern,
  capabilities: fc.uniqueArray(capability, { minLength: 1 }),
});

it('a prefix with something allowed below it is never reported as unreachable', () => {
  fc.assert(
    fc.property(fc.array(rule, { maxLength: 5 }), path, fc.nat(12), (rules, asked, length) => {
      const acl = Acl.of([rules]);
      const question = { path: asked, sudo: false, parameters: () => ({}) };
      if (!acl.allows({ ...question, capability: 'read' })) return;
      expect(new Reach(acl, 'read').mayBeBelow(asked.slice(0, length))).toBe(true);
    }),
    { numRuns: 2_000 },
  );
});

it('the reach is bounded by what the rules name', () => {
  const reach = (...paths: string[]) =>
    new Reach(Acl.of([paths.map((one) => ({ path: one, capabilities: ['read'] }))]), 'read');
  expect(reach('a/b/*').mayBeBelow('a/b')).toBe(true);
  expect(reach('a/b/*', 'a/+/x').mayBeBelow('a/c/x')).toBe(true);
  expect(reach('a/b/*', 'a/+/x').mayBeBelow('a/c/y')).toBe(false);
  expect(reach('a/b').mayBeBelow('a/c')).toBe(false);
  expect(reach().mayBeBelow('')).toBe(false);
  expect(new Reach(Acl.root, 'read').mayBeBelow('any')).toBe(true);
});

it('a folder is reached by a rule anywhere below it, also by one that needs approval, and by no deny', () => {
  const approved = {
    capabilities: ['read'],
    ttlMs: 0,
    factors: [{ name: 'ops', groupNames: ['ops'], groupIds: [], approvals: 1 }],
  } as const;
  const acl = Acl.of([
    [
      { path: 'a/kv/data/x', capabilities: ['read'] },
      { path: 'b/kv/data/x', capabilities: [], controlled: approved },
      { path: 'c/kv/data/x', capabilities: ['deny'] },
      { path: 'd/kv/data/x', capabilities: [] },
    ],
  ]);
  const folders = ['a/kv/', 'b/kv/', 'c/kv/', 'd/kv/', 'e/kv/'];
  expect(folders.filter((folder) => acl.reaches(folder))).toEqual(['a/kv/', 'b/kv/']);
});
