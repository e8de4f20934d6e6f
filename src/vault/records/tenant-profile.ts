import { StrongroomError } from '../../lib/index.ts';
import type { StorageView } from '../storage/storage.ts';
import { SingleRecord } from './single-record.ts';

export const NODE_IDENTITIES = ['aws', 'azure', 'gcp', 'kubernetes'] as const;

/** The limits of a tenant, which is a top-level namespace with all below it. A limit of 0 is no limit. */
export interface TenantProfile {
  readonly name: string;
  readonly maxBytes: number;
  readonly maxMounts: number;
  readonly maxTokens: number;
  readonly maxLeases: number;
  readonly maxWatches: number;
  readonly maxRequestsPerSecond: number;
  readonly maxTtlMs: number;
  /** In these four lists, "*" allows all. */
  readonly engineTypes: readonly string[];
  readonly authTypes: readonly string[];
  readonly hsmKeys: readonly string[];
  readonly rotationPrograms: readonly string[];
  /** The only networks that mounts may connect to; empty: no such limit. */
  readonly networks: readonly string[];
  /** Grants from `NODE_IDENTITIES`. */
  readonly nodeIdentities: readonly string[];
}

export type ProfileLimit = Exclude<keyof TenantProfile, 'name'>;

/** All profiles in one record, because they are few. Each tenant's `NamespaceRecord` names its own. */
export interface TenantProfiles {
  readonly profiles: Readonly<Record<string, TenantProfile>>;
  /** The profile of new tenants; "": none. */
  readonly defaultProfile: string;
}

export const noProfiles: TenantProfiles = { profiles: {}, defaultProfile: '' };
export const tenantProfiles = new SingleRecord<TenantProfiles>('tenant-profiles');
/** A change drops all cached records, because namespaces and mounts contain their profile. */
export const tenantProfilesKind = { ...tenantProfiles.kind, dropsAll: true };

export function profilesIn(storage: Pick<StorageView, 'get'>): TenantProfiles {
  return tenantProfiles.read(storage) ?? noProfiles;
}

/** The profile with a name. A restore can leave a tenant with a name that is gone, and the default then binds it. */
export function profileNamed(
  { profiles, defaultProfile }: TenantProfiles,
  name: string,
): TenantProfile | undefined {
  const found = [name, defaultProfile].find((one) => Object.hasOwn(profiles, one));
  return found === undefined ? undefined : profiles[found];
}

/** Shortens a lifetime to what the profile of a namespace allows. */
export function cappedTtlMs(
  { profile }: { readonly profile?: TenantProfile },
  ttlMs: number,
): number {
  return Math.min(ttlMs, profile?.maxTtlMs || ttlMs);
}

export function isListed(list: readonly string[], name: string): boolean {
  return list.includes('*') || list.includes(name);
}

/** The name of a limit in Vault's API, and so in messages and metrics. */
export function limitName(limit: ProfileLimit): string {
  return limit.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** The refusal at a limit. @param what completes "Cannot", such as "use this HSM key". */
export function overLimit(
  profile: TenantProfile,
  limit: ProfileLimit,
  what: string,
  advice = 'Ask the operator to change the profile',
): StrongroomError {
  const value = profile[limit];
  const shown = typeof value === 'number' ? value : `[${value.join(', ')}]`;
  return new StrongroomError(
    'namespace.over-limit',
    `Cannot ${what}: the tenant's profile "${profile.name}" has ${limitName(limit)}=${shown}. ${advice}`,
    { details: { profile: profile.name, limit: limitName(limit) } },
  );
}
