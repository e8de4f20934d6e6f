export { type Admitted, admit, admittedAt, isUnproven, PROVEN } from './admit.ts';
export {
  type AgeLimits,
  greatestAgeMs,
  NO_AGE,
  namesNoLevel,
  type RequestedConsistency,
} from './age-limits.ts';
export { AgeTracker, OUTAGE_BEGINS_MS } from './age-tracker.ts';
export {
  type ConsistencyRecord,
  type ConsistencyRule,
  effectiveRule,
  leaseDeferralMsMax,
} from './consistency-rule.ts';
export { LeaseDeferral } from './lease-deferral.ts';
export { ageText, mayLackLeader, OutageGuard } from './outage-guard.ts';
export { type RegionLink, RegionLinks } from './region-links.ts';
export { RegionRules, type RuleChoice } from './region-rules.ts';
