import type { Authenticator, RefusedToken } from './authenticator.ts';
import { isChosenToken } from './token-name.ts';

/** A batch token has these faults, too, if its parent, owner, user or auth method has yet to reach this node. */
const OF_OTHER_RECORDS: readonly RefusedToken['fault'][] = [
  'ended-with-parent',
  'entity-disabled',
  'method-gone',
  'user-deleted',
];
/** A token's time of creation is by the leader's clock, and the state's age was read earlier in the request. */
const TIME_ERROR_MS = 3_000;

/**
 * Why the leader might accept a token that a state of this age refuses.
 * @returns undefined if the refusal doesn't depend on the age.
 */
export function doubtAbout(
  authenticator: Authenticator,
  token: string,
  { nowMs, ageMs }: { readonly nowMs: number; readonly ageMs: number },
): 'may-be-new' | 'may-be-renewed' | undefined {
  const { fault, holder } = authenticator.explain(token, nowMs);
  if (fault === 'unknown') {
    // Only a token whose text a person has chosen can be created a second time.
    const location = isChosenToken(token) ? undefined : authenticator.locate(token);
    return location && authenticator.local.removed.has(location) ? undefined : 'may-be-new';
  }
  if (holder === undefined) return undefined;
  const { renewable, expiresAtMs, createdAtMs, type, outage } = holder.record;
  const stateAtMs = nowMs - ageMs;
  if (fault === 'ended') return renewable && expiresAtMs > stateAtMs ? 'may-be-renewed' : undefined;
  const isNewer =
    type === 'batch' && outage === undefined && createdAtMs > stateAtMs - TIME_ERROR_MS;
  return isNewer && OF_OTHER_RECORDS.includes(fault) ? 'may-be-new' : undefined;
}
