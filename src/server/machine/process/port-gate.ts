import { readFileSync } from 'node:fs';
import { ConnectionGate } from '../../../api/index.ts';
import { addressShare, type Clock } from '../../../lib/index.ts';
import type { Logger, Metrics } from '../../../lib/telemetry/index.ts';
import type { NodeConfig } from '../../config/index.ts';

const GREETING_MS_MAX = 10_000;
/** Files that the node opens for itself: log, state, audit files, connections to other nodes. */
const OWN_FILES = 100;
const OWN_PERCENT = 25;
/** If few files may be open, each port gets this share of those that are left. KMIP's comes out of `OWN_PERCENT`. */
const SHARE_PERCENT = { api: 70, peer: 25, metrics: 5, kmip: 10 } as const;

const WANTED = {
  api: 'connectionsMax',
  peer: 'peerConnectionsMax',
  metrics: 'metricsConnectionsMax',
  kmip: 'kmipConnectionsMax',
} as const;

export type PortGates = Set<Pick<ConnectionGate, 'crowd'>>;

/**
 * Creates the gate of a port. Together, the gates leave the node the descriptors that it needs, because without any it
 * could not open its own log.
 */
export function portGate(
  port: keyof typeof SHARE_PERCENT,
  limits: NodeConfig['limits'],
  deps: {
    readonly clock: Clock;
    readonly log: Logger;
    readonly metrics: Metrics;
    readonly gates: PortGates;
  },
): ConnectionGate {
  const filesMax = openFilesMax();
  const left = Math.max(0, filesMax * (1 - OWN_PERCENT / 100) - OWN_FILES);
  const affordable = Math.max(1, Math.floor((left * SHARE_PERCENT[port]) / 100));
  const configured = limits[WANTED[port]];
  const connectionsMax = Math.min(configured, affordable);
  if (connectionsMax < configured) {
    deps.log.warn(
      { port, connectionsMax, configured, filesMax },
      'A port accepts fewer connections than configured, because this process may not open enough files: raise that limit (LimitNOFILE, ulimit -n)',
    );
  }
  const bounds = {
    connectionsMax,
    addressConnectionsMax: addressShare(connectionsMax, limits.addressSharePercent),
    greetingMsMax: GREETING_MS_MAX,
  };
  const gate = new ConnectionGate(port, bounds, deps);
  deps.gates.add(gate);
  return gate;
}

/** Returns the limit of open files. Node raises the soft limit to the hard one when it starts. */
function openFilesMax(): number {
  try {
    const [, soft] =
      /^Max open files +(\d+)/m.exec(readFileSync('/proc/self/limits', 'utf8')) ?? [];
    return soft === undefined ? Number.MAX_SAFE_INTEGER : Number(soft);
  } catch {
    // This is not Linux and the limit is unknown, so the configured limits apply.
    return Number.MAX_SAFE_INTEGER;
  }
}
