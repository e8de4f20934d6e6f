import type { ChannelOptions } from '@grpc/grpc-js';
import type { Clock, Timer } from '../../../lib/index.ts';
import type { ConnectionCredentials } from './connection-credentials.ts';
import { peerChannelOptions } from './raft-service.ts';

/** Together a little longer than the time between pings. Checks are counted, so a stalled process blames no peer. */
const CHECK_MS = 500;
const SILENT_CHECKS_MAX = 14;

/** For connections with entries or snapshots. A late ping must not end them, so they need `watchSilence`. */
export const bulkChannelOptions: ChannelOptions = {
  ...peerChannelOptions,
  'grpc.keepalive_timeout_ms': 3_600_000,
};

/**
 * Detects a half-open connection. On a slow link, this node's pings wait behind megabytes of its own data, but the
 * peer's pings travel the other way. So any byte from the peer counts, once the connection has been established.
 */
export function watchSilence(
  connection: Pick<ConnectionCredentials, 'bytesRead'>,
  clock: Clock,
  onSilent: () => void,
): Timer {
  let bytes = connection.bytesRead;
  let silentChecks = 0;
  const check = (): void => {
    silentChecks = bytes > 0 && connection.bytesRead === bytes ? silentChecks + 1 : 0;
    bytes = connection.bytesRead;
    if (silentChecks >= SILENT_CHECKS_MAX) onSilent();
    else timer = clock.after(CHECK_MS, check);
  };
  let timer = clock.after(CHECK_MS, check);
  return { cancel: () => timer.cancel() };
}
