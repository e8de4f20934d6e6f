import { inSlices, mapInSteps, type Steps } from '../../lib/index.ts';
import { revision } from '../plugin/messages/common-fields.ts';
import { message, type ResponseFields } from '../plugin/messages/message.ts';
import { defineOperation, type Operation } from '../plugin/operations/define-operation.ts';
import { requesterOf } from '../plugin/operations/requester.ts';
import { Acl } from '../policy/acl.ts';
import { amongMounts, withMeantDenials } from '../policy/meant-denials.ts';
import { parsePolicyInSteps } from '../policy/parse-policy.ts';
import { type PolicyRule, reportedCapabilities } from '../policy/policy-rule.ts';
import { refusedQuestion } from '../policy/refused-question.ts';
import { testedQuestion } from '../policy/test-policy.ts';
import { testsInPolicy } from '../policy/tests-in-policy.ts';
import { lostRules, type PolicyScope } from './lost-rules.ts';
import { name, policy } from './policy-fields.ts';
import { policyScope } from './policy-scope.ts';

const rule = message('PolicyTestRule', {
  path: { type: 'string', sensitive: true, about: 'The path, as it is written' },
  capabilities: { type: { list: 'string' }, about: 'The capabilities at this path' },
});

const result = message('PolicyTestResult', {
  line: { type: 'uint32', about: 'The line of the test in the policy' },
  text: { type: 'string', sensitive: true, about: 'The test' },
  passed: { type: 'bool', about: 'Whether the policy does what the test says' },
  reason: { type: 'string', sensitive: true, about: 'Why it failed' },
});

/** Checks a policy that isn't written yet. @param all returns the operations that policies can refer to. */
export function testOperation(all: () => readonly Operation[]): Operation {
  return defineOperation({
    name: 'policy.test',
    summary: 'Checks the text of a policy, and runs the tests in its comments, without writing it',
    // People who may read a policy may also test another text for it.
    pathTemplate: 'sys/policies/acl/{name}/test',
    capability: 'read',
    http: { isPosted: true },
    request: { name, policy },
    response: {
      revision,
      rules: { type: { list: { message: rule } }, about: 'Its rules, in their order' },
      results: { type: { list: { message: result } }, about: 'The results of its tests' },
      warnings: {
        type: { list: 'string' },
        sensitive: true,
        about: 'Warnings about rules that can never match',
      },
    },
    run: {
      kind: 'read',
      async handle({ storage, namespace, signal }, request) {
        const requester = requesterOf({ namespace, signal });
        const { policy: text } = request;
        const rules = await inSlices(parsePolicyInSteps(text), requester);
        const scope = await policyScope(all(), storage, namespace);
        return {
          rules: rules.map((policyRule) => ({
            path: policyRule.path,
            capabilities: [...reportedCapabilities(policyRule)],
          })),
          results: await inSlices(resultsOf(text, rules, scope), requester),
          warnings: await inSlices(lostRules(rules, scope), requester),
        };
      },
    },
  });
}

/** Warnings about failed tests, for somebody who writes the policy. */
export function* failedTests(
  text: string,
  rules: readonly PolicyRule[],
  scope: PolicyScope,
): Steps<readonly string[]> {
  const results = yield* resultsOf(text, rules, scope);
  return results.flatMap(({ line, text: test, passed, reason }) =>
    passed ? [] : [`the test in line ${line} fails: ${test}: ${reason}`],
  );
}

function* resultsOf(
  policy: string,
  rules: readonly PolicyRule[],
  { mounts, namespaces }: PolicyScope,
): Steps<readonly ResponseFields<typeof result>[]> {
  const tests = testsInPolicy(policy);
  if (tests.length === 0) return [];
  const acl = yield* Acl.ofOne(yield* withMeantDenials(rules, amongMounts(mounts, namespaces)));
  return yield* mapInSteps(tests, (test) => {
    const { line, text } = test;
    if ('problem' in test) return { line, text, passed: false, reason: test.problem };
    const question = testedQuestion(test.path, test.capability);
    const allowed = refusedQuestion(acl, question) === undefined;
    const deciding = acl.decidingGrant(question.path, test.capability)?.path;
    const passed = allowed === test.isAllowed;
    const why = deciding === undefined ? 'no rule matches' : `the rule for "${deciding}" decides`;
    return { line, text, passed, reason: passed ? '' : why };
  });
}
