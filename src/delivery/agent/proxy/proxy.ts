import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import {
  bodyOf,
  type ProxiedRequest,
  proxiedRequest,
  refuseWebPage,
  sendFailure,
  sendJson,
  sendResponse,
} from '../../../client/local-proxy/index.ts';
import type { VaultHttp, VaultResponse } from '../../../client/vault-http/index.ts';
import { StrongroomError } from '../../../lib/index.ts';
import type { Logger } from '../../../lib/telemetry/index.ts';
import { isSameToken, type LoginSession } from '../../login/index.ts';
import type { ListenerConfig, ProxyConfig } from '../config/agent-config.ts';
import type { StaleMonitor } from '../reads/stale-monitor.ts';
import { withoutOwnToken } from './own-token.ts';
import type { CachedResponse, ResponseCache } from './response-cache.ts';

export interface ProxyOptions {
  readonly http: VaultHttp;
  /** The vault's address for browsers; undefined if the agent reaches it through a socket. */
  readonly vaultAddress: string | undefined;
  readonly config: ProxyConfig;
  readonly session: LoginSession | undefined;
  readonly cache: ResponseCache | undefined;
  readonly stale: StaleMonitor;
  readonly log: Logger;
  readonly quit: () => void;
}

/** Matches the agent's own endpoints, under the names of both `vault agent` and `vault proxy`. */
const OWN = /^\/(?:agent|proxy)\/v1\/(.*)$/s;
/** Body limit of a request to clear the cache: enough for the longest path or token. */
const CLEAR_BYTES_MAX = 16 * 1024;
/** Matches the console's paths and "/", which a browser requests first. */
const PAGE = /^\/(?:ui(?:\/.*)?)?$/;

/** Answers local programs in place of the vault. */
export class Proxy {
  readonly #options: ProxyOptions;
  readonly #counts = { requests: 0, shared: 0, failures: 0 };

  constructor(options: ProxyOptions) {
    this.#options = options;
  }

  /** The server for one listener, whose settings define what it allows. */
  server(listener: ListenerConfig): Server {
    return createServer((request, response) => {
      this.#answer(listener, request, response).catch((error: unknown) => {
        this.#counts.failures++;
        sendFailure(response, error);
      });
    });
  }

  async #answer(
    listener: ListenerConfig,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const path = request.url?.split('?', 1)[0] ?? '';
    const own = OWN.exec(path)?.[1];
    if (own === 'metrics') return this.#sendMetrics(response);
    if (listener.isMetricsOnly) return sendJson(response, 404, { errors: [] });
    if (PAGE.test(path)) return this.#leadToConsole(request.url ?? '', response);
    // A server that was tricked into sending a request can't set this header.
    if (listener.requiresHeader && request.headers['x-vault-request'] !== 'true')
      return sendJson(response, 412, { errors: ['missing "X-Vault-Request" header'] });
    if (own !== undefined) {
      refuseWebPage(request, listener.hosts);
      return await this.#command(listener, own, request, response);
    }
    const proxied = await proxiedRequest(request);
    const { ownToken } = this.#options.config;
    const isOwn = ownToken === 'always' || (ownToken === 'without' && proxied.token === '');
    if (isOwn) refuseWebPage(request, listener.hosts);
    await this.#pass(proxied, isOwn, response);
  }

  /** Redirects browsers to the vault's console, because its sessions must not use the agent's token. */
  #leadToConsole(path: string, response: ServerResponse): void {
    const { vaultAddress } = this.#options;
    response.setHeader('content-type', 'text/plain; charset=utf-8');
    if (vaultAddress === undefined)
      return void response
        .writeHead(404)
        .end("The agent has no console: open the vault's console\n");
    const location = new URL(path === '/' ? '/ui/' : path, vaultAddress).href;
    response.writeHead(307, { location });
    response.end(`The agent has no console: the vault's console is at ${location}\n`);
  }

  /** @param isOwn whether the request gets the agent's token. */
  async #pass(request: ProxiedRequest, isOwn: boolean, response: ServerResponse): Promise<void> {
    const { http, session, cache } = this.#options;
    this.#counts.requests++;
    const own = session?.current?.token ?? '';
    const token = isOwn ? own : request.token;
    const send = (signal?: AbortSignal) =>
      http.send({
        ...request,
        token,
        // Programs name their own namespace, as without a proxy.
        namespace: '',
        body: request.body.length === 0 ? undefined : request.body,
        signal,
        // A request with a timeout has a cached response, so it is not retried.
        retriesMax: signal === undefined ? undefined : 0,
      });
    const found: CachedResponse =
      cache === undefined
        ? { answer: await send(), ageMs: undefined }
        : await cache.answer(request, token, send);
    if (found.ageMs !== undefined) this.#counts.shared++;
    if (isOwn && found.answer.status === 403) void session?.recheck(own);
    const answer =
      session === undefined ? found.answer : withoutOwnToken(found.answer, request, token, own);
    this.#send(response, answer, found.ageMs, cache !== undefined);
  }

  #send(
    response: ServerResponse,
    answer: VaultResponse,
    ageMs: number | undefined,
    hasCache: boolean,
  ): void {
    const headers = {
      ...answer.headers,
      ...(hasCache ? { 'x-cache': ageMs === undefined ? 'MISS' : 'HIT' } : {}),
      ...(ageMs === undefined ? {} : { age: String(Math.round(ageMs / 1_000)) }),
    };
    sendResponse(response, { ...answer, headers });
  }

  async #command(
    { canQuit }: ListenerConfig,
    name: string,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    const isPost = request.method === 'POST' || request.method === 'PUT';
    if (name === 'quit' && canQuit && isPost) {
      sendJson(response, 200, undefined);
      this.#options.quit();
    } else if (name === 'cache-clear' && isPost) {
      this.#clear((await bodyOf(request, CLEAR_BYTES_MAX)).toString('utf8'));
      sendJson(response, 200, undefined);
    } else
      sendJson(response, name === 'quit' || name === 'cache-clear' ? 405 : 404, { errors: [] });
  }

  /**
   * Clears the cache by `{"type": "all" | "request_path" | "token", "value": ...}`. Any other type clears everything.
   */
  #clear(text: string): void {
    let request: { readonly type?: unknown; readonly value?: unknown };
    try {
      request = JSON.parse(text) as typeof request;
    } catch {
      throw new StrongroomError('request.invalid', 'Send {"type": "all"}');
    }
    const value = typeof request.value === 'string' ? request.value : '';
    const start = value.replace(/^\/?(?:v1\/)?/, '');
    const { cache } = this.#options;
    if (request.type === 'request_path') cache?.clear(({ path }) => path.startsWith(start));
    else if (request.type === 'token') cache?.clear(({ token }) => isSameToken(token, value));
    else cache?.clear();
  }

  #sendMetrics(response: ServerResponse): void {
    const { requests, shared, failures } = this.#counts;
    const lines = [
      ['requests_total', 'Requests from local programs', requests],
      ['shared_answers_total', 'Requests served without contacting the vault', shared],
      ['failures_total', 'Requests that could not be served', failures],
    ].map(
      ([name, about, count]) =>
        `# HELP strongroom_agent_${name} ${about}\n# TYPE strongroom_agent_${name} counter\nstrongroom_agent_${name} ${count}\n`,
    );
    lines.push(this.#options.stale.metrics());
    response.writeHead(200, { 'content-type': 'text/plain; version=0.0.4' }).end(lines.join(''));
  }
}
