import { expect, it } from 'vitest';
import { atOnce } from '../../../src/lib/index.ts';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import {
  lostRules as lostRulesInSteps,
  type PolicyScope,
} from '../../../src/vault/policy-store/lost-rules.ts';

const lostRules = (...given: Parameters<typeof lostRulesInSteps>) =>
  atOnce(lostRulesInSteps(...given));

const ground: PolicyScope = {
  routes: [
    { path: 'secret/data/{path}', capabilities: ['create', 'read', 'update', 'patch', 'delete'] },
    { path: 'secret/metadata/{path}', capabilities: ['list', 'read', 'delete'] },
    { path: 'plain/{path}', capabilities: ['create', 'read', 'update', 'list', 'delete'] },
    { path: 'sys/policies/acl/{name}', capabilities: ['read', 'update', 'delete'] },
    { path: 'sys/policies/acl', capabilities: ['list'] },
  ],
  mounts: [
    { path: 'secret', type: 'kv' },
    { path: 'plain', type: 'kv1' },
    { path: 'auth/ci/pods', type: 'kubernetes' },
  ],
  engines: new Map(),
  namespaces: ['team-a'],
};
const doubts = (path: string, ...capabilities: string[]) =>
  lostRules(
    parsePolicy(`path "${path}" { capabilities = ${JSON.stringify(capabilities)} }`),
    ground,
  ).join();

it.each([
  ['secret/team/*', 'read', '"secret/data/team/*"'],
  ['secret/team/db', 'read', '"secret/metadata/team/db"'],
  ['/v1/secret/data/team/*', 'read', 'write "secret/data/team/*"'],
  ['kv/data/x', 'read', 'nothing is mounted there'],
  ['auth/userpass/users/*', 'update', 'nothing is mounted there'],
  ['auth/ci/machines/role/x', 'read', 'nothing is mounted there'],
  ['secret/data/team/*', 'list', 'no operation needs list there'],
  ['Secret/data/team/*', 'read', 'paths are case-sensitive, write "secret/data/team/*"'],
  ['secret/Data/Team', 'read', 'paths are case-sensitive, write "secret/data/Team"'],
])('a rule for %s with %s gets a warning', (path, capability, why) => {
  expect(doubts(path, capability)).toContain(why);
});

it.each([
  ['secret/*', 'read'],
  ['secret/data/*', 'read'],
  ['secret/data/team/+/db', 'read'],
  ['secret/metadata', 'list'],
  ['secret/metadata/', 'list'],
  ['secret/+/team/*', 'list'],
  ['sec*', 'read'],
  ['*', 'read'],
  ['+/data/x', 'read'],
  ['plain/team/*', 'read'],
  ['team-a/kv/x', 'read'],
  ['sys/capabilities-self', 'update'],
  ['auth/token/create/*', 'update'],
  ['auth/ci/pods/role/*', 'read'],
  ['auth/ci/*', 'read'],
  ['auth/+/pods/login', 'update'],
  ['auth/*', 'read'],
  ['secret/data/{{identity.entity.name}}/*', 'read'],
])('a rule for %s with %s gets no warning', (path, capability) => {
  expect(doubts(path, capability)).toBe('');
});

it('a hidden rule whose capabilities were meant to add up gets a warning', () => {
  const policy = (inner: string) => `
    path "secret/data/*" { capabilities = ["read"] }
    path "secret/data/team/*" { capabilities = [${inner}] }`;
  expect(lostRules(parsePolicy(policy('"update"')), ground).join()).toContain('not merged');
  expect(lostRules(parsePolicy(policy('"read", "update"')), ground)).toEqual([]);
  expect(lostRules(parsePolicy(policy('"deny"')), ground)).toEqual([]);
});

it('a rule with the maximum number of path segments is checked without a copy for each', () => {
  // All prefixes of the path together would take four gigabytes.
  expect(doubts(`${'a/'.repeat(65_000)}x`, 'read')).toContain('nothing is mounted there');
});

it('there is no warning about a first part that is a wildcard or a template, or about "deny" and "sudo"', () => {
  for (const path of ['+/data/a', '{{identity.entity.name}}/a'])
    expect(doubts(path, 'read')).toBe('');
  for (const only of ['deny', 'sudo']) expect(doubts('secret/data/a', only)).toBe('');
});

it('a warning suggests only paths that exist', () => {
  expect(doubts('v1', 'read')).toContain('nothing is mounted there');
  expect(doubts('Secret/other/a', 'read')).not.toContain('case-sensitive');
});

it('a rule is hidden only by a narrower one that allows something else', () => {
  const warningsOf = (...rules: readonly (readonly [string, ...string[]])[]) => {
    const texts = rules.map(
      ([path, ...allowed]) => `path "${path}" { capabilities = ${JSON.stringify(allowed)} }`,
    );
    return lostRules(parsePolicy(texts.join('\n')), ground).filter((one) =>
      one.startsWith('path "plain/*"'),
    );
  };
  expect(warningsOf(['plain/a/*', 'list'], ['plain/*', 'read'])).toHaveLength(1);
  expect(warningsOf(['plain/*', 'list'], ['plain/*', 'read'])).toEqual([]);
  expect(warningsOf(['plain/a/*'], ['plain/*', 'read'])).toEqual([]);
});
