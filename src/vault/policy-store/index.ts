export { AclSource, whenRulesReady } from './acl-source.ts';
export { renewDefaultPoliciesAgain } from './default-policy.ts';
export {
  name as policyNameField,
  policy as policyTextField,
  readOfPolicy,
} from './policy-fields.ts';
export { policies } from './policy-operations.ts';
export { type ProposedPolicy, proposedPolicy } from './proposed-policy.ts';
export { markedPolicy, needsParsing, rulesInSteps, UNSTORED_RULES } from './stored-rules.ts';
export { usesOf, usesRecordedSince } from './stored-uses.ts';
export { STORED_BYTES_MAX } from './write-policy.ts';
