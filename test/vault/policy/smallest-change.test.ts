import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { parsePolicy } from '../../../src/vault/index.ts';
import { Acl, type AclQuestion } from '../../../src/vault/policy/acl.ts';
import type { Capability, PolicyRule } from '../../../src/vault/policy/policy-rule.ts';
import { refusedQuestion } from '../../../src/vault/policy/refused-question.ts';
import { smallestChange } from '../../../src/vault/policy/smallest-change.ts';

const segment = fc.constantFrom('a', 'b', 'ab', 'c');
const path = fc.array(segment, { minLength: 1, maxLength: 3 }).map((all) => all.join('/'));
const pattern = fc
  .tuple(
    fc.array(fc.oneof(segment, fc.constant('+')), { minLength: 1, maxLength: 3 }),
    fc.constantFrom('', '*', '/*', '/'),
  )
  .map(([all, end]) => all.join('/') + end)
  .filter((one) => !one.includes('+*'));
const field = fc.constantFrom('x', 'y');
const limits = fc.dictionary(fc.constantFrom('x', 'y', '*'), fc.subarray([1, 2]), { maxKeys: 2 });
const capability = fc.constantFrom<Capability>('read', 'create', 'update', 'list', 'delete');
const rule: fc.Arbitrary<PolicyRule> = fc
  .record({
    path: pattern,
    capabilities: fc.uniqueArray(
      fc.oneof(capability, fc.constantFrom<Capability>('deny', 'sudo')),
      {
        minLength: 1,
        maxLength: 3,
      },
    ),
    requiredParameters: fc.option(fc.subarray(['x', 'y']), { nil: undefined }),
    deniedParameters: fc.option(limits, { nil: undefined }),
    allowedParameters: fc.option(limits, { nil: undefined }),
  })
  .map((one) => Object.fromEntries(Object.entries(one).filter(([, value]) => value !== undefined)))
  .map((one) => one as unknown as PolicyRule);
const question = fc
  .record({
    path,
    capability,
    sudo: fc.boolean(),
    given: fc.dictionary(field, fc.constantFrom(1, 3)),
  })
  .map(
    (one): AclQuestion => ({
      ...one,
      path: one.capability === 'list' ? `${one.path}/` : one.path,
      parameters: () => one.given,
    }),
  );

/** The rules after somebody has pasted the suggested change. */
function changed(
  rules: readonly PolicyRule[],
  asked: AclQuestion,
): readonly PolicyRule[] | undefined {
  const refused = refusedQuestion(Acl.of([rules]), asked);
  const change = refused === undefined ? undefined : smallestChange(refused);
  if (change === undefined) return undefined;
  const stored =
    change.how === 'add' ? rules : rules.filter((one) => one.path !== change.rule.path);
  return [...stored, ...parsePolicy(change.text)];
}

describe('the smallest change', () => {
  it('allows what was refused', () => {
    fc.assert(
      fc.property(fc.array(rule, { maxLength: 5 }), question, (rules, asked) => {
        const after = changed(rules, asked);
        expect(after === undefined ? 'allowed' : Acl.of([after]).judge(asked)).toBe('allowed');
      }),
    );
  });

  it('changes nothing at any other path', () => {
    fc.assert(
      fc.property(fc.array(rule, { maxLength: 5 }), question, question, (rules, asked, other) => {
        const after = changed(rules, asked);
        const isSame = other.path.replace(/\/$/, '') === asked.path.replace(/\/$/, '');
        if (after === undefined || isSame) return;
        expect(Acl.of([after]).judge(other)).toBe(Acl.of([rules]).judge(other));
      }),
    );
  });

  it('allows a listing of only the folder that was refused', () => {
    const list = (at: string): AclQuestion => ({
      path: `${at}/`,
      capability: 'list',
      sudo: false,
      parameters: () => ({}),
    });
    const read: AclQuestion = { ...list('s/a'), path: 's/a', capability: 'read' };
    const listed = changed([{ path: 's/a/*', capabilities: ['list'] }], read) ?? [];
    expect(Acl.of([listed]).allows(list('s/a'))).toBe(true);
    const hidden = changed(
      [
        { path: 's/*', capabilities: ['list'] },
        { path: 's/a/*', capabilities: ['deny'] },
      ],
      read,
    );
    expect(Acl.of([hidden ?? []]).allows(list('s/a'))).toBe(false);
  });

  it('is a rule for the path alone, with what was allowed there before', () => {
    const refused = refusedQuestion(
      Acl.of([[{ path: 'secret/data/team/*', capabilities: ['read'] }]], ['team']),
      { path: 'secret/data/team/db', capability: 'update', sudo: false, parameters: () => ({}) },
    );
    expect(refused).toMatchObject({ because: 'capability', grant: { policies: ['team'] } });
    expect(refused && smallestChange(refused)).toMatchObject({
      how: 'add',
      text: 'path "secret/data/team/db" {\n  capabilities = ["read", "update"]\n}\n',
    });
  });
});

it.each(['secret/data/*', 'secret/data/+/db', 'secret/data/+'])(
  'no rule is suggested for %s, which would allow more than the secret of this name',
  (path) => {
    const refused = refusedQuestion(Acl.of([]), {
      path,
      capability: 'read',
      sudo: false,
      parameters: () => ({}),
    });
    expect(refused && smallestChange(refused)).toBeUndefined();
  },
);
