import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from 'node:http';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import {
  asAbortSignal,
  backoffMs,
  type Cancellation,
  caOption,
  responseText,
  StrongroomError,
  sleep,
  type TrustedCa,
  waitingClock,
  whyNoResponse,
  withoutBrackets,
} from '../../../lib/index.ts';
import { xmlTexts } from '../../../outbound/aws/index.ts';
import { egressAgent } from '../../../outbound/egress/index.ts';
import { storageFailed } from './storage-failure.ts';
import type { StoreBody } from './store-body.ts';
import { CODE, Refused } from './store-refusal.ts';

const SILENCE_MS = 30_000;
/** Number of attempts. They take about 15 seconds together, which is enough for a store to restart. */
const TRIES_MAX = 8;
const PAUSE = { minMs: 200, maxMs: 5_000 };
const RESPONSE_BYTES_MAX = 8 * 1024 * 1024;

export interface StoreRequest {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  /** The key in the bucket; empty for the bucket itself. */
  readonly key?: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: StoreBody;
  /** The outermost element of the response. A response without it is incomplete. */
  readonly expects?: string;
}

export interface StoreResponse {
  readonly headers: IncomingMessage['headers'];
  readonly xml: string;
  readonly texts: ReadonlyMap<string, readonly string[]>;
}

export interface SentRequest {
  readonly origin: URL;
  /** The encoded path, with the query. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
}

/** One bucket of a store with an XML API. */
export interface StoreAccess {
  /** The store's name in errors, such as "the S3 store". */
  readonly store: string;
  /** The CA certificates to trust, in PEM. If undefined, Node's own list is used. */
  readonly ca: TrustedCa | undefined;
  /** Adds the address and the credentials. @param headers what describes the body. */
  prepare(request: StoreRequest, headers: Readonly<Record<string, string>>): Promise<SentRequest>;
}

/** Sends requests to one bucket, and repeats them while the store is busy or away. */
export class StoreClient implements Disposable {
  readonly #access: StoreAccess;
  #agent: HttpAgent | undefined;

  constructor(access: StoreAccess) {
    this.#access = access;
  }

  /** Repeats the request until the store accepts or rejects it. @param what for errors: "list the backups". */
  async request(what: string, request: StoreRequest, signal: Cancellation): Promise<StoreResponse> {
    return this.#again(what, signal, async () => {
      const response = await this.#send(request, signal);
      const xml = await responseText(response, RESPONSE_BYTES_MAX);
      const texts = await xmlTexts(xml);
      // Some stores answer 200 at once, keep the connection alive with blanks, and report a failure at the end.
      const code = texts?.get(CODE)?.[0];
      if (response.statusCode === undefined || response.statusCode >= 300 || code !== undefined)
        throw new Refused(this.#access.store, response, texts);
      if (request.expects !== undefined && texts?.has(request.expects) !== true)
        throw new Incomplete();
      return { headers: response.headers, xml, texts: texts ?? new Map() };
    });
  }

  /** Streams the content of a file. If the connection breaks, it resumes there. */
  async *read(what: string, key: string, signal: Cancellation): AsyncGenerator<Uint8Array> {
    let at = 0;
    let etag: string | undefined;
    for (let breaks = 0; ; ) {
      const headers = at === 0 ? {} : { range: `bytes=${at}-`, ...(etag && { 'if-match': etag }) };
      const response = await this.#again(what, signal, async () => {
        const begun = await this.#send({ method: 'GET', key, headers }, signal);
        if (begun.statusCode === (at === 0 ? 200 : 206)) return begun;
        throw new Refused(
          this.#access.store,
          begun,
          await xmlTexts(await responseText(begun, RESPONSE_BYTES_MAX)),
        );
      });
      etag ??= response.headers.etag;
      const before = at;
      try {
        for await (const chunk of response) {
          at += (chunk as Buffer).length;
          yield chunk as Buffer;
        }
        return;
      } catch (error) {
        signal.throwIfAborted();
        breaks = at > before ? 1 : breaks + 1;
        if (breaks >= TRIES_MAX || error instanceof StrongroomError) {
          throw storageFailed(what, this.#unreachable(error), error);
        }
      } finally {
        response.destroy();
      }
    }
  }

  [Symbol.dispose](): void {
    this.#agent?.destroy();
  }

  async #again<T>(what: string, signal: Cancellation, attempt: () => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      signal.throwIfAborted();
      try {
        return await attempt();
      } catch (error) {
        signal.throwIfAborted();
        if (tries < TRIES_MAX && isRetryable(error)) {
          await sleep(waitingClock, backoffMs(PAUSE, tries), signal);
          continue;
        }
        // Our own errors, such as a refused access token, already explain the cause.
        if (error instanceof StrongroomError) throw storageFailed(what, error.message, error);
        if (!(error instanceof Refused)) throw storageFailed(what, this.#unreachable(error));
        const { why, status, code } = error;
        throw storageFailed(what, why, undefined, {
          status,
          ...(code === '' ? {} : { said: code }),
        });
      }
    }
  }

  async #send(request: StoreRequest, signal: Cancellation): Promise<IncomingMessage> {
    const { method, body } = request;
    const { origin, path, headers } = await this.#access.prepare(request, describing(request));
    const send = origin.protocol === 'https:' ? httpsRequest : httpRequest;
    this.#agent ??= await agentFor(origin);
    const agent = this.#agent;
    return await new Promise((resolve, reject) => {
      const call = send({
        protocol: origin.protocol,
        // An IPv6 address without its brackets.
        hostname: withoutBrackets(origin.hostname),
        port: origin.port,
        method,
        path,
        headers,
        agent,
        ...caOption(this.#access.ca),
        signal: asAbortSignal(signal),
        timeout: SILENCE_MS,
      });
      call.once('response', resolve);
      call.once('timeout', () => call.destroy(new Silence()));
      call.once('error', reject);
      call.end(body?.bytes);
    });
  }

  #unreachable(error: unknown): string {
    const why = error instanceof Incomplete ? 'its response is incomplete' : whyNoResponse(error);
    return `${this.#access.store} did not respond: ${why}`;
  }
}

/** The headers that describe the body. */
function describing({ method, body, headers }: StoreRequest): Readonly<Record<string, string>> {
  const hasBody = method === 'PUT' || method === 'POST';
  return {
    ...(hasBody
      ? {
          'content-type': 'application/octet-stream',
          'content-length': String(body?.bytes.length ?? 0),
        }
      : {}),
    ...(body === undefined ? {} : { 'content-md5': body.md5 }),
    ...headers,
  };
}

/** A path and its query, encoded as all stores expect it. */
export function encodedPath(
  base: string,
  { key = '', query }: Pick<StoreRequest, 'key' | 'query'>,
): string {
  const path = `${base}/${key.split('/').map(encodeURIComponent).join('/')}`;
  const fields = new URLSearchParams(query).toString().replaceAll('+', '%20');
  return fields === '' ? path : `${path}?${fields}`;
}

export function escapedXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}

function isRetryable(error: unknown): boolean {
  if (error instanceof Refused) return error.isRetryable;
  return !(error instanceof StrongroomError) || error.code === 'account.server-unreachable';
}

async function agentFor(url: URL): Promise<HttpAgent> {
  const options = { keepAlive: true, maxSockets: 2 };
  const proxied = await egressAgent(url, options);
  return proxied ?? (url.protocol === 'https:' ? new HttpsAgent(options) : new HttpAgent(options));
}

class Silence extends Error {}
class Incomplete extends Error {}
