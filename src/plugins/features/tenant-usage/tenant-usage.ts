import type { Traffic } from '../../../vault/core-operations/index.ts';
import { type NamespaceRef, unlessUnreadable, type VaultCore } from '../../../vault/index.ts';
import { namespaceRecords } from '../../../vault/namespaces/index.ts';
import { type TenantProfile, tenantOf } from '../../../vault/records/index.ts';

const PAGE = 1_000;

/** What is measured of a tenant, each with the field of the profile that limits it. */
export const LIMITS = {
  bytes: 'maxBytes',
  mounts: 'maxMounts',
  tokens: 'maxTokens',
  leases: 'maxLeases',
  watches: 'maxWatches',
  requestsPerSecond: 'maxRequestsPerSecond',
} as const satisfies Record<string, keyof TenantProfile>;

export type Measure = keyof typeof LIMITS;
export const MEASURES = Object.keys(LIMITS) as readonly Measure[];

export type Usage = { readonly tenant: string; readonly profile: string } & Readonly<
  Record<Measure | (typeof LIMITS)[Measure], number>
>;

export async function* tenantNames({ storage }: VaultCore): AsyncIterable<string> {
  using view = storage.view();
  for (let after: string | undefined, more = true; more; ) {
    const page = { limit: PAGE, anyOrder: true, ...(after && { after }) };
    const listing = await view.list(namespaceRecords, [], page);
    yield* listing.names.filter((name) => !name.endsWith('/'));
    after = listing.names.at(-1);
    more = listing.more;
  }
}

/** Undefined for any name that is no tenant's, and for a damaged record, which `doctor` reports. */
export function findTenant({ namespaces }: VaultCore, name: string): NamespaceRef | undefined {
  const found = unlessUnreadable(() => namespaces.find(name), 'request.invalid');
  return found === undefined || found.path === '' || found.isAbsent === true ? undefined : found;
}

/** The usage of a tenant as this node sees it. @param rates from `ratesByTenant` */
export async function usageOf(
  { tenants }: VaultCore,
  tenant: NamespaceRef,
  rates?: ReadonlyMap<string, number>,
): Promise<Usage> {
  const { profile, path } = tenant;
  return {
    tenant: path,
    profile: profile?.name ?? '',
    ...tenants.sizes.amountsOf(await tenants.sizes.groupsOf(tenant)),
    watches: tenants.requests.watchesOf(path),
    requestsPerSecond: Math.round(rates?.get(path) ?? 0),
    maxBytes: profile?.maxBytes ?? 0,
    maxMounts: profile?.maxMounts ?? 0,
    maxTokens: profile?.maxTokens ?? 0,
    maxLeases: profile?.maxLeases ?? 0,
    maxWatches: profile?.maxWatches ?? 0,
    maxRequestsPerSecond: profile?.maxRequestsPerSecond ?? 0,
  };
}

/** The requests in a second that named each tenant's namespaces lately, including the refused ones. */
export function ratesByTenant(traffic: Traffic): ReadonlyMap<string, number> {
  const { rows, ms } = traffic.now();
  const rates = new Map<string, number>();
  for (const { namespace, requests } of rows) {
    const tenant = tenantOf({ path: namespace.replace(/^\/+/, '') });
    rates.set(tenant, (rates.get(tenant) ?? 0) + (requests * 1000) / ms);
  }
  return rates;
}

/** How much of a limit is used; 0 without a limit. */
export function shareOf(usage: Usage, measure: Measure): number {
  const max = usage[LIMITS[measure]];
  return max === 0 ? 0 : usage[measure] / max;
}
