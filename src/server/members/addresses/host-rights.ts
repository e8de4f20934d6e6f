import type { X509Certificate } from 'node:crypto';
import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { canonicalAddress, isLoopback } from '../../../lib/index.ts';
import { chainOf, hostOf } from '../../cluster/certificates/index.ts';
import type { Members } from '../../cluster/records/members.ts';

const LOOKUP_MS = 2_000;
const RESPONSE_MS = 3_000;

/** A node that requests a certificate, and its evidence for the hosts in it. */
export interface HostRequester {
  /** The node's own addresses, as `host:port`. */
  readonly addresses: readonly string[];
  /** The IP address that the request came from; empty if it is unknown. */
  readonly from: string;
  /** Hosts that an operator has allowed, and those in the node's present certificate. */
  readonly granted: readonly string[];
  /** Whether these certificates belong to the requesting node. */
  readonly isOwn: (chain: readonly X509Certificate[]) => boolean;
}

/** Access to the network, which tests replace. */
export interface HostNetwork {
  /** Returns the IP addresses of a host; none if the name does not exist. */
  readonly addressesOf: (host: string) => Promise<readonly string[]>;
  /** The certificate chain of a TLS listener; empty if nothing answers. */
  readonly chainAt: (address: string) => Promise<readonly X509Certificate[]>;
}

export const systemNetwork: HostNetwork = {
  async addressesOf(host) {
    const late = new Promise<[]>((resolve) => setTimeout(resolve, LOOKUP_MS, []).unref());
    const found = lookup(host, { all: true }).catch(() => []);
    return (await Promise.race([found, late])).map(({ address }) => address);
  },
  chainAt: (address) => chainOf(address, AbortSignal.timeout(RESPONSE_MS)).catch(() => []),
};

/**
 * Finds the hosts that a node may not have in its certificate. With another node's name it could pose as that node to
 * clients and receive their tokens. A host is allowed if it was granted, is loopback or resolves to the address that
 * the request came from. It is also allowed if the node answers there, for example behind a NAT or a forwarded port,
 * but not if another member has the same host, because those share it by port.
 *
 * @param others hosts of the other members
 */
export async function hostsWithoutRight(
  requester: HostRequester,
  others: ReadonlySet<string>,
  network: HostNetwork = systemNetwork,
): Promise<readonly string[]> {
  const hosts = [...new Set(requester.addresses.map(hostOf))];
  const rights = await Promise.all(
    hosts.map(async (host) => {
      if (isLoopback(host) || requester.granted.includes(host)) return true;
      const ips = isIP(host) === 0 ? await network.addressesOf(host) : [host];
      if (ips.includes(requester.from)) return true;
      if (others.has(host)) return false;
      const there = requester.addresses.filter((address) => hostOf(address) === host);
      const chains = await Promise.all(there.map((address) => network.chainAt(address)));
      return chains.some((chain) => chain.length > 0 && requester.isOwn(chain));
    }),
  );
  return hosts.filter((_, at) => rights[at] !== true);
}

/** The IP address in `host:port`. An IPv4 address that is written as IPv6 is converted back. */
export function ipOf(remoteAddress: string): string {
  return canonicalAddress(hostOf(remoteAddress));
}

export function hostsOfOthers(members: Members, node: number): ReadonlySet<string> {
  const others = members.all().filter((member) => member.node !== node);
  return new Set(others.flatMap((other) => [other.apiAddress, other.peerAddress].map(hostOf)));
}
