import { createServer, type IncomingHttpHeaders, type RequestListener, request } from 'node:http';
import { createServer as createTlsServer, request as tlsRequest } from 'node:https';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type Api, ModelCheck } from '../provider-models/model-check.ts';
import { testIdentity } from '../tls.ts';

/** The headers of responses that clients need. */
const PASSED = ['content-type', 'location', 'replay-nonce'];

export interface Exchange {
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  /** What the server behind has answered. */
  answer?: { readonly status: number; readonly body: string };
}

/** What happens to a request instead of, or after, the usual. */
export type Fault =
  /** The server behind never sees it. */
  | { readonly kind: 'answer'; readonly status: number; readonly body: string }
  /** It is carried out, but only the first half of the answer arrives. */
  | { readonly kind: 'half' };

export interface FaultyFront extends AsyncDisposable {
  readonly url: string;
  /** The CA of its certificate; "" without TLS. */
  readonly ca: string;
  readonly requests: Exchange[];
  /** Decides about each request. */
  fault: (exchange: Exchange) => Fault | undefined;
}

/**
 * Passes requests on to a server as they are, with the faults that a test wants.
 * @param options.ca of a server with TLS. The front then has TLS, too.
 * @param options.apis the models that requests must follow, if the server doesn't check that itself.
 */
export async function startFaultyFront(
  behind: string,
  { ca, apis = [] }: { readonly ca?: string; readonly apis?: readonly Api[] } = {},
): Promise<FaultyFront> {
  const model = new ModelCheck(...apis);
  const send = ca === undefined ? request : tlsRequest;
  const listener: RequestListener = (asked, response) => {
    const answer = async () => {
      const body = await buffer(asked);
      const { method = '', url: path = '', headers } = asked;
      const exchange: Exchange = { method, path, headers, body: body.toString() };
      front.requests.push(exchange);
      model.check(asked, exchange.body);
      const fault = front.fault(exchange);
      if (fault?.kind === 'answer') return response.writeHead(fault.status).end(fault.body);
      const passed = send(new URL(path, behind), { method, headers, ca }, (found) => {
        void buffer(found).then((whole) => {
          exchange.answer = { status: found.statusCode ?? 500, body: whole.toString() };
          const sent = fault === undefined ? whole : whole.subarray(0, whole.length / 2);
          const kept = Object.entries(found.headers).filter(([name]) => PASSED.includes(name));
          response.writeHead(found.statusCode ?? 500, Object.fromEntries(kept));
          response.end(sent);
        });
      });
      passed.on('error', () => response.destroy());
      return passed.end(body);
    };
    answer().catch(() => response.destroy());
  };
  const identity = ca === undefined ? undefined : await testIdentity();
  const server = identity
    ? createTlsServer({ cert: identity.certificate, key: identity.privateKey }, listener)
    : createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const front: FaultyFront = {
    ca: identity?.ca ?? '',
    url: `${identity ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}`,
    requests: [],
    fault: () => undefined,
    async [Symbol.asyncDispose]() {
      server.closeAllConnections();
      await new Promise((resolve) => server.close(resolve));
      model.verify();
    },
  };
  return front;
}
