import type { HandlerResponseOf } from '../../../wire/index.ts';
import type { Json } from '../fields/json.ts';
import { type Route, route } from '../route.ts';

/** Settings of the node that answers. */
export const nodeSettingRoutes: readonly Route[] = [
  // The path with `{part}` applies to the logger of one part of the node.
  ...['sys/loggers', 'sys/loggers/{part}'].map((path) =>
    route('read', path, async (c) => {
      const { loggers } = await c.ask('cluster.loggers', { part: c.path['part'] ?? '' });
      const found = loggers ?? [];
      return { data: Object.fromEntries(found.map(({ part, level }) => [part, level])) };
    }),
  ),
  route('read', 'sys/config/state/sanitized', async (c) => ({
    data: configOf(await c.ask('cluster.configuration')),
  })),
];

/**
 * Formats the node's configuration as Vault does. Settings that Vault lacks are in `settings`, under their own names.
 */
function configOf(shown: HandlerResponseOf<'cluster.configuration'>): {
  readonly [name: string]: Json;
} {
  const scheme = shown.apiPlaintext === true ? 'http' : 'https';
  const slots = shown.slots ?? [];
  return {
    api_addr: `${scheme}://${shown.apiAddress ?? ''}`,
    cluster_addr: `https://${shown.peerAddress ?? ''}`,
    listeners: [
      {
        type: 'tcp',
        config: { address: shown.apiListen ?? '', tls_disable: shown.apiPlaintext === true },
      },
    ],
    log_level: shown.logLevel ?? '',
    seals: slots.map(({ name, kind }) => ({ type: kind, name, disabled: false })),
    storage: { type: 'raft', node_id: shown.name ?? '' },
    node: { kind: shown.kind ?? '', region: shown.region ?? '' },
    metrics_addr: shown.metricsListen ?? '',
    profile: shown.profile ?? '',
    settings: shown.settings ?? {},
  };
}
