import { leaseDeferralMsMax } from './consistency-rule.ts';
import type { RegionLink } from './region-links.ts';
import type { Mount, RegionRules } from './region-rules.ts';

/** A connected region confirms its state within about this time. */
const CONFIRMATION_MS = 2_000;
/** A change of the rule reaches waiting leases within this time. Each check costs a write. */
const CHECK_MS_MAX = 180_000;

type Leader = { readonly regions?: { linkTo(region: string): RegionLink | undefined } };

interface Lease {
  readonly state: string;
  readonly waitsFor?: unknown;
  readonly region?: string | undefined;
  readonly endsAtMs: number;
}

/**
 * Decides which expired leases wait for their region, whose programs could neither renew nor replace them. A revoked
 * lease is no longer `live`, so it never waits. See docs/design/region-outages.md.
 */
export class LeaseDeferral {
  readonly #rules: RegionRules;
  readonly #leader: Leader;

  constructor(rules: RegionRules, leader: Leader) {
    this.#rules = rules;
    this.#leader = leader;
  }

  /** No lease of any mount waits for longer after its expiry. */
  get longestMs(): number {
    return this.#rules.defersLeases ? this.#rules.widest().outageMs : 0;
  }

  /** Whether the rule lets a lease wait for its region. `LeaseEnder` still excludes kinds with a fixed expiry. */
  covers(mount: Mount, lease: Lease): lease is Lease & { readonly region: string } {
    const isLive = lease.state === 'live' && lease.waitsFor === undefined;
    return (
      isLive && lease.region !== undefined && leaseDeferralMsMax(this.#rules.ruleOf(mount)) > 0
    );
  }

  /** When to check an expired lease again; undefined if it must be revoked now. */
  nextCheckMs(mount: Mount, lease: Lease, nowMs: number): number | undefined {
    const link = this.covers(mount, lease) ? this.#leader.regions?.linkTo(lease.region) : undefined;
    if (link === undefined) return undefined;
    const { outageLeaseGraceMs, outageMs } = this.#rules.ruleOf(mount);
    const graceLeftMs = outageLeaseGraceMs - (link.connectedMs ?? 0);
    // A cut is only noticed after some seconds, so the region must have responded since the expiry.
    const unconfirmedMs = nowMs - link.silentMs < lease.endsAtMs ? CONFIRMATION_MS : 0;
    const waitMs = Math.min(
      Math.max(graceLeftMs, unconfirmedMs),
      lease.endsAtMs + outageMs - nowMs,
      CHECK_MS_MAX,
    );
    return waitMs > 0 ? Math.ceil(nowMs + waitMs) : undefined;
  }
}
