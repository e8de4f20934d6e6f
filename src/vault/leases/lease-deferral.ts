import type { VaultBackend } from '../contract/vault-backend.ts';
import { type ConsistencyRule, leaseDeferralMsMax } from '../records/consistency-record.ts';
import type { LeaseRecord } from '../records/lease-record.ts';
import type { MountRef } from '../records/mount-record.ts';

/** A connected region confirms its state within about this time. */
const CONFIRMATION_MS = 2_000;
/** A change of the rule reaches waiting leases within this time. Each check costs a write. */
const CHECK_MS_MAX = 180_000;

type Mount = Pick<MountRef, 'uuid'>;

interface Rules {
  ruleOf(mount: Mount): Required<ConsistencyRule>;
  readonly defersLeases: boolean;
  widest(): { readonly outageMs: number };
}

/**
 * Decides which expired leases wait for their region, whose programs could neither renew nor replace them. A revoked
 * lease is no longer `live`, so it never waits. See docs/design/region-outages.md.
 */
export class LeaseDeferral {
  readonly #rules: Rules;
  readonly #backend: Pick<VaultBackend, 'regions'>;

  constructor(rules: Rules, backend: Pick<VaultBackend, 'regions'>) {
    this.#rules = rules;
    this.#backend = backend;
  }

  /** No lease of any mount waits for longer after its expiry. */
  get longestMs(): number {
    return this.#rules.defersLeases ? this.#rules.widest().outageMs : 0;
  }

  /** Whether the rule lets a lease wait for its region. `LeaseEnder` still excludes kinds with a fixed expiry. */
  covers(mount: Mount, lease: LeaseRecord): lease is LeaseRecord & { readonly region: string } {
    const isLive = lease.state === 'live' && lease.waitsFor === undefined;
    return (
      isLive && lease.region !== undefined && leaseDeferralMsMax(this.#rules.ruleOf(mount)) > 0
    );
  }

  /** When to check an expired lease again; undefined if it must be revoked now. */
  nextCheckMs(mount: Mount, lease: LeaseRecord, nowMs: number): number | undefined {
    const link = this.covers(mount, lease)
      ? this.#backend.regions?.linkTo(lease.region)
      : undefined;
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
