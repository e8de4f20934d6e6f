import { request as httpRequest, type IncomingHttpHeaders } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { type Reach, responseBytes, serverNameOf } from '../../lib/index.ts';
import { egressAgent } from './egress-agent.ts';

const RESPONSE_BYTES_MAX = 1024 * 1024;

export interface OutsideRequest {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE';
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string | Uint8Array;
  /** The CA certificates (PEM) to trust instead of the system's. */
  readonly ca?: string | undefined;
  readonly answerBytesMax?: number;
  /** Whether to use the proxy in `HTTPS_PROXY`, if it applies. Default: yes. */
  readonly mayUseProxy?: boolean;
  readonly reach: Reach;
  readonly signal: AbortSignal;
}

export interface HttpResponse {
  readonly status: number;
  /** The response's headers, by their lower-case names. */
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Uint8Array;
}

/**
 * Sends a request to a configured server. The certificate is always checked. Redirects are not followed, so that only
 * the configured address gets the data.
 *
 * @throws Error if the request fails or the response is incomplete.
 */
export async function sendOutside(url: URL, query: OutsideRequest): Promise<HttpResponse> {
  const { method = 'GET', headers = {}, body, ca, reach, signal } = query;
  const { answerBytesMax = RESPONSE_BYTES_MAX, mayUseProxy = true } = query;
  const { host, lookup } = reach.to(url.hostname);
  const send = url.protocol === 'https:' ? httpsRequest : httpRequest;
  const agent = (mayUseProxy ? await egressAgent(url) : undefined) ?? false;
  const hostname = agent === false ? host : await reach.behindProxy(host);
  return await new Promise((resolve, reject) => {
    const request = send(
      url,
      {
        hostname,
        lookup,
        method,
        signal,
        agent,
        // Node would otherwise check the certificate for the name in a `host` header, if there is one.
        servername: serverNameOf(host),
        headers: {
          ...(hostname === host ? {} : { host: url.host }),
          ...headers,
          ...(body === undefined ? {} : { 'content-length': Buffer.byteLength(body) }),
        },
        ...(ca === undefined || ca === '' ? {} : { ca }),
      },
      (response) => {
        const { statusCode: status = 0 } = response;
        responseBytes(response, answerBytesMax).then(
          (bytes) => resolve({ status, headers: response.headers, bytes }),
          reject,
        );
      },
    );
    request.on('error', reject);
    request.end(body);
  });
}
