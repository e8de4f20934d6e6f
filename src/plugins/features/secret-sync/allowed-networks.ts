import { Networks, type Reach, readNetwork } from '../../../lib/index.ts';
import { egressAgent } from '../../../outbound/egress/index.ts';
import { StoreFailure } from './store-requests.ts';
import type { Connection, ConnectionField } from './sync-store.ts';

/** The settings with which a destination limits the addresses that get its copies. */
export const networkFields: readonly ConnectionField[] = [
  'allowedIpv4Addresses',
  'allowedIpv6Addresses',
  'allowedPorts',
  'disableStrictNetworking',
];

/** Returns why these settings are unusable. The port is checked only here, because redirects are never followed. */
export function faultOfNetworks(connection: Connection, address: string): string | undefined {
  const { allowedIpv4Addresses, allowedIpv6Addresses } = connection;
  const allowedPorts = connection.allowedPorts.map(Number);
  const isOf = (family: string) => (network: string) => readNetwork(network)?.family === family;
  if (!allowedIpv4Addresses.every(isOf('ipv4')))
    return 'allowed_ipv4_addresses must contain networks such as 192.0.2.0/24';
  if (!allowedIpv6Addresses.every(isOf('ipv6')))
    return 'allowed_ipv6_addresses must contain networks such as 2001:db8::/32';
  if (!allowedPorts.every((port) => Number.isInteger(port) && port >= 1 && port <= 65_535))
    return 'allowed_ports must contain numbers from 1 to 65535';
  if (connection.disableStrictNetworking || allowedPorts.length === 0) return undefined;
  const url = new URL(address);
  const port = Number(url.port) || (url.protocol === 'http:' ? 80 : 443);
  return allowedPorts.includes(port) ? undefined : `its port ${port} is not in allowed_ports`;
}

/** Narrows the addresses that the node may contact to the destination's networks. It never adds any. */
export function allowedReach(connection: Connection, reach: Reach): Reach {
  const listed = networksOf(connection);
  if (listed.length === 0) return reach;
  const networks = new Networks(listed);
  return reach.within((address) => networks.has(address));
}

/** @throws StoreFailure if a proxy would look up the store's address, which the node then could not check. */
export async function requireNoProxy(connection: Connection, address: string): Promise<void> {
  if (networksOf(connection).length > 0 && (await egressAgent(new URL(address))) !== undefined)
    throw new StoreFailure(
      'refused',
      "The allowed addresses cannot be enforced behind a proxy: add the destination to the node's NO_PROXY, or remove them",
    );
}

function networksOf(connection: Connection): readonly string[] {
  const { allowedIpv4Addresses, allowedIpv6Addresses, disableStrictNetworking } = connection;
  return disableStrictNetworking ? [] : [...allowedIpv4Addresses, ...allowedIpv6Addresses];
}
