import { atOnce } from '../../lib/index.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { DEFAULT_POLICY_NAME, ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import { unstoredPolicy } from './default-policy.ts';
import { currentVersion, versionsOf } from './policy-history.ts';
import { isProtected, policies } from './policy-operations.ts';
import { recordOf, rulesOf } from './stored-rules.ts';

/** A change of a policy that isn't written yet. */
export interface ProposedPolicy {
  /** The name as it is stored. */
  readonly name: string;
  /** The current version and its text; 0 and "" if there is no such policy. */
  readonly version: number;
  readonly current: string;
  readonly before: readonly PolicyRule[];
  readonly after: readonly PolicyRule[];
  /** The rules that only one of the two has. */
  readonly changedRules: readonly PolicyRule[];
}

/** Compares a text with the stored policy. @param text "" for a deletion. @throws StrongroomError */
export function proposedPolicy(c: ReadContext, input: string, text: string): ProposedPolicy {
  const name = policies.spelled(input);
  const isDeletion = text.trim() === '';
  if (name === ROOT_POLICY_NAME || (isDeletion && name === DEFAULT_POLICY_NAME))
    throw isProtected(isDeletion ? 'deleted' : 'written');
  const stored = policies.read(c, name);
  const versions = versionsOf(c, name, stored);
  const before = stored === undefined ? [] : rulesOf(stored, c.earlierReleases);
  const after = isDeletion
    ? (unstoredPolicy(name)?.rules ?? [])
    : rulesOf(atOnce(recordOf(text, stored, versions, c.earlierReleases)), c.earlierReleases);
  return {
    name,
    version: currentVersion(versions),
    current: stored?.text ?? '',
    before,
    after,
    changedRules: [...without(after, before), ...without(before, after)],
  };
}

function without(rules: readonly PolicyRule[], others: readonly PolicyRule[]) {
  const known = new Set(others.map((rule) => JSON.stringify(rule)));
  return rules.filter((rule) => !known.has(JSON.stringify(rule)));
}
