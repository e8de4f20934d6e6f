import { DEFAULT_POLICY, DEFAULT_POLICY_NAME } from './default-policies.ts';
import { testPolicy as testTexts } from './test-policy.ts';

/** Like `testPolicy` in `test-policy.ts`. A policy "default" without a text is the default policy of new namespaces. */
export const testPolicy: typeof testTexts = (policies, ...args) => {
  if (typeof policies === 'string' || policies.get(DEFAULT_POLICY_NAME) !== '')
    return testTexts(policies, ...args);
  return testTexts(new Map([...policies, [DEFAULT_POLICY_NAME, DEFAULT_POLICY]]), ...args);
};
