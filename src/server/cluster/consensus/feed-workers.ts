import type { Server } from '@grpc/grpc-js';
import { type Logger, quietMetrics } from '../../../lib/telemetry/index.ts';
import { FeedServer, type FeedServerOptions } from '../../../replication/index.ts';

/** Feeds workers of this node. They are not replicas of the cluster, so the metrics of its lag leave them out. */
export function feedWorkers(
  port: Pick<Server, 'addService'>,
  feed: Pick<FeedServerOptions, 'self' | 'source' | 'store' | 'clock'>,
  log: Logger,
): void {
  new FeedServer({
    ...feed,
    // This only keeps the feed open, also while the node is cut off. Reads get their proofs through `ReadLink`.
    readIndex: () => Promise.resolve(feed.store.revision),
    log: log.child({ part: 'workers' }),
    metrics: quietMetrics,
    requirePeerCertificate: false,
  }).register(port);
}
