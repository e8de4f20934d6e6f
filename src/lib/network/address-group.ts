import { StrongroomError } from '../errors/strongroom-error.ts';
import { unmapped } from './ip-address.ts';

/** An IPv6 address has eight groups; the first four name the network. */
const NETWORK_GROUPS = 4;
/** Separates a node from the address that it reports. No IP address contains it. */
const REPORTED_SEPARATOR = '/';

/**
 * Groups addresses that share one limit: an IPv4 address, or the /64 network of an IPv6 one, because the holder of a
 * /64 network has 2^64 addresses (RFC 4291 2.5.4).
 */
export function addressGroup(address: string): string {
  const plain = unmapped(address);
  if (!plain.includes(':')) return plain;
  const [left = '', right] = address.split('::');
  const groups = left === '' ? [] : left.split(':');
  if (right !== undefined) {
    const after = right === '' ? [] : right.split(':');
    while (groups.length + after.length < 8) groups.push('0');
    groups.push(...after);
  }
  return groups.slice(0, NETWORK_GROUPS).join(':');
}

/**
 * The group of a gRPC peer (`address:port`, an IPv6 address without brackets). An address that another node reports
 * without proof counts as that node, because the node could invent any number of addresses.
 */
export function addressGroupOfPeer(peer: string): string {
  const separatorAt = peer.indexOf(REPORTED_SEPARATOR);
  if (separatorAt >= 0) return peer.slice(0, separatorAt);
  const colon = peer.lastIndexOf(':');
  return addressGroup(colon < 0 ? peer : peer.slice(0, colon));
}

/** A client's address that another node reports but cannot prove to have seen: `node-3/192.0.2.1:5`. */
export function reportedAddress(node: number, peer: string): string {
  return `node-${node}${REPORTED_SEPARATOR}${peer}`;
}

/**
 * Rejects a request whose client address or certificate was only reported by a node that has not proved to be unsealed.
 * The client should send its request to another node.
 * @throws StrongroomError `seal.sealed`
 */
export function requireSeen(peer: string): void {
  if (!peer.includes(REPORTED_SEPARATOR)) return;
  throw new StrongroomError(
    'seal.sealed',
    "Cannot verify the client's address: the request was forwarded by a node that is sealed; use another node",
  );
}

/** One address's share of a limit, at least 1. */
export function addressShare(max: number, percent: number): number {
  return Math.max(1, Math.ceil((max * percent) / 100));
}
