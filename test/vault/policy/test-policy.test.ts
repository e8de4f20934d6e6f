import { expect, it } from 'vitest';
import { atOnce } from '../../../src/lib/index.ts';
import { formatPolicy, testPolicy } from '../../../src/vault/policy/index.ts';
import { parsePolicy } from '../../../src/vault/policy/parse-policy.ts';
import { scopeOfMounts } from '../../../src/vault/policy-store/policy-scope.ts';
import { failedTests } from '../../../src/vault/policy-store/test-operation.ts';

const READER = 'path "a/*" { capabilities = ["read"] }';

it('a test of named policies returns the deciding ones, and a change if they refuse', () => {
  const named = new Map([['reader', READER]]);
  const verdict = { rule: 'a/*', capabilities: ['read'] };
  expect(testPolicy(READER, 'a/b', 'update')).toEqual({ allowed: false, ...verdict });
  expect(testPolicy(named, 'a/b', 'read')).toEqual({
    allowed: true,
    ...verdict,
    policies: ['reader'],
  });
  expect(testPolicy(named, 'b', 'read')).toMatchObject({
    policies: [],
    change: expect.stringContaining('path "b"'),
  });
});

it('the policy "default" without a text is the built-in one', () => {
  const allows = (text: string) =>
    testPolicy(new Map([['default', text]]), 'auth/token/lookup-self', 'read').allowed;
  expect(['', READER].map(allows)).toEqual([true, false]);
});

it('tests in the comments of a policy fail with their line and the reason', () => {
  const tests = [
    'allow read on a/b',
    'deny update on /a/b',
    'deny read on a/b',
    'allow read on b',
    'allow fly on a/b',
    'read a/b',
  ];
  const text = [...tests.map((test) => `# test: ${test}`), READER].join('\n');
  expect(atOnce(failedTests(text, parsePolicy(text), scopeOfMounts([], [])))).toEqual([
    'the test in line 3 fails: deny read on a/b: the rule for "a/*" decides',
    'the test in line 4 fails: allow read on b: no rule matches',
    expect.stringMatching(/line 5 .* "fly" is not a capability/),
    expect.stringMatching(/line 6 .* write "allow" or "deny"/),
  ]);
});

it('formatting indents blocks and lists, and leaves comments as they are', () => {
  const comment = ['/* one', '      two   three */'];
  const written = [
    '',
    ...comment,
    '/* four */',
    'path "a"{',
    'capabilities=[',
    '"read" ,"list"',
    ']',
  ];
  expect(
    formatPolicy([...written, 'required_parameters=[ "b" ]', '}'].join('\n')).split('\n'),
  ).toEqual([
    ...comment,
    '/* four */',
    'path "a" {',
    '  capabilities = [',
    '    "read", "list"',
    '  ]',
    '  required_parameters = ["b"]',
    '}',
    '',
  ]);
});
