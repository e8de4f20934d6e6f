import { DEFAULT_POLICY, DEFAULT_POLICY_NAME } from './default-policies.ts';
import { parsePolicy } from './parse-policy.ts';
import { everyCapability, type PolicyRule } from './policy-rule.ts';
import { testPolicy as testTexts } from './test-policy.ts';

/** Like `testPolicy` in `test-policy.ts`. A policy "default" without a text is the default policy of new namespaces. */
export const testPolicy: typeof testTexts = (policies, ...args) => {
  if (typeof policies === 'string' || policies.get(DEFAULT_POLICY_NAME) !== '')
    return testTexts(policies, ...args);
  return testTexts(new Map([...policies, [DEFAULT_POLICY_NAME, DEFAULT_POLICY]]), ...args);
};

/** Whether a rule of a stored policy grants no more than the default policy does in a new vault. */
export function isBuiltIn(policy: string, rule: PolicyRule): boolean {
  if (policy !== DEFAULT_POLICY_NAME) return false;
  const original = parsePolicy(DEFAULT_POLICY).find(({ path }) => path === rule.path);
  const granted = original === undefined ? [] : everyCapability(original);
  return everyCapability(rule).every((capability) => granted.includes(capability));
}
