import { hash } from 'node:crypto';
import { type Clock, StrongroomError } from '../../../lib/index.ts';
import type { CallHeaders } from '../../calls/call-headers.ts';
import { HttpFault, type HttpRequest, type HttpResponse, onlyHeader } from '../message.ts';

/** A session, as the browser stores it. No script can read it, and no other site can send it. */
export interface Session {
  readonly token: string;
  /** The namespace of the session's token. */
  readonly namespace: string;
  /** `token`: the user logged in with an existing token, which outlives the session. */
  readonly by: 'login' | 'token';
}

/** Browsers silently drop longer cookies. */
const COOKIE_BYTES_MAX = 4000;
const IDLE_MS_MAX = 30 * 60_000;

/**
 * Reads the caller of a console page. Only there does the session's token count, and no other token does.
 * @param path of the request, decoded: the one by which its route is found.
 * @throws HttpFault for requests that no page of the console sends
 */
export function consoleCaller(
  request: HttpRequest,
  path: string,
  sender: CallHeaders,
  clock: Clock,
): CallHeaders {
  if (!path.startsWith('/ui/api/')) return sender;
  // Browsers report which site caused a request, and pages can't change that (Fetch Metadata). They only do
  // so on secure connections.
  if (onlyHeader(request, 'sec-fetch-site') !== 'same-origin')
    throw new HttpFault(
      403,
      "only the console's own pages may call this, over HTTPS or from this machine",
    );
  // A custom header protects against cross-site requests, because a form or link can't send one.
  if (!request.headers.has('x-strongroom-console'))
    throw new HttpFault(403, 'the header x-strongroom-console is missing');
  return { ...sender, token: isIdle(request, clock) ? undefined : sessionOf(request)?.token };
}

/**
 * Whether the session has expired because nobody used it. Both times were written by nodes, so a closed page or a
 * browser's clock changes nothing. A session of a release before 0.4.0 has neither until a page reports activity.
 */
export function isIdle(request: HttpRequest, clock: Clock): boolean {
  const timeIn = (name: Cookie) => Number(cookieOf(request, name)?.get('at')) || 0;
  const isOwn = cookieOf(request, 'active')?.get('of') === hashOfToken(request);
  const activeMs = Math.max(timeIn('session'), isOwn ? timeIn('active') : 0);
  return activeMs > 0 && clock.wallMs() - activeMs > IDLE_MS_MAX;
}

/** Restarts the idle time. The cookie outlives a logout, so it names the token that it applies to. */
export function withActivity(
  response: HttpResponse,
  request: HttpRequest,
  clock: Clock,
): HttpResponse {
  const value = `at=${clock.wallMs()}&of=${hashOfToken(request)}`;
  return withCookie(response, request, 'active', { value });
}

function hashOfToken(request: HttpRequest): string {
  return hash('sha256', `console activity ${sessionOf(request)?.token ?? ''}`, 'base64url');
}

export function sessionOf(request: HttpRequest): Session | undefined {
  const stored = cookieOf(request, 'session');
  const token = stored?.get('token') ?? '';
  if (stored === undefined || !/^[!-~]{1,4096}$/.test(token)) return undefined;
  const by = stored.get('by') === 'token' ? 'token' : 'login';
  return { token, namespace: stored.get('in') ?? '', by };
}

/** Sets the session cookie. @throws StrongroomError if the token is too long for a cookie. */
export function withSession(
  response: HttpResponse,
  request: HttpRequest,
  session: Session,
  clock: Clock,
): HttpResponse {
  const { token, namespace, by } = session;
  const value = new URLSearchParams({
    by,
    in: namespace,
    at: `${clock.wallMs()}`,
    token,
  }).toString();
  if (value.length > COOKIE_BYTES_MAX)
    throw new StrongroomError(
      'request.too-large',
      'This token is too long for a browser to store; log in with a method that issues service tokens',
    );
  return withCookie(response, request, 'session', { value });
}

/** Ends the session by changing its cookie, so that browsers don't restore older pages from their cache. */
export function withoutSession(response: HttpResponse, request: HttpRequest): HttpResponse {
  return withCookie(response, request, 'session', { value: '', seconds: 0 });
}

/**
 * The console's cookies. `visit` exists only during a login at an identity provider. `active` is separate from `session`,
 * so that a late response to a report of activity cannot undo a logout.
 */
type Cookie = 'session' | 'active' | 'visit';

export function withCookie(
  response: HttpResponse,
  request: HttpRequest,
  name: Cookie,
  { value, seconds }: { readonly value: string; readonly seconds?: number },
): HttpResponse {
  const isSafe = isEncrypted(request);
  const parts = [
    `${nameOf(name, isSafe)}=${value}`,
    'Path=/',
    'HttpOnly',
    `SameSite=${name === 'visit' ? 'Lax' : 'Strict'}`,
    ...(isSafe ? ['Secure'] : []),
    ...(seconds === undefined ? [] : [`Max-Age=${seconds}`]),
  ];
  return { ...response, headers: { ...response.headers, 'set-cookie': parts.join('; ') } };
}

export function cookieOf(request: HttpRequest, name: Cookie): URLSearchParams | undefined {
  const pairs = (request.headers.get('cookie') ?? []).flatMap((line) => line.split(/;\s*/));
  // Over HTTPS only the "__Host-" cookie counts, because another host of the domain can set the plain one.
  const names = isEncrypted(request)
    ? [nameOf(name, true)]
    : [true, false].map((is) => nameOf(name, is));
  for (const candidate of names) {
    const found = pairs.find((pair) => pair.startsWith(`${candidate}=`));
    if (found !== undefined) return new URLSearchParams(found.slice(candidate.length + 1));
  }
  return undefined;
}

/**
 * The prefix "__Host-" binds a cookie to this host and to HTTPS (RFC 6265bis 4.1.3). A development node without HTTPS
 * has none.
 */
function nameOf(name: Cookie, isSafe: boolean): string {
  return `${isSafe ? '__Host-' : ''}strongroom-${name}`;
}

/**
 * Whether the browser uses HTTPS. Its headers decide, because a proxy may terminate TLS. A page that is being opened
 * has no origin yet.
 */
function isEncrypted(request: HttpRequest): boolean {
  const origin = onlyHeader(request, 'origin');
  if (origin !== undefined) return origin.startsWith('https:');
  return (request.headers.get('cookie') ?? []).some((line) => line.includes('__Host-strongroom-'));
}
