import { type ChannelCredentials, type ChannelOptions, Client } from '@grpc/grpc-js';
import { grpcServerName, splitAddress } from '../../../lib/index.ts';

const common: ChannelOptions = {
  // A company's proxy is for connections out of its network, not between nodes.
  'grpc.enable_http_proxy': 0,
  // A retry buffer would retain every message ever sent on a long stream (grpc-node #2371).
  'grpc.enable_retries': 0,
  // Each stream has its own connection, so that none shares a flow-control window or inherits a backoff.
  'grpc.use_local_subchannel_pool': 1,
};

/** Creates every connection from one node to another. */
export function openPeerClient(
  address: string,
  credentials: ChannelCredentials,
  options: ChannelOptions = {},
): Client {
  const serverName = grpcServerName(splitAddress(address).host);
  return new Client(address, credentials, { ...options, ...common, ...serverName });
}
