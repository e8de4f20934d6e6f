import { isDeepStrictEqual } from 'node:util';
import { expect, it } from 'vitest';
import { Fields } from '../../../src/api/http/fields/fields.ts';
import type { Route, RouteCall } from '../../../src/api/http/route.ts';
import { type FieldKind, findRouteShape } from '../../../src/api/http/spec/route-shape.ts';
import { allRoutes } from '../../../src/api/http/vault-api/all-routes.ts';
import type { Payload } from '../../../src/lib/index.ts';
import { allOperations } from '../../../src/server/plugins.ts';
import type { Operation } from '../../../src/vault/index.ts';
import { checkMessage } from '../../../src/vault/plugin/messages/message.ts';
import { type ParameterLimits, parameterFaults } from '../../../src/vault/policy/parameters.ts';
import { aLeader } from '../fixture.ts';

const operations = allOperations();
const LIMITED = ['read', 'create', 'update', 'create-or-update', 'patch'];

const SAMPLES: Readonly<Record<FieldKind, readonly unknown[]>> = {
  text: ['c29tZQ==', '2', 'kv', 'kv-v2', 'irrevocable', '2030-01-01T00:00:00Z'],
  count: [1, 0, -1],
  flag: [true, false],
  duration: ['1h', 90],
  list: [['2', '3']],
  map: [{ a: 'b' }],
  any: ['a_b', 'disable', 2, { a: 'b' }, ['a'], [{}]],
};
/** Values for fields that have members of their own. */
const NESTED: Readonly<Record<string, readonly unknown[]>> = {
  data: [{ a: 'b' }],
  batch_input: [[{ reference: 'a' }]],
  policy_identifiers: [['1.2']],
  // Rules see only the members of this one.
  plugin_settings: [],
  options: [{ cas: 0 }, { file_path: '/a', sync: 'true' }],
  config: [{ max_lease_ttl: '1h', user_lockout_config: { lockout_threshold: '3' } }],
  user_lockout_config: [{ lockout_duration: '5m', lockout_disable: true }],
};
/** Hand-written routes call no operation without one of these. */
const MINIMAL_BODIES: readonly Payload[] = [
  {},
  { data: { x: 'y' } },
  { type: 'x' },
  { versions: [1] },
  { lease_id: 'x' },
  { token: 'x' },
  { accessor: 'x' },
  { paths: ['x'] },
  { server_id: '1' },
];

interface Call {
  readonly operation: Operation;
  readonly request: Payload;
}

/** The last operation that a route calls for a body, if parameter rules apply to it. */
async function callOf(route: Route, body: Payload): Promise<Call | undefined> {
  const fields = Fields.ofObject(body);
  const parts = [...route.template.matchAll(/\{(\w+)\}/g)].map(([, name = '']) => [name, '1']);
  const calls: Call[] = [];
  const invoke = async (name: string, payload: Payload = {}) => {
    const operation = operations.get(name) as Operation;
    const request = checkMessage(operation.request, payload);
    const isLookup =
      route.verb !== 'read' && operation.capability === 'read' && !operation.http?.isPosted;
    if (!isLookup && operation.access === 'token' && LIMITED.includes(operation.capability))
      calls.push({ operation, request });
    return { intervalMs: 0, members: [1, 2].map((node) => ({ node, kind: 'voter' })) };
  };
  try {
    await route.handle({
      method: '',
      path: Object.fromEntries(parts),
      fields,
      query: fields,
      body: () => new Uint8Array(),
      token: undefined,
      accept: '',
      wrapMs: undefined,
      invoke: invoke as unknown as RouteCall['invoke'],
    });
  } catch {
    // The route refuses the value, or can't format the response.
  }
  return calls.at(-1);
}

function faultsOf({ operation, request }: Call, limits: Partial<ParameterLimits>) {
  const { lacking, refused } = parameterFaults(
    {
      allowed: {},
      denied: {},
      required: [],
      allowsAllFields: false,
      requiresDataField: false,
      isOf020: false,
      ...limits,
    },
    operation.parameters(request),
    operation.parameterFields,
  );
  return [...lacking, ...refused];
}

/** The kinds of rules that decide wrongly about a field which has changed the request. */
function wrongRules(before: Call, call: Call, name: string, value: unknown): readonly string[] {
  const others = faultsOf(before, { allowed: { [name]: [] } });
  const isAllowed = (listed: unknown) =>
    faultsOf(call, { allowed: { [name]: [listed] } }).every((fault) => others.includes(fault));
  const isRight = {
    required: faultsOf(call, { required: [name] }).length === 0,
    denied: faultsOf(call, { denied: { [name]: [] } }).length > 0,
    'denied value': faultsOf(call, { denied: { [name]: [value] } }).length > 0,
    'allowed value': isAllowed(value),
    'other value': !isAllowed('77'),
  };
  return Object.entries(isRight).flatMap(([kind, right]) => (right ? [] : [kind]));
}

async function minimalCall(route: Route) {
  for (const body of MINIMAL_BODIES) {
    const call = await callOf(route, body);
    if (call !== undefined) return { body, call };
  }
  return undefined;
}

it('rules see each field that has an effect, on every route, as it was sent', {
  timeout: 60_000,
}, async () => {
  const wrong: string[] = [];
  let checked = 0;
  const seen = new Set<string>();
  for (const route of allRoutes(
    operations,
    () => aLeader,
    () => 0,
  )) {
    // A hand-written route hides the declared one.
    const key = `${route.verb} ${route.template.replace('{mount}', route.type ?? '')}`;
    if (seen.has(key)) continue;
    seen.add(key);
    const minimal = await minimalCall(route);
    if (minimal === undefined) continue;
    const { fields } = await findRouteShape(route, operations);
    for (const [name, kind] of [...fields, ['undeclared', 'text'] as const])
      for (const value of NESTED[name] ?? SAMPLES[kind]) {
        const call = await callOf(route, { ...minimal.body, [name]: value });
        if (call === undefined || isDeepStrictEqual(call.request, minimal.call.request)) continue;
        checked++;
        const kinds = wrongRules(minimal.call, call, name.toLowerCase(), value);
        if (kinds.length > 0)
          wrong.push(
            `${call.operation.name} ${name}=${JSON.stringify(value)}: ${kinds.join(', ')}`,
          );
      }
  }
  expect([...new Set(wrong)]).toEqual([]);
  expect(checked).toBeGreaterThan(3000);
});
