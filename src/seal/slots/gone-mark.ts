import type { Token } from '../../hsm/index.ts';
import { hasCode, StrongroomError } from '../../lib/index.ts';

/**
 * The label of a key that wraps nothing. Its presence in the token says that a node was removed. Nodes that were lost
 * together, and return in a network where they reach no other node, still need the HSM to unseal.
 *
 * It is separate from the folders of the slots, because a ceremony destroys a slot's old keys.
 */
const labelOf = (clusterId: string, node: number) => `strongroom/${clusterId}/gone-${node}`;

export async function markGone(token: Token, clusterId: string, node: number): Promise<void> {
  try {
    await token.generateKek(labelOf(clusterId, node));
  } catch (error) {
    if (!hasCode(error, 'hsm.key-exists')) throw error;
  }
}

/**
 * Refuses to unseal a node that the HSM has marked as removed.
 * @throws StrongroomError `cluster.removed`
 */
export async function refuseGone(token: Token, clusterId: string, node: number): Promise<void> {
  // The mark has the token's best mechanism, which need not be that of the slot.
  if (!(await token.hasLabel(labelOf(clusterId, node)))) return;
  throw new StrongroomError(
    'cluster.removed',
    `Node ${node} was declared permanently lost when the cluster lost its majority, as the HSM has recorded; to use this machine again, empty its data directory and join it with a new token`,
  );
}
