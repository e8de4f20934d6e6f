import { withTimeout } from '../../../lib/index.ts';
import type { ClusterControls, VaultResponse } from '../../../vault/index.ts';
import type { ClusterParts } from '../../cluster/needs.ts';
import type { Exchange } from '../../cluster/peers/peer-exchange.ts';

const RESPONSE_MS = 2_000;

/** Sends a request to every other node, which handles it by itself. */
export function otherNodes(
  { members, identity }: Pick<ClusterParts, 'members' | 'identity'>,
  { calls }: Pick<Exchange, 'calls'>,
): ClusterControls['otherNodes'] {
  return {
    async query(request, withinMs = RESPONSE_MS) {
      using limit = withTimeout(request.signal, withinMs);
      const others = members.all().filter(({ node }) => node !== identity.node);
      const queries = others.map(async ({ node }): Promise<[number, VaultResponse | undefined]> => {
        const response = await calls
          .forwardTo(node, { ...request, signal: limit })
          .catch(() => undefined);
        return [node, response];
      });
      return new Map(await Promise.all(queries));
    },
  };
}
