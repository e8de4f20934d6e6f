import { mapInSteps, type Steps } from '../../lib/index.ts';
import type { ReadContext } from '../plugin/operations/contexts.ts';
import { DEFAULT_POLICY_NAME, ROOT_POLICY_NAME } from '../policy/default-policies.ts';
import type { PolicyRule } from '../policy/policy-rule.ts';
import { unstoredPolicy } from './default-policy.ts';
import { currentVersion, versionsOf } from './policy-history.ts';
import { isProtected, policies } from './policy-operations.ts';
import { recordOf, rulesInSteps } from './stored-rules.ts';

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
export function* proposedPolicy(
  c: ReadContext,
  input: string,
  text: string,
): Steps<ProposedPolicy> {
  const name = policies.spelled(input);
  const isDeletion = text.trim() === '';
  if (name === ROOT_POLICY_NAME || (isDeletion && name === DEFAULT_POLICY_NAME))
    throw isProtected(isDeletion ? 'deleted' : 'written');
  const stored = policies.read(c, name);
  const versions = versionsOf(c, name, stored);
  const before = stored === undefined ? [] : yield* rulesInSteps(stored);
  const after = isDeletion
    ? (unstoredPolicy(name)?.rules ?? [])
    : yield* rulesInSteps(yield* recordOf(text, stored, versions));
  const textsBefore = yield* mapInSteps(before, (rule) => JSON.stringify(rule));
  const textsAfter = yield* mapInSteps(after, (rule) => JSON.stringify(rule));
  return {
    name,
    version: currentVersion(versions),
    current: stored?.text ?? '',
    before,
    after,
    changedRules: [
      ...without(after, textsAfter, textsBefore),
      ...without(before, textsBefore, textsAfter),
    ],
  };
}

function without(
  rules: readonly PolicyRule[],
  texts: readonly string[],
  others: readonly string[],
) {
  const known = new Set<string | undefined>(others);
  return rules.filter((_, at) => !known.has(texts[at]));
}
