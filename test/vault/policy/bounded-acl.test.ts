import fc from 'fast-check';
import { expect, it } from 'vitest';
import { Acl, type AclQuestion, type Bound } from '../../../src/vault/policy/acl.ts';
import { AlternativeAcl } from '../../../src/vault/policy/alternative-acl.ts';
import { BoundedAcl } from '../../../src/vault/policy/bounded-acl.ts';
import { capabilitiesAt } from '../../../src/vault/policy/capabilities-at.ts';
import type { Capability, PolicyRule } from '../../../src/vault/policy/policy-rule.ts';
import { Reach } from '../../../src/vault/policy/reach.ts';
import { refusedQuestion } from '../../../src/vault/policy/refused-question.ts';

const CEILING: Bound = { kind: 'ceiling', policies: ['limit'] };
// Few names, and mostly plain rules, so that both sides often say something about the same path.
const segment = fc.constantFrom('a', 'b');
const path = fc.array(segment, { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
const pattern = fc
  .tuple(
    fc.array(fc.oneof(segment, fc.constant('+')), { minLength: 0, maxLength: 3 }),
    fc.constantFrom('', '*', '/*', '/'),
  )
  .map(([all, end]) => all.join('/') + (all.length === 0 ? '*' : end))
  .filter((one) => !one.includes('+*'));
const wanted = fc.constantFrom<Capability>('read', 'create', 'update', 'list');
const capabilities = fc.oneof(
  { weight: 8, arbitrary: fc.constant<Capability[]>(['read', 'create', 'update', 'list', 'sudo']) },
  { weight: 4, arbitrary: fc.uniqueArray(wanted, { minLength: 1 }) },
  { weight: 1, arbitrary: fc.constant<Capability[]>(['deny']) },
);
const controlled = {
  capabilities: ['read', 'update'],
  ttlMs: 0,
  factors: [{ name: 'boss', groupNames: ['bosses'], groupIds: [], approvals: 1 }],
} as const;
const limits = fc.oneof(
  { weight: 6, arbitrary: fc.constant<Partial<PolicyRule>>({}) },
  {
    weight: 1,
    arbitrary: fc.constantFrom<Partial<PolicyRule>>(
      { allowedParameters: { x: [] } },
      { deniedParameters: { x: ['1'] } },
      { requiredParameters: ['x'] },
      { wrappedOnly: true, wrapping: { minMs: 0, maxMs: 0 } },
      { capabilities: ['create', 'list'], controlled },
    ),
  },
);
const rule: fc.Arbitrary<PolicyRule> = fc
  .tuple(pattern, capabilities, limits)
  .map(([at, allowed, more]) => ({ path: at, capabilities: allowed, ...more }));
const rules = fc.array(rule, { minLength: 1, maxLength: 5 });
const question: fc.Arbitrary<AclQuestion> = fc
  .record({
    path,
    capability: wanted,
    sudo: fc.boolean(),
    wrapMs: fc.constantFrom(undefined, 1_000),
    alsoAllowedAt: fc.option(fc.array(path, { maxLength: 2 }), { nil: undefined }),
    alsoLimitedAt: fc.option(fc.array(path, { maxLength: 2 }), { nil: undefined }),
    value: fc.constantFrom<Record<string, string>>({}, { x: '1' }, { y: '2' }),
    isApproved: fc.boolean(),
  })
  .map(({ value, isApproved, ...asked }) => ({
    ...asked,
    parameters: () => value,
    isApproved: () => isApproved,
  }));
const bounded = (own: Acl, limit: Acl) => new BoundedAcl(own, [{ acl: limit, bound: CEILING }]);
const readable = (acl: Acl, at: string) =>
  acl.allows({ path: at, capability: 'read', sudo: false, parameters: () => ({}) });

it("a request is allowed under a ceiling exactly if the caller's own rules and the ceiling both allow it", () => {
  let allowed = 0;
  fc.assert(
    fc.property(rules, rules, question, (mine, above, asked) => {
      const [own, limit] = [Acl.of([mine]), Acl.of([above])];
      const both = bounded(own, limit);
      expect(both.allows(asked)).toBe(own.allows(asked) && limit.allows(asked));
      expect(refusedQuestion(both, asked) === undefined).toBe(both.allows(asked));
      if (both.allows(asked)) allowed++;
    }),
    { numRuns: 3_000 },
  );
  expect(allowed).toBeGreaterThan(300);
});

it('a ceiling also limits a caller who may do everything', () => {
  fc.assert(
    fc.property(rules, question, (above, asked) => {
      const limit = Acl.of([above]);
      const both = bounded(Acl.root, limit);
      expect(both.isRoot).toBe(false);
      expect(both.allows(asked)).toBe(limit.allows(asked));
    }),
  );
});

it('the capabilities and grants under a ceiling never exceed those of either side', () => {
  fc.assert(
    fc.property(rules, rules, path, (mine, above, at) => {
      const [own, limit] = [Acl.of([mine]), Acl.of([above])];
      const both = bounded(own, limit);
      const shown = capabilitiesAt(both, at, []).filter((one) => one !== 'deny');
      for (const side of [own, limit])
        expect(capabilitiesAt(side, at, [])).toEqual(expect.arrayContaining(shown));
      const exact = both.grants.find((grant) => grant.path === at);
      const named = [...(exact?.capabilities ?? [])].filter((one) => one !== 'deny');
      expect(shown).toEqual(expect.arrayContaining(named));
    }),
    { numRuns: 2_000 },
  );
});

it('nothing that both sides allow is hidden from lists', () => {
  fc.assert(
    fc.property(rules, rules, path, fc.nat(12), (mine, above, at, length) => {
      const sides = [Acl.of([mine]), Acl.of([above])] as const;
      const both = bounded(...sides);
      fc.pre(readable(both, at));
      const reach = new Reach(both, 'read');
      expect(reach.mayBeBelow(at.slice(0, length))).toBe(true);
      const folder = at.slice(0, at.lastIndexOf('/') + 1);
      expect(folder !== '' && reach.isShut(folder)).toBe(false);
      expect(both.reaches(folder)).toBe(sides.every((side) => side.reaches(folder)));
    }),
    { numRuns: 3_000 },
  );
});

it('a refusal names the side that refuses', () => {
  const own = Acl.of([[{ path: 'a/*', capabilities: ['read'] }]]);
  const limit = Acl.of([[{ path: 'a/b', capabilities: ['read'] }]]);
  const asked = { path: 'a/c', capability: 'read', sudo: false, parameters: () => ({}) } as const;
  const both = bounded(own, limit);
  expect(refusedQuestion(both, asked)).toMatchObject({ because: 'no-rule', bound: CEILING });
  expect(refusedQuestion(both, { ...asked, path: 'b' })).not.toHaveProperty('bound');
});

it('a rule counts as used only if all sides have allowed the request', () => {
  const used: string[] = [];
  const noted = (at: string, name: string): PolicyRule => ({
    path: at,
    capabilities: ['read'],
    use: { note: () => void used.push(name) },
  });
  const both = bounded(Acl.of([[noted('a/*', 'own')]]), Acl.of([[noted('a/b', 'ceiling')]]));
  const asked = { capability: 'read', sudo: false, isUse: true, parameters: () => ({}) } as const;
  both.allows({ ...asked, path: 'a/c' });
  expect(used).toEqual([]);
  both.allows({ ...asked, path: 'a/b' });
  expect(used).toEqual(['own', 'ceiling']);
});

it('alternatives allow what one of them allows alone, and none denies', () => {
  fc.assert(
    fc.property(fc.array(rules, { minLength: 1, maxLength: 3 }), question, (all, asked) => {
      const each = all.map((one) => Acl.of([one]));
      const judgements = each.map((one) => one.decide(asked).judgement);
      const expected = judgements.includes('allowed') && !judgements.includes('deny');
      expect(new AlternativeAcl(each).allows(asked)).toBe(expected);
    }),
    { numRuns: 2_000 },
  );
});

it('the listed rights show that wrapping is required, whichever side requires it', () => {
  const plain: PolicyRule = { path: 'a', capabilities: ['read'] };
  const free = Acl.of([[plain]]);
  const wrapped = Acl.of([[{ ...plain, wrappedOnly: true, wrapping: { minMs: 0, maxMs: 0 } }]]);
  for (const both of [bounded(free, wrapped), bounded(wrapped, free)])
    expect(both.grants).toMatchObject([{ path: 'a', wrappedOnly: true }]);
});
