import { describe, expect, it } from 'vitest';
import { Acl, type AclQuestion } from '../../../src/vault/policy/acl.ts';
import { AlternativeAcl } from '../../../src/vault/policy/alternative-acl.ts';
import { BoundedAcl } from '../../../src/vault/policy/bounded-acl.ts';
import { capabilitiesAt, couldAllow } from '../../../src/vault/policy/capabilities-at.ts';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import type { Capability } from '../../../src/vault/policy/policy-rule.ts';
import { refusedQuestion } from '../../../src/vault/policy/refused-question.ts';
import { SegmentTree } from '../../../src/vault/policy/segment-tree.ts';
import { smallestChange } from '../../../src/vault/policy/smallest-change.ts';

const rule = (path: string, capabilities: string, more = '') =>
  `path "${path}" { capabilities = ${JSON.stringify(capabilities.split(' '))}\n${more} }\n`;
const approval = (more = '') =>
  `control_group { ${more}\nfactor "boss" { identity { group_names = ["bosses"] } } }`;
const WRAPPED = 'min_wrapping_ttl = "1s"';
const aclOf = (...policies: readonly string[]) => Acl.of(policies.map(parsePolicy));
const question = (path: string, capability: Capability = 'read'): AclQuestion => ({
  path,
  capability,
  sudo: false,
  parameters: () => ({}),
});

it('a reason is needed if one of the rules for a path asks for it', () => {
  const plain = rule('a', 'read', approval());
  const needs = (other: string) =>
    aclOf(plain, other).decidingGrant('a', 'read')?.controlled?.needsReason === true;
  expect([plain, rule('a', 'read', approval('reason_required = true'))].map(needs)).toEqual([
    false,
    true,
  ]);
});

it('a rule reaches a name that its prefix begins with, or that begins with it', () => {
  const tree = new SegmentTree([['+/team*', true]]);
  expect(['a/te', 'a/teams', 'a/other'].map((path) => tree.mayBegin(path))).toEqual([
    true,
    true,
    false,
  ]);
});

describe('the possible capabilities at a path', () => {
  it('include those that need wrapping or an approval', () => {
    for (const more of [WRAPPED, approval()]) {
      expect(aclOf(rule('a', 'read', more)).allows(question('a'))).toBe(false);
      expect(couldAllow(aclOf(rule('a', 'read', more)), 'a', 'read', [])).toBe(true);
    }
    expect(aclOf(rule('a', 'read', WRAPPED)).allows({ ...question('a'), wrapMs: 'any' })).toBe(
      true,
    );
  });

  it('lack those that another path of the same thing denies', () => {
    const at = (policy: string, used: Capability) =>
      capabilitiesAt(aclOf(policy), 'a', [{ capabilities: [used], alsoLimitedAt: ['b'] }]);
    const both = rule('a', 'read update');
    expect(at(both, 'read')).toEqual(['read', 'update']);
    expect(at(both + rule('b', 'deny'), 'read')).toEqual(['deny']);
    expect(at(both, 'delete')).toEqual(['read', 'update']);
    expect(at(rule('a', 'deny'), 'read')).toEqual(['deny']);
    expect(at(rule('a', 'list'), 'list')).toEqual(['list']);
    expect(at(rule('a/*', 'list'), 'list')).toEqual(aclOf(rule('a/*', 'list')).capabilities('a'));
  });

  it('are those of all alternatives, unless one of them denies', () => {
    const at = (...policies: readonly string[]) =>
      new AlternativeAcl(policies.map((one) => aclOf(one))).capabilities('a');
    expect(at(rule('a', 'read'), rule('*', 'update'))).toEqual(['read', 'update']);
    expect(at(rule('a', 'read'), rule('*', 'deny'))).toEqual(['deny']);
    expect(at(rule('b', 'read'))).toEqual(['deny']);
  });
});

describe('below a ceiling', () => {
  const bounded = (own: string, ceiling: string) =>
    new BoundedAcl(aclOf(own), [{ acl: aclOf(ceiling), bound: { kind: 'ceiling', policies: [] } }]);

  it('the rule that allows least decides', () => {
    const deciding = (own: string, ceiling: string) =>
      bounded(own, ceiling).decidingGrant('a', 'read')?.path;
    expect(deciding(rule('a', 'read'), rule('*', 'read'))).toBe('a');
    expect(deciding(rule('a', 'read'), rule('*', 'update'))).toBe('*');
    expect(deciding(rule('a', 'update'), rule('*', 'deny'))).toBe('*');
    expect(deciding(rule('b', 'read'), rule('*', 'deny'))).toBe('*');
    expect(deciding(rule('a', 'read'), rule('b', 'read'))).toBeUndefined();
  });

  it('an approval is offered only for what both sides can allow', () => {
    const own = rule('a', 'read', approval());
    const controlled = (ceiling: string) => bounded(own, rule('a', ceiling)).grants[0]?.controlled;
    expect(controlled('read')?.capabilities).toEqual(['read']);
    expect(['update', 'deny'].map(controlled)).toEqual([undefined, undefined]);
  });
});

describe('the suggested change of a policy', () => {
  const changeFor = (policy: string, asked: AclQuestion) => {
    const refused = refusedQuestion(aclOf(policy), asked);
    if (refused === undefined) throw new Error('The request is allowed');
    return smallestChange(refused);
  };

  it('does not exist for a path that a rule cannot name exactly', () => {
    for (const path of ['a{{b', 'a}}b', 'a$' + '{b', 'a+*b'])
      expect(changeFor('', question(path))).toBeUndefined();
  });

  it('never removes the need for wrapping or an approval', () => {
    for (const more of [WRAPPED, approval()])
      expect(changeFor(rule('a', 'read', more), question('a'))).toBeUndefined();
    expect(
      changeFor(rule('*', 'read', WRAPPED), { ...question('a', 'update'), wrapMs: 1000 })?.rule,
    ).toMatchObject({
      wrappedOnly: true,
      wrapping: { minMs: 1000 },
    });
  });

  it('replaces a rule that denies a list, also if that is written without "/"', () => {
    const change = changeFor(rule('a', 'deny'), question('a/', 'list'));
    expect(change).toMatchObject({ how: 'replace', rule: { path: 'a', capabilities: ['list'] } });
  });

  it('keeps the limits on parameters, and writes no empty ones', () => {
    const limits = 'required_parameters = []\nallowed_parameters = { b = [{ c = "d" }] }';
    const change = changeFor(rule('*', 'read', limits), question('a', 'update'));
    expect(change?.text).not.toContain('required_parameters');
    expect(parsePolicy(change?.text ?? '')[0]?.allowedParameters).toEqual({ b: [{ c: 'd' }] });
  });
});
