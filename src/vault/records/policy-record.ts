import type { PolicyRule, RuleRelease } from '../policy/policy-rule.ts';
import { NamespaceRecords } from './namespace-records.ts';
import { systemKind } from './record-areas.ts';

/** A policy as stored, under its name. */
export interface PolicyRecord {
  /** The original text, byte for byte. */
  readonly text: string;
  /** Parsed when the policy is written, so that requests don't wait for the parser. Read them with `rulesOf`. */
  readonly rules: readonly PolicyRule[];
  /** For each path, the day on which its rule was added, in days since 1970. Absent in older records. */
  readonly since?: Readonly<Record<string, number>>;
  /** The rules that retain the meaning of an earlier release. Absent: all have that of 0.2.1. */
  readonly releases?: readonly (readonly [path: string, release: RuleRelease])[];
  /** Writes must use check-and-set. */
  readonly casRequired?: true;
}

export const storedPolicies = new NamespaceRecords<PolicyRecord>(systemKind.policy);
