import { hasCode, type Payload } from '../../../lib/index.ts';
import type { ResponseOf } from '../../../wire/index.ts';
import type { CallHeaders } from '../../calls/call-headers.ts';
import { textOf } from '../fields/text-of.ts';
import type { HttpCall } from '../http-call.ts';
import type { HttpAnswer } from '../message.ts';
import { loginTerms } from '../vault-api/provider.ts';

export type Ask = HttpCall['ask'];

/** A login method: one auth method, or several of one type. */
export type LoginMethod = ResponseOf<'provider.describeLogin'>['methods'][number];

/** Parameters that applications send (OpenID Connect Core 1.0, 3.1.2.1). */
const REQUEST_PARAMETERS = [
  'client_id',
  'redirect_uri',
  'response_type',
  'scope',
  'state',
  'nonce',
  'max_age',
  'code_challenge',
  'code_challenge_method',
  'prompt',
  'response_mode',
] as const;
/** The login method that is offered if no auth method is listed for unauthenticated clients. */
const USUAL: LoginMethod = { path: 'userpass', type: 'userpass', description: 'Name and password' };

export interface SignInPlace {
  readonly namespace: string;
  readonly provider: string;
}

/** A user who was sent by an application and hasn't logged in yet. */
export interface Visit extends SignInPlace {
  readonly ask: Ask;
  readonly stranger: CallHeaders;
  /** The application's parameters, which the forms send again. */
  readonly asked: ReadonlyMap<string, string>;
  /** Name of the application. */
  readonly client: string;
  readonly redirectUri: string;
  readonly methods: readonly LoginMethod[];
}

/**
 * Reads an application's authorisation request.
 * @returns undefined if the application or its redirect URL is unknown.
 */
export async function visitOf(
  { namespace, provider }: SignInPlace,
  given: URLSearchParams,
  by: CallHeaders,
  ask: Ask,
): Promise<Visit | undefined> {
  const stranger = { ...by, namespace, token: undefined };
  const asked = new Map(
    REQUEST_PARAMETERS.flatMap((name) =>
      given.has(name) ? [[name, given.get(name) ?? ''] as const] : [],
    ),
  );
  const redirectUri = asked.get('redirect_uri') ?? '';
  const about = { name: provider, clientId: asked.get('client_id') ?? '', redirectUri };
  const shown = await ask('provider.describeLogin', about, stranger);
  const client = textOf(shown.client);
  const listed = (shown.methods ?? []) as readonly LoginMethod[];
  const methods = listed.length === 0 ? [USUAL] : listed;
  return client === ''
    ? undefined
    : { namespace, provider, ask, stranger, asked, client, redirectUri, methods };
}

export function isPrompted({ asked }: Pick<Visit, 'asked'>, word: 'none' | 'login'): boolean {
  return asked.get('prompt')?.split(' ').includes(word) === true;
}

/**
 * Redirects the user to the application with a code that it exchanges for their identity.
 * @param token of the user. It is revoked if it was created for this login; otherwise, its age counts.
 * @returns undefined if the login is older than the application accepts.
 */
export async function goOn(
  visit: Visit,
  token: string,
  from: 'this-login' | 'himself',
): Promise<HttpAnswer | undefined> {
  const { ask, stranger, asked, provider, redirectUri } = visit;
  const person = { ...stranger, token };
  const state = asked.get('state');
  try {
    const terms = { name: provider, ...termsOf(asked, from) };
    const { code, error, errorDescription } = await ask('provider.authorize', terms, person);
    if (error === 'max_age_violation') return undefined;
    return backTo(redirectUri, { code, error, error_description: errorDescription, state });
  } catch (error) {
    if (!hasCode(error, 'auth.permission-denied')) throw error;
    return backTo(redirectUri, { error: 'access_denied', state });
  } finally {
    // A failed revocation is ignored, because the token expires anyway.
    if (from === 'this-login') await ask('token.revokeSelf', {}, person).catch(() => {});
  }
}

function termsOf(asked: Visit['asked'], from: 'this-login' | 'himself') {
  const text = (name: string) => asked.get(name) ?? '';
  const maxAge = text('max_age');
  // A login that has just happened gets a minute of tolerance, so that `max_age=0` doesn't reject it.
  const leastSeconds = from === 'himself' ? 0 : 60;
  return {
    ...loginTerms(text),
    ...(/^\d{1,9}$/.test(maxAge)
      ? { maxAgeMs: Math.max(Number(maxAge), leastSeconds) * 1000 }
      : {}),
  };
}

export function backTo(address: string, terms: Payload): HttpAnswer {
  const url = new URL(address);
  for (const [name, value] of Object.entries(terms))
    if (typeof value === 'string' && value !== '') url.searchParams.set(name, value);
  const headers = {
    location: url.href,
    'cache-control': 'no-store',
    'referrer-policy': 'no-referrer',
  };
  return { status: 303, headers };
}
