import { activePerson } from '../../identity/active-person.ts';
import { authResponse } from '../../plugin/logins/auth-response.ts';
import { type CurrentGrant } from '../../plugin/logins/proof.ts';
import type { WriteContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { TokenHolder } from '../../records/caller.ts';
import { TOKEN_TTL_MAX_MS } from '../../records/token-record.ts';
import { isBatchToken } from '../batch-token.ts';
import { countClient } from '../client-records.ts';
import { withCurrentLimits } from '../current-limits.ts';
import { describedToken, endOfParent } from '../describe-token.ts';
import { byTokenOrAccessor, findToken, locationOf, type TokenDeps } from '../find-token.ts';
import { cutWarning, lesser, renewedUntil, withinProfile } from '../new-token.ts';
import * as messages from '../token-messages.ts';
import { badToken, readToken } from '../token-store.ts';
import { putToken } from '../token-uses.ts';

export function renewOperations(deps: TokenDeps): readonly Operation[] {
  const renew = (
    context: WriteContext,
    caller: TokenHolder,
    incrementMs: number,
    grant: CurrentGrant | undefined,
  ) => {
    const location = locationOf(caller);
    const { storage, nowMs } = context;
    const stored = caller.record.type === 'batch' ? caller.record : readToken(storage, location);
    if (stored === undefined || stored.revoked !== undefined) throw badToken();
    const limited = withCurrentLimits(storage, location, stored, grant);
    const record = withinProfile(limited, caller.namespace);
    const wantedMs = incrementMs || lesser(record.creationTtlMs, grant?.ttlMs ?? 0);
    const renewed = {
      ...limited,
      // A lowered maximum isn't stored, so that raising it again restores the token's lifetime.
      maxTtlMs: stored.maxTtlMs ?? TOKEN_TTL_MAX_MS,
      expiresAtMs: renewedUntil(record, wantedMs, nowMs),
      lastRenewedAtMs: nowMs,
    };
    putToken(storage, location.namespace, location.hash, renewed);
    countClient(storage, location.namespace, renewed, nowMs);
    const { entityId } = renewed;
    // The identity is read now, because the renewal itself may have found that the person has left a group.
    const identity =
      entityId === undefined ? undefined : activePerson(storage, location.namespace, entityId);
    const endsAtMs = deps.authenticator.endOf(renewed);
    const grantedMs = renewed.expiresAtMs - nowMs;
    const requestedMs = incrementMs || record.periodMs;
    const cut = requestedMs > grantedMs ? [cutWarning(requestedMs, grantedMs)] : [];
    const early = incrementMs > 0 ? endOfParent(renewed, endsAtMs, nowMs) : [];
    return {
      ...describedToken(renewed, endsAtMs, nowMs, identity),
      warnings: [...cut, ...early],
    };
  };
  return [
    defineOperation({
      name: 'token.renew',
      summary: 'Renews a token',
      ...byTokenOrAccessor('auth/token/renew'),
      capability: 'update',
      request: messages.renewRequest,
      response: authResponse,
      run: {
        kind: 'write',
        renews: (context, request) => findToken(deps, context, request).record,
        handle: (context, request, grant) =>
          renew(context, findToken(deps, context, request), request.incrementMs, grant),
      },
    }),
    defineOperation({
      name: 'token.renewSelf',
      summary: 'Renews the calling token',
      pathTemplate: 'auth/token/renew-self',
      // A batch token is refused, which needs no leader.
      local: { by: 'caller', when: (_, { token = '' }) => isBatchToken(token) },
      capability: 'update',
      request: messages.renewSelfRequest,
      response: authResponse,
      run: {
        kind: 'write',
        renews: ({ caller }) => caller.record,
        handle: (context, request, grant) =>
          renew(context, context.caller, request.incrementMs, grant),
      },
    }),
  ];
}
