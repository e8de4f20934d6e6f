import { describe, expect, it } from 'vitest';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import { isPolicyName } from '../../../src/vault/policy/policy-name.ts';

const times = (count: number, text: (at: number) => string, between = '\n') =>
  Array.from({ length: count }, (_, at) => text(at)).join(between);
const rule = (body: string, path = 'a') => `path "${path}" { capabilities = ["read"]\n${body} }`;
const GROUP = 'group_names = ["bosses"]';
const factor = (identity = GROUP, name = 'boss') => `factor "${name}" { identity { ${identity} } }`;
const control = (body: string) => rule(`control_group { ${body} }`);
const controlOf = (body: string) => parsePolicy(control(body))[0]?.controlled;

it.each<[string, number, (count: number) => string]>([
  ['bytes', 1024 * 1024, (count) => '#'.repeat(count)],
  ['paths', 16_384, (count) => times(count, (at) => rule('', `a${at}`))],
  [
    'parameters',
    256,
    (count) => rule(`denied_parameters = {${times(count, (at) => `a${at} = []`)}}`),
  ],
  ['factors', 16, (count) => control(times(count, (at) => factor(GROUP, `f${at}`)))],
  [
    'groups',
    64,
    (count) => control(factor(`group_ids = [${times(count, (at) => `"${at}"`, ',')}]`)),
  ],
  ['approvals', 100, (count) => control(factor(`${GROUP}\napprovals = ${count}`))],
])('the limit on %s in a policy is %i', (_, max, policy) => {
  expect(() => parsePolicy(policy(max))).not.toThrow();
  expect(() => parsePolicy(policy(max + 1))).toThrow(String(max));
});

it('the name of a policy has at most 128 characters', () => {
  expect([128, 129].map((length) => isPolicyName('a'.repeat(length)))).toEqual([true, false]);
});

it.each([
  [rule('', 'a/{{b'), 'do not pair'],
  [rule('', 'a/b}}'), 'do not pair'],
  [rule('min_wrapping_ttl = "2s"\nmax_wrapping_ttl = "1s"'), 'cannot be less than'],
  [rule('allowed_parameters = { a = "b" }'), 'needs a list of values'],
  [rule('required_parameters = ["a", 1]'), 'must be a list of strings'],
  [rule('required_parameters = "a"'), 'must be a list of strings'],
  [control(`factor "a" { other = 1\nidentity { ${GROUP} } }`), '"other" is not known'],
  [control('factor "a" { }'), 'needs one "identity"'],
  [control(`factor "a" { identity = [{ ${GROUP} }, { ${GROUP} }] }`), 'needs one "identity"'],
  [control(factor(`${GROUP}\napprovals = 0`)), '"approvals" must be'],
  [control(factor(`${GROUP}\napprovals = 1.5`)), '"approvals" must be'],
  [control(`self_auth_allowed = "true"\n${factor()}`), 'nobody can approve'],
  [control(`reason_required = "yes"\n${factor()}`), 'must be true or false'],
])('%j is refused', (policy, message) => {
  expect(() => parsePolicy(policy)).toThrow(message);
});

describe('a rule', () => {
  it("may have Vault's capabilities for events and snapshots, which grant nothing", () => {
    const text =
      'path "a" { capabilities = ["subscribe", "recover"]\nsubscribe_event_types = ["*"] }';
    expect(parsePolicy(text)).toEqual([{ path: 'a', capabilities: [] }]);
  });

  it('may demand one exact time of wrapping', () => {
    const [parsed] = parsePolicy(rule('min_wrapping_ttl = "1s"\nmax_wrapping_ttl = "1s"'));
    expect(parsed).toMatchObject({ wrappedOnly: true, wrapping: { minMs: 1000, maxMs: 1000 } });
  });

  it('asks for a reason only if it says so', () => {
    const needs = (flag: string) =>
      controlOf(`reason_required = ${flag}\n${factor()}`)?.needsReason === true;
    expect(['true', '"true"', 'false', '"false"'].map(needs)).toEqual([true, true, false, false]);
    expect(controlOf(factor())).not.toHaveProperty('needsReason');
  });

  it('that denies cannot be overcome by an approval', () => {
    const [parsed] = parsePolicy(control(factor()).replace('"read"', '"read", "deny"'));
    expect(parsed).toEqual({ path: 'a', capabilities: ['deny'] });
  });
});
