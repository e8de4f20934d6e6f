import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as listenRaw, type Socket } from 'node:net';
import { addressUnavailable, answerHalfOpen } from '../../../lib/index.ts';
import {
  ListingSocket,
  type ProxiedRequest,
  proxiedRequest,
  refuseWebPage,
  sendFailure,
  sendResponse,
} from '../../local-proxy/index.ts';
import type { CachedResponses } from '../cached-responses.ts';
import type { VaultSession } from '../vault-session.ts';
import type { ExtensionSettings } from './settings.ts';

interface ProxyDeps {
  readonly session: VaultSession;
  readonly answers: CachedResponses;
  readonly settings: Pick<ExtensionSettings, 'cachesByDefault' | 'prefetched'>;
}

const READS: readonly ProxiedRequest['method'][] = ['GET', 'LIST', 'HEAD'];
/** Headers that make a request bypass the cache. */
const OWN = ['x-vault-namespace', 'x-vault-wrap-ttl'] as const;

/**
 * Passes requests of the function to the vault, and adds the token. A function can choose with `X-Vault-Cache-Control`
 * (`cache`, `recache`, `nocache`) whether a response may come from the cache.
 * @throws StrongroomError if the address is in use.
 */
export async function startProxy(
  at: NonNullable<ExtensionSettings['proxy']>,
  deps: ProxyDeps,
): Promise<Disposable> {
  const http = createServer((request, response) => {
    answer(request, response, deps).catch((error: unknown) => sendFailure(response, error));
  });
  answerHalfOpen(http);
  const open = new Set<Socket>();
  const server = listenRaw((socket) => {
    open.add(socket);
    socket.once('close', () => open.delete(socket));
    socket.on('error', () => {});
    http.emit('connection', new ListingSocket(socket));
  });
  await new Promise<void>((resolve, reject) => {
    server.once('error', (error) =>
      reject(addressUnavailable(`${at.host}:${at.port}`, 'the function', error)),
    );
    server.listen(at.port, at.host, resolve);
  });
  return {
    [Symbol.dispose]() {
      for (const socket of open) socket.destroy();
      server.close();
    },
  };
}

async function answer(
  request: IncomingMessage,
  response: ServerResponse,
  { session, answers, settings }: ProxyDeps,
): Promise<void> {
  refuseWebPage(request, []);
  const proxied = await proxiedRequest(request);
  if (request.headers['x-vault-token-options'] === 'revoke') session.forget();
  const cacheControl = String(request.headers['x-vault-cache-control'] ?? '').split(/\s*,\s*/);
  const path = cachedPath(proxied);
  const mayCache =
    settings.cachesByDefault || cacheControl.includes('cache') || cacheControl.includes('recache');
  const isPrefetched =
    path !== undefined && settings.prefetched.includes(path) && answers.isFresh(path);
  if (path !== undefined && !cacheControl.includes('nocache') && (mayCache || isPrefetched))
    return sendResponse(response, await answers.get(path, cacheControl.includes('recache')));
  const body = proxied.body.length === 0 ? undefined : proxied.body;
  const passed = await session.pass({ ...proxied, body }).finally(() => {
    // A write without a response may have been applied, too.
    if (!READS.includes(proxied.method)) answers.forgetMountOf(proxied.path);
  });
  sendResponse(response, passed);
}

/** Returns the path under which a request's response is cached; undefined if it is not cached. */
function cachedPath({ method, path, query, token, headers }: ProxiedRequest): string | undefined {
  if (method !== 'GET' || token !== '' || OWN.some((name) => name in headers)) return undefined;
  const fields = new URLSearchParams(query).toString();
  const encoded = path.split('/').map(encodeURIComponent).join('/');
  return fields === '' ? encoded : `${encoded}?${fields}`;
}
