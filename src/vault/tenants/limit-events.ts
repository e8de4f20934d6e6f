import type { StrongroomError } from '../../lib/index.ts';
import type { Counter, Metrics } from '../../lib/telemetry/index.ts';

/** A tenant is near a limit if it uses this much of it. */
export const NEAR_SHARE = 0.5;
const NEAR_TENANTS_MAX = 1_000;

/** What this node has seen of tenants at their limits, so that metrics need not visit all of them. */
export class LimitEvents {
  /** The tenants that were near a limit in a request, the latest last. Its reader removes those that no longer are. */
  readonly near = new Set<string>();
  readonly #refusals: Counter;

  constructor(metrics: Metrics) {
    this.#refusals = metrics.counter({
      name: 'strongroom_tenant_refusals_total',
      help: "Requests that were refused at a limit of a tenant's profile",
      labels: ['limit'],
    });
  }

  /** @param share how much of a limit the tenant uses. */
  used(tenant: string, share: number): void {
    if (share < NEAR_SHARE) return;
    this.near.delete(tenant);
    this.near.add(tenant);
    const [oldest] = this.near;
    if (oldest !== undefined && this.near.size > NEAR_TENANTS_MAX) this.near.delete(oldest);
  }

  /** Counts a refusal from `overLimit`, and returns it. */
  refused(error: StrongroomError): StrongroomError {
    this.#refusals.add(1, { limit: String(error.details['limit']) });
    return error;
  }
}
