import { rethrowUnless } from '../../lib/index.ts';
import { parsePolicy } from './parse-policy.ts';
import type { PolicyRule } from './policy-rule.ts';
import { declaredRelease, limitsOf } from './rule-limits.ts';

const AS_IN_VAULT = 'parameters: 0.2.1';
const JSON_COMMENT = /"comment"\s*:\s*"/;
const JSON_LIMIT = /"(?:allowed|required)_parameters"\s*:/;

/** Adds a comment to a policy from Vault if `data` would otherwise allow a whole KV 1 secret instead of one field. */
export function importedPolicy(text: string): string {
  try {
    if (declaredRelease(text) !== undefined || !parsePolicy(text).some(allowsMore)) return text;
  } catch (error) {
    // Writing the policy reports its mistake.
    rethrowUnless(error, ['policy.invalid', 'request.too-large']);
    return text;
  }
  if (!text.trimStart().startsWith('{')) return `${text}\n# ${AS_IN_VAULT}\n`;
  // A rule cannot have two comments.
  return JSON_COMMENT.test(text)
    ? text.replace(JSON_COMMENT, `"comment": "${AS_IN_VAULT}; `)
    : text.replace(JSON_LIMIT, `"comment": "${AS_IN_VAULT}", $&`);
}

function allowsMore(rule: PolicyRule): boolean {
  const limits = limitsOf(rule);
  // On KV 2, `data` is the whole secret in Vault too.
  if (limits === undefined || rule.path.includes('/data/')) return false;
  return limits.allowsAllFields || (limits.required.includes('data') && !limits.requiresDataField);
}
