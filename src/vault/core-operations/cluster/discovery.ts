import { revision } from '../../plugin/messages/common-fields.ts';
import { message, type ResponseFields } from '../../plugin/messages/message.ts';
import type { CallContext } from '../../plugin/operations/contexts.ts';
import { defineOperation, type Operation } from '../../plugin/operations/define-operation.ts';
import type { MessageSpec } from '../../plugin/operations/operation.ts';

const node = message('DiscoveredNode', {
  name: { type: 'string', about: "The node's name" },
  apiAddress: { type: 'string', about: 'Its address for clients' },
  region: { type: 'string', about: 'Its region' },
  kind: { type: 'string', about: 'voter or replica' },
  isLeader: { type: 'bool', about: 'Whether it leads, as far as the responding node knows' },
  isSelf: { type: 'bool', about: 'Whether it is the responding node' },
});
const response = {
  revision,
  nodes: { type: { list: { message: node } }, about: 'All members, also unreachable ones' },
} as const satisfies MessageSpec;

export type DiscoveredNodes = ResponseFields<typeof response> & { readonly revision: number };

/** It needs no leader, because clients rely on it most while nodes are unreachable. */
export function discoveryOperation(
  discover: (context: CallContext) => Promise<DiscoveredNodes>,
): Operation {
  return defineOperation({
    name: 'cluster.discover',
    summary: 'Lists the addresses and regions of all nodes and the leader, for any valid token',
    pathTemplate: 'sys/cluster/nodes',
    capability: 'none',
    repeat: 'always',
    // The handler takes no use of a token, because clients call it without their user's knowledge.
    takesUse: true,
    request: {},
    response,
    run: { kind: 'node', at: 'here', answersWhenCutOff: true, handle: discover },
  });
}
