import { utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { HandlerResponseOf, http, RequestOf } from '../../lib/wire/index.ts';
import type { Refusal } from './failure.ts';
import { encodeJson, type Json, JsonText, jsonBody } from './fields/json.ts';
import type { HttpResponse } from './message.ts';
import type { RequestContent } from './request.ts';
import type { RawResponse, Reply } from './route.ts';
import { wrapInfoOf } from './vault-api/wrapping.ts';

/** The headers of JSON responses. The type has no charset, because clients compare it with "application/json". */
const COMMON = { 'content-type': 'application/json', 'cache-control': 'no-store' };
const NOTHING: Refusal = { status: 404, body: { errors: [] } };

/** Returns an HTTP response with a JSON body that has no envelope. */
export function responseOf({ status, body, code, headers }: Refusal): HttpResponse {
  const named = code === undefined ? COMMON : { ...COMMON, 'x-strongroom-error': code };
  const allHeaders = headers === undefined ? named : { ...named, ...headers };
  return { status, headers: allHeaders, body: jsonBody(body) };
}

/** Puts a route's reply into Vault's envelope. @param mountType Vault's name of the engine, if the path has one. */
export function envelopeResponse(
  reply: Reply | undefined,
  verb: RequestContent['verb'],
  requestId: string,
  mountType = '',
): HttpResponse {
  // An empty reply means "not found" for reads and lists, and success for all others.
  if (reply === undefined)
    return verb === 'read' || verb === 'list' || verb === 'scan'
      ? responseOf(NOTHING)
      : { status: 204, headers: COMMON };
  if (reply.raw !== undefined) return rawAnswer(reply.raw);
  if (reply.bare !== undefined) {
    const { headers = {}, bare: body, status = 200 } = reply;
    return responseOf({ status, body, headers });
  }
  const { data = null, auth = null, wrapInfo = null, warnings = [] } = reply;
  const { leaseId = '', isRenewable = false, leaseSeconds = 0, isDoubled, status = 200 } = reply;
  // An empty list is reported as 404, as in Vault, where empty folders don't exist.
  if ((verb === 'list' || verb === 'scan') && isEmptyList(data)) return responseOf(NOTHING);
  const dataJson = encodeJson(data);
  const members = isDoubled === true ? dataJson.slice(1, -1) : '';
  const doubled = members === '' ? '' : `${members},`;
  // The envelope is built as text, because that is faster than encoding an object for every response.
  const body = `{${doubled}"request_id":"${requestId}","lease_id":${encodeJson(leaseId)},"renewable":${isRenewable},"lease_duration":${leaseSeconds},"data":${dataJson},"wrap_info":${encodeJson(wrapInfo)},"warnings":${encodeJson(warnings.length === 0 ? null : warnings)},"auth":${encodeJson(auth)},"mount_type":"${status === 200 ? mountType : ''}"}`;
  return responseOf({ status, body: new JsonText(body) });
}

function rawAnswer({ status = 200, type, body, headers }: RawResponse): HttpResponse {
  const allHeaders = {
    'cache-control': COMMON['cache-control'],
    ...(type === undefined ? {} : { 'content-type': type }),
    ...headers,
  };
  if (body === undefined) return { status, headers: allHeaders };
  return { status, headers: allHeaders, body: typeof body === 'string' ? utf8Bytes(body) : body };
}

/** The latest response headers. Most responses between two writes share them, so their text can be cached. */
let latest = { index: '', headers: COMMON };

/** Adds the state header and others to a response. @param index the value of `X-Vault-Index`, "" for none. */
export function withState(
  response: HttpResponse,
  index: string,
  added: Readonly<Record<string, string>>,
): HttpResponse {
  const state = index === '' ? {} : { 'x-vault-index': index };
  if (response.headers !== COMMON || Object.keys(added).length > 0)
    return { ...response, headers: { ...response.headers, ...added, ...state } };
  if (latest.index !== index) latest = { index, headers: { ...COMMON, ...state } };
  return { ...response, headers: latest.headers };
}

/**
 * Whether a response has something to wrap. Its status doesn't matter, because a batch that partly failed has results.
 * @param isOpen whether the path needs no token. No policy applies to those, and clients need their bare responses.
 */
export function isWrappable(reply: Reply, plain: HttpResponse, isOpen: boolean): boolean {
  if (reply.bare !== undefined) return !isOpen && plain.status === 200;
  // An empty list has become "not found".
  const isSent = plain.status === (reply.status ?? 200);
  return isSent && Boolean(reply.data ?? reply.auth ?? reply.leaseId);
}

/**
 * Replaces a response by a wrapping token. The status and the warnings stay, so that the sender notices a failure.
 * @param store stores the response in the vault.
 * @param formed puts the wrapping token into the form that the client wants.
 */
export async function wrappedResponse(
  reply: Reply,
  plain: HttpResponse,
  request: { readonly ttlMs: number; readonly path: string },
  store: (payload: RequestOf<'wrapping.wrap'>) => Promise<HandlerResponseOf<'wrapping.wrap'>>,
  formed: (info: http.WrapInfo) => http.WrapInfo,
): Promise<HttpResponse> {
  const wrapped = await store({ ...request, body: utf8Text(plain.body ?? new Uint8Array()) });
  // The accessor of a wrapped secret id is returned, so that its creator can still revoke it.
  const { secret_id_accessor: ofSecret } = (reply.data ?? {}) as { secret_id_accessor?: string };
  const accessor = reply.auth?.accessor ?? ofSecret;
  const wrapInfo = formed(wrapInfoOf(wrapped, accessor));
  const { warnings = [] } = reply;
  return envelopeResponse({ status: plain.status, wrapInfo, warnings }, 'read', '');
}

function isEmptyList(data: Json): boolean {
  const { keys } = (data ?? {}) as { readonly keys?: unknown };
  return Array.isArray(keys) && keys.length === 0;
}
