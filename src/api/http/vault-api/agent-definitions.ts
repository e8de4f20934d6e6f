import type { OperationFace } from '../../../vault/index.ts';
import { requestReader } from '../fields/declared-request.ts';
import { responseFormatters } from '../fields/declared-response.ts';
import { type Route, type RouteCall, route } from '../route.ts';

const PATH = 'agent-registry/definition/{displayName}';

/** The registration of an AI agent as it was written, without the default ceiling. The policies for its name decide. */
export function agentDefinitionRoutes(
  operations: ReadonlyMap<string, OperationFace>,
): readonly Route[] {
  const put = operations.get('registry.putAgentByName');
  if (put === undefined) return [];
  const read = requestReader(put.request, new Set(['displayName']));
  const format = responseFormatters(operations);
  return [
    route('read', PATH, async (c) => {
      const agent = await c.invoke('registry.getAgent', agentOf(c));
      return {
        data: format('registry.getAgent', { ...agent, ceilingPolicies: agent.ownCeilingPolicies }),
      };
    }),
    route('write', PATH, async (c) => {
      const { warnings = [], ...made } = await c.invoke('registry.putAgentByName', {
        ...read(c.fields),
        ...agentOf(c),
      });
      return { data: format(put.name, made), warnings };
    }),
    route('delete', PATH, async (c) => {
      await c.invoke('registry.deleteAgent', { ...agentOf(c), cas: c.fields.count('cas') });
      return undefined;
    }),
  ];
}

function agentOf({ path }: RouteCall) {
  return { displayName: path['displayName'] };
}
