import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { Socket } from 'node:net';
import { StrongroomError, withoutBrackets } from '../../lib/index.ts';
import { proxyFor } from './proxy-for.ts';

/**
 * Connects to the server of a URL through the proxy in `HTTPS_PROXY`, without TLS inside. Returns undefined if no proxy
 * applies to the URL.
 *
 * @throws StrongroomError `client.unreachable` if the proxy refuses, and the error of a failed connection to it.
 */
export async function connectThroughProxy(
  url: URL,
  signal: AbortSignal,
): Promise<Socket | undefined> {
  const proxy = proxyFor(url, process.env);
  if (proxy === undefined) return undefined;
  const authority = `${url.hostname}:${url.port || 443}`;
  const user = [proxy.username, proxy.password].map(decodeURIComponent).join(':');
  const send = proxy.protocol === 'https:' ? httpsRequest : httpRequest;
  return await new Promise((resolve, reject) => {
    const request = send({
      host: withoutBrackets(proxy.hostname),
      port: proxy.port || (proxy.protocol === 'https:' ? 443 : 80),
      method: 'CONNECT',
      path: authority,
      headers: {
        host: authority,
        ...(user === ':' ? {} : { 'proxy-authorization': `Basic ${btoa(user)}` }),
      },
      agent: false,
      signal,
    });
    const refused = (status = 0) =>
      new StrongroomError(
        'client.unreachable',
        `Cannot connect to ${authority}: the proxy in HTTPS_PROXY responded with ${status}`,
      );
    request.once('error', reject);
    request.once('connect', (response, socket, head) => {
      if (response.statusCode !== 200) {
        socket.destroy();
        reject(refused(response.statusCode));
        return;
      }
      if (head.length > 0) socket.unshift(head);
      resolve(socket);
    });
    request.once('response', (response) => {
      response.destroy();
      reject(refused(response.statusCode));
    });
    request.end();
  });
}
