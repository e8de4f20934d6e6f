import { forOthers, type TrafficContext } from '../../../vault/core-operations/index.ts';
import {
  defineOperation,
  type MessageOf,
  type MessageSpec,
  message,
  type Plugin,
  revision,
  type VaultCore,
} from '../../../vault/index.ts';
import { tenantOf } from '../../../vault/records/index.ts';
import {
  findTenant,
  MEASURES,
  ratesByTenant,
  shareOf,
  tenantNames,
  type Usage,
  usageOf,
} from './tenant-usage.ts';

const ROWS_DEFAULT = 1_000;
const ROWS_MAX = 10_000;

const count = (about: string) => ({ type: 'uint64', about }) as const;
const limit = count('The limit of the profile; 0: none');
const row = message('TenantUsage', {
  tenant: { type: 'string', about: 'The top-level namespace' },
  profile: { type: 'string', about: 'Its profile; "": none' },
  bytes: count('Stored bytes, with versions, histories and deleted items'),
  maxBytes: limit,
  mounts: count('Engines and auth methods'),
  maxMounts: limit,
  tokens: count('Service tokens'),
  maxTokens: limit,
  leases: count('Leases of engines'),
  maxLeases: limit,
  watches: count('Open watches, on the node that has the most'),
  maxWatches: limit,
  requestsPerSecond: count('Requests in the last seconds, on the node that has the most'),
  maxRequestsPerSecond: limit,
});

const request = {
  limit: { type: 'uint32', max: ROWS_MAX, about: `Maximum number of tenants; 0: ${ROWS_DEFAULT}` },
  here: { type: 'bool', about: 'Only the node that responds, and the tenants that use it now' },
} as const satisfies MessageSpec;
const response = {
  revision,
  tenants: { type: { list: { message: row } }, about: 'Those nearest to a limit first' },
  more: { type: 'bool', about: 'Whether tenants were left out' },
  isCounting: { type: 'bool', about: 'The node has just started, so the numbers may be too low' },
  silentNodes: { type: { list: 'uint64' }, about: "Nodes that didn't respond" },
} as const satisfies MessageSpec;

/** Shows the operator what each tenant uses, and a tenant what it uses itself. */
export function usagePlugin(core: VaultCore): Plugin {
  const usage = defineOperation({
    name: 'tenant.usage',
    summary:
      'Shows the usage of all tenants against their limits, or in a namespace that of its own',
    pathTemplate: 'sys/tenants/usage',
    capability: 'read',
    request,
    response,
    run: {
      kind: 'node',
      at: 'here',
      handle: (context, query) => report(core, context as TrafficContext, query),
    },
  });
  return { kind: 'system', type: 'tenant', about: 'Shows what tenants use.', operations: [usage] };
}

async function report(core: VaultCore, context: TrafficContext, query: MessageOf<typeof request>) {
  const own = tenantOf(core.namespaces.resolve(context.namespacePath));
  const isCounting = !core.tenants.sizes.isComplete;
  const rates = ratesByTenant(context.traffic);
  const rows = new Map<string, Usage>();
  const all = query.here ? [...rates.keys(), ...core.tenants.requests.watching] : tenantNames(core);
  for await (const name of own === '' ? all : [own]) {
    const tenant = findTenant(core, name);
    if (tenant !== undefined) rows.set(tenant.path, await usageOf(core, tenant, rates));
  }
  const silentNodes = query.here ? [] : await addOtherNodes(core, context, rows);
  const nearest = (one: Usage) => Math.max(...MEASURES.map((measure) => shareOf(one, measure)));
  const sorted = [...rows.values()].sort((a, b) => nearest(b) - nearest(a) || b.bytes - a.bytes);
  const tenants = sorted.slice(0, query.limit || ROWS_DEFAULT);
  return { tenants, more: tenants.length < sorted.length, isCounting, silentNodes };
}

/** Rates and watches are limited on each node, so the busiest one counts. @returns the nodes that didn't respond */
async function addOtherNodes(core: VaultCore, context: TrafficContext, rows: Map<string, Usage>) {
  const query = forOthers(context, 'tenant.usage', { here: true, limit: ROWS_MAX });
  const responses = await core.cluster.otherNodes.query({
    ...query,
    namespace: context.namespacePath,
  });
  const silentNodes: number[] = [];
  for (const [node, theirs] of responses) {
    if (theirs === undefined) silentNodes.push(node);
    const { tenants = [] }: Partial<MessageOf<typeof response>> = theirs?.payload ?? {};
    for (const { tenant, watches, requestsPerSecond } of tenants) {
      const known = rows.get(tenant);
      if (known === undefined) continue;
      rows.set(tenant, {
        ...known,
        watches: Math.max(known.watches, watches),
        requestsPerSecond: Math.max(known.requestsPerSecond, requestsPerSecond),
      });
    }
  }
  return silentNodes;
}
