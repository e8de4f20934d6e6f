import { hasCode, StrongroomError } from '../../lib/index.ts';
import { type LifeTimes, lifeTimesOfTokens } from '../mounts/life-times.ts';
import type { CurrentGrant } from '../plugin/logins/proof.ts';
import { DEFAULT_POLICY_NAME } from '../policy/default-policies.ts';
import { TOKEN_TTL_MAX_MS, type TokenRecord } from '../records/token-record.ts';
import type { StorageView } from '../storage/storage.ts';
import { commonNetworks } from './bound-addresses.ts';
import { bothBounds, lesser } from './new-token.ts';
import { policiesByRole, tokenRoles } from './token-role.ts';
import type { TokenLocation } from './token-store.ts';

/**
 * Applies the limits that a token's role and mount have now, before it is renewed.
 * @param grant what the token's auth method would grant now, if it comes from a login.
 * @throws StrongroomError `token.not-renewable` if such a token would no longer be issued.
 */
export function withCurrentLimits(
  storage: StorageView,
  location: TokenLocation,
  record: TokenRecord,
  grant: CurrentGrant | undefined,
): TokenRecord {
  if (record.type === 'batch' || !record.renewable) return record;
  if (grant !== undefined) return withGrant(record, grant);
  if (record.issuer !== undefined) throw notRenewable('its auth method does not renew tokens');
  const limitMs = limitOfMount(record, lifeTimesOfTokens(storage, { uuid: location.namespace }));
  return withMaxTtl(withCurrentRole(storage, location, record), limitMs);
}

/**
 * The maximum TTL that a mount sets for a renewal; 0: none. The built-in maximum doesn't shorten a token that can't be
 * extended anyway, because an imported token retains the time that the previous vault has granted.
 */
export function limitOfMount(record: TokenRecord, { maxMs }: LifeTimes): number {
  if (maxMs !== TOKEN_TTL_MAX_MS) return maxMs;
  const isAtMax = record.expiresAtMs - record.createdAtMs === record.maxTtlMs;
  return isAtMax && record.periodMs === 0 ? 0 : Math.max(maxMs, record.creationTtlMs);
}

/** A raised maximum counts only for a periodic token, because any other must end when its first maximum said. */
function withMaxTtl(record: TokenRecord, maxTtlMs = 0): TokenRecord {
  if (record.periodMs > 0) return { ...record, maxTtlMs: maxTtlMs || TOKEN_TTL_MAX_MS };
  const isLower = maxTtlMs > 0 && maxTtlMs < (record.maxTtlMs ?? TOKEN_TTL_MAX_MS);
  return isLower ? { ...record, maxTtlMs } : record;
}

function withGrant(record: TokenRecord, grant: CurrentGrant): TokenRecord {
  const granted = new Set(grant.policies.map((name) => name.trim().toLowerCase()));
  if (grant.noDefaultPolicy !== true) granted.add(DEFAULT_POLICY_NAME);
  if (!record.policies.every((name) => granted.has(name)))
    throw notRenewable('its role no longer grants all its policies; log in again');
  // The role's networks don't replace the token's, because a secret id may have narrowed those.
  const boundCidrs = commonNetworks(record.boundCidrs ?? [], grant.boundCidrs ?? []);
  if (boundCidrs === undefined)
    throw notRenewable('its role no longer allows any of its networks; log in again');
  return {
    ...withMaxTtl({ ...record, periodMs: grant.periodMs ?? record.periodMs }, grant.maxTtlMs),
    explicitMaxTtlMs: lesser(record.explicitMaxTtlMs, grant.explicitMaxTtlMs ?? 0),
    usesLeft: lesser(record.usesLeft, grant.numUses ?? 0),
    ...(boundCidrs.length === 0 ? {} : { boundCidrs }),
    ...(grant.nextSubject === undefined ? {} : { subject: grant.nextSubject }),
  };
}

/**
 * Applies the current settings of the role that created a token.
 * @throws StrongroomError `token.not-renewable` if the role would no longer create such a token.
 */
function withCurrentRole(
  storage: StorageView,
  location: TokenLocation,
  record: TokenRecord,
): TokenRecord {
  if (record.role === undefined) return record;
  const namespace = { uuid: location.namespace };
  const role = tokenRoles.read({ storage, namespace }, record.role);
  if (role === undefined) throw notRenewable(`the role "${record.role}" no longer exists`);
  if (!role.renewable) throw notRenewable(`tokens of the role "${record.role}" cannot be renewed`);
  try {
    policiesByRole(role, record.policies, [], false);
  } catch (error) {
    if (!hasCode(error, 'request.invalid')) throw error;
    throw notRenewable(`the role "${record.role}" no longer grants its policies`);
  }
  // An older token retains its period. Without one, it would end at its maximum lifetime.
  const { explicitMaxTtlMs, askedPeriodMs: periodMs = record.periodMs } = record;
  return {
    ...record,
    askedPeriodMs: periodMs,
    ...bothBounds({ explicitMaxTtlMs, periodMs }, role),
    usesLeft: lesser(record.usesLeft, role.tokenNumUses),
    boundCidrs: role.tokenBoundCidrs,
  };
}

function notRenewable(why: string): StrongroomError {
  return new StrongroomError('token.not-renewable', `Cannot renew the token: ${why}`);
}
