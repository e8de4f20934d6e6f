import { createServer } from 'node:http';
import { listen, type StaleMonitor } from '../index.ts';
import type { SessionPorts } from './accounts/account-session.ts';

/** Serves `/metrics` until it is disposed of. @throws StrongroomError if the address is in use. */
export function serveMetrics(
  address: string,
  ports: SessionPorts & { readonly stale: StaleMonitor },
): Promise<AsyncDisposable> {
  const server = createServer(({ url = '' }, response) => {
    if (url.split('?', 1)[0] !== '/metrics') response.writeHead(404).end();
    else
      response
        .writeHead(200, { 'content-type': 'text/plain; version=0.0.4' })
        .end(ports.stale.metrics());
  });
  const rights = { requiresHeader: false, hosts: [], isMetricsOnly: true, canQuit: false };
  return listen({ kind: 'tcp', address, tls: undefined, ...rights }, server, ports);
}
