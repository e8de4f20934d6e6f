import { invalidRequest, StrongroomError } from '../../lib/index.ts';
import { QUOTAS_MAX, readQuotas } from '../records/quota-record.ts';
import { profilesIn } from '../records/tenant-profile.ts';
import type { StorageView } from '../storage/storage.ts';
import { unlessUnreadable } from '../storage/unreadable.ts';

/** Whether a quota or a tenant's profile limits the number of leases and tokens. Those that have ended count until they are deleted. */
export function areLeasesBounded(storage: StorageView): boolean {
  if (Object.keys(readQuotas(storage).leases ?? {}).length > 0) return true;
  const { profiles = {} } = unlessUnreadable(() => profilesIn(storage)) ?? {};
  return Object.values(profiles).some(({ maxTokens }) => maxTokens > 0);
}

/** Limits the number of quotas, which each request checks. @throws StrongroomError `request.invalid` */
export function requireFew(quotas: Readonly<Record<string, unknown>>): void {
  if (Object.keys(quotas).length > QUOTAS_MAX)
    throw refused(`the limit of ${QUOTAS_MAX} quotas is reached`);
}

/** Checks that a quota with a role is for an auth method. @throws StrongroomError `request.invalid` */
export function requireRoles(path: string, role: string): void {
  if (role !== '' && !/(?:^|\/)auth\//.test(path))
    throw refused('only an auth method has roles: name its path');
}

export function refused(why: string): StrongroomError {
  return invalidRequest(`Invalid quota: ${why}`);
}
