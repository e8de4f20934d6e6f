import type { VaultRequest } from '../contract/vault.ts';
import type { Operation } from '../plugin/define-operation.ts';

/** The greatest age of the state, in normal operation and in an outage. 0 allows nothing. */
export interface AgeLimits {
  readonly stalenessMs: number;
  readonly outageMs: number;
}

export const NO_AGE: AgeLimits = { stalenessMs: 0, outageMs: 0 };

/**
 * Combines the operator's rule, the operation's declaration and the request. Within the returned limits, the node
 * responds from its own state. Beyond them, the request is handled as if there were no rule.
 */
export function requiredFreshness(
  rule: AgeLimits,
  operation: Pick<Operation, 'local'>,
  request: Pick<VaultRequest, 'consistency' | 'wrapMs' | 'approved' | 'needsWrite'>,
): AgeLimits {
  const { consistency, wrapMs, approved, needsWrite } = request;
  const stores = wrapMs !== undefined || approved !== undefined || needsWrite === true;
  if (operation.local === undefined || stores || consistency?.toLeader === 'always') return NO_AGE;
  if (consistency?.kind === 'linearizable' && consistency.isDefault !== true) return NO_AGE;
  const boundMs =
    consistency?.kind === 'bounded' ? consistency.stalenessMs : Number.POSITIVE_INFINITY;
  return {
    stalenessMs: Math.min(boundMs, rule.stalenessMs),
    outageMs: Math.min(boundMs, Math.max(rule.stalenessMs, rule.outageMs)),
  };
}
