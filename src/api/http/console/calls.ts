import { hasCode, type Payload, StrongroomError, utf8Text } from '../../../lib/index.ts';
import type { HandlerResponseOf } from '../../../lib/wire/index.ts';
import {
  authResponse,
  isSameSecret,
  messageOfJson,
  type OperationFace,
} from '../../../vault/index.ts';
import type { CallHeaders } from '../../calls/call-headers.ts';
import { unknownOperation } from '../../calls/call-runner.ts';
import { fromOutside, wrappable } from '../../calls/wrappable.ts';
import { ITEMS_MAX } from '../fields/form.ts';
import { type Json, type JsonObject, jsonBody, readObject } from '../fields/json.ts';
import type { HttpCall } from '../http-call.ts';
import type { HttpResponse } from '../message.ts';
import { declaredJson } from './declared-json.ts';
import { type Session, sessionOf, withSession } from './session-cookie.ts';

/** Runs the operation in the address with the rights of the session. The response never contains the session's token. */
export async function callOperation(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const operation = operationOf(call);
    if ('mfaRequestId' in operation.response && operation.access === 'anonymous')
      throw new StrongroomError(
        'request.invalid',
        `${operation.name} returns a token, which is never given to a page; use /ui/api/login/${operation.name}`,
      );
    const request = fromOutside(operation.name, messageIn(call, operation));
    const { wrapMs } = call;
    const response = await call.invoke(operation.name, request).catch((error: unknown) => {
      if (hasCode(error, 'auth.approval-needed'))
        throw withDetails(error, { effect: operation.effect });
      throw withRule(error, call, operation.name, request);
    });
    if (wrapMs === undefined && operation.name === 'approval.apply')
      return formatted(call, operation.response, withDeclaredBody(call, response));
    if (wrapMs === undefined) return formatted(call, operation.response, response);
    const body = wrappable(response, { path: operation.pathTemplate, ttlMs: wrapMs });
    const wrap = call.parts.runner.parts.vault.operations.get('wrapping.wrap');
    const caller = { ...call.parts.caller, requestId: undefined, wrapMs: undefined };
    return formatted(call, wrap?.response ?? {}, await call.invoke('wrapping.wrap', body, caller));
  });
}

/**
 * Logs in with the operation in the address, such as `userpass.login`, or with an existing token. The
 * resulting token becomes the session.
 */
export async function logIn(call: HttpCall): Promise<HttpResponse> {
  return await reportingErrors(async () => {
    const { request, caller, runner } = call.parts;
    const anonymous = { ...caller, token: undefined, requestId: undefined, wrapMs: undefined };
    const session =
      call.path['operation'] === 'token'
        ? await sessionByToken(call, anonymous)
        : await sessionByLogin(call, anonymous);
    // The login still needs its second factor.
    if ('mfaRequestId' in session) return jsonResponse(200, session);
    const response = withSession(jsonResponse(200, {}), request, session, runner.parts.clock);
    await endPreviousSession(call, anonymous);
    return response;
  });
}

/** A login that waits for its second factor. */
type WaitingLogin = { readonly mfaRequestId: Json; readonly mfaConstraints: Json };

async function sessionByLogin(call: HttpCall, by: CallHeaders): Promise<Session | WaitingLogin> {
  const operation = operationOf(call);
  if (operation.response !== authResponse || operation.access !== 'anonymous')
    throw new StrongroomError('request.invalid', `${operation.name} is not a login operation`);
  const login = await call.invoke(operation.name, messageIn(call, operation), by);
  return sessionOrFactor(login, by.namespace);
}

/** The result of a login: a session, or the second factors that it still needs. */
export function sessionOrFactor(
  login: HandlerResponseOf<'userpass.login'>,
  namespace: string,
): Session | WaitingLogin {
  const { mfaRequestId, mfaConstraints } = declaredJson(authResponse, login, () => false);
  if (mfaRequestId !== '') return { mfaRequestId, mfaConstraints };
  return { token: String(login.token), namespace, by: 'login' };
}

async function sessionByToken(call: HttpCall, by: CallHeaders): Promise<Session> {
  const sent = bodyOf(call)['token'];
  const token = typeof sent === 'string' ? sent.trim() : '';
  if (!/^[!-~]{1,4096}$/.test(token))
    throw new StrongroomError('request.invalid', 'The token is empty or contains spaces');
  try {
    await call.invoke('token.lookupSelf', {}, { ...by, token });
  } catch (error) {
    // A valid token may be forbidden to look itself up.
    if (!hasCode(error, 'auth.permission-denied') || isSessionInvalid(error)) throw error;
  }
  return { token, namespace: by.namespace, by: 'token' };
}

/** Revokes the token of the previous login, because the new login replaces it. */
async function endPreviousSession(call: HttpCall, anonymous: CallHeaders): Promise<void> {
  const previous = sessionOf(call.parts.request);
  if (previous?.by !== 'login') return;
  const { token, namespace } = previous;
  await call.invoke('token.revokeSelf', {}, { ...anonymous, token, namespace }).catch(() => {});
}

/** Whether a refusal means that the session is missing or has ended. */
export function isSessionInvalid(error: unknown): boolean {
  return (
    error instanceof StrongroomError &&
    error.code === 'auth.permission-denied' &&
    ['no-token', 'bad-token'].includes(String(error.details['because']))
  );
}

/** @throws StrongroomError `request.unknown-operation` */
export function operationOf({ path, parts }: HttpCall): OperationFace {
  const name = path['operation'] ?? '';
  const operation = parts.runner.parts.vault.operations.get(name);
  if (operation === undefined) throw unknownOperation(name);
  return operation;
}

export function messageIn(call: HttpCall, { request }: OperationFace): Payload {
  return messageOfJson(request, bodyOf(call));
}

/** @throws HttpFault */
export function bodyOf(call: HttpCall): Payload {
  const text = utf8Text(call.body('application/json')).trim();
  return (text === '' ? undefined : readObject(text, ITEMS_MAX)?.values) ?? {};
}

/** Formats a response for the console, with the declared field names but without the session's own token. */
function formatted(
  call: HttpCall,
  spec: OperationFace['response'],
  response: Payload,
): HttpResponse {
  return jsonResponse(200, pageJson(call, spec, response));
}

function pageJson({ token = '' }: HttpCall, spec: OperationFace['response'], response: Payload) {
  const isOwn = (text: string) => text.length === token.length && isSameSecret(token, text);
  return declaredJson(spec, response, isOwn);
}

/** Formats the response of an approved write like that of a direct one, because the page continues with it. */
function withDeclaredBody(call: HttpCall, applied: Payload): Payload {
  const { operations } = call.parts.runner.parts.vault;
  const spec = operations.get(String(applied['operation']))?.response ?? {};
  const { data } = JSON.parse(String(applied['body'])) as { readonly data: Payload };
  return { ...applied, body: JSON.stringify({ data: pageJson(call, spec, data) }) };
}

export function jsonResponse(status: number, body: JsonObject): HttpResponse {
  const headers = { 'content-type': 'application/json', 'cache-control': 'no-store' };
  return { status, headers, body: jsonBody(body) };
}

/** Returns failures as JSON with their code, for the console's pages. */
export async function reportingErrors(answer: () => Promise<HttpResponse>): Promise<HttpResponse> {
  try {
    return await answer();
  } catch (error) {
    if (!(error instanceof StrongroomError)) throw error;
    const json = failureJson(error);
    return jsonResponse(json.isEnded ? 401 : error.traits.http, json);
  }
}

export function failureJson(error: StrongroomError) {
  const { code, message, details, traits } = error;
  return {
    code,
    message,
    details,
    isEnded: isSessionInvalid(error),
    isFinal: traits.retry === 'never',
  };
}

/**
 * Adds the policy rule that is missing to the error, so that users can request it. The rule comes from the
 * operation's reference, and reveals nothing about existing data.
 */
function withRule(error: unknown, call: HttpCall, operation: string, request: Payload): unknown {
  if (!hasCode(error, 'auth.permission-denied') || error.details['because'] !== 'no-rule')
    return error;
  const rule = call.parts.runner.parts.vault.ruleFor(operation, request);
  if (rule === undefined) return error;
  const needs = { needsPath: rule.path, needsCapabilities: rule.capabilities.join(', ') };
  return withDetails(error, needs);
}

function withDetails({ code, message, details }: StrongroomError, more: Record<string, string>) {
  return new StrongroomError(code, message, { details: { ...details, ...more } });
}
