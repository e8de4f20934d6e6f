import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Capability } from '../../../src/vault/index.ts';
import { Acl } from '../../../src/vault/policy/acl.ts';
import { parsePolicy } from '../../../src/vault/policy/index.ts';
import type { PolicyRule } from '../../../src/vault/policy/policy-rule.ts';
import { cases } from '../../harness/all-cases.ts';
import { winnerOf } from './naive-policy.ts';

const segment = fc.constantFrom('a', 'b', 'ab', 'c');
const plain = fc.array(segment, { minLength: 1, maxLength: 4 }).map((all) => all.join('/'));
const pattern = fc
  .tuple(
    fc.array(fc.oneof(segment, fc.constant('+')), { minLength: 1, maxLength: 4 }),
    fc.constantFrom('', '*', '/*', '/'),
  )
  .map(([all, end]) => all.join('/') + end)
  // Policies with "+*" are refused when they are written.
  .filter((path) => !path.includes('+*'));
const capability = fc.constantFrom<Capability>('read', 'create', 'update', 'list', 'sudo', 'deny');
const rule: fc.Arbitrary<PolicyRule> = fc.record({
  path: pattern,
  capabilities: fc.uniqueArray(capability, { minLength: 1, maxLength: 3 }),
});
const policies = fc.array(fc.array(rule, { maxLength: 6 }), { minLength: 1, maxLength: 3 });
const asked = fc.tuple(plain, fc.constantFrom('', '/')).map(([path, end]) => path + end);

/** The rules of Vault's documentation, implemented literally and one by one. */
function naive(all: readonly PolicyRule[], path: string, wanted: Capability): boolean {
  const saidAt = (at?: string) =>
    all.filter((one) => one.path === at).flatMap((one) => one.capabilities);
  const candidates = wanted === 'list' ? [path, path.replace(/\/$/, '')] : [path];
  const paths = all.map((one) => one.path);
  const said = saidAt(winnerOf(paths, candidates, (at) => saidAt(at).includes('deny')));
  return said.includes(wanted) && !said.includes('deny');
}

const may = (acl: Acl, path: string, wanted: Capability, parameters: object = {}) =>
  acl.allows({
    path,
    capability: wanted,
    sudo: false,
    parameters: () => parameters as Record<string, unknown>,
  });

describe('rules of policies', () => {
  it('decide like a model that checks them one by one', () => {
    fc.assert(
      fc.property(policies, asked, capability, (all, path, wanted) => {
        expect(may(Acl.of(all), path, wanted)).toBe(naive(all.flat(), path, wanted));
      }),
      { numRuns: cases(5_000, 20_000) },
    );
  });

  it('do not depend on the order of policies or of rules', () => {
    fc.assert(
      fc.property(policies, asked, capability, (all, path, wanted) => {
        const turned = all.map((one) => one.toReversed()).toReversed();
        expect(may(Acl.of(turned), path, wanted)).toBe(may(Acl.of(all), path, wanted));
      }),
      { numRuns: cases(500, 2_000) },
    );
  });

  it('allow nothing that no rule names', () => {
    expect(may(Acl.of([]), 'a', 'read')).toBe(false);
    expect(may(Acl.of([[{ path: 'a', capabilities: [] }]]), 'a', 'read')).toBe(false);
    expect(may(Acl.root, 'anything', 'sudo')).toBe(true);
  });

  it('do not merge: a longer prefix hides a shorter one', () => {
    const acl = Acl.of([
      [
        { path: 'a/*', capabilities: ['read', 'update'] },
        { path: 'a/b/*', capabilities: ['list'] },
      ],
    ]);
    expect(may(acl, 'a/x', 'read')).toBe(true);
    expect(may(acl, 'a/b/x', 'read')).toBe(false);
    expect(acl.decidingGrant('a/b/x', 'read')?.path).toBe('a/b/*');
  });

  it('require sudo beside the capability', () => {
    const question = {
      path: 'a',
      capability: 'update',
      sudo: true,
      parameters: () => ({}),
    } as const;
    const without = Acl.of([[{ path: 'a', capabilities: ['update'] }]]);
    const withSudo = Acl.of([[{ path: 'a', capabilities: ['update', 'sudo'] }]]);
    expect([without.allows(question), withSudo.allows(question)]).toEqual([false, true]);
  });

  it('report why a request is refused, and which policies decide', () => {
    const acl = Acl.of(
      [
        [
          { path: 'a', capabilities: ['update'] },
          { path: 'b', capabilities: ['deny'] },
          { path: 'c', capabilities: ['update'], requiredParameters: ['cas'] },
        ],
        [{ path: 'a', capabilities: ['read'] }],
      ],
      ['first', 'second'],
    );
    const judge = (path: string, capability: Capability, sudo = false) =>
      acl.judge({ path, capability, sudo, parameters: () => ({}) });
    expect(judge('a', 'read')).toBe('allowed');
    expect(judge('a', 'read', true)).toBe('sudo');
    expect(judge('a', 'delete')).toBe('capability');
    expect(judge('b', 'read')).toBe('deny');
    expect(judge('c', 'update')).toBe('parameters');
    expect(judge('d', 'read')).toBe('no-rule');
    expect(acl.decidingGrant('a', 'read')?.policies).toEqual(['first', 'second']);
  });

  it('that need a wrapped answer allow no other, nor one with too short or too long a lifetime', () => {
    const rules = (wrapping: { minMs: number; maxMs: number }) => [
      { path: 'b', capabilities: ['read'], wrappedOnly: true, wrapping } as const,
    ];
    const asked = (acl: Acl) => (wrapMs: number | undefined) =>
      acl.allows({
        path: 'b',
        capability: 'read',
        sudo: false,
        wrapMs,
        parameters: () => ({}),
      });
    const within = asked(Acl.of([rules({ minMs: 10, maxMs: 20 })]));
    expect([undefined, 9, 10, 20, 21].map(within)).toEqual([false, false, true, true, false]);
    const atLeast = asked(Acl.of([rules({ minMs: 10, maxMs: 0 })]));
    expect([undefined, 9, 1e9].map(atLeast)).toEqual([false, false, true]);
    // If several policies have a limit, the lower one counts.
    const both = asked(Acl.of([rules({ minMs: 10, maxMs: 20 }), rules({ minMs: 5, maxMs: 0 })]));
    expect([4, 5, 20, 21].map(both)).toEqual([false, true, true, false]);
  });

  it('require approval for exactly what any policy wants approved', () => {
    const all = ['read', 'update', 'sudo'] as const;
    const some = fc.uniqueArray(fc.constantFrom(...all), { minLength: 1 });
    const stanza = fc.record({ capabilities: some, factors: fc.array(fc.option(some)) });
    fc.assert(
      fc.property(fc.array(stanza, { minLength: 1, maxLength: 3 }), fc.boolean(), (given, sudo) => {
        const stored = given.map(({ capabilities, factors }) => ({
          capabilities,
          factors: factors.map((one) => one?.filter((name) => capabilities.includes(name))),
        }));
        const texts = stored.map(({ capabilities, factors }) => {
          const inside = factors.map((only, at) => {
            const about = only === undefined ? {} : { controlled_capabilities: only };
            return { [`f${at}`]: { ...about, identity: { group_names: ['ops'] } } };
          });
          const control = inside.length === 0 ? {} : { control_group: { factor: inside } };
          return JSON.stringify({ path: { a: { capabilities, ...control } } });
        });
        const needed = sudo ? (['update', 'sudo'] as const) : (['update'] as const);
        const isSaid = needed.every((one) =>
          stored.some((rule) => rule.capabilities.includes(one)),
        );
        const isControlled = stored
          .flatMap(({ factors }) => factors)
          .some((only) => only === undefined || needed.some((one) => only.includes(one)));
        const question = { path: 'a', capability: 'update', sudo, parameters: () => ({}) } as const;
        const acl = Acl.of(texts.map(parsePolicy));
        expect(acl.allows(question)).toBe(isSaid && !isControlled);
        expect(acl.judge(question) === 'approval').toBe(isSaid && isControlled);
        expect(acl.allows({ ...question, isApproved: () => true })).toBe(isSaid);
      }),
      { numRuns: cases(500, 2_000) },
    );
  });

  it('that deny a name with "+" also deny its listing, unless the rule for the folder is more specific', () => {
    const denial = 'path "kv/+/private" { capabilities = ["deny"] }';
    const listing = (path: string) =>
      Acl.of([parsePolicy(`${denial} path "${path}" { capabilities = ["list"] }`)]).capabilities(
        'kv/a/private/',
      );
    expect(['kv/*', 'kv/a/*'].map(listing)).toEqual([['deny'], ['list']]);
  });

  it('for a folder count for its listing too, however that is written', () => {
    const acl = Acl.of([
      [
        { path: 's/*', capabilities: ['list', 'read'] },
        { path: 's/x/*', capabilities: ['deny'] },
      ],
    ]);
    expect(['s/x/', 's/x/y/', 's/x/y', 's/y/'].map((path) => may(acl, path, 'list'))).toEqual([
      false,
      false,
      false,
      true,
    ]);
  });

  it('that are partly shared with other tokens decide as if all were compiled together', () => {
    fc.assert(
      fc.property(policies, policies, asked, capability, (shared, own, path, wanted) => {
        const over = Acl.over(Acl.of(shared), { policies: own, names: [], refused: [] });
        expect(may(over, path, wanted)).toBe(may(Acl.of([...shared, ...own]), path, wanted));
      }),
      { numRuns: cases(2_500, 10_000) },
    );
  });
});

describe('parameter rules', () => {
  const acl = (limits: object, ...more: object[]) =>
    Acl.of(
      [limits, ...more].map((one) => [
        { path: 'a', capabilities: ['update'], ...one } as PolicyRule,
      ]),
    );
  const cases: readonly (readonly [string, Acl, object, boolean])[] = [
    ['required and given', acl({ requiredParameters: ['x'] }), { x: 1 }, true],
    ['required and missing', acl({ requiredParameters: ['x'] }), {}, false],
    ['allowed with any value', acl({ allowedParameters: { x: [] } }), { x: 'q' }, true],
    ['not among the allowed', acl({ allowedParameters: { x: [] } }), { y: 1 }, false],
    ['not among the allowed values', acl({ allowedParameters: { x: ['p'] } }), { x: 'q' }, false],
    ['allowed by a glob', acl({ allowedParameters: { x: ['p-*'] } }), { x: 'p-1' }, true],
    ['others allowed', acl({ allowedParameters: { x: ['p'], '*': [] } }), { y: 1 }, true],
    ['denied', acl({ deniedParameters: { x: [] } }), { x: 1 }, false],
    ['denied by value', acl({ deniedParameters: { x: ['*bad'] } }), { x: 'so bad' }, false],
    ['denied another value', acl({ deniedParameters: { x: ['bad'] } }), { x: 'good' }, true],
    ['denied all', acl({ deniedParameters: { '*': [] } }), { y: 1 }, false],
    ['denied all but none given', acl({ deniedParameters: { '*': [] } }), {}, true],
    ['in another case', acl({ deniedParameters: { x: [] } }), { X: 1 }, false],
    ['equal as a whole', acl({ allowedParameters: { x: [['a', 1]] } }), { x: ['a', 1] }, true],
    [
      'lists of two policies add up',
      acl({ allowedParameters: { x: ['p'] } }, { allowedParameters: { x: ['q'] } }),
      { x: 'p' },
      true,
    ],
    [
      'an empty list of one policy wins',
      acl({ allowedParameters: { x: ['p'] } }, { allowedParameters: { x: [] } }),
      { x: 'z' },
      true,
    ],
    [
      'required by either',
      acl({ requiredParameters: ['x'] }, { requiredParameters: ['y'] }),
      { x: 1 },
      false,
    ],
  ];
  it.each(cases)('%s', (_what, rules, parameters, expected) => {
    expect(may(rules, 'a', 'update', parameters)).toBe(expected);
  });

  it('do not concern deletes and lists', () => {
    const rules = Acl.of([
      [{ path: 'a', capabilities: ['delete', 'list'], requiredParameters: ['x'] }],
    ]);
    expect([may(rules, 'a', 'delete'), may(rules, 'a', 'list')]).toEqual([true, true]);
  });
});
