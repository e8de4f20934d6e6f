import type { Cancellation } from '../../../lib/index.ts';
import { identityInAltNames } from './names.ts';
import { chainOf } from './pinned-ca.ts';

/**
 * The cluster id in the certificate of the node at `address`. The certificate is not verified, because an impostor
 * could do no more than keep a node from founding a cluster.
 *
 * @param address `host:port` of a TLS listener.
 * @returns "" if a node answers that belongs to no cluster yet; undefined if nothing answers there.
 */
export async function clusterAt(
  address: string,
  signal: Cancellation,
): Promise<string | undefined> {
  try {
    const [leaf] = await chainOf(address, signal);
    return identityInAltNames(leaf?.subjectAltName ?? '')?.clusterId ?? '';
  } catch {
    return undefined;
  }
}
