/**
 * `tenants/`: the limits that an operator gives a top-level namespace and all below it (docs/design/tenants.md).
 * The profile is in each `NamespaceRef`. `WriteLimits` decides about what is stored, and `RequestLimits` about rates and
 * watches. Without a profile, neither does any work.
 */
import type { Metrics } from '../../lib/telemetry/index.ts';
import { LimitEvents } from './limit-events.ts';
import { RequestLimits } from './request-limits.ts';
import { TenantSizes } from './tenant-sizes.ts';
import { WriteLimits } from './write-limits.ts';

type DepsOf<Part extends abstract new (deps: never) => unknown> = ConstructorParameters<Part>[0];
type TenantDeps = Omit<
  DepsOf<typeof TenantSizes> & DepsOf<typeof WriteLimits> & DepsOf<typeof RequestLimits>,
  'sizes' | 'events'
>;

export interface Tenants {
  readonly events: LimitEvents;
  readonly sizes: TenantSizes;
  readonly writes: WriteLimits;
  readonly requests: RequestLimits;
}

export function createTenants(deps: TenantDeps & { readonly metrics: Metrics }): Tenants {
  const events = new LimitEvents(deps.metrics);
  const sizes = new TenantSizes(deps);
  return {
    events,
    sizes,
    writes: new WriteLimits({ ...deps, sizes, events }),
    requests: new RequestLimits({ ...deps, events }),
  };
}
