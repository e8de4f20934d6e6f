/** How old the state may be from which a node responds. Absent fields inherit from the cluster's rule. */
export interface ConsistencyRule {
  /** The limit in normal operation; 0: reads are linearizable. */
  readonly stalenessMs?: number;
  /** The limit while the node is in an outage. The greater of both counts. */
  readonly outageMs?: number;
  /** The roles that get batch tokens in an outage, in lower case; "*" is every role. */
  readonly outageRoles?: readonly string[];
  readonly outageTokenTtlMs?: number;
  /** Leases that expire in a cut-off region are revoked this long after it heals; 0: they are revoked on time. */
  readonly outageLeaseGraceMs?: number;
}

interface MountRule extends ConsistencyRule {
  /** The uuid of the mount's namespace in hex, for finding the mount's path. */
  readonly namespace?: string;
}

export interface ConsistencyRecord {
  readonly cluster: ConsistencyRule;
  /** Overrides by the mount's uuid in hex, so that they follow a remount. */
  readonly mounts: Readonly<Record<string, MountRule>>;
}

const DEFAULT_RULE: Required<ConsistencyRule> = {
  stalenessMs: 0,
  outageMs: 0,
  outageRoles: [],
  outageTokenTtlMs: 15 * 60_000,
  outageLeaseGraceMs: 0,
};

/** The rule in force for a mount, given by its uuid in hex, or else for the cluster. */
export function effectiveRule(
  record: ConsistencyRecord | undefined,
  mount?: string,
): Required<ConsistencyRule> {
  if (record === undefined) return DEFAULT_RULE;
  const { namespace: _, ...override } = record.mounts[mount ?? ''] ?? {};
  return { ...DEFAULT_RULE, ...record.cluster, ...override };
}

/** How long after its expiry a lease may still exist under a rule. */
export function leaseDeferralMsMax(rule: Required<ConsistencyRule>): number {
  return rule.outageLeaseGraceMs > 0 ? rule.outageMs : 0;
}
