import { randomBytes } from 'node:crypto';
import { invalidRequest, StrongroomError } from '../../../lib/index.ts';
import { queryOf } from '../fields/form.ts';
import { textOf } from '../fields/text-of.ts';
import type { HttpCall } from '../http-call.ts';
import { type HttpResponse, onlyHeader } from '../message.ts';
import { bodyOf, jsonResponse, reportingErrors, sessionOrFactor } from './calls.ts';
import { cookieOf, withCookie, withSession } from './session-cookie.ts';

const AWAY_SECONDS = 600;
/** Matches only paths of the console, so that the redirect after a login can't lead to another site. */
const OWN_PAGE = /^\/ui\/(?!\/)[!-~]{0,2000}$/;

/** Returns the address of the identity provider, which opens in the same tab. */
export async function leave(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const { request, caller } = call.parts;
    const body = bodyOf(call);
    const [type, mount, role, back] = ['type', 'mount', 'role', 'back'].map((name) =>
      typeof body[name] === 'string' ? body[name] : '',
    );
    if (!usesIdentityProvider(type) || mount === undefined || !OWN_PAGE.test(back ?? ''))
      throw invalidRequest('This auth method does not support single sign-on');
    const redirectUri = `${onlyHeader(request, 'origin')}/ui/vault/auth/${mount}/oidc/callback`;
    const clientNonce = randomBytes(32).toString('base64url');
    const begun = { mount, role, redirectUri, clientNonce };
    const anonymous = { ...caller, token: undefined, requestId: undefined };
    const authUrl = textOf(
      (await call.invoke(`${type}.authUrl` as const, begun, anonymous)).authUrl,
    );
    if (authUrl === '')
      throw invalidRequest(
        `This login is not set up yet: the role must allow the redirect URI ${redirectUri}`,
      );
    // The OAuth `state` proves later that a returning browser began its login here.
    const state = new URL(authUrl).searchParams.get('state') ?? '';
    const { namespace } = caller;
    const stored = { type, mount, state, clientNonce, namespace, back: back ?? '' };
    return withCookie(jsonResponse(200, { authUrl }), request, 'visit', {
      value: new URLSearchParams(stored).toString(),
      seconds: AWAY_SECONDS,
    });
  });
}

/**
 * Completes a login that began in the console.
 * @returns undefined if it began somewhere else.
 */
export async function comeBack(call: HttpCall): Promise<HttpResponse | undefined> {
  const { request, caller, runner } = call.parts;
  const stored = cookieOf(request, 'visit');
  const brought = queryOf(request.target);
  const state = brought.get('state') ?? '';
  const back = stored?.get('back') ?? '';
  const type = stored?.get('type');
  const isOurs = stored !== undefined && state !== '' && stored.get('state') === state;
  if (!isOurs || !usesIdentityProvider(type) || !OWN_PAGE.test(back)) return undefined;
  const [mount = '', clientNonce = '', namespace = ''] = ['mount', 'clientNonce', 'namespace'].map(
    (name) => stored.get(name) ?? '',
  );
  const headers = { location: back, 'cache-control': 'no-store' };
  const page: HttpResponse = { status: 303, headers };
  const pageWith = (result: object) =>
    withCookie(page, request, 'visit', {
      value: new URLSearchParams({ told: JSON.stringify(result) }).toString(),
      seconds: AWAY_SECONDS,
    });
  try {
    const callback = { mount, state, code: brought.get('code') ?? '', clientNonce, nonce: '' };
    const anonymous = { ...caller, namespace, token: undefined, requestId: undefined };
    const login = await call.invoke(`${type}.callback` as const, callback, anonymous);
    const session = sessionOrFactor(login, namespace);
    return 'mfaRequestId' in session
      ? pageWith(session)
      : withSession(page, request, session, runner.parts.clock);
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    return pageWith({ problem: error.message });
  }
}

/** Auth methods by which people log in at another site. */
function usesIdentityProvider(type: string | null | undefined): type is 'oidc' | 'jwt' {
  return type === 'oidc' || type === 'jwt';
}
