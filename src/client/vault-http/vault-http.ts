import { setMaxListeners } from 'node:events';
import {
  type ClientRequest,
  type IncomingHttpHeaders,
  type OutgoingHttpHeaders,
  Agent as PlainAgent,
} from 'node:http';
import { type RequestOptions, Agent as SecureAgent } from 'node:https';
import type { ConnectionOptions } from 'node:tls';
import {
  type Backoff,
  CaFile,
  type Clock,
  type Consistency,
  caOption,
  connectFailureIn,
  consistencyHeader,
  hasCode,
  invalidRequest,
  noticeIn,
  type OnNotice,
  parseExactly,
  type Random,
  reportNotice,
  responseBytes,
  StrongroomError,
  SystemRandom,
  serverNameOptions,
  sleep,
  spreadBackoffMs,
  stringifyExactly,
  type TrustedCa,
  waitingClock,
  whyLost,
} from '../../lib/index.ts';
import {
  apiPath,
  bodyHeaders,
  callerHeaders,
  openRequest,
  RESPONSE_BYTES_MAX,
} from './open-request.ts';

export interface VaultHttpOptions {
  /** The servers, as `https://host:port`, `http://host:port` or `unix:///path`. The first one that answers is used. */
  readonly addresses: readonly string[];
  readonly ca?: TrustedCa | undefined;
  /** The client certificate and its key as PEM. */
  readonly certificate?: string | undefined;
  readonly privateKey?: string | undefined;
  readonly serverName?: string | undefined;
  /** The name to ask for in TLS. Unlike with `serverName`, the certificate is still checked for the address. */
  readonly sni?: string | undefined;
  /** Turns certificate checks off. Set it only if the user has explicitly asked for that. */
  readonly skipsVerification?: boolean | undefined;
  readonly token?: string | undefined;
  readonly namespace?: string | undefined;
  /** The name of this program, under which the vault records the versions of secrets that it has read. */
  readonly consumer?: string | undefined;
  /** How fresh reads must be. Default: the operator's setting. */
  readonly consistency?: Consistency | undefined;
  /** Called for each response that comes from a node in an outage, or has a warning. */
  readonly onNotice?: OnNotice | undefined;
  /** Timeout of one attempt. */
  readonly timeoutMs?: number | undefined;
  /** How often to retry if a server is temporarily unable to answer. */
  readonly retriesMax?: number | undefined;
  /**
   * All requests are safe to repeat. They then also move on from a server that is silent, sealed or cut off, and later
   * requests start with the server that has answered.
   */
  readonly isRepeatable?: boolean | undefined;
  readonly socketsMax?: number | undefined;
  readonly clock?: Clock | undefined;
  readonly random?: Random | undefined;
}

export interface VaultHttpRequest {
  readonly method: 'GET' | 'LIST' | 'POST' | 'PUT' | 'PATCH' | 'DELETE' | 'SCAN' | 'HEAD';
  /** The path below `/v1/`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  /** The request's body. It is sent as JSON, except for bytes, which are sent unchanged. */
  readonly body?: unknown;
  /** Token, namespace and consumer for this request, instead of the client's. `""` sends none. */
  readonly token?: string | undefined;
  readonly namespace?: string | undefined;
  readonly consumer?: string | undefined;
  readonly headers?: OutgoingHttpHeaders;
  readonly answerBytesMax?: number;
  /** Timeout and retries for this request, instead of the client's. */
  readonly timeoutMs?: number | undefined;
  readonly retriesMax?: number | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface VaultResponse {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  /** The response's body, exactly as it was received. */
  readonly bytes: Buffer;
  /** The parsed JSON body, see `parseExactly`. Undefined if the body is missing or not JSON. */
  readonly body: unknown;
}

const TIMEOUT_MS = 60_000;
const FRESHNESS_HEADERS = ['x-vault-index', 'x-vault-forward'];
const SOCKETS_MAX = 16;
const PAUSE: Backoff = { minMs: 1_000, maxMs: 15_000 };

/** Connects to servers with Vault's HTTP API: our own nodes, or other programs. */
export class VaultHttp implements Disposable {
  readonly #options: VaultHttpOptions;
  #servers: readonly URL[];
  readonly #plain: PlainAgent;
  readonly #secure: SecureAgent;
  readonly #clock: Clock;
  readonly #random: Random;

  /** @throws StrongroomError `request.invalid` for an invalid address. */
  constructor(options: VaultHttpOptions) {
    this.#options = options;
    this.#servers = options.addresses.map(parseAddress);
    if (this.#servers.length === 0) throw invalidRequest('At least one address is required');
    const sockets = { keepAlive: true, maxSockets: options.socketsMax ?? SOCKETS_MAX };
    this.#plain = new PlainAgent(sockets);
    // A resumed TLS session would skip the check against a replaced CA.
    const sessions = options.ca instanceof CaFile ? { maxCachedSessions: 0 } : {};
    this.#secure = new SecureAgent({ ...sockets, ...sessions, ...tlsOptions(options) });
    const connect = this.#secure.createConnection.bind(this.#secure);
    const withPresentCa: typeof connect = (to, done) =>
      connect({ ...to, ...caOption(options.ca), ...sniOptions(options.sni, to.host ?? '') }, done);
    this.#secure.createConnection = withPresentCa;
    this.#clock = options.clock ?? waitingClock;
    this.#random = options.random ?? new SystemRandom();
  }

  /**
   * Sends a request.
   * @returns every response, including refusals. `requireResponse` throws for those.
   * @throws StrongroomError `client.unreachable` if the request certainly did nothing, or else
   * `request.deadline-exceeded`
   */
  async send(request: VaultHttpRequest): Promise<VaultResponse> {
    const retriesMax = request.retriesMax ?? this.#options.retriesMax ?? 0;
    for (let failures = 1; ; failures++) {
      const isLast = failures > retriesMax;
      try {
        const response = await this.#sendToAny(request);
        reportNotice(this.#options.onNotice, noticeIn(response.headers));
        if (isLast || !isTemporary(response.status)) return response;
      } catch (error) {
        request.signal?.throwIfAborted();
        if (isLast || !this.#mayRetry(request, error)) throw error;
      }
      await sleep(this.#clock, spreadBackoffMs(PAUSE, failures, this.#random), request.signal);
      request.signal?.throwIfAborted();
    }
  }

  /** Closes idle connections. */
  [Symbol.dispose](): void {
    this.#plain.destroy();
    this.#secure.destroy();
  }

  async #sendToAny(request: VaultHttpRequest): Promise<VaultResponse> {
    const servers = this.#servers;
    let failure: unknown;
    let unavailable: VaultResponse | undefined;
    for (const [at, server] of servers.entries()) {
      try {
        const response = await this.#sendTo(server, request);
        if (this.#options.isRepeatable !== true) return response;
        if (!isTemporary(response.status)) {
          if (at > 0) this.#servers = [...servers.slice(at), ...servers.slice(0, at)];
          return response;
        }
        unavailable = response;
      } catch (error) {
        request.signal?.throwIfAborted();
        if (!this.#mayRetry(request, error)) throw error;
        failure = error;
      }
    }
    if (unavailable !== undefined) return unavailable;
    throw failure;
  }

  #mayRetry(request: VaultHttpRequest, error: unknown): boolean {
    return this.#options.isRepeatable === true || mayRetry(request, error);
  }

  async #sendTo(server: URL, request: VaultHttpRequest): Promise<VaultResponse> {
    const { method, answerBytesMax = RESPONSE_BYTES_MAX } = request;
    const isSocket = server.protocol === 'unix:';
    const isSecure = server.protocol === 'https:';
    const url = urlOf(isSocket ? new URL('http://localhost') : server, request);
    const body = bodyOf(request.body);
    const { signal } = request;
    const timeoutMs = request.timeoutMs ?? this.#options.timeoutMs ?? TIMEOUT_MS;
    const options: RequestOptions = {
      method,
      agent: isSecure ? this.#secure : this.#plain,
      headers: { ...this.#headersOf(request, body), ...request.headers },
      ...(isSocket ? { socketPath: decodeURIComponent(server.pathname) } : {}),
    };
    const name = isSocket ? server.href : server.host;
    signal?.throwIfAborted();
    const response = await openRequest(url, options, {
      write: (sent) => limited(sent, timeoutMs, signal).end(body),
      failure: (cause, isSent) =>
        isSent ? lost(name, cause, server.protocol === 'http:') : unreachable(name, cause),
    });
    const bytes = await responseBytes(response, answerBytesMax).catch((cause: Error) => {
      throw lost(name, cause);
    });
    const { statusCode: status = 0, headers } = response;
    return { status, headers, bytes, body: jsonIn(bytes) };
  }

  #headersOf(request: VaultHttpRequest, body: Uint8Array | undefined): OutgoingHttpHeaders {
    const token = request.token ?? this.#options.token ?? '';
    const namespace = request.namespace ?? this.#options.namespace ?? '';
    const consumer = request.consumer ?? this.#options.consumer ?? '';
    // A program behind a proxy may request its own freshness, also in Vault's way.
    const hasOwn =
      this.#options.consistency?.kind !== 'linearizable' &&
      FRESHNESS_HEADERS.some((name) => request.headers?.[name] !== undefined);
    return {
      ...callerHeaders({ token, namespace, consumer }),
      ...(hasOwn ? {} : consistencyHeader(this.#options.consistency)),
      ...bodyHeaders(request.method, body),
    };
  }
}

/**
 * Destroys a request when its time is over or the signal fires. It doesn't use `AbortSignal.any`, because a combined
 * signal costs more than the request and stays in memory as long as its sources.
 */
function limited(
  request: ClientRequest,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): ClientRequest {
  const abort = (why: string) => request.destroy(new Error(why));
  const timer = setTimeout(() => abort(`timed out after ${timeoutMs} ms`), timeoutMs);
  const cancel = () => abort('the request was cancelled');
  if (signal !== undefined) {
    // The signal's limit of listeners is lifted, because a whole program with many parallel requests may share it.
    setMaxListeners(0, signal);
    signal.addEventListener('abort', cancel, { once: true });
  }
  return request.once('close', () => {
    clearTimeout(timer);
    signal?.removeEventListener('abort', cancel);
  });
}

export function tlsOptions(options: Omit<VaultHttpOptions, 'addresses'>): ConnectionOptions {
  const { ca, certificate, privateKey, serverName, skipsVerification } = options;
  return {
    ...caOption(ca),
    ...(certificate === undefined ? {} : { cert: certificate }),
    ...(privateKey === undefined ? {} : { key: privateKey }),
    ...(serverName ? serverNameOptions(serverName) : {}),
    ...(skipsVerification === true ? { rejectUnauthorized: false } : {}),
  };
}

/** Asks for the certificate with this name, and checks it for the host. */
export function sniOptions(sni: string | undefined, host: string): ConnectionOptions {
  return sni === undefined ? {} : serverNameOptions(sni, host);
}

function parseAddress(address: string): URL {
  const isKnown = /^(?:https?|unix):\/\//i.test(address) && URL.canParse(address);
  if (isKnown) return new URL(address);
  throw invalidRequest(`Invalid address ${JSON.stringify(address)}: use https://HOST:PORT`);
}

function urlOf(server: URL, { path, query = {} }: VaultHttpRequest): URL {
  const url = new URL(server);
  url.pathname = url.pathname.replace(/\/$/, '') + apiPath(path);
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  return url;
}

function bodyOf(body: unknown): Uint8Array | undefined {
  if (body === undefined || body instanceof Uint8Array) return body;
  return Buffer.from(stringifyExactly(body));
}

function jsonIn(bytes: Buffer): unknown {
  if (bytes.length === 0) return undefined;
  try {
    return parseExactly(bytes.toString('utf8'));
  } catch {
    return undefined;
  }
}

/** Whether the problem may be temporary: the server is starting, has no leader, or is overloaded. */
function isTemporary(status: number): boolean {
  return status === 412 || status === 429 || (status >= 500 && status !== 501);
}

/** Whether a failed request may be repeated. A read always may, and a write only if it certainly did nothing. */
function mayRetry({ method }: VaultHttpRequest, error: unknown): boolean {
  if (hasCode(error, 'client.unreachable')) return true;
  const isRead = method === 'GET' || method === 'LIST' || method === 'SCAN' || method === 'HEAD';
  return isRead && hasCode(error, 'request.deadline-exceeded');
}

function unreachable(server: string, cause: Error): StrongroomError {
  const code = 'code' in cause ? String(cause.code) : '';
  const why = connectFailureIn(`${code} ${cause.message}`)?.why ?? cause.message.trim();
  return new StrongroomError('client.unreachable', `Cannot reach ${server}: ${why}`, { cause });
}

/** The error for a request that may have been carried out. Only the caller can decide whether to retry. */
function lost(server: string, cause: Error, isPlaintext = false): StrongroomError {
  return new StrongroomError(
    'request.deadline-exceeded',
    `${server} did not respond, and may have carried out the request: ${whyLost(cause, isPlaintext)}`,
    { cause },
  );
}
