export { type AccessChange, accessChanges } from './access-changes.ts';
export { Acl, allowsAnything } from './acl.ts';
export { isBuiltIn, testPolicy } from './built-in.ts';
export { couldAllow, needsApproval } from './capabilities-at.ts';
export { isDefaultPolicy } from './default-policies.ts';
export { withoutApprovals } from './extended-acl.ts';
export { emptyTemplates } from './fill-templates.ts';
export { formatPolicy } from './format-policy.ts';
export type { Grant } from './grant.ts';
export { parsePolicy, parsePolicyInSteps } from './parse-policy.ts';
export {
  allowable,
  everyCapability,
  folderPath,
  isOfFolder,
  type PolicyRule,
} from './policy-rule.ts';
export { Reach } from './reach.ts';
export type { RefusedQuestion } from './refused-question.ts';
export { readableFields } from './response-part.ts';
export { declaredRelease, hasLimits } from './rule-limits.ts';
export { smallestChange } from './smallest-change.ts';
export type { PolicyVerdict } from './test-policy.ts';
export { testsInPolicy } from './tests-in-policy.ts';
