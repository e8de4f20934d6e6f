import type { IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import {
  jsonObjectIn,
  type Payload,
  responseText,
  StrongroomError,
  whyNoResponse,
} from '../../../lib/index.ts';

export interface KubernetesApiOptions {
  /** The API server's URL, such as `https://10.0.0.1:443`. */
  readonly host: string;
  /** CA certificate of the server, in PEM. */
  readonly ca?: string | undefined;
  /** Returns the token. Called for each request, because the token of a pod changes every hour. */
  readonly token: () => string | Promise<string>;
}

export interface KubernetesRequest {
  readonly method: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: Payload;
  /** The type of a `PATCH`. */
  readonly patch?: 'apply' | 'merge';
  readonly signal?: AbortSignal | undefined;
}

const PATCHES = {
  // JSON is valid YAML.
  apply: 'application/apply-patch+yaml',
  merge: 'application/merge-patch+json',
};
const TIMEOUT_MS = 30_000;
const RESPONSE_BYTES_MAX = 64 * 1024 * 1024;
const SOCKETS_MAX = 32;

/** A client for the API server of a cluster. */
export class KubernetesApi implements Disposable {
  readonly #host: string;
  readonly #token: KubernetesApiOptions['token'];
  readonly #agent: Agent;
  /** A separate connection pool for streams, which last for minutes and would block other requests. */
  readonly #streams: Agent;

  constructor({ host, ca, token }: KubernetesApiOptions) {
    this.#host = host.replace(/\/$/, '');
    this.#token = token;
    const trust = ca === undefined ? {} : { ca };
    this.#agent = new Agent({ keepAlive: true, maxSockets: SOCKETS_MAX, ...trust });
    this.#streams = new Agent({ keepAlive: false, ...trust });
  }

  /**
   * @param what the attempted action, such as "Cannot read the service account".
   * @throws StrongroomError `kubeapi.unreachable`, `kubeapi.conflict`, `kubeapi.refused` with the status in
   * `details.status`
   */
  async request(what: string, request: KubernetesRequest): Promise<Payload> {
    const limit = AbortSignal.timeout(TIMEOUT_MS);
    const { signal = limit } = request;
    const bounded = { ...request, signal: AbortSignal.any([signal, limit]) };
    const response = await this.#send(what, bounded, this.#agent);
    const text = await responseText(response, RESPONSE_BYTES_MAX).catch((error) => {
      throw unreachable(what, error);
    });
    const parsed = objectIn(text);
    const { statusCode: status = 0 } = response;
    if (status >= 200 && status < 300) return parsed;
    throw refusal(what, status, parsed);
  }

  /** Yields the objects of a response, one from each line, until the server or the signal ends it. */
  async *stream(
    what: string,
    request: KubernetesRequest & { readonly signal: AbortSignal },
  ): AsyncGenerator<Payload> {
    const response = await this.#send(what, request, this.#streams);
    const { statusCode: status = 0 } = response;
    if (status !== 200)
      throw refusal(what, status, objectIn(await responseText(response, RESPONSE_BYTES_MAX)));
    let rest = '';
    response.setEncoding('utf8');
    try {
      for await (const piece of response) {
        const lines = `${rest}${piece}`.split('\n');
        rest = lines.pop() ?? '';
        if (rest.length > RESPONSE_BYTES_MAX) throw new Error('the response is too large');
        for (const line of lines) if (line !== '') yield objectIn(line);
      }
    } catch (error) {
      // Node reports a response that was cancelled here as ECONNRESET.
      throw unreachable(what, request.signal.aborted ? request.signal.reason : error);
    } finally {
      response.destroy();
    }
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
    this.#streams.destroy();
  }

  async #send(what: string, request: KubernetesRequest, agent: Agent): Promise<IncomingMessage> {
    const { method, path, query, body, patch, signal } = request;
    const url = new URL(`${this.#host}${path}`);
    for (const [name, value] of Object.entries(query ?? {})) url.searchParams.set(name, value);
    const text = body === undefined ? undefined : JSON.stringify(body);
    const type = patch === undefined ? 'application/json' : PATCHES[patch];
    const headers = {
      accept: 'application/json',
      authorization: `Bearer ${(await this.#token()).trim()}`,
      ...(text === undefined
        ? {}
        : { 'content-type': type, 'content-length': Buffer.byteLength(text) }),
    };
    try {
      return await new Promise<IncomingMessage>((resolve, reject) => {
        const sent = httpsRequest(
          url,
          { method, headers, agent, ...(signal ? { signal } : {}) },
          resolve,
        );
        sent.on('error', reject);
        sent.end(text);
      });
    } catch (error) {
      throw unreachable(what, error);
    }
  }
}

function objectIn(text: string): Payload {
  return jsonObjectIn(text) ?? {};
}

/** Builds the error for a refused request. The server's message names objects and rights, but no Secret's content. */
function refusal(what: string, status: number, { message, reason }: Payload): StrongroomError {
  const why = typeof message === 'string' && message !== '' ? message : 'no reason given';
  const details = { status, reason: typeof reason === 'string' ? reason : '' };
  const code =
    status === 409
      ? 'kubeapi.conflict'
      : status >= 500 || status === 429
        ? 'kubeapi.unreachable'
        : 'kubeapi.refused';
  return new StrongroomError(code, `${what}: the API server returned ${status}: ${why}`, {
    details,
  });
}

function unreachable(what: string, cause: unknown): StrongroomError {
  if (cause instanceof StrongroomError) return cause;
  return new StrongroomError(
    'kubeapi.unreachable',
    `${what}: the API server is unreachable: ${whyNoResponse(cause)}`,
    { cause },
  );
}
