import { LinkedCancel, StrongroomError, utf8Bytes, utf8Text } from '../../lib/index.ts';
import type { http } from '../../lib/wire/index.ts';
import { ageIn } from '../calls/response-notes.ts';
import { requireAccess } from './access.ts';
import { envelopeResponse } from './envelope.ts';
import { encodeJson, JsonText } from './fields/json.ts';
import type { DirectRoute, HttpCall } from './http-call.ts';
import { HttpFault, type HttpRequest, type HttpResponder, type HttpResponse } from './message.ts';

const PATHS_MAX = 64;
const LOGIN = /^(?:[^?]+\/)?auth\/[^?]+\/login(?:\/[^/?]+)?$/;
const JSON_TYPE = 'application/json';
const OF_TOKEN = ['x-vault-token', 'x-strongroom-token', 'authorization'];
/** Headers that apply only to the batch as a whole, and are not copied to its reads. */
const OF_BATCH = [
  'content-type',
  'content-length',
  'origin',
  'x-strongroom-request-id',
  'x-strongroom-request-age-ms',
];

type Headers = HttpRequest['headers'];

interface BatchRequest {
  readonly login: { readonly path: string; readonly body: Uint8Array } | undefined;
  /** The paths to read, each as it would follow "/v1/" in a URL. */
  readonly paths: readonly string[];
  readonly wantsToken: boolean;
}

/**
 * Reads several secrets with one request, and can log in before that. So a program that has just started gets its secrets
 * within one round trip.
 *
 * The login and each read go through `answer` like requests of their own. So the same policies, quotas, limits and audit
 * records apply to them.
 */
export function batchReadRoute(answer: HttpResponder['answer']): DirectRoute {
  return {
    verb: 'write',
    template: 'sys/batch-read',
    isOpen: true,
    async respond(call) {
      const { login, paths, wantsToken } = requestIn(call);
      // An unauthenticated client must not turn one request into many.
      if (login === undefined && (call.token ?? '') === '') await requireAccess(call);
      const batch = new Batch(call, answer);
      if (login === undefined) return batch.reply(await batch.read(paths, batch.headers), null);
      const entered = await batch.logIn(login);
      const auth = authIn(entered);
      // Without a token, the login was refused or needs a second factor, so its response is returned.
      if (!auth?.client_token) return entered;
      const headers = batch.headersOf(auth, entered);
      const responses = await batch.read(paths, headers);
      if (wantsToken) return batch.reply(responses, auth);
      await batch.endToken(auth, responses, headers);
      return batch.reply(responses, null);
    },
  };
}

/** @throws HttpFault */
function requestIn({ fields }: HttpCall): BatchRequest {
  const paths = fields.value('paths') ?? [];
  const isList = Array.isArray(paths) && paths.every((item) => typeof item === 'string');
  if (!isList) throw new HttpFault(400, 'paths must be a list of strings');
  if (paths.length > PATHS_MAX) throw new HttpFault(400, `paths has more than ${PATHS_MAX} items`);
  const login = fields.value('login') as { readonly path?: unknown; readonly data?: object } | null;
  const wantsToken = fields.flag('token') !== false;
  const named = { paths: [...new Set<string>(paths)], wantsToken };
  if (login === undefined || login === null) return { ...named, login: undefined };
  const { path, data = {} } = login;
  if (typeof path !== 'string' || !LOGIN.test(path))
    throw new HttpFault(400, 'login.path must be a login path, such as "auth/aws/login"');
  return { ...named, login: { path, body: utf8Bytes(JSON.stringify(data)) } };
}

/** One batch request, with the login and the reads that it causes. */
class Batch {
  readonly #call: HttpCall;
  readonly #answer: HttpResponder['answer'];
  /** The client's headers, which each request of the batch gets. */
  readonly headers: Headers;

  constructor(call: HttpCall, answer: HttpResponder['answer']) {
    const { caller, request } = call.parts;
    this.#call = call;
    this.#answer = answer;
    this.headers = changed(request.headers, OF_BATCH, {
      // The namespace is passed on explicitly, because the client may have named it in the path.
      'x-vault-namespace': caller.namespace,
      'x-strongroom-correlation-id': caller.correlationId,
    });
  }

  async logIn({ path, body }: NonNullable<BatchRequest['login']>): Promise<HttpResponse> {
    const { headers } = this.#call.parts.request;
    const added: Record<string, string> = { 'content-type': JSON_TYPE };
    // The login keeps the request id, so that a client that repeats its batch gets the same token.
    for (const name of ['x-strongroom-request-id', 'x-strongroom-request-age-ms']) {
      const [value] = headers.get(name) ?? [];
      if (value !== undefined) added[name] = value;
    }
    const own = changed(this.headers, OF_TOKEN, added);
    return await this.#send({ method: 'POST', target: `/v1/${path}`, headers: own, body });
  }

  /**
   * The headers of reads with a new token. A stored token is only known from the revision at which it was created. The
   * state there is newer than the client's request, so it satisfies every consistency.
   */
  headersOf({ client_token, token_type }: http.Auth, { headers = {} }: HttpResponse): Headers {
    const token = { 'x-vault-token': client_token };
    const index = headers['x-vault-index'];
    return token_type === 'batch' || index === undefined
      ? changed(this.headers, OF_TOKEN, token)
      : changed(this.headers, [...OF_TOKEN, 'x-strongroom-consistency'], {
          ...token,
          'x-vault-index': index,
        });
  }

  /** @throws StrongroomError `request.too-large` */
  async read(
    paths: readonly string[],
    headers: Headers,
  ): Promise<ReadonlyMap<string, HttpResponse>> {
    const body = new Uint8Array();
    const responses = await Promise.all(
      paths.map(async (path) => {
        const target = `/v1/${path}`;
        return [path, await this.#send({ method: 'GET', target, headers, body })] as const;
      }),
    );
    const { messageBytesMax: max } = this.#call.parts.runner.parts.bounds;
    const bytes = responses.reduce((sum, [, response]) => sum + (response.body?.length ?? 0), 0);
    if (bytes <= max) return new Map(responses);
    throw new StrongroomError(
      'request.too-large',
      `The secrets have ${bytes} bytes, more than the ${max} allowed in one response; read fewer at once`,
      { details: { bytes, max } },
    );
  }

  /** Revokes a stored token that the client doesn't want, unless leases depend on it. */
  async endToken(
    { token_type }: http.Auth,
    responses: ReadonlyMap<string, HttpResponse>,
    headers: Headers,
  ): Promise<void> {
    if (token_type === 'batch' || [...responses.values()].some(hasLease)) return;
    const body = new Uint8Array();
    await this.#send({ method: 'POST', target: '/v1/auth/token/revoke-self', headers, body });
  }

  reply(responses: ReadonlyMap<string, HttpResponse>, auth: http.Auth | null): HttpResponse {
    this.#call.signal.throwIfAborted();
    const members = [...responses].map(
      ([path, response]) => `${JSON.stringify(path)}:${itemOf(response)}`,
    );
    const data = new JsonText(`{"answers":{${members.join()}}}`);
    return envelopeResponse({ data, auth }, 'write', this.#call.parts.requestId);
  }

  async #send(request: HttpRequest): Promise<HttpResponse> {
    const { connection } = this.#call.parts.caller;
    using gone = new LinkedCancel(this.#call.signal);
    const response = await this.#answer(request, connection, gone);
    this.#call.scope.addNotes(ageIn(response.headers));
    if (response.pieces === undefined) return response;
    const refusal = new HttpFault(400, 'a stream cannot be read in a batch');
    gone.abort(refusal);
    throw refusal;
  }
}

function changed(
  headers: Headers,
  without: readonly string[],
  added: Readonly<Record<string, string>>,
): Headers {
  const own = new Map(headers);
  for (const name of without) own.delete(name);
  for (const [name, value] of Object.entries(added)) own.set(name, [value]);
  return own;
}

function isJson({ headers = {}, body }: HttpResponse): boolean {
  return headers['content-type'] === JSON_TYPE && body !== undefined && body.length > 0;
}

function authIn(response: HttpResponse): http.Auth | undefined {
  return response.status === 200 ? (envelopeOf(response).auth ?? undefined) : undefined;
}

function hasLease(response: HttpResponse): boolean {
  return (envelopeOf(response).lease_id ?? '') !== '';
}

function envelopeOf(response: HttpResponse): http.Envelope {
  return isJson(response) ? JSON.parse(utf8Text(response.body ?? new Uint8Array())) : {};
}

/**
 * Formats one result of a batch. Its body is inserted unparsed, so that numbers keep all their digits. A body that
 * isn't JSON becomes a text.
 */
function itemOf(response: HttpResponse): string {
  const { status, headers = {}, body } = response;
  const text = utf8Text(body ?? new Uint8Array());
  const json = isJson(response) ? text : encodeJson(text === '' ? null : text);
  const code = headers['x-strongroom-error'] ?? '';
  const error = code === '' ? '' : `"code":${JSON.stringify(code)},`;
  return `{"status":${status},${error}"body":${json}}`;
}
