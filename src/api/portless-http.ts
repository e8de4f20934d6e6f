import { defaultApiBounds } from './calls/bounds.ts';
import { type ApiDeps, CallRunner } from './calls/call-runner.ts';
import { type HttpDeps, HttpDispatcher } from './http/dispatcher.ts';
import type { HttpResponder } from './http/message.ts';

/** The HTTP API of a vault that has no port. Its requests arrive inside others, which the node's limits have counted. */
export function portlessHttp({
  facts,
  ...deps
}: Omit<ApiDeps, 'bounds'> & Pick<HttpDeps, 'facts'>): Pick<HttpResponder, 'answer'> {
  const runner = new CallRunner({ ...deps, bounds: defaultApiBounds });
  return new HttpDispatcher({
    runner,
    facts,
    isGrpcMethod: () => false,
    streamRoutes: [],
    streams: new Set(),
  });
}
