import { Setting } from './setting.ts';

/** How old the state may be from which a node responds. Absent fields inherit from the cluster's rule. */
export interface ConsistencyRule {
  /** The limit in normal operation; 0: reads are linearizable. */
  readonly stalenessMs?: number;
  /** The limit while the node is in an outage. The greater of both counts. */
  readonly outageMs?: number;
  /** The roles that get batch tokens in an outage, in lower case; "*" is every role. */
  readonly outageRoles?: readonly string[];
  readonly outageTokenTtlMs?: number;
}

export interface ConsistencyRecord {
  readonly cluster: ConsistencyRule;
  /** Overrides by the mount's uuid in hex, so that they follow a remount. */
  readonly mounts: Readonly<Record<string, ConsistencyRule>>;
}

/** The operator's choice. The record is absent while there is no rule. */
export const consistencySetting = new Setting<ConsistencyRecord>('consistency');

export const DEFAULT_RULE: Required<ConsistencyRule> = {
  stalenessMs: 0,
  outageMs: 0,
  outageRoles: [],
  outageTokenTtlMs: 15 * 60_000,
};

/** The rule in force for a mount, given by its uuid in hex, or else for the cluster. */
export function effectiveRule(
  record: ConsistencyRecord | undefined,
  mount?: string,
): Required<ConsistencyRule> {
  const override = mount === undefined ? undefined : record?.mounts[mount];
  return { ...DEFAULT_RULE, ...record?.cluster, ...override };
}
