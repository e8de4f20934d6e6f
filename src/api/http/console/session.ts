import { hasCode, StrongroomError } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import type { Json } from '../fields/json.ts';
import type { DirectRoute, HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { bodyOf, isSessionInvalid, jsonResponse, reportingErrors } from './calls.ts';
import { declaredJson } from './declared-json.ts';
import {
  cookieOf,
  isIdle,
  sessionOf,
  withActivity,
  withCookie,
  withoutSession,
} from './session-cookie.ts';

/**
 * Returns who is logged in, which each page requests first, and the result of a login at another site from
 * which the browser has just returned.
 */
export async function reportSession(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const { request, runner } = call.parts;
    const stored = sessionOf(request);
    const visit = cookieOf(request, 'visit');
    const result = visit?.get('told') ?? '';
    const spec = runner.parts.vault.operations.get('token.lookupSelf')?.response ?? {};
    const found = stored === undefined ? undefined : await lookUp(call, stored.namespace);
    const session =
      found === undefined ? null : { ...declaredJson(spec, found, () => false), token: '' };
    const response = jsonResponse(200, {
      session,
      by: stored?.by ?? null,
      visit: result === '' ? null : visitIn(result),
    });
    return result === ''
      ? response
      : withCookie(response, request, 'visit', { value: '', seconds: 0 });
  });
}

/** Parses the `visit` cookie, which is untrusted input. */
function visitIn(json: string): Json {
  try {
    return JSON.parse(json) as Json;
  } catch {
    return null;
  }
}

/**
 * Looks up the session's token. Undefined if the session has ended. If its token may not look itself up, only the
 * namespace is known.
 */
async function lookUp(
  call: HttpCall,
  namespace: string,
): Promise<HandlerResponseOf<'token.lookupSelf'> | undefined> {
  try {
    return await call.invoke('token.lookupSelf', {}, { ...call.parts.caller, namespace });
  } catch (error) {
    if (isSessionInvalid(error)) return undefined;
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    return { namespace };
  }
}

/** Restarts the idle time. Other requests don't, because pages also send them while nobody is there. */
export async function recordActivity({ parts, token }: HttpCall): Promise<HttpResponse> {
  const response = jsonResponse(200, { isEnded: token === undefined });
  if (token === undefined) return response;
  return withActivity(response, parts.request, parts.runner.parts.clock);
}

/** Logs an idle session out at its next request, which runs without its token. */
export function endingIdleSession(respond: DirectRoute['respond']): DirectRoute['respond'] {
  return async (call) => {
    const { request, caller, runner } = call.parts;
    const session = sessionOf(request);
    if (session === undefined || !isIdle(request, runner.parts.clock)) return await respond(call);
    const { token, namespace, by } = session;
    const owner = { ...caller, token, namespace, requestId: undefined, wrapMs: undefined };
    // Without a leader, the cookie stays for another attempt, and the request may still be a login that needs none.
    const isSettled =
      by === 'token' || (await end(call, owner).catch(() => undefined)) !== undefined;
    const response = await respond(call);
    const setsCookie = response.headers?.['set-cookie'] !== undefined;
    return isSettled && !setsCookie ? withoutSession(response, request) : response;
  };
}

/** Revokes the token of a login. If the user logged in with an existing token, it is only revoked at their request. */
export async function logOut(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const { request, caller } = call.parts;
    const session = sessionOf(request);
    let isRevoked = false;
    if (session?.by === 'login' || bodyOf(call)['revoke'] === true)
      isRevoked = await end(call, {
        ...caller,
        token: session?.token,
        namespace: session?.namespace ?? '',
      });
    return withoutSession(jsonResponse(200, { isRevoked }), request);
  });
}

/** Revokes the session's token. @returns false if it can't be revoked and has to expire. */
async function end(call: HttpCall, by: HttpCall['parts']['caller']): Promise<boolean> {
  try {
    await call.invoke('token.revokeSelf', {}, by);
    return true;
  } catch (error) {
    // The browser keeps the cookie until the vault has revoked the token. Otherwise nobody could revoke it any more.
    if (error instanceof StrongroomError && error.traits.retry !== 'never') throw error;
    return isSessionInvalid(error);
  }
}
