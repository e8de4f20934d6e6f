import type { Consistency, StateAge } from '../../lib/index.ts';

/** How fresh a read must be. */
export type RequestedConsistency = Consistency & {
  /** Whether the leader should answer, even if this node could. */
  readonly toLeader?: 'always' | 'when-behind';
  /** The client has named no level, so the operator's setting applies. */
  readonly isDefault?: true;
};

/** The greatest age of the state, in normal operation and in an outage. 0 allows nothing. */
export interface AgeLimits {
  readonly stalenessMs: number;
  readonly outageMs: number;
}

export const NO_AGE: AgeLimits = { stalenessMs: 0, outageMs: 0 };

/**
 * Narrows the operator's rule to what the client accepts. Within the returned limits, the node responds from its own
 * state. Beyond them, the request is handled as if there were no rule.
 */
export function acceptedLimits(rule: AgeLimits, consistency?: RequestedConsistency): AgeLimits {
  if (consistency?.toLeader === 'always') return NO_AGE;
  if (consistency?.kind === 'linearizable' && consistency.isDefault !== true) return NO_AGE;
  const boundMs =
    consistency?.kind === 'bounded' ? consistency.stalenessMs : Number.POSITIVE_INFINITY;
  return {
    stalenessMs: Math.min(boundMs, rule.stalenessMs),
    outageMs: Math.min(boundMs, greatestAgeMs(rule)),
  };
}

/** The age beyond which nothing is served, even in an outage. */
export function greatestAgeMs({ stalenessMs, outageMs }: AgeLimits): number {
  return Math.max(stalenessMs, outageMs);
}

/** Whether a state may be served without the leader. */
export function isWithin(limits: AgeLimits, { ageMs, inOutage }: StateAge): boolean {
  const limitMs = inOutage ? limits.outageMs : limits.stalenessMs;
  return limitMs > 0 && ageMs <= limitMs;
}

export function namesNoLevel(consistency: RequestedConsistency | undefined): boolean {
  return consistency === undefined || consistency.isDefault === true;
}
