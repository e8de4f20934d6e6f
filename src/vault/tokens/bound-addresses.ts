import { addressOfPeer, invalidRequest, Networks, requireSeen } from '../../lib/index.ts';

/** Validates a list of networks. @throws StrongroomError `request.invalid` with the first invalid network. */
export function checkNetworks(networks: readonly string[]): readonly string[] {
  for (const network of networks) listOf([network]);
  return networks;
}

/**
 * Whether an address is in one of the networks. If there are none, every address is accepted.
 * @param peer with its port.
 * @throws StrongroomError `seal.sealed` if the address was reported by a node that hasn't proved to be unsealed.
 */
export function isWithin(networks: readonly string[], peer: string): boolean {
  if (networks.length === 0) return true;
  requireSeen(peer);
  return listOf(networks).has(addressOfPeer(peer));
}

/** The networks that both lists allow, where an empty list allows all; undefined if they have none in common. */
export function commonNetworks(
  a: readonly string[],
  b: readonly string[],
): readonly string[] | undefined {
  if (a.length === 0 || b.length === 0) return [...a, ...b];
  const common = new Set([...coveredBy(a, b), ...coveredBy(b, a)]);
  return common.size === 0 ? undefined : [...common];
}

function coveredBy(networks: readonly string[], others: readonly string[]): readonly string[] {
  return networks.filter((network) => others.includes(network) || listOf(others).covers(network));
}

function listOf(networks: readonly string[]): Networks {
  try {
    return new Networks(networks);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw invalidRequest(`Invalid networks: ${error.message}`);
  }
}
