import { hex, mapInSteps, type Steps } from '../../lib/index.ts';
import type { Capability, PolicyRule } from '../policy/policy-rule.ts';
import { RuleUse } from '../policy/rule-use.ts';
import type { NamespaceRef } from '../records/namespace-record.ts';

/** A rule that has allowed requests, as reported by one node. */
export interface UsedRule {
  /** Hex id of the policy's namespace. */
  readonly namespace: string;
  readonly policy: string;
  /** The rule's path as written in the policy, including templates. */
  readonly path: string;
  readonly capabilities: readonly Capability[];
}

/** Limit on uses that wait to be collected. Further ones are ignored. */
const WAITING_MAX = 65_536;

/** The recorders of one policy, one for each rule. */
export interface PolicyUses {
  readonly namespace: string;
  readonly policy: string;
  readonly rules: readonly RuleUse[];
}

export function* usesOfPolicy(
  { uuid }: NamespaceRef,
  policy: string,
  rules: readonly PolicyRule[],
): Steps<PolicyUses> {
  return {
    namespace: hex(uuid),
    policy,
    rules: yield* mapInSteps(rules, (rule) => new RuleUse(rule)),
  };
}

/** Records which rules were used on this node, until this is collected. */
export class RuleUses {
  readonly #watched = new Set<PolicyUses>();
  #waiting = new Map<string, UsedRule>();

  /** Collects from these recorders until the next `renew`. */
  watch(uses: PolicyUses): void {
    this.#watched.add(uses);
  }

  /** Stops watching all recorders after policies have changed, but retains their uses. */
  renew(): void {
    this.#collect();
    this.#watched.clear();
  }

  /** Returns the uses since the last call. */
  take(): readonly UsedRule[] {
    this.#collect();
    const taken = [...this.#waiting.values()];
    this.#waiting = new Map();
    return taken;
  }

  /** Puts back uses that couldn't be stored, so that the next `take` returns them again. */
  restore(uses: readonly UsedRule[]): void {
    for (const rule of uses) this.#add(rule);
  }

  #collect(): void {
    for (const { namespace, policy, rules } of this.#watched)
      for (const use of rules) {
        const capabilities = use.take();
        if (capabilities.length > 0) this.#add({ namespace, policy, path: use.path, capabilities });
      }
  }

  #add(used: UsedRule): void {
    const key = JSON.stringify([used.namespace, used.policy, used.path]);
    const previous = this.#waiting.get(key);
    if (previous === undefined && this.#waiting.size >= WAITING_MAX) return;
    const capabilities = new Set([...(previous?.capabilities ?? []), ...used.capabilities]);
    this.#waiting.set(key, { ...used, capabilities: [...capabilities] });
  }
}
