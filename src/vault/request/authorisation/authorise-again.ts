import type { RequestDeps } from '../request-deps.ts';
import type { AuthorisedRequest } from '../resolved-request.ts';
import { authoriseRequest, type EarlierWrites } from './authorise-request.ts';
import { prepareGuestRights } from './with-guest-rights.ts';

/**
 * Authenticates and authorises a write again, because its token may have been revoked, or its policies changed, while
 * it paused. @throws StrongroomError
 */
export async function authoriseAgain(
  deps: RequestDeps,
  allowed: AuthorisedRequest,
  writes: EarlierWrites,
): Promise<void> {
  const { request, operation, namespace, nowMs } = allowed;
  const { authenticator } = deps;
  // The client of a port has no token. A token with counted uses may have ended with this very request.
  if (operation.portClient !== undefined || allowed.caller.record.usesLeft !== 0) return;
  if (request.approved === undefined) await authenticator.prepare(request.token, namespace, nowMs);
  const findCaller = () =>
    request.approved?.caller() ?? authenticator.authenticate(request.token, namespace, nowMs);
  await prepareGuestRights(deps, allowed, findCaller());
  authoriseRequest(deps, allowed, findCaller(), writes);
}
