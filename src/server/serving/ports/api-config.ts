import type { ApiServerOptions, PortSettings } from '../../../api/index.ts';
import type { NodeConfig } from '../../config/index.ts';

/**
 * The settings of the clients' port.
 * @param clientCa PEM, from `clientCaOf`.
 * @param processes how many processes of the node share its rate of requests.
 */
export function apiConfig(
  { api, limits }: NodeConfig,
  clientCa: string | undefined,
  processes = 1,
): Pick<ApiServerOptions, 'port' | 'bounds'> {
  return {
    port: { ...portSettings(api), clientCa },
    bounds: {
      messageBytesMax: limits.requestBytesMax,
      // Each process gets the full limit, which protects its own memory. All connections of a client may be at one
      // process, and more processes must not refuse what a single one accepts.
      nodeInFlightMax: limits.requestsInFlightMax,
      addressSharePercent: limits.addressSharePercent,
      ...(limits.requestsPerSecondMax === undefined
        ? {}
        : { nodeCallsPerSecond: Math.ceil(limits.requestsPerSecondMax / processes) }),
    },
  };
}

/** How many processes share the rate from the start. None is added while the node runs if the rate is limited. */
export function fixedProcesses({ processes }: Pick<NodeConfig, 'processes'>): number {
  return processes === 'auto' ? 1 : processes;
}

function portSettings(api: NodeConfig['api']): PortSettings {
  const { tlsMin, idleMs, forwardedFor, proxyProtocol } = api;
  const proxies = {
    ...(forwardedFor === undefined ? {} : { forwardedFor }),
    ...(proxyProtocol === undefined ? {} : { proxyProtocol }),
  };
  return {
    speaksTls12: tlsMin === '1.2',
    idleMs,
    ...(Object.keys(proxies).length === 0 ? {} : { proxies }),
  };
}
