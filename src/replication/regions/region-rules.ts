import { hex, type StateAge } from '../../lib/index.ts';
import type { Admitted } from './admit.ts';
import {
  type AgeLimits,
  acceptedLimits,
  greatestAgeMs,
  isWithin,
  NO_AGE,
  type RequestedConsistency,
} from './age-limits.ts';
import { type ConsistencyRecord, type ConsistencyRule, effectiveRule } from './consistency-rule.ts';

export type Mount = { readonly uuid: Uint8Array };
type Login = { readonly role: string; readonly needsOwnRoles?: boolean };

/** What an operation declares if it may run without the leader. */
export interface RuleChoice {
  /**
   * Which rule applies: that of the request's mount, only the outage limit that was set for that mount itself, or for a
   * lookup about the caller the widest of all.
   */
  readonly by: 'mount' | 'own-outage' | 'caller';
  /** Whether a connected node stays linearizable. `own-outage` implies it. */
  readonly onlyInOutage?: true;
  /** For logins of people: it applies only in an outage, and only if the mount's own rule lists outage roles. */
  readonly needsOwnRoles?: boolean;
}

/** A shorter lifetime would be shown as 0 seconds, which clients take for unlimited. */
const TTL_MS_MIN = 1_000;
const ELECTION_MS_MAX = 15_000;

/** Decides what a node may do without the leader, from the operator's setting and the age of its state. */
export abstract class RegionRules {
  readonly #node: { stateAge(): StateAge };
  readonly #widest = new WeakMap<ConsistencyRecord, AgeLimits>();

  constructor(node: { stateAge(): StateAge }) {
    this.#node = node;
  }

  /** The stored setting, if there is one and it can be read. */
  protected abstract record(): ConsistencyRecord | undefined;

  /** Whether there is any rule. */
  get isSet(): boolean {
    return this.record() !== undefined;
  }

  /** The rule for a mount, or else for the cluster. */
  ruleOf(mount: Mount | undefined): Required<ConsistencyRule> {
    const record = this.record();
    return effectiveRule(record, record && mount && hex(mount.uuid));
  }

  /** The outage roles that a mount's own rule lists, without those that it inherits. */
  ownRolesOf(mount: Mount | undefined): readonly string[] {
    return (mount && this.record()?.mounts[hex(mount.uuid)]?.outageRoles) ?? [];
  }

  /** Whether any rule lets leases outlast an outage. */
  get defersLeases(): boolean {
    const record = this.record();
    const rules = record === undefined ? [] : [record.cluster, ...Object.values(record.mounts)];
    return rules.some(({ outageLeaseGraceMs = 0 }) => outageLeaseGraceMs > 0);
  }

  /** The greatest limits of any rule. */
  widest(): AgeLimits {
    const record = this.record();
    if (record === undefined) return NO_AGE;
    let limits = this.#widest.get(record);
    if (limits === undefined) {
      const rules = [record.cluster, ...Object.values(record.mounts)];
      limits = {
        stalenessMs: Math.max(...rules.map((rule) => rule.stalenessMs ?? 0)),
        outageMs: Math.max(...rules.map((rule) => rule.outageMs ?? 0)),
      };
      this.#widest.set(record, limits);
    }
    return limits;
  }

  /** Combines the setting, an operation's declaration and the consistency that the client has named. */
  limitsFor(choice: RuleChoice, mount?: Mount, consistency?: RequestedConsistency): AgeLimits {
    if (choice.needsOwnRoles === true && this.ownRolesOf(mount).length === 0) return NO_AGE;
    const limits = acceptedLimits(this.#ruleBy(choice.by, mount), consistency);
    return choice.onlyInOutage ? { ...limits, stalenessMs: 0 } : limits;
  }

  #ruleBy(by: RuleChoice['by'], mount: Mount | undefined): AgeLimits {
    if (by !== 'own-outage') return by === 'mount' ? this.ruleOf(mount) : this.widest();
    const own = mount && this.record()?.mounts[hex(mount.uuid)];
    return { stalenessMs: 0, outageMs: own?.outageMs ?? 0 };
  }

  /** Whether the present state is within a result of `limitsFor`. */
  allows(limits: AgeLimits): boolean {
    return limits.outageMs > 0 && isWithin(limits, this.#node.stateAge());
  }

  /** How much longer a rule is served if no proof arrives; by default, any rule. */
  outageLeftMs(rule = this.widest()): number {
    return Math.max(0, greatestAgeMs(rule) - this.#node.stateAge().ageMs);
  }

  /** What an unsealed node serves to clients that name no consistency. */
  serves(): 'all' | 'allowed-mounts' | 'nothing' {
    if (!this.#node.stateAge().inOutage) return 'all';
    return this.outageLeftMs() > 0 ? 'allowed-mounts' : 'nothing';
  }

  /** Whether a port that retries for its clients, as KMIP does, should stop waiting for a leader. */
  outageOutlastsElections(): boolean {
    const { inOutage, ageMs } = this.#node.stateAge();
    return inOutage && ageMs > ELECTION_MS_MAX;
  }

  /** Whether a login has to be checked again later, because a cut is only noticed after some seconds. */
  mayBeCutOff(mount: Mount, { inOutage, ageMs }: Admitted): boolean {
    return inOutage || (ageMs !== undefined && this.ruleOf(mount).outageMs > 0);
  }

  /** Whether a role may log in during an outage. Each use of its token checks this again. */
  listsRole(mount: Mount, { role, needsOwnRoles }: Login): boolean {
    const roles = needsOwnRoles ? this.ownRolesOf(mount) : this.ruleOf(mount).outageRoles;
    return roles.some((name) => name === '*' || name.toLowerCase() === role);
  }

  /** The terms of a token from a node that may be cut off; undefined if only the leader may issue one. */
  loginTerms(mount: Mount, login: Login, { inOutage, usesOutageLimit }: Admitted) {
    const rule = this.ruleOf(mount);
    const leftMs = this.outageLeftMs(rule);
    const isListed = inOutage && leftMs >= TTL_MS_MIN && this.listsRole(mount, login);
    if (!isListed && usesOutageLimit) return undefined;
    return { isListed, ttlMsMax: Math.floor(Math.min(rule.outageTokenTtlMs, leftMs)) };
  }
}
